#include "durable/group_store.hpp"

namespace drom::durable {

void add_recovery_options(ConfigSpec& spec) {
  spec.options.insert(
      spec.options.end(),
      {{.name = "useRecovery",
        .type = OptionType::boolean,
        .doc = "Delivers a group again after its steps have failed; otherwise it is dead at once.",
        .fallback = "true"},
       {.name = "recoveryInterval",
        .type = OptionType::duration,
        .doc = "The wait before a failed group is delivered again.",
        .fallback = "5s",
        .minimum = 1,
        .maximum = 86'400'000},
       {.name = "maximumRedeliveries",
        .type = OptionType::integer,
        .doc = "A group is dead when this many redeliveries have failed. 0: no limit.",
        .fallback = "0"},
       {.name = "deadLetterUri",
        .doc = "Receives dead groups. Without it they stay in the repository."}});
}

Recovery read_recovery(const Config& config) {
  return {.enabled = config.flag("useRecovery"),
          .interval = config.duration("recoveryInterval"),
          .redeliveries_max = std::max<int64_t>(0, config.integer("maximumRedeliveries")),
          .dead_letter_uri = config.text("deadLetterUri"),
          .where = config.where("deadLetterUri")};
}

}  // namespace drom::durable
