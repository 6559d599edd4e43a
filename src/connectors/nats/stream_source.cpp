// The source for JetStream: a durable pull consumer on the broker kit.
//
// What an earlier process has left unacknowledged returns only after the consumer's ack_wait, and in
// any order, while newer messages would come at once. A subscription therefore begins by gathering:
// it hands out nothing until those messages are here or finished, and then sorts them.
#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <span>

#include "broker/message.hpp"
#include "connectors/nats/jetstream.hpp"
#include "rt/outside.hpp"
#include "spi/dead_letter.hpp"
#include "spi/unreadable.hpp"

namespace drom::nats {
namespace {

using broker::Deliveries;

constexpr milliseconds kServerDelay{1000};  // by which its timers can be late
constexpr milliseconds kGatherPeriod{100};
constexpr int kProbesMax = 16;  // in one ack_wait; each can bring a newer message, which must wait
constexpr int kSilencesMax = 2;
constexpr int64_t kRecallMax = 10'000;  // sequences

struct Pulled final : broker::Delivery {
  Inbound message;
  Metadata metadata;
  Result<Inbound::Fields> fields = Inbound::Fields();
};
using PulledPtr = std::shared_ptr<Pulled>;

// What a consumer has delivered, to whichever process.
struct Progress {
  int64_t sequence = 0;
  int64_t serial = 0;
};

// A pull whose end was never heard. It can have taken `count` messages after `from`.
struct LostPull {
  Progress from;
  size_t count = 0;
};

// What the subscriptions of one source share.
struct StreamSource {
  Options options;
  Shard shard;
  std::shared_ptr<broker::SourceState> state;
  std::shared_ptr<LazyLane> lane;
  // Messages that a lost connection has not settled. The next one returns them to the server, unless
  // they can be with another process by then.
  Answers unsettled{};
  SteadyTime unsettled_until{};
  std::optional<LostPull> lost{};
  bool shared = false;                      // another process has been seen to read the consumer
  std::optional<std::string> replicated{};  // when the consumer was created, if it has replicas
};

std::string_view reply_of(const broker::DeliveryPtr& delivery) {
  return static_cast<const Pulled&>(*delivery).message.reply();
}

Answers answer(std::span<const broker::DeliveryPtr> messages, const char* word) {
  Answers out{word};
  for (const broker::DeliveryPtr& one : messages) out.add(reply_of(one));
  return out;
}

class PullSubscription final : public broker::Subscription {
 public:
  explicit PullSubscription(std::shared_ptr<StreamSource> source)
      : source_(std::move(source)), o_(source_->options), clock_(source_->shard.clock) {
    client_->on_messages = [this](std::vector<Inbound>& messages) { receive(messages); };
    client_->on_closed = [this] { changed_->ring(); };
  }
  ~PullSubscription() override { client_->close(); }

  async<Result<void>> open() override {
    Result<void> done = co_await client_->connect();
    if (done) done = co_await find_streams();
    if (done) done = co_await client_->listen(client_->own_subject() + ".*", "");
    if (!done) co_return done;
    done = co_await refresh();
    if (!done && done.error().type == kNotFound) {
      source_->unsettled = Answers();
      source_->lost.reset();
      done = co_await create_consumer(*client_, o_, stream_);
      if (done) done = co_await refresh();
    }
    if (!done) co_return done;
    source_->state->renew_period =
        std::clamp(info_.ack_wait / 4, milliseconds(25), kRenewPeriodMax);
    Answers left = std::exchange(source_->unsettled, Answers());
    if (clock_.steady() < source_->unsettled_until) client_->send(std::move(left));
    co_return done;
  }

  async<Result<Deliveries>> fetch(size_t max) override {
    Result<void> done;
    if (!gathered_) done = co_await gather();
    gathered_ = done.ok();
    if (done && arrived_.empty()) done = co_await pull(max, o_.pull_timeout);
    if (!done) co_return done.error();
    Deliveries out;
    for (; !arrived_.empty() && out.size() < max; arrived_.pop_front())
      out.push_back(std::move(arrived_.front()));
    co_return out;
  }

  void fill(Exchange& exchange, const broker::DeliveryPtr& delivery) const override {
    const auto& pulled = static_cast<const Pulled&>(*delivery);
    Headers& headers = exchange.message.headers;
    const Bytes body(delivery, pulled.message.data());
    headers.reserve(8);
    if (pulled.fields) {
      read_message(*pulled.fields, body, exchange.message);
    } else {
      broker::receive_body(exchange.message, body);
      fail_unreadable(exchange, pulled.fields.error());
    }
    headers.append("nats.id", pulled.id);
    headers.append("nats.subject", text_or_bytes(std::string(pulled.message.subject())));
    headers.append("nats.messageTimestamp", pulled.metadata.stored_ns / 1'000'000);
    if (!pulled.key.empty()) headers.append("nats.messageKey", text_or_bytes(pulled.key));
  }

  async<Result<void>> acknowledge(const Deliveries& done) override { return settle(done, "+ACK"); }

  async<> dead_letter(std::vector<broker::DeadLetter>& letters) override {
    Calls copies;
    for (const broker::DeadLetter& letter : letters) copies.push_back(copy_of(letter));
    co_await client_->run(copies);
    Deliveries copied;
    for (size_t i = 0; i < letters.size(); ++i) {
      read_confirmation(*copies[i]);
      letters[i].failure = copies[i]->failure;
      if (!letters[i].failure) copied.push_back(letters[i].delivery);
    }
    const Result<void> settled = co_await settle(copied, "+ACK");
    for (broker::DeadLetter& letter : letters)
      if (!settled && !letter.failure) letter.failure = settled.error();
  }

  // The request also reveals a dead connection and a deleted consumer.
  async<Result<void>> renew(const Deliveries& held) override {
    client_->send(answer(with_own(held), "+WPI"));
    return refresh();
  }

  async<Result<void>> release(const Deliveries& held) override {
    // A pull that waits would get the messages again.
    co_await client_->stop_listening();
    const Deliveries all = with_own(held);
    // Only the leader knows of a plain NAK. One with a delay also holds for its successor.
    if (info_.clustered && settled_) client_->send(answer(all, "-NAK 1ns"));
    // A server of 2.9 gives the first message to the abandoned pull, and then keeps it for ack_wait.
    // The question for the consumer removes that pull.
    if (!info_.clustered && settled_ && owed_ > 0 && !all.empty()) settled_ = co_await refresh();
    const Result<void> released = co_await settle(all, "-NAK");
    handed_back_ |= released.ok();
    co_return released;
  }

  void interrupt() override {
    interrupted_ = true;
    changed_->ring();
  }
  void close() override {
    if (!std::exchange(closed_, true)) note_leftovers();
    client_->close();
  }

 private:
  static constexpr milliseconds kRenewPeriodMax{5000};

  void note_leftovers() {
    if (gathered_ && owed_ > 0) source_->lost = LostPull{seen_, owed_};
    const Deliveries all = with_own(unsettled());
    if (handed_back_ || all.empty()) return;
    source_->unsettled = answer(all, "-NAK");
    source_->unsettled_until = refreshed_ + info_.ack_wait;
  }

  // Asks for the messages that went to a dead node, which would otherwise return after ack_wait. With
  // any sign of another process they can be running there.
  void recall_lost() {
    const std::optional<LostPull> lost = std::exchange(source_->lost, std::nullopt);
    if (!lost || source_->shared || info_.pulls > 0 ||
        info_.delivered - lost->from.sequence > kRecallMax ||
        std::cmp_greater(info_.serial - lost->from.serial, lost->count))
      return;
    Answers recall{"-NAK"};
    for (int64_t sequence = lost->from.sequence + 1; sequence <= info_.delivered; ++sequence)
      recall.add("$JS.ACK." + stream_ + "." + o_.group + ".1." + std::to_string(sequence) + "." +
                 std::to_string(info_.serial) + ".0.0");
    client_->send(std::move(recall));
  }

  async<Result<void>> find_streams() {
    stream_ = o_.stream;
    if (stream_.empty()) {
      Result<std::string> found = co_await find_stream(*client_, o_.subject);
      if (!found) co_return found.error();
      stream_ = std::move(*found);
    } else {
      const Result<void> there = co_await ensure_stream(*client_, stream_, o_.stream_subjects);
      if (!there) co_return there;
    }
    if (o_.dead_letter_subject.empty()) co_return Result<void>();
    const Result<std::string> dead = co_await find_stream(*client_, o_.dead_letter_subject);
    if (dead) co_return Result<void>();
    if (dead.error().type != kNotFound || o_.stream.empty()) co_return dead.error();
    std::string name = o_.dead_letter_subject;
    std::ranges::replace(name, '.', '_');
    const std::vector<std::string> subjects(1, o_.dead_letter_subject);
    co_return co_await ensure_stream(*client_, name, subjects);
  }

  async<Result<void>> refresh() {
    const Result<ConsumerInfo> info = co_await consumer_info(*client_, o_, stream_);
    if (!info) co_return info.error();
    // A node that has just started answers with old numbers or none, which would end gather() early.
    if (info->leader.empty() &&
        (info->clustered || (info->serial == 0 && info->created == source_->replicated))) {
      client_->avoid();
      co_return Error(ErrorKind::not_connected, "the consumer " + o_.group + " has no leader",
                      kQuorumHint);
    }
    if (info->clustered) source_->replicated = info->created;
    if (gathered_ && info->pulls > 1) source_->shared = true;
    info_ = *info;
    refreshed_ = clock_.steady();
    source_->state->lag = info_.undelivered + info_.unacknowledged;
    co_return Result<void>();
  }

  Result<void> check() const {
    if (interrupted_) return Error(ErrorKind::cancelled, "the route has stopped");
    if (client_->failure()) return *client_->failure();
    return refusal_;
  }

  async<Result<void>> pause(milliseconds time) {
    const SteadyTime end = clock_.steady() + time;
    while (check() && clock_.steady() < end) co_await changed_->wait(until(end));
    co_return check();
  }

  milliseconds until(SteadyTime time) const {
    return std::chrono::ceil<milliseconds>(time - clock_.steady());
  }

  async<Result<void>> gather() {
    Result<void> done;
    // The pull of a connection that the server takes for alive can still swallow messages.
    if (info_.pulls > 0) {
      done = co_await pause(o_.pull_timeout);
      if (done) done = co_await refresh();
    }
    if (done) recall_lost();
    const int64_t last = info_.delivered;
    const SteadyTime all_due = clock_.steady() + info_.ack_wait + kServerDelay;
    SteadyTime probe_at{};
    size_t count = 1;
    bool told = false;
    // The server gives out what is due again before anything newer.
    while (done && info_.floor < last && std::cmp_greater(info_.unacknowledged, arrived_.size())) {
      const SteadyTime now = clock_.steady();
      if (now < probe_at) {
        done = co_await pause(kGatherPeriod);
      } else {
        const size_t before = arrived_.size();
        done = co_await pull(count, kGatherPeriod);
        while (done && owed_ > 0) done = co_await wait_for_pull();
        const bool newer = arrived_.size() > before && arrived_.back()->metadata.sequence > last;
        const bool all_here = newer || arrived_.size() == before;
        sort_arrived();
        // The rest is with processes that live.
        if (all_here && now >= all_due) {
          source_->shared = true;
          break;
        }
        count = all_here ? 1 : std::min(count * 2, o_.source.prefetch);
        if (newer) probe_at = now + info_.ack_wait / kProbesMax;
        if (all_here && !std::exchange(told, true))
          source_->shard.log.info("nats", o_.uri + ": waits up to " +
                                              std::to_string(info_.ack_wait.count()) +
                                              " ms (ackWait) for messages that another process "
                                              "has not finished");
      }
      if (done) done = co_await refresh();
    }
    sort_arrived();
    co_return done;
  }

  void sort_arrived() {
    const auto sequence = [](const PulledPtr& one) { return one->metadata.sequence; };
    std::ranges::sort(arrived_, {}, sequence);
    arrived_.erase(std::ranges::unique(arrived_, {}, sequence).begin(), arrived_.end());
  }

  // One pull is open at a time. Returns when messages have arrived or the pull has ended.
  async<Result<void>> pull(size_t count, milliseconds expires) {
    if (const Result<void> usable = check(); !usable) co_return usable;
    if (owed_ == 0) {
      see({info_.delivered, info_.serial});
      pull_leader_ = info_.leader;
      owed_ = info_.batch_max > 0 ? std::min(count, static_cast<size_t>(info_.batch_max)) : count;
      if (info_.expires_max.count() > 0) expires = std::min(expires, info_.expires_max);
      pull_subject_ = client_->own_subject() + "." + std::to_string(++pulls_);
      pull_end_ = clock_.steady() + expires + kServerDelay;
      Outbound request{"$JS.API.CONSUMER.MSG.NEXT." + stream_ + "." + o_.group,
                       R"({"batch":)" + std::to_string(owed_) + R"(,"expires":)" +
                           std::to_string(expires.count()) + "000000}",
                       pull_subject_};
      client_->send(Calls(1, std::make_shared<Call>(std::move(request), Call::Wants::nothing)));
    }
    co_return co_await wait_for_pull();
  }

  async<Result<void>> wait_for_pull() {
    const size_t before = arrived_.size();
    {
      const Counted listening(Outside::of(source_->shard.io).news);
      while (check() && owed_ > 0 && arrived_.size() == before && clock_.steady() < pull_end_)
        co_await changed_->wait(until(pull_end_));
    }
    if (!check() || owed_ == 0 || arrived_.size() > before) co_return check();
    // A pull can vanish without a word, as when the leader changes or the user may not pull.
    Result<void> alive = co_await client_->ping();
    if (alive) alive = co_await refresh();
    if (alive && (!check() || owed_ == 0 || arrived_.size() > before)) co_return check();
    // A healthy server of 2.9 drops a pull now and then. In a cluster messages can
    // have vanished too, and a new subscription must gather them.
    const bool swallowed = !info_.leader.empty() && info_.serial > seen_.serial &&
                           (info_.leader != pull_leader_ || !source_->shared);
    if (alive && !swallowed && silences_left_-- > 0) {
      owed_ = 0;
      co_return alive;
    }
    client_->avoid();
    refusal_ = alive ? Error(ErrorKind::not_connected, "JetStream has not answered a pull")
                     : alive.error();
    co_return refusal_;
  }

  void see(Progress progress) {
    seen_ = {std::max(seen_.sequence, progress.sequence), std::max(seen_.serial, progress.serial)};
  }

  void receive(std::vector<Inbound>& messages) {
    silences_left_ = kSilencesMax;
    for (Inbound& message : messages) {
      if (const std::optional<Metadata> metadata = parse_metadata(message.reply())) {
        if (gathered_ && metadata->serial > seen_.serial + 1) source_->shared = true;
        see({metadata->sequence, metadata->serial});
        arrived_.push_back(pulled_of(std::move(message), *metadata));
        owed_ -= owed_ > 0 ? 1 : 0;
      } else if (message.subject() == pull_subject_) {
        const int status = message.status();
        if (status == 404 || status == 408) {  // no messages came
          owed_ = 0;
          continue;
        }
        client_->avoid();
        refusal_ = Error(ErrorKind::not_connected,
                         "JetStream has ended a pull: " + std::to_string(status) + " " +
                             std::string(message.field("Description")));
      }
    }
    changed_->ring();
  }

  PulledPtr pulled_of(Inbound message, const Metadata& metadata) const {
    auto out = std::make_shared<Pulled>();
    // A stream that is created again counts from 1.
    out->id.reserve(stream_.size() + 42);
    out->id.append(stream_).append(":").append(std::to_string(metadata.sequence));
    out->id.append(":").append(std::to_string(metadata.stored_ns));
    out->deliveries = metadata.deliveries;
    out->bytes = message.data().size();
    out->fields = message.fields();
    if (o_.key_field == "nats.subject") out->key = message.subject();
    if (out->fields)
      for (const auto& [name, value] : *out->fields) {
        out->bytes += name.size() + value.size();
        if (out->key.empty() && iequals(name, o_.key_field)) out->key = value;
      }
    out->metadata = metadata;
    out->message = std::move(message);
    return out;
  }

  Deliveries with_own(Deliveries held) const {
    held.insert(held.end(), arrived_.begin(), arrived_.end());
    return held;
  }

  // The server works through the answers in their order, so the last one confirms all. They are sent
  // once, since a new leader need not know the deliveries.
  async<Result<void>> settle(const Deliveries& messages, const char* word) {
    if (messages.empty()) co_return Result<void>();
    if (!settled_) co_return settled_;  // another wait would delay the next subscription
    client_->send(answer(std::span(messages).first(messages.size() - 1), word));
    const Result<Inbound> last = co_await client_->request(std::string(reply_of(messages.back())),
                                                           word, Client::Sends::once);
    if (last) co_return Result<void>();
    if (last.error().type != kNoResponders) co_return settled_ = last.error();
    co_return Error(ErrorKind::not_connected,
                    "the consumer " + o_.group + " is gone, or has no leader");
  }

  CallPtr copy_of(const broker::DeadLetter& letter) const {
    const auto& pulled = static_cast<const Pulled&>(*letter.delivery);
    const DeadLetterNote note(letter.why, o_.route, pulled.message.subject(), pulled.id);
    const auto in_note = [&](std::string_view name) {
      return std::ranges::any_of(note.fields(), [&](auto& one) { return one.first == name; });
    };
    Outbound out{o_.dead_letter_subject, Bytes(letter.delivery, pulled.message.data())};
    out.add(kIdField, o_.dead_letter_subject + ":" + o_.group + ":" + pulled.id);
    if (pulled.fields)
      for (const auto& [name, value] : *pulled.fields)
        if (!is_control_field(name) && !in_note(name)) out.add(std::string(name), value);
    const size_t without_note = out.fields.size();
    for (const auto& [name, value] : note.fields())
      if (!value.empty()) out.add(std::string(name), value);
    // A message near the limit could otherwise never leave. The log has the reason.
    if (out.size() > client_->payload_max()) out.fields.resize(without_note);
    if (out.size() > client_->payload_max()) out.fields.erase(out.fields.begin());
    return std::make_shared<Call>(std::move(out), Call::Wants::confirmation);
  }

  std::shared_ptr<StreamSource> source_;
  const Options& o_;
  Clock& clock_;
  std::unique_ptr<Alarm> changed_ = clock_.make_alarm();
  std::shared_ptr<Client> client_ =
      std::make_shared<Client>(source_->shard, o_.server, source_->lane);
  std::string stream_;
  ConsumerInfo info_;
  SteadyTime refreshed_{};

  std::deque<PulledPtr> arrived_;  // not yet given to the kit
  size_t owed_ = 0;                // messages that the open pull can still bring
  uint64_t pulls_ = 0;
  std::string pull_subject_;
  std::string pull_leader_;
  int silences_left_ = 0;  // pulls that may yet vanish in a row
  SteadyTime pull_end_{};
  Result<void> refusal_;
  Result<void> settled_;
  Progress seen_;
  bool gathered_ = false;
  bool handed_back_ = false;
  bool closed_ = false;
  bool interrupted_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_stream_source(const Options& options, BuildContext& context) {
  broker::SourceParts parts;
  parts.system = "nats";
  parts.uri = options.uri;
  parts.topic = options.subject;
  parts.count_header = "nats.deliveryCounter";
  parts.dead_letter_option = "deadLetterSubject";
  parts.options = options.source;
  parts.features = {.repeats_held = true, .releases_after_error = true};
  parts.state->dead_letters = options.dead_letter_subject;
  const auto source = std::make_shared<StreamSource>(StreamSource{
      options, context.shard(), parts.state, std::make_shared<LazyLane>(context.io())});
  parts.subscribe = [source] { return std::make_unique<PullSubscription>(source); };
  parts.stopped = [source] { source->lost.reset(); };
  return broker::make_source(std::move(parts), context);
}

}  // namespace drom::nats
