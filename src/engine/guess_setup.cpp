#include "engine/guess_setup.hpp"

#include <array>

#include "engine/engine_properties.hpp"
#include "observe/samples.hpp"

namespace drom {
namespace {

class RegionMapper {
 public:
  using Region = Guesses::Region;

  RegionMapper(Guesses& guesses, Diagnostics& problems) : guesses_(guesses), problems_(problems) {}

  // Returns what holds for the nodes inside.
  Region add_options(const Location& where, const std::vector<OptionText>& options, Region region) {
    for (const OptionText& option : options)
      if (option.name == "suppressWarnings")
        region.suppressed.merge(Guesses::read_rules(option, problems_));
    guesses_.add_region(where, region);
    for (const OptionText& option : options) add_option(option, region, option.name == "uri");
    return region;
  }

  void add_nodes(std::span<const StepSpec> nodes, const Region& outer) {
    for (const StepSpec& node : nodes) {
      const Region region = add_options(node.where, node.options, outer);
      for (const OptionText& parameter : node.parameters) add_option(parameter, region, true);
      add_nodes(node.clauses, region);
      add_nodes(node.steps, region);
    }
  }

  // `owner` is a route, a route configuration or a context.
  template <class Owner>
  void add_handlers(const Owner& owner, const Region& outer) {
    add_nodes({&owner.error_handler, 1}, outer);
    add_nodes(owner.on_exceptions, outer);
    add_nodes(owner.arounds, outer);
  }

 private:
  void add_option(const OptionText& option, Region region, bool is_endpoint) {
    region.is_endpoint = is_endpoint;
    for (const Location* const where :
         {&option.name_where, &option.where, &option.expression.where})
      guesses_.add_region(*where, region);
  }

  Guesses& guesses_;
  Diagnostics& problems_;
};

void add_guess_samples(const Guesses& guesses, Samples& out) {
  // The cases of a rule share its series.
  std::map<std::array<std::string, 3>, uint64_t> counts;
  for (const Guesses::Occurrence& one : guesses.occurred())
    counts[{one.route, std::string(one.rule.name), one.where}] += one.count;
  for (const auto& [key, count] : counts)
    out.add(
        {{"route", key[0]}, {"rule", key[1]}, {"location", key[2]}},
        {{"drom_guesses_total", "Times that the engine had to guess what a route means.", count}});
}

}  // namespace

std::shared_ptr<Guesses> make_guesses(BuildContext& context, const EngineProperties& properties) {
  auto out = std::make_shared<Guesses>([&log = context.log()](const Guesses::Occurrence& one) {
    log.warn(one.route.empty() ? "drom" : one.route,
             std::string(one.rule.code) + (one.where.empty() ? "" : " ") + one.where + ": " +
                 one.what + " (" + one.cure + ")");
  });
  out->mask = [&properties](std::string text) { return properties.masked(std::move(text)); };
  return out;
}

void set_up_guesses(const ContextSpec& spec, BuildContext& context) {
  Guesses& guesses = Guesses::of(context.env());
  SampleBoard::of(context).add_for_all(
      &guesses,
      {.read = [&guesses](Samples& out, const Labels&, int) { add_guess_samples(guesses, out); }});

  RegionMapper mapper(guesses, context.diagnostics());
  for (const RouteSpec& route : spec.routes) {
    const Guesses::Region region = mapper.add_options(route.where, route.options, {route.id, {}});
    mapper.add_nodes({&route.from, 1}, region);
    mapper.add_nodes(route.steps, mapper.add_options(route.from.where, route.from.options, region));
    mapper.add_handlers(route, region);
  }
  for (const RouteConfigurationSpec& one : spec.configurations) mapper.add_handlers(one, {});
  for (const BeanSpec& bean : spec.beans) guesses.add_region(bean.where, {});
  mapper.add_handlers(spec, {});
  mapper.add_nodes(spec.rests, {});
}

}  // namespace drom
