// Calls C++: `process` and `bean` run a function that was registered by name, or one that the
// fluent DSL carries along. What the function throws fails the exchange.
#include "eip/bean_methods.hpp"
#include "eip/named_bean.hpp"
#include "spi/test_doubles.hpp"

namespace drom {
namespace {

ConfigSpec process_spec() {
  ConfigSpec spec;
  spec.name = "process";
  spec.title = "Process";
  spec.doc =
      "Calls a C++ function with the exchange. Register it by name with Registry::bind_processor, "
      "or give it directly in the C++ DSL.";
  OptionSpec ref = option("ref", OptionType::reference, "Name of the registered function.");
  ref.example = "priceOrder";
  spec.options.push_back(std::move(ref));
  spec.scalar = "ref";
  spec.example = "- process:\n    ref: priceOrder\n";
  return spec;
}

ConfigSpec bean_spec() {
  ConfigSpec spec = process_spec();
  spec.name = "bean";
  spec.title = "Bean";
  spec.doc =
      "Calls a C++ function with the exchange, by the name under which it was registered: "
      "`name.method` when a method is given and such a name exists, else `name`.";
  spec.options.push_back(option("method", OptionType::text, "Second half of the name."));
  spec.example = "- bean:\n    ref: prices\n    method: add\n";
  return spec;
}

// Returns null after reporting an error.
const ProcessFunction* find_function(const Config& config, const std::string& method,
                                     const StepSpec& spec, BuildContext& context) {
  const std::string name(bean_name(config.text("ref")));
  if (name.empty()) {
    context.diagnostics().error("E0503", spec.where, spec.name + " names no function",
                                "add `ref:`");
    return nullptr;
  }
  const Registry& registry = context.registry();
  if (!method.empty())
    if (const ProcessFunction* found = registry.processor(name + "." + method)) return found;
  return named_function(config, "ref", context);
}

Step make_call(const StepSpec& spec, const Config& config, BuildContext& context,
               const std::string& method) {
  const ProcessFunction* const function =
      spec.function ? &spec.function : find_function(config, method, spec, context);
  if (!function) return {};
  TestDoubles* const doubles = TestDoubles::of(context);
  Step step = make_process_step(*function);
  return doubles ? doubles->watch_function(std::move(step), spec.where) : std::move(step);
}
Step make_process(const StepSpec& spec, const Config& config, BuildContext& context) {
  return make_call(spec, config, context, {});
}
Step make_bean(const StepSpec& spec, const Config& config, BuildContext& context) {
  if (const auto* bean = context.registry().find<BeanMethods>(bean_name(config.text("ref"))))
    return bean->make(config.text("method"), config.where("method"), context);
  return make_call(spec, config, context, config.text("method"));
}

}  // namespace

void register_process_step(Registry& registry) {
  registry.add(StepInfo{"process", process_spec, make_process, {.has_span = true, .copies = true}});
  registry.add(StepInfo{"bean", bean_spec, make_bean, {.has_span = true, .copies = true}});
}

}  // namespace drom
