// The source for streams and lists. One coroutine fetches ahead, another one acknowledges and renews.
// Any failure ends the session; the next one starts with what Redis still has as unacknowledged.
#include <algorithm>
#include <boost/asio/io_context.hpp>

#include "connectors/redis/backlog.hpp"
#include "connectors/redis/default_name.hpp"
#include "connectors/redis/queue.hpp"
#include "machines/verdict.hpp"
#include "observe/samples.hpp"
#include "rt/outside.hpp"
#include "spi/capabilities.hpp"
#include "spi/source_group.hpp"

namespace drom::redis {
namespace {

constexpr size_t kPollMax = 64;
constexpr milliseconds kRetryDelayMax{30'000};
constexpr milliseconds kCloseTimeout{5'000};
constexpr milliseconds kTurnPeriod{100};  // how often a suspect asks for its turn

int64_t number_of(const Entry& entry) {
  return message_number(entry.id.empty() ? entry.data.text : entry.id);
}

bool is_suspect(const Entry& entry) { return judge_crashes(entry.crashes) != AfterCrashes::run; }

RetryRules rules_of(const SourceOptions& options) {
  return {.attempts_max = options.deliveries_max,
          .backoff = {options.retry_delay, 2, std::max(options.retry_delay, kRetryDelayMax), 0},
          .repeats_bugs = false,
          .suspects_thrown_kinds = true};
}

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(SourceOptions options, const Shard& shard, std::shared_ptr<SourceState> state)
      : o_(std::move(options)), shard_(shard), state_(std::move(state)) {
    QueueServices services{o_, shard_, *state_, *reader_, *writer_, [this] { return entries(); }};
    queue_ = (o_.command == "BLMOVE" ? make_list : make_stream)(std::move(services));
  }

  async<Result<void>> open() {
    Result<void> opened = co_await queue_->open();
    if (!opened) co_return opened;
    state_->was_open = writing_ = true;
    spawn(shard_, shared_from_this(), read());
    spawn(shard_, shared_from_this(), write());
    co_return opened;
  }

  async<Result<Batch>> poll(size_t max) {
    const Counted listening(Outside::of(shard_.io).news);
    while (!stopped_) {
      if (failure_) co_return *failure_;
      const Backlog::Taken taken = suspect_ ? admit_suspect() : take(max);
      if (!taken.numbers.empty()) co_return deliver(taken.numbers);
      co_await changed_->wait(until(taken.next_due));
    }
    co_return Batch();
  }

  void settle(const std::vector<Receipt>& receipts) {
    for (const Receipt& receipt : receipts) {
      const uint64_t number = receipt.exchange.delivery;
      Item* const item = leave_route(number);
      if (!item) continue;
      if (receipt.outcome == Outcome::done) {
        state_->target.sent(shard_.clock.steady());
        done_.push_back(number);
        continue;
      }
      acquit(*item->entry);
      if (receipt.outcome == Outcome::failed && receipt.exchange.error)
        failed(number, *item, *receipt.exchange.error);
      else
        backlog_.add(number, item->entry->key);
    }
    work_->ring();
    changed_->ring();
  }

  // An entry in a group does not count as buffered: the group can need more entries to complete.
  void held(uint64_t number) {
    if (Item* const item = leave_route(number)) {
      bytes_ -= std::exchange(item->bytes, 0);
      acquit(*item->entry);
    }
    room_->ring();
    changed_->ring();
  }

  // Messages that were polled before the target failed wait for the end of its pause.
  bool delivers() const { return !failure_ && !state_->target.paused(shard_.clock.steady()); }

  void stop() {
    stopped_ = true;
    reader_->close();
    room_->ring();
    changed_->ring();
  }

  async<> close() {
    stop();
    closing_ = true;
    work_->ring();
    if (writing_) co_await written_->wait(kCloseTimeout);
    abandon();
  }

  void abandon() {
    stop();
    closing_ = true;
    if (suspect_) suspect_->turn.reset();
    writer_->close();
    work_->ring();
  }

 private:
  struct Item {
    EntryPtr entry;
    size_t bytes = 0;
    int64_t attempts = 0;  // failures that counted
    bool running = false;
  };
  // An entry that can have killed the process. No other one starts until it has left the route.
  struct Suspect {
    enum class Step : uint8_t { waits, storing, stored, runs };
    uint64_t number = 0;
    Step step = Step::waits;
    SuspectTurn::Held turn{};
  };

  void warn(const std::string& text) const { shard_.log.warn("redis", o_.uri + ": " + text); }

  milliseconds until(SteadyTime time) const {
    if (time == SteadyTime::max()) return milliseconds::max();
    return std::chrono::ceil<milliseconds>(time - shard_.clock.steady());
  }

  Entries entries() const {
    Entries out;
    for (const auto& [number, item] : items_) out.push_back(item.entry);
    return out;
  }

  void fail(Error error) {
    if (failure_ || error.kind == ErrorKind::cancelled) return;
    error.kind = ErrorKind::not_connected;
    failure_ = std::move(error);
    state_->lag.reset();
    changed_->ring();
  }

  Backlog::Taken take(size_t max) {
    const SteadyTime now = shard_.clock.steady();
    TargetWatch& target = state_->target;
    const size_t allowed = target.allowed(running_, now);
    if (allowed == 0) return {{}, target.paused(now) ? target.paused_until() : SteadyTime::max()};
    max = suspects_ > 0 ? 1 : std::min(max, allowed);
    Backlog::Taken taken =
        allowed == SIZE_MAX ? backlog_.take(max, now) : backlog_.take_probes(max, now);
    if (taken.numbers.empty()) return taken;
    target.went(taken.numbers.size());
    const Entry& first = *items_.at(taken.numbers.front()).entry;
    if (!is_suspect(first)) return taken;
    suspect_ = Suspect{taken.numbers.front()};
    suspect_from_ = state_->started + calm_time(first.crashes);
    return admit_suspect();
  }

  // Redis learns of the run before it begins, since a crash leaves no time for that.
  Backlog::Taken admit_suspect() {
    using enum Suspect::Step;
    if (suspect_->step == stored) {
      suspect_->step = runs;
      return {{suspect_->number}};
    }
    if (suspect_->step != waits || running_ > 0) return {};
    if (shard_.clock.steady() < suspect_from_) return {{}, suspect_from_};
    suspect_->turn = state_->suspect_turn->take();
    if (!suspect_->turn) return {{}, shard_.clock.steady() + kTurnPeriod};
    suspect_->step = storing;
    Entry& entry = *items_.at(suspect_->number).entry;
    ++entry.crashes;
    state_->ran_alone = number_of(entry);
    crash_counts_.push_back(queue_->store_crashes(entry));
    work_->ring();
    return {};
  }

  // The entry has left the route, and the process lives.
  void acquit(Entry& entry) {
    if (std::exchange(entry.crashes, 0) == 0) return;
    crash_counts_.push_back(queue_->store_crashes(entry));
    work_->ring();
  }

  Batch deliver(const std::vector<uint64_t>& numbers) {
    Batch batch;
    batch.reserve(numbers.size());
    running_ += numbers.size();
    for (const uint64_t number : numbers) {
      Item& item = items_.at(number);
      item.running = true;
      Exchange& exchange = batch.emplace_back();
      exchange.delivery = number;
      exchange.key = item.entry->key;
      queue_->fill(exchange, item.entry);
      offer_key(exchange);
      exchange.message.headers.append("redis.deliveryCount", item.entry->deliveries);
    }
    return batch;
  }

  // Null for an entry of an earlier session.
  Item* leave_route(uint64_t number) {
    const auto at = items_.find(number);
    if (at == items_.end()) return nullptr;
    if (!std::exchange(at->second.running, false)) return &at->second;
    backlog_.leave(at->second.entry->key);
    --running_;
    if (suspect_ && suspect_->number == number) {
      suspect_.reset();
      --suspects_;
    }
    return &at->second;
  }

  void failed(uint64_t number, Item& item, const Error& error) {
    const SteadyTime now = shard_.clock.steady();
    // Equal elements of a list are different messages.
    const MessageState message{static_cast<int64_t>(number), item.attempts};
    const Verdict verdict =
        judge(error, message, rules_of(o_), state_->target, now, shard_.rng.next());
    if (verdict.give_up && !o_.dead_letter_key.empty()) {
      const std::string& id = item.entry->id;
      warn((id.empty() ? "an element" : "the entry " + id) + " moves to '" + o_.dead_letter_key +
           "': " + error.what);
      return dead_.push_back({number, queue_->dead_letter(o_.dead_letter_key, *item.entry, error)});
    }
    if (verdict.give_up && !std::exchange(state_->warned, true))
      warn(
          "a failing message is repeated without end; set deadLetterKey, or give the route a "
          "dead letter channel");
    if (verdict.counts) {
      ++item.attempts;
      ++item.entry->deliveries;
    }
    backlog_.add(number, item.entry->key, now + verdict.delay);
  }

  void enqueue(uint64_t number, Entry& entry) {
    // It was the connection that ended during that run, not this process.
    if (entry.crashes > kCrashesToRunAlone && state_->ran_alone == number_of(entry))
      --entry.crashes;
    if (judge_crashes(entry.crashes) != AfterCrashes::set_aside) {
      if (is_suspect(entry)) ++suspects_;
      return backlog_.add(number, entry.key);
    }
    const std::string key = o_.dead_letter_key.empty()
                                ? prefix_beside(o_.key, o_.access.server) + "dead"
                                : o_.dead_letter_key;
    const Error why(ErrorKind::bug, crash_reason(entry.crashes));
    warn((entry.id.empty() ? "an element" : "the entry " + entry.id) + " moves to '" + key + "', " +
         why.what);
    dead_.push_back({number, queue_->dead_letter(key, entry, why)});
    work_->ring();
  }

  // Redis limits a reply by count only. The count starts at 1 and follows the size of the entries.
  async<> read() {
    const size_t reply_bytes = std::min(kBufferBytesMax, o_.access.server.reply_bytes_max) / 4;
    size_t count = 1;
    while (!stopped_ && !failure_) {
      if (items_.size() >= o_.prefetch || bytes_ >= kBufferBytesMax) {
        co_await room_->wait(milliseconds::max());
        continue;
      }
      const size_t wanted = std::min(count, o_.prefetch - items_.size());
      const Result<Entries> fetched = co_await queue_->fetch(wanted);
      if (!fetched) co_return fail(fetched.error());
      if (fetched->empty()) continue;
      size_t largest = 1;
      for (const EntryPtr& entry : *fetched) {
        Item& item = items_[++state_->last_number];
        item.entry = entry;
        item.bytes = bytes_of(*entry);
        bytes_ += item.bytes;
        largest = std::max(largest, item.bytes);
        enqueue(state_->last_number, *entry);
      }
      count =
          std::clamp<size_t>(std::min(count * 4, reply_bytes / largest), 1, o_.prefetch / 2 + 1);
      changed_->ring();
    }
  }

  async<> write() {
    SteadyTime maintain_at = shard_.clock.steady();
    while (!closing_ || !done_.empty() || !dead_.empty()) {
      if (!dead_.empty()) co_await bury();
      if (!done_.empty()) co_await acknowledge();
      // After the acknowledgements, so that a crash does not count against the suspect before.
      if (!crash_counts_.empty() && done_.empty()) co_await store_crashes();
      if (!closing_ && shard_.clock.steady() >= maintain_at) {
        const Result<void> maintained = co_await queue_->maintain();
        if (!maintained) fail(maintained.error());
        maintain_at = shard_.clock.steady() + o_.period();
      }
      if (!closing_) co_await work_->wait(until(maintain_at));
    }
    if (!failure_) {
      const Result<Reply> left = co_await queue_->leave();
      if (!left) warn("unfinished messages return after claimIdle: " + left.error().message());
    }
    writing_ = false;
    written_->ring();
  }

  // Not one MULTI with the acknowledgement: Redis would run that even if the write fails.
  async<> bury() {
    const std::vector<Dead> dead = std::exchange(dead_, std::vector<Dead>());
    std::vector<CallPtr> calls;
    for (const Dead& one : dead) calls.push_back(one.call);
    co_await writer_->run(std::move(calls));
    for (const Dead& one : dead) {
      if (std::optional<Error>& error = one.call->error) {
        error->what = "cannot write to deadLetterKey: " + error->what;
        fail(*error);
      } else {
        ++state_->dead;
        done_.push_back(one.number);
      }
    }
  }

  async<> acknowledge() {
    const std::vector<uint64_t> numbers = std::exchange(done_, std::vector<uint64_t>());
    Entries finished;
    finished.reserve(numbers.size());
    for (const uint64_t number : numbers) finished.push_back(items_.at(number).entry);
    const Result<Reply> reply = co_await writer_->ask(queue_->acknowledgement(finished));
    if (!reply) {
      warn("acknowledging has failed, so messages can come again: " + reply.error().message());
      co_return fail(reply.error());
    }
    for (const uint64_t number : numbers) bytes_ -= items_.extract(number).mapped().bytes;
    room_->ring();
  }

  async<> store_crashes() {
    const bool admits = suspect_ && suspect_->step == Suspect::Step::storing;
    const std::vector<CallPtr> calls = std::exchange(crash_counts_, std::vector<CallPtr>());
    co_await writer_->run(calls);
    for (const CallPtr& call : calls)
      if (call->error) co_return fail(*call->error);
    if (admits) suspect_->step = Suspect::Step::stored;
    changed_->ring();
  }

  struct Dead {
    uint64_t number;
    CallPtr call;
  };

  SourceOptions o_;
  Shard shard_;
  std::shared_ptr<SourceState> state_;
  std::shared_ptr<Client> reader_ = std::make_shared<Client>(shard_, o_.access.server);
  std::shared_ptr<Client> writer_ = std::make_shared<Client>(shard_, o_.access.server);
  std::unique_ptr<Queue> queue_;
  std::unique_ptr<Alarm> changed_ = shard_.clock.make_alarm();  // wakes poll()
  std::unique_ptr<Alarm> room_ = shard_.clock.make_alarm();     // wakes read()
  std::unique_ptr<Alarm> work_ = shard_.clock.make_alarm();     // wakes write()
  std::unique_ptr<Alarm> written_ = shard_.clock.make_alarm();  // wakes close()

  std::unordered_map<uint64_t, Item> items_;  // from the fetch to the acknowledgement
  size_t bytes_ = 0;
  Backlog backlog_;
  std::vector<uint64_t> done_;
  std::vector<Dead> dead_;
  size_t running_ = 0;
  size_t suspects_ = 0;  // that have not run yet, or run
  std::optional<Suspect> suspect_;
  SteadyTime suspect_from_{};
  std::vector<CallPtr> crash_counts_;
  std::optional<Error> failure_;
  bool stopped_ = false;
  bool closing_ = false;
  bool writing_ = false;
};

SampleSource samples_of(const SourceOptions& options, std::shared_ptr<SourceState> state) {
  const auto read = [state, key = options.key](Samples& out, const Labels& source, int nth) {
    Labels labels = {source.front(), {"nth", std::to_string(nth)}};
    out.add(labels,
            {{"drom_redis_claimed_total", "Messages that another consumer had abandoned.",
              state->claimed},
             {"drom_redis_lost_total", "Entries that were deleted before they were acknowledged.",
              state->lost},
             {"drom_redis_dead_letters_total", "Messages moved to deadLetterKey.", state->dead}});
    labels.insert(labels.end(), {{"topic", key}, {"partition", "0"}});
    out.add(labels, {{"drom_source_lag", "Records of a partition that are there and not done.",
                      state->lag}});
  };
  return {.labels = {{"source", options.uri}}, .read = read};
}

class QueueConsumer final : public Consumer, public HoldAware {
 public:
  QueueConsumer(SourceOptions options, BuildContext& context)
      : options_(std::move(options)), shard_(context.shard()), board_(SampleBoard::of(context)) {
    Backoff pause = kTargetPause;
    pause.initial = std::min(pause.initial, options_.retry_delay);
    state_->target = TargetWatch(pause);
    state_->suspect_turn =
        &context.shared<SuspectTurn>([] { return std::make_shared<SuspectTurn>(); });
  }
  ~QueueConsumer() override { session_->abandon(); }

  ConsumerTraits traits() const override {
    return {.in_flight_max = options_.concurrent,
            .keyed = true,
            .poll_max = std::max(kPollMax, options_.concurrent),
            .window = options_.prefetch,
            .unsettled_max = options_.prefetch};
  }
  async<Result<void>> open() override {
    stopped_ = false;
    if (!state_->was_open) state_->started = shard_.clock.steady();
    board_.add(state_.get(), samples_of(options_, state_));
    session_->abandon();
    SourceOptions options = options_;
    if (options.default_name && !name_) name_ = reserve_default_name(options);
    if (name_) options.consumer = name_->name;
    session_ = std::make_shared<Session>(std::move(options), shard_, state_);
    return session_->open();
  }
  async<Result<Batch>> poll(size_t max) override { return session_->poll(max); }
  bool wants(const Exchange&) const override { return session_->delivers(); }
  void held(const Exchange& exchange) override { session_->held(exchange.delivery); }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    session_->settle(receipts);
    co_return Result<void>();
  }
  void stop() override {
    stopped_ = true;
    session_->stop();
  }
  async<> close() override {
    if (stopped_) board_.remove(state_.get());
    const std::shared_ptr<Session> session = session_;
    co_await session->close();
    if (stopped_) name_.reset();
  }

 private:
  SourceOptions options_;
  Shard shard_;
  SampleBoard& board_;
  std::shared_ptr<SourceState> state_ = std::make_shared<SourceState>();
  std::shared_ptr<Session> session_ = std::make_shared<Session>(options_, shard_, state_);
  std::optional<DefaultName> name_;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_queue_consumer(SourceOptions options, BuildContext& context) {
  return std::make_unique<QueueConsumer>(std::move(options), context);
}

}  // namespace drom::redis
