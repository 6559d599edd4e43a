#include "eip/statement_order.hpp"

#include <algorithm>
#include <unordered_set>

#include "eip/batch/step_facts.hpp"
#include "eip/step_reads.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/batch_cut.hpp"
#include "spi/forwarding.hpp"
#include "spi/step_support.hpp"
#include "sql/batch_block.hpp"
#include "sql/failed_command.hpp"
#include "sql/queued_writes.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

constexpr size_t kQueuedWritesMax = 2000;

// Which messages can pass a step together. The later values are stricter.
// The second holds until sql::Links has a link to our tables, and the next two become `all` while it has none at all.
enum class Together : uint8_t { all, unless_linked, distinct_keys, if_unlinked, none };

struct StepCall {
  const RouteGraph::Call& call;
  std::optional<sql::TableUse> use;
};

Together allowed_by(const StepCall& earlier, const StepCall& later) {
  if (!earlier.use || !later.use)
    return !earlier.call.source.empty() && earlier.call.source == later.call.source ? Together::none
                                                                                    : Together::all;
  if (earlier.use->meets(*later.use)) return Together::none;
  if (earlier.use->is_own || later.use->is_own)
    return earlier.use->changes || later.use->changes ? Together::unless_linked : Together::all;
  if (!earlier.use->written.empty()) return Together::if_unlinked;
  return later.use->written.empty() ? Together::all : Together::distinct_keys;  // after a look-up
}

// The number of exchanges before the first that has no key, or repeats one; at least 1.
size_t count_distinct_keys(std::span<const Exchange> next) {
  std::unordered_set<std::string_view> keys;
  const auto meets = [&](const Exchange& one) {
    return one.key.empty() || !keys.insert(one.key).second;
  };
  return std::max<size_t>(static_cast<size_t>(std::ranges::find_if(next, meets) - next.begin()), 1);
}

async<> write_queued(sql::QueuedWrites& queue, Batch& batch, const Scope& scope) {
  const std::vector<sql::QueuedWrites::Writer> writers = std::exchange(queue.writers, {});
  std::vector<sql::Command> commands = std::exchange(queue.commands, {});
  Result<std::vector<sql::Rows>> all =
      co_await sql::execute_all(batch.front(), *queue.database, std::move(commands));
  if (!all) {
    const auto& writer = writers[sql::take_failed_command(all.error(), writers.size()).value_or(0)];
    batch[writer.member].fail(std::move(all.error()));
    place_error(batch[writer.member], scope.route, writer.step, ErrorAuthor::engine);
    co_return;
  }
  for (size_t i = 0; i < writers.size(); ++i)
    if (!writers[i].count_header.empty())
      batch[writers[i].member].message.headers.set(writers[i].count_header, (*all)[i].affected);
}

class StepsInOrder final : public AsyncProcessor {
 public:
  StepsInOrder(std::unique_ptr<Pipeline> steps, Together together, bool queues,
               std::shared_ptr<const sql::Links> links)
      : steps_(std::move(steps)), together_(together), queues_(queues), links_(std::move(links)) {}

  bool takes_streams() const override { return true; }
  bool takes_batches() const override { return true; }
  async<> run(Batch& batch, Scope& scope) override {
    const bool together =
        together_ == Together::unless_linked
            ? !links_->reach_own_tables
            : together_ != Together::none && scope.clock.steady() < links_->none_until;
    if (together && batch.size() > 1) ++links_->uses;
    if (together || !shares_a_unit(batch)) return steps_->run(batch, scope);
    const Turns turns{together_ == Together::distinct_keys, queues_};
    return run_in_turns(steps_->steps(), turns, batch, scope);
  }

 private:
  std::unique_ptr<Pipeline> steps_;
  Together together_;
  bool queues_;
  std::shared_ptr<const sql::Links> links_;
};

}  // namespace

async<> run_in_turns(std::span<Step> steps, Turns turns, Batch& batch, Scope& scope) {
  std::shared_ptr<sql::QueuedWrites> queue;
  if (turns.queues && !attached<sql::QueuedWrites>(batch.front()) &&
      std::ranges::none_of(batch, [](const Exchange& one) { return tenant_of(one) != nullptr; }))
    queue = std::make_shared<sql::QueuedWrites>();
  Batch turn;
  std::span<Exchange> rest(batch);
  for (bool failed = false; !failed && !rest.empty();) {
    const std::span<Exchange> some =
        rest.first(turns.distinct_keys ? count_distinct_keys(rest) : 1);
    if (queue) {
      queue->member = batch.size() - rest.size();
      queue->part = part_number(some.front());
      attach(some.front(), queue);
    }
    turn.assign(std::make_move_iterator(some.begin()), std::make_move_iterator(some.end()));
    co_await run_some_steps(steps, turn, scope);
    std::ranges::move(turn, some.begin());
    if (queue) detach<sql::QueuedWrites>(some.front());
    rest = rest.subspan(some.size());
    failed = std::ranges::any_of(some, &Exchange::failed) || some.front().unit->rollback_only();
    if (queue && !queue->commands.empty() &&
        (failed || rest.empty() || queue->commands.size() >= kQueuedWritesMax)) {
      co_await write_queued(*queue, batch, scope);
      failed = failed || some.front().unit->rollback_only();
    }
  }
  std::ranges::for_each(rest, &Exchange::stop);
}

std::unique_ptr<Pipeline> keeping_statement_order(std::unique_ptr<Pipeline> steps,
                                                  std::span<const StepSpec> specs,
                                                  std::span<const size_t> starts,
                                                  BuildContext& context) {
  if (sql::BatchBlock::of(context).size == 1 || starts.empty() || !steps->takes_batches())
    return steps;
  std::vector<StepCall> calls;
  bool queues = std::ranges::none_of(
      specs, [&](const StepSpec& one) { return reads_update_count(reads_of(one, context)); });
  for (const RouteGraph::Call& call : RouteGraph::of(context).calls().subspan(starts.front())) {
    const auto* const user =
        call.producer ? interface_of<sql::UsesTables>(*call.producer) : nullptr;
    const std::optional<sql::TableUse> use = user ? std::optional(user->table_use()) : std::nullopt;
    queues = queues && (use ? !use->has_result : !call.deferred.empty());
    calls.push_back({call, use});
  }
  // A split or a choice would cut the batch into small round trips.
  const auto cuts = [&](const StepSpec& one) {
    const StepTraits traits = traits_of(one, context.registry());
    return traits.chooses || traits.role == StepRole::splits;
  };
  const auto is_inbox = [&](const StepSpec& one) {
    return traits_of(one, context.registry()).marks_duplicates;
  };
  const bool gathers = queues && !calls.empty() && std::ranges::any_of(specs, cuts) &&
                       std::ranges::none_of(specs, is_inbox);
  // A send can put its reply into a variable that all messages read.
  const bool shares_variable = Declarations::of(context).writes_shared &&
                               std::ranges::any_of(specs, [&](const StepSpec& one) {
                                 return reads_of(one, context).shared_variables;
                               });
  Together together = gathers || shares_variable ? Together::none : Together::all;
  for (size_t a = 0; a < calls.size(); ++a) {
    const auto next_step = std::ranges::upper_bound(starts, starts.front() + a);
    if (next_step == starts.end()) break;
    for (size_t b = *next_step - starts.front(); b < calls.size(); ++b)
      together = std::max(together, allowed_by(calls[a], calls[b]));
  }
  if (together == Together::all) return steps;
  if (together == Together::if_unlinked && queues)
    together = Together::none;  // one round trip for all steps
  const std::shared_ptr<sql::Links>& links = sql::BatchBlock::of(context).links;
  links->wanted |= together != Together::none;
  std::vector<Step> one;
  one.emplace_back(std::make_unique<StepsInOrder>(std::move(steps), together, queues, links));
  return std::make_unique<Pipeline>(std::move(one));
}

}  // namespace drom
