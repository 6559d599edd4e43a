#include "saga/store/untaken.hpp"

#include "durable/tables.hpp"

namespace drom::saga {

// A straight saga that completes has come to each wait, but one can have had too few signals.
bool counts_signals(const Record& record) {
  const Definition& saga = *record.definition;
  return ended(record.state.status) && saga.waits() &&
         (record.state.status != Status::completed || !saga.straight ||
          std::ranges::any_of(saga.rules,
                              [](const Rule& rule) { return rule.signals > 1 && rule.goes_on; }));
}

void note_untaken(const sql::Rows& stored, Record& record) {
  std::map<std::string, int64_t> counts;
  for (const List& row : stored.rows) counts[row[0].to_text()] = durable::integer(row[1]);
  for (size_t step = 0; step < record.state.entries.size(); ++step) {
    const Entry& entry = record.state.entries[step];
    // The one signal of a wait that is over was taken, or was late and has been reported.
    const bool settled = record.signals.contains(step) ||
                         (entry.mark == Mark::done && record.rule(step).signals == 1);
    if (settled && loop_around(record.definition->rules, entry.rule) == kNone)
      counts.erase(record.name(step));
  }
  for (const auto& [event, count] : counts) record.untaken[event] += count;
}

}  // namespace drom::saga
