#include "eip/steps/idempotent_consumer/message_key.hpp"

#include <ranges>

#include "eip/batch/step_facts.hpp"
#include "generated/header_names.hpp"
#include "spi/call_id.hpp"
#include "spi/step_ids.hpp"
#include "spi/step_support.hpp"

namespace drom {

KeySuffix suffix_for(const Expression& key, const Location& where, BuildContext& context) {
  const Reads& reads = key.reads();
  if (reads.body || reads.headers.empty() || !reads.properties.empty() || !reads.variables.empty())
    return nullptr;
  const auto is = [&](std::string_view id) { return reads.headers.within({std::string(id)}); };
  const KeySuffix out = is(kEventId)            ? event_id_suffix
                        : is(kStoredEventId)    ? stored_id_suffix
                        : is("CamelDeliveryId") ? part_suffix
                                                : nullptr;
  if (!out) return nullptr;
  const RouteGraph::Route& route = RouteGraph::current(context);
  bool can_be_part =
      route.is_inline || (route.component && route.component->in_process != InProcess::no);
  bool splits = false;
  for (const auto& outer : Declarations::of(context).open | std::views::reverse) {
    splits = splits || outer->traits.role == StepRole::splits;
    can_be_part = can_be_part || splits || outer->traits.role == StepRole::groups;
    if (outer->regroups == StepFacts::Regroups::no) continue;
    if (outer->regroups == StepFacts::Regroups::bodies || !splits)
      context.diagnostics().error(
          "E0514", where,
          "messages that come again can form another group under this id, so the inbox would skip new members or repeat old ones",
          "split the group and take the key from each part's body, or give aggregate an aggregationRepository and use CamelDeliveryId");
    break;
  }
  if (!can_be_part) return nullptr;
  StepIdUsers::add(context);
  return out;
}

bool ends_with_commit(const StepSpec& inbox, const Registry& registry) {
  for (const StepSpec& step : inbox.steps | std::views::reverse)
    if (const StepTraits traits = traits_of(step, registry); !traits.pure) return traits.opens_unit;
  return false;
}

}  // namespace drom
