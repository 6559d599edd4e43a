// Finds blocks with `batch` that get their messages one by one, because of where they stand.
#include <algorithm>

#include "base/to_number.hpp"
#include "engine/checks/checks.hpp"
#include "expr/guess.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// What stands between some steps and the source or split that could give them a batch.
struct BatchObstacle {
  std::string cause = {};  // empty: nothing
  std::string cure = {};
  bool is_transaction = false;  // it also holds for the parts of a split
};

class BatchPositions {
 public:
  BatchPositions(BuildContext& context, Diagnostics& out) : context_(context), out_(out) {}

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the steps are nested
  void check(std::span<const StepSpec> steps, const BatchObstacle& around) {
    for (size_t i = 0; i < steps.size(); ++i) {
      const StepSpec& step = steps[i];
      if (step.text("disabled") == "true") continue;
      const StepTraits traits = traits_of(step, context_.registry());
      const bool takes_rest = traits.takes_rest && !step.has_steps;
      const std::span<const StepSpec> children = takes_rest ? steps.subspan(i + 1) : step.steps;
      if (!traits.opens_unit || !wants_batches(step)) {
        const BatchObstacle inner = inside(step, traits, around);
        check(children, inner);
        for (const StepSpec& clause : step.clauses) check(clause.steps, inner);
      } else if (!around.cause.empty() && !has_split(children)) {
        out_.warning(code_of(Guess::no_effect), step.find("batch")->where,
                     "`batch` has no effect: " + around.cause, around.cure);
      }
      if (takes_rest) return;
    }
  }

 private:
  static BatchObstacle inside(const StepSpec& step, const StepTraits& traits,
                              const BatchObstacle& around) {
    const bool only_groups = traits.pure && !traits.chooses;
    if (around.is_transaction || only_groups) return around;
    if (traits.role == StepRole::splits) return {};
    if (traits.opens_unit && !step.find("ref"))
      return {"this block joins the one at " + step.where.text(), "write `batch` there", true};
    return {"the `" + step.name + "` around this block passes messages on one by one",
            "make the block a step of the route or of a split; conditions and an inbox can stand "
            "inside it"};
  }

  bool wants_batches(const StepSpec& block) const {
    Diagnostics reported;
    const std::optional<std::string> text =
        resolve_placeholders(block.text("batch"), context_.properties(), {}, reported);
    size_t size = 1;
    return text && to_number(*text, size) && size > 1;
  }

  // Its parts share round trips wherever the block stands.
  bool has_split(std::span<const StepSpec> steps) const {
    return std::ranges::any_of(enabled_nodes(steps), [this](const StepSpec* node) {
      return traits_of(*node, context_.registry()).role == StepRole::splits;
    });
  }

  BuildContext& context_;
  Diagnostics& out_;
};

}  // namespace

void check_batch_positions(const RouteSpec& spec, const std::string& id, BuildContext& context,
                           Diagnostics& out) {
  const RouteGraph& graph = RouteGraph::of(context);
  const RouteGraph::Route& route = graph.routes().at(id);
  BatchObstacle around;
  // An inline source without callers can be the stand-in of a test.
  if (route.is_inline && !graph.calls_to(route.source).empty())
    around = {"this route is called for one message at a time",
              "move the block into the calling route"};
  BatchPositions(context, out).check(spec.steps, around);
}

}  // namespace drom
