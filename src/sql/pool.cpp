#include "sql/pool.hpp"

#include <algorithm>
#include <deque>
#include <list>

namespace drom::sql {
namespace {

// A queue that has not moved for this long gets one more spare place. The holder of its last one
// can be slow, or wait for a row lock of the transaction that is next in the queue.
constexpr milliseconds kStall{250};
constexpr size_t kLeaseSparesMax = 4;
constexpr size_t kEngineSparesMin = 2;

// The queues. Those from kLease on are served first, the last one before the others.
constexpr size_t kTransaction = 0;
constexpr size_t kStatement = 1;
constexpr size_t kEngine = 2;
constexpr size_t kLease = 3;
constexpr size_t kNested = 4;  // and one more for each further depth

size_t queue_of(const Caller& caller, Pool::Use use) {
  if (caller.kind == Caller::Kind::lease) return kLease;
  if (!caller.suspended.empty()) return kNested + caller.suspended.size() - 1;
  if (caller.kind == Caller::Kind::engine) return kEngine;
  return use == Pool::Use::transaction ? kTransaction : kStatement;
}

}  // namespace

struct Pool::State : std::enable_shared_from_this<State> {
  struct Waiter {
    Alarm* alarm;
    Use use;
    uint64_t ticket;
    std::shared_ptr<Heir> heir;
    Permit permit = {};

    bool is_promised() const { return heir && heir->stage == Heir::Stage::promised; }
  };
  struct Queue {
    Waiter* next() const {
      const auto found = std::ranges::find_if_not(waiting, &Waiter::is_promised);
      return found == waiting.end() ? nullptr : *found;
    }

    std::list<Waiter*> waiting;
    size_t spares = 0;  // in use
    uint64_t served = 0;
  };

  State(size_t places, Spares rule) : size(places), spares(rule), queues(kNested) {}

  size_t spares_max(size_t queue) const {
    if (spares == Spares::none || queue == kTransaction) return 0;
    // An open transaction can wait for another route, which nothing marks as nested.
    if (queue == kStatement) return shared_transactions == size ? 1 : 0;
    if (queue == kLease) return kLeaseSparesMax;
    if (queue == kEngine) return std::max(kEngineSparesMin, shared_transactions);
    return size;
  }

  Permit take(Use use, std::optional<size_t> spare_of) {
    if (spare_of) {
      ++queues[*spare_of].spares;
    } else {
      ++shared;
      if (use == Use::transaction) ++shared_transactions;
    }
    Permit out;
    out.state_ = shared_from_this();
    out.use_ = use;
    out.spare_of_ = spare_of;
    return out;
  }

  void serve(Queue& queue, Waiter* next, std::optional<size_t> spare_of) {
    queue.waiting.erase(std::ranges::find(queue.waiting, next));
    ++queue.served;
    next->permit = take(next->use, spare_of);
    next->alarm->ring();
  }

  void serve_heir(const std::shared_ptr<Heir>& heir) {
    for (Queue& queue : queues)
      if (const auto at = std::ranges::find(queue.waiting, heir, &Waiter::heir);
          at != queue.waiting.end())
        return serve(queue, *at, std::nullopt);
  }

  std::optional<size_t> next_queue() const {
    if (queues[kLease].next()) return kLease;
    for (size_t i = queues.size() - 1; i >= kNested; --i)
      if (queues[i].next()) return i;
    std::optional<size_t> oldest;
    const auto ticket = [this](size_t i) { return queues[i].next()->ticket; };
    for (size_t i = 0; i < kLease; ++i)
      if (queues[i].next() && (!oldest || ticket(i) < ticket(*oldest))) oldest = i;
    return oldest;
  }

  void serve_all() {
    if (const std::optional<size_t> queue = next_queue(); queue && shared < size)
      serve(queues[*queue], queues[*queue].next(), std::nullopt);
    for (size_t i = 0; i < queues.size(); ++i)
      if (queues[i].spares == 0) add_spare(i);
  }

  void add_spare(size_t queue) {
    Waiter* const next = queues[queue].next();
    if (next && queues[queue].spares < spares_max(queue)) serve(queues[queue], next, queue);
  }

  size_t size;
  const Spares spares;
  std::deque<Queue> queues;  // grows without moving its elements
  size_t shared = 0;         // places in use
  size_t shared_transactions = 0;
  uint64_t tickets = 0;
};

Pool::Pool(size_t size, Spares spares) : state_(std::make_shared<State>(size, spares)) {}

bool Pool::is_taken() const { return state_->shared >= state_->size; }
bool Pool::has_waiters() const {
  return std::ranges::any_of(state_->queues, [](const auto& one) { return !one.waiting.empty(); });
}
size_t Pool::size() const { return state_->size; }
void Pool::resize(size_t size) { state_->size = size; }

Pool::Permit& Pool::Permit::operator=(Permit&& other) noexcept {
  if (this == &other) return *this;
  release();
  state_ = std::move(other.state_);
  use_ = other.use_;
  spare_of_ = other.spare_of_;
  heir_ = std::move(other.heir_);
  return *this;
}

void Pool::Permit::release() {
  const std::shared_ptr<State> state = std::exchange(state_, nullptr);
  if (!state) return;
  if (spare_of_) {
    --state->queues[*spare_of_].spares;
  } else {
    --state->shared;
    if (use_ == Use::transaction) --state->shared_transactions;
  }
  if (heir_) state->serve_heir(std::exchange(heir_, nullptr));
  state->serve_all();
}

std::shared_ptr<Pool::Heir> Pool::Permit::promise() {
  const std::optional<size_t> queue =
      state_ && !spare_of_ && !heir_ ? state_->next_queue() : std::nullopt;
  if (!queue) return nullptr;
  const std::shared_ptr<Heir>& heir = state_->queues[*queue].next()->heir;
  if (!heir || heir->stage != Heir::Stage::free) return nullptr;
  heir->stage = Heir::Stage::promised;
  return heir_ = heir;
}

async<Pool::Permit> Pool::enter(const Caller& caller, Use use, Cancellation* cancellation,
                                Clock& clock, milliseconds timeout, std::shared_ptr<Heir> heir) {
  const std::shared_ptr<State> state = state_;
  // No waiter depends on the spare places of kTransaction.
  if (caller.kind == Caller::Kind::aside && state->spares == Spares::allowed)
    co_return state->take(use, kTransaction);
  if (state->shared < state->size) co_return state->take(use, std::nullopt);
  const size_t number = queue_of(caller, use);
  if (number >= state->queues.size()) state->queues.resize(number + 1);
  State::Queue& queue = state->queues[number];
  const std::unique_ptr<Alarm> alarm = clock.make_alarm();
  State::Waiter waiter{alarm.get(), use, ++state->tickets, std::move(heir)};
  // Leaves the queue also when the coroutine is destroyed while it waits.
  const auto leave = [&queue](State::Waiter* one) {
    if (!one->permit) queue.waiting.remove(one);
  };
  std::unique_ptr<State::Waiter, decltype(leave)> queued(&waiter, leave);
  queue.waiting.push_back(&waiter);
  state->serve_all();
  const Cancellation::Hook hook(cancellation, [&alarm] { alarm->ring(); });
  const bool grows = number >= kEngine && state->spares == Spares::allowed;
  const SteadyTime began = clock.steady();
  for (milliseconds left = timeout; !waiter.permit && left.count() > 0;) {
    const uint64_t served = queue.served;
    const bool was_promised = waiter.is_promised();
    const milliseconds pause = grows || waiter.heir ? std::min(left, kStall) : left;
    const bool rung = co_await alarm->wait(pause);
    if (rung) break;
    if (was_promised) {
      waiter.heir->stage = Heir::Stage::impatient;
      state->serve_all();
    }
    if (grows && queue.served == served) state->add_spare(number);
    left = timeout - std::chrono::floor<milliseconds>(clock.steady() - began);
  }
  queued.reset();
  co_return std::move(waiter.permit);
}

Error no_free_connection(const std::string& data_source, size_t size, milliseconds timeout) {
  Error error(ErrorKind::timeout,
              "no free connection of data source '" + data_source + "' within " +
                  drom::to_string(timeout) + "; all " + std::to_string(size) + " are in use",
              "raise poolSize or acquireTimeout, or shorten the transactions");
  error.blame = Blame::nobody;
  return error;
}

}  // namespace drom::sql
