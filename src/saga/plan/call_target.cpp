#include "saga/plan/call_target.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "config/uri_text.hpp"
#include "spi/call_record.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

struct Slot {
  std::string_view text;    // "${...}"
  std::string_view option;  // whose value it is in; empty: in the path
};

std::vector<Slot> slots_of(std::string_view uri) {
  std::vector<Slot> out;
  size_t option = 0;  // where the current one begins; 0: the path goes on
  for (size_t at = 0; at < uri.size(); ++at) {
    if (uri[at] == (option == 0 ? '?' : '&')) option = at + 1;
    if (!uri.substr(at).starts_with("${")) continue;
    const size_t end = std::min(expression_end(uri, at), uri.size());
    const size_t name_size = option == 0 ? 0 : uri.find('=', option) - option;
    out.push_back({uri.substr(at, end - at), uri.substr(option, name_size)});
    at = end - 1;
  }
  return out;
}

// Without its value the path names another resource, whose 404 would pass for "nothing to undo".
class ComputedCall final : public AsyncProcessor {
 public:
  ComputedCall(std::unique_ptr<Pipeline> send, const std::string& uri, const Location& where,
               BuildContext& context)
      : send_(std::move(send)) {
    for (const Slot& slot : slots_of(uri))
      if (slot.option.empty() && !context.diagnostics().has_errors())
        values_.emplace_back(slot.text, compile_template(slot.text, where, context));
  }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> whole = check(exchange, scope);
      if (whole) continue;
      if (const auto record = attached<CallRecord>(exchange)) ++record->unsent;
      exchange.fail(std::move(whole.error()));
    }
    return send_->run(batch, scope);
  }

 private:
  Result<void> check(const Exchange& exchange, const Scope& scope) const {
    for (const auto& [text, expression] : values_) {
      const Result<Value> value = expression->evaluate(exchange, scope.eval());
      if (!value) return value.error();
      if (value->to_text().empty())
        return Error(ErrorKind::data, text + " in the URI of the call has no value",
                     "save the value as an `option` of the saga, and read it as a header");
    }
    return {};
  }

  std::unique_ptr<Pipeline> send_;
  std::vector<std::pair<std::string, ExpressionPtr>> values_;
};

}  // namespace

bool is_computed(const Config& config, std::string_view role, const Registry& registry) {
  const std::string& uri = config.text(role);
  const std::vector<Slot> slots = slots_of(uri);
  const ComponentInfo* const component = registry.component(uri.substr(0, uri.find(':')));
  if (slots.empty() || !component || config.is_data(role)) return false;
  const ConfigSpec spec = component->spec();
  // A component evaluates the options that it declares, and the parameters of its code.
  return std::ranges::any_of(slots, [&](const Slot& slot) {
    if (slot.option.empty()) return !component->path_is_code;
    return std::ranges::none_of(
        spec.options, [&](const OptionSpec& one) { return same_option(one.name, slot.option); });
  });
}

std::unique_ptr<AsyncProcessor> build_call(const StepSpec& spec, const Config& config,
                                           std::string_view role, BuildContext& context) {
  const bool computed = is_computed(config, role, context.registry());
  StepSpec to;
  to.name = computed ? "toD" : "to";
  to.where = config.where(role);
  to.options = {*spec.find(role)};
  to.options[0].name = "uri";
  std::unique_ptr<Pipeline> send = context.build_pipeline({to});
  if (!computed) return send;
  return std::make_unique<ComputedCall>(std::move(send), config.text(role), to.where, context);
}

}  // namespace drom::saga
