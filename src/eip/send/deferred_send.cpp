#include "eip/send/deferred_send.hpp"

#include <algorithm>
#include <map>

#include "rt/failpoint.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/call_id.hpp"
#include "spi/capabilities.hpp"
#include "spi/destinations.hpp"
#include "spi/sent_type.hpp"
#include "sql/queued_writes.hpp"

namespace drom {
namespace {

Result<void> outcome_after_commit(Exchange& sent) {
  if (!sent.failed()) return {};
  Error error = std::move(*sent.error);
  error.what = "a send after the commit failed: " + error.what;
  if (error.hint.empty())
    error.hint = "the commit stands; to send at least once, write to an outbox instead";
  return error;
}

// A send that waits for the commit. Owns its copy of the message; the producer, unless it is
// leased, and everything that the scope refers to live as long as the route runs.
class DeferredSend final : public DeferredAction {
 public:
  DeferredSend(Exchange exchange, Producer& producer, const Scope& scope, std::string target,
               ProducerLease lease)
      : producer_(producer), lease_(std::move(lease)), scope_(scope), target_(std::move(target)) {
    exchange.unit = nullptr;
    if (attached<sql::QueuedWrites>(exchange))
      detach<sql::QueuedWrites>(exchange);        // a captured send is stored later
    detach<Destinations>(exchange);               // the commit stands, so the send must be tried
    exchange.pattern = ExchangePattern::in_only;  // the route no longer waits for a reply
    scope_.errors = nullptr;
    batch_.push_back(std::move(exchange));
  }
  async<Result<void>> run() override {
    co_await producer_.run(batch_, scope_);
    co_return outcome_after_commit(batch_.front());
  }
  std::optional<KeptSend> take() override {
    if (target_.empty()) return std::nullopt;
    // A row holds a list or an object as text, and the relay cannot tell what it was.
    const auto* const checks = interface_of<ChecksHeaders>(producer_);
    if (checks && checks->retypes_as_json(batch_.front()))
      batch_.front().message.headers.set("Content-Type", kTypeOfJson);
    if (const auto* const form = interface_of<KeptForm>(producer_))
      form->prepare_to_keep(batch_.front().message);
    capture_call_ids(batch_.front(), scope_, interface_of<Receiver>(producer_), target_);
    return KeptSend{std::move(target_), std::move(batch_.front())};
  }

  Exchange& exchange() { return batch_.front(); }
  Producer& producer() const { return producer_; }
  Scope& scope() { return scope_; }

 private:
  Batch batch_;
  Producer& producer_;
  ProducerLease lease_;
  Scope scope_;
  std::string target_;
};

struct MemberSend {
  DeferredAction* action;
  DeferredSend* send;  // null: an action of another kind, which concerns all members
  size_t member;
  size_t position;  // among all sends of the unit
};
// Sends of one step to one target, which its producer gets in one call.
using SharedSend = std::vector<MemberSend>;

const Producer& unwrapped(const Producer& producer) {
  const Producer* at = &producer;
  while (const auto* const wrapper = dynamic_cast<const Wrapper<Producer>*>(at))
    at = &wrapper->wrapped();
  return *at;
}

// Puts each send into the latest call to its target, unless it would then overtake an earlier send of
// its message or key. The calls are made in turn.
std::vector<SharedSend> share_calls(std::span<const MemberSend> sends, size_t size_max) {
  std::vector<SharedSend> calls;
  std::map<const Producer*, size_t> latest;  // by target
  std::map<std::string, size_t> of_key;
  // The endpoints of a computed URI can lead to one queue, so those of a step keep their order too.
  std::map<std::string_view, size_t> of_step;
  size_t member = 0, of_member = 0;
  for (const MemberSend& one : sends) {
    if (std::exchange(member, one.member) != one.member) of_member = 0;
    if (!one.send) {
      calls.push_back({one});
      latest.clear();
      continue;
    }
    const Producer& target = unwrapped(one.send->producer());
    const bool keeps_order = target.traits().keeps_order;
    const std::string& key = one.send->exchange().key;
    const std::string_view step = one.send->scope().step;
    const size_t earliest = std::max({of_member, of_key[key], keeps_order ? 0 : of_step[step]});
    const auto [call, is_first] = latest.try_emplace(&target);
    size_t& at = call->second;
    if (is_first || at < earliest || !one.send->producer().pipelines() ||
        calls[at].size() == size_max || calls[at].front().send->scope().step != step) {
      at = calls.size();
      calls.emplace_back();
    }
    calls[at].push_back(one);
    of_member = of_step[step] = at;
    if (!key.empty()) of_key[key] = keeps_order ? at : at + 1;
  }
  return calls;
}

void report_send(const MemberSend& one, Result<void> outcome, std::span<Exchange> members) {
  if (outcome && failpoint("deferred.after")) outcome = failpoint_error("deferred.after");
  if (outcome) return;
  for (Exchange& member : one.send ? members.subspan(one.member, 1) : members)
    if (!member.failed()) member.fail(outcome.error());
}

}  // namespace

void defer_send(const Exchange& exchange, Producer& producer, const Scope& scope,
                std::string target, ProducerLease lease) {
  exchange.unit->defer(std::make_unique<DeferredSend>(exchange.copy(), producer, scope,
                                                      std::move(target), std::move(lease)));
}

async<> send_deferred(UnitOfWork& unit, std::span<Exchange> members) {
  const std::vector<std::unique_ptr<DeferredAction>> actions = unit.take_deferred();
  std::vector<MemberSend> sends;
  for (const auto& action : actions) {
    auto* const send = dynamic_cast<DeferredSend*>(action.get());
    const auto member =
        send && members.size() > 1 ? attached<BatchMember>(send->exchange()) : nullptr;
    const MemberSend one{action.get(), member || members.size() == 1 ? send : nullptr,
                         member ? member->index : 0, sends.size()};
    if (failpoint("deferred.before"))
      report_send(one, failpoint_error("deferred.before"), members);
    else
      sends.push_back(one);
  }
  std::ranges::sort(sends, {},
                    [](const MemberSend& one) { return std::pair(one.member, one.position); });
  const std::vector<SharedSend> calls = share_calls(sends, unit.batch_max);
  for (const SharedSend& call : calls) {
    if (call.size() == 1) {
      Result<void> outcome = co_await call.front().action->run();
      report_send(call.front(), std::move(outcome), members);
      continue;
    }
    Batch batch;
    batch.reserve(call.size());
    for (const MemberSend& one : call) batch.push_back(std::move(one.send->exchange()));
    co_await call.front().send->producer().run(batch, call.front().send->scope());
    for (size_t i = 0; i < call.size(); ++i)
      report_send(call[i], outcome_after_commit(batch[i]), members);
  }
}

}  // namespace drom
