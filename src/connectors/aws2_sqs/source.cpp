// SQS counts each receive of a message, and a redrive policy dead-letters it by that count. So a
// message stays here, invisible, through retries and outages, and returns to the queue only for a
// fault of its own or at a stop.
#include "connectors/aws2_sqs/source.hpp"

#include <algorithm>

#include "base/answer.hpp"
#include "base/hex.hpp"
#include "base/utf8.hpp"
#include "broker/message.hpp"
#include "broker/source.hpp"
#include "net/aws/long_poll.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/header_types.hpp"
#include "spi/load/holders.hpp"

namespace drom::sqs {
namespace {

using std::chrono::seconds;

constexpr seconds kVisibilityMax{43'200};  // from the receive, with all extensions
constexpr seconds kVisibilityDefault{30};
constexpr seconds kRenewPeriodMax{10};
constexpr seconds kReturnAge = kVisibilityMax - seconds(120);
constexpr milliseconds kRetryPause{200};
constexpr int kTries = 3;
constexpr int64_t kReceivesAdvised = 3;
constexpr size_t kReasonMax = 500;
constexpr broker::SourceOptionNames kNames{.dead_letter = "deadLetterQueue",
                                           .prefetch_default = "20"};

struct Received final : broker::Delivery {
  Content content;
  std::optional<Notification> notification;
  Value system;  // the attributes that SQS sets
  std::string handle;
  std::string md5;
  SteadyTime asked;  // not after the receive
  SteadyTime hidden_until;
  bool lapsed = false;  // SQS has refused its receipt handle
  bool done = false;
};
using ReceivedPtr = std::shared_ptr<Received>;
using Messages = std::vector<ReceivedPtr>;

Messages messages_of(const broker::Deliveries& deliveries) {
  Messages out;
  for (const broker::DeliveryPtr& one : deliveries)
    out.push_back(std::static_pointer_cast<Received>(one));
  return out;
}

ReceivedPtr read_message(const Value& json, bool fifo, bool unwraps) {
  auto out = std::make_shared<Received>();
  out->id = text_member(&json, "MessageId");
  out->handle = text_member(&json, "ReceiptHandle");
  out->md5 = text_member(&json, "MD5OfBody");
  out->content = {std::string(text_member(&json, "Body")),
                  attributes_from_json(member(&json, "MessageAttributes"))};
  if (const Value* const system = member(&json, "Attributes")) out->system = *system;
  if (const Value* const count = member(&out->system, "ApproximateReceiveCount"))
    out->deliveries = std::max<int64_t>(count->to_int().value_or(1), 1);
  if (unwraps) out->notification = read_notification(out->content.body);
  out->bytes = out->content.bytes() * (out->notification ? 2 : 1);
  out->key =
      (out->notification ? out->notification->content : out->content).attribute(kKeyAttribute);
  // The group decides the order. The attribute counts only as the key of which it is the digest.
  const std::string_view group = text_member(&out->system, "MessageGroupId");
  if (fifo && to_token(out->key) != group) out->key = group;
  return out;
}

// The reason is added only where there is room, so the copy loses nothing.
Entry dead_letter_of(const Received& message, const Error& why, bool fifo) {
  Entry out{message.content};
  const std::string reason = valid_utf8(with_answer(why).substr(0, kReasonMax));
  std::vector<Attribute>& attributes = out.content.attributes;
  std::erase_if(attributes, [](const Attribute& one) { return one.name == "drom.error"; });
  if (!fifo && !message.key.empty() && out.content.attribute(kKeyAttribute).empty() &&
      attributes.size() < kAttributesMax && !message.notification)
    attributes.push_back({std::string(kKeyAttribute), "String", message.key});
  if (attributes.size() < kAttributesMax && !reason.empty() &&
      find_forbidden(reason) == std::string_view::npos)
    attributes.push_back({"drom.error", "String", reason});
  if (out.content.bytes() > kBatchBytesMax) out.content = message.content;
  if (!fifo) return out;
  out.group = to_token(message.key.empty() ? message.id : message.key);
  out.deduplication = to_token(message.id);
  return out;
}

// What the subscriptions of one source share.
struct Site {
  SourceSetup setup;
  Config config;
  Shard shard;
  std::shared_ptr<broker::SourceState> state;
  const Holders& holders;
  std::string route;
  Messages left = {};  // neither deleted nor released when their subscription ended
};

class QueueSubscription final : public broker::Subscription {
 public:
  explicit QueueSubscription(std::shared_ptr<Site> site)
      : site_(std::move(site)), config_(site_->config), queue_(*site_->setup.queue) {}

  async<Result<void>> open() override {
    Result<void> found = co_await queue_.find();
    if (found && site_->setup.dead_letters) found = co_await site_->setup.dead_letters->find();
    if (!found) co_return found;
    const Result<QueueFacts> facts = co_await queue_.facts();
    // A role that may receive need not have the right to GetQueueAttributes.
    if (!facts && !facts.error().type.starts_with("AccessDenied")) co_return facts.error();
    adapt(facts ? std::optional(*facts) : std::nullopt);
    const Result<void> cleared = co_await clear_left();
    co_return cleared;
  }

  async<Result<broker::Deliveries>> fetch(size_t max) override {
    if (now() < next_poll_)
      co_await pause_->wait(std::chrono::ceil<milliseconds>(next_poll_ - now()));
    const SteadyTime asked = now();
    const aws::Request request = receive_request(std::min(max, per_receive_));
    for (int tries = 1; !interrupted_; ++tries) {
      const Result<Value> answer = co_await queue_.client().call_json(request);
      if (answer) co_return take(*answer, asked);
      if (answer.error().kind == ErrorKind::rejected && answer.error().status == 0)
        warn("received messages stay hidden until their visibility timeout ends: " +
             answer.error().message());
      // An error returns all held messages to the queue, which costs each a receive.
      const bool denied = answer.error().kind == ErrorKind::denied;
      if (tries == kTries || (denied && unsettled().empty())) co_return answer.error();
      if (!interrupted_) co_await pause_->wait(kRetryPause * tries);
    }
    co_return Error(ErrorKind::cancelled, "the source has stopped");
  }

  void fill(Exchange& exchange, const broker::DeliveryPtr& delivery) const override {
    const auto& message = static_cast<const Received&>(*delivery);
    const Content& content = message.notification ? message.notification->content : message.content;
    Headers& headers = exchange.message.headers;
    Object all;
    HeaderTypes types;
    for (const Attribute& attribute : content.attributes) {
      all.append(attribute.name, to_header(attribute));
      broker::receive_header(headers, attribute.name, to_header(attribute));
      const bool has_label = attribute.type.contains('.');
      if (has_label && attribute.type.find_first_of(" \r\n") == std::string::npos)
        types.note(attribute.name, attribute.type);
    }
    types.write(headers);
    exchange.message.body = content.body;
    headers.append(kMessageIdHeader, message.id);
    headers.append("CamelAwsSqsReceiptHandle", message.handle);
    headers.append("CamelAwsSqsMD5OfBody", message.md5);
    headers.append("CamelAwsSqsAttributes", message.system);
    headers.append("CamelAwsSqsMessageAttributes", std::move(all));
    if (!message.key.empty()) headers.append(kKeyHeader, message.key);
    if (message.notification)
      headers.append("CamelAwsSqsNotification", message.notification->envelope);
  }

  async<Result<void>> acknowledge(const broker::Deliveries& done) override {
    if (!config_.flag("deleteAfterRead")) co_return Result<void>();
    const Messages messages = messages_of(done);
    const Result<void> deleted = co_await remove(messages);
    co_return deleted;
  }

  async<> dead_letter(std::vector<broker::DeadLetter>& letters) override {
    // Without renewals, a message returns to the queue after its visibility timeout.
    if (!site_->setup.dead_letters) co_return;
    Queue& target = *site_->setup.dead_letters;
    for (broker::DeadLetter& letter : letters) {
      const Messages message(1, std::static_pointer_cast<Received>(letter.delivery));
      Entry copy = dead_letter_of(*message[0], letter.why, target.address().is_fifo());
      const Entries entries(1, &copy);
      co_await target.send(entries);
      letter.failure = copy.failure;
      if (letter.failure) continue;
      const Result<void> deleted = co_await remove(message);
      if (!deleted) letter.failure = deleted.error();
    }
  }

  // A failure only lets messages come twice, so it does not end the subscription.
  async<Result<void>> renew(const broker::Deliveries& held) override {
    Messages due = config_.flag("extendMessageVisibility") ? messages_of(held) : Messages();
    if (std::ranges::any_of(due, [&](const auto& one) { return now() - one->asked > kReturnAge; }))
      co_return Error(ErrorKind::transient,
                      "a message has waited for 12 hours, the longest that SQS hides it; the "
                      "unfinished messages are received anew");
    const SteadyTime horizon = now() + 3 * site_->state->renew_period;
    std::erase_if(
        due, [&](const ReceivedPtr& one) { return one->lapsed || one->hidden_until > horizon; });
    const Result<void> hidden = co_await apply(due, visibility_);
    if (!hidden && !renewal_fails_)
      warn("messages can come twice, since they cannot be kept hidden: " +
           hidden.error().message());
    if (!due.empty()) renewal_fails_ = !hidden;
    if (measures_ && now() >= measure_at_) {
      const Result<QueueFacts> facts = co_await queue_.facts();
      note_lag(facts ? std::optional(facts->messages) : std::nullopt);
    }
    co_return Result<void>();
  }

  // Without a count of what is left to do, a receive has to come back empty.
  async<Result<void>> measure() override {
    if (!measures_ || !config_.flag("deleteAfterRead")) {
      note_lag(std::nullopt);
      if (std::exchange(found_nothing_, false)) co_return Result<void>();
      co_return Error(ErrorKind::transient, "no receive has come back empty");
    }
    const Result<QueueFacts> facts = co_await queue_.facts();
    if (!facts) co_return facts.error();
    note_lag(facts->messages);
    co_return Result<void>();
  }

  async<Result<void>> release(const broker::Deliveries& held) override {
    for (ReceivedPtr& message : messages_of(held))
      if (!message->done) site_->left.push_back(std::move(message));
    return clear_left();
  }

  // The receive that is under way runs to its end: SQS would hand messages to a closed connection,
  // and they would stay hidden.
  void interrupt() override {
    interrupted_ = true;
    pause_->ring();
  }
  void close() override {
    interrupt();
    poll_.interrupt();
  }

 private:
  SteadyTime now() const { return site_->shard.clock.steady(); }
  void warn(const std::string& text) const {
    site_->shard.log.warn("aws2-sqs", site_->setup.uri + ": " + text);
  }
  void note_lag(std::optional<int64_t> messages) {
    site_->state->lag = messages;
    measure_at_ = now() + kRenewPeriodMax;
  }

  void warn_of_groups() const {
    for (const HolderFacts& step : site_->holders.behind(site_->route, false))
      warn("a FIFO queue gives out no further message of a group while one waits in " + step.name +
           " of route '" + step.route + "', so messages of one group cannot be collected there (" +
           (step.cure.empty() ? "" : std::string(step.cure) + ", or ") + "use a standard queue)");
  }

  // nullopt: the queue's attributes cannot be read, so it can have a redrive policy.
  void adapt(const std::optional<QueueFacts>& facts) {
    broker::SourceState& state = *site_->state;
    if (config_.has("visibilityTimeout"))
      visibility_ = seconds(config_.integer("visibilityTimeout"));
    else if (facts && facts->visibility > seconds(0))
      visibility_ = facts->visibility;
    state.renew_period = std::min<milliseconds>(milliseconds(visibility_) / 4, kRenewPeriodMax);
    measures_ = facts.has_value();
    if (facts) note_lag(facts->messages);
    if (const std::string risk = redrive_warning(facts.value_or(QueueFacts()));
        !risk.empty() && !state.was_open)
      warn(risk + " (" + kRedriveCure + ")");
    if (queue_.address().is_fifo() && !state.was_open) warn_of_groups();
    if (site_->setup.dead_letters) return;

    const bool redrives = facts && facts->receives_max > 0;
    const bool takes_groups = queue_.address().is_fifo() && per_receive_ > 1;
    if (takes_groups && (redrives || !facts)) {
      per_receive_ = 1;
      if (!state.was_open)
        warn(
            "messages are received one by one, or the redrive policy would dead-letter those behind "
            "a failing one too (set deadLetterQueue to receive batches)");
    }
    // A message cannot return to the queue while later ones of its group are here.
    const bool returns = !queue_.address().is_fifo() || per_receive_ == 1;
    state.dead_letters = returns ? queue_.address().name + " (after its visibility timeout)" : "";
    state.deliveries_max.reset();
    if (redrives && !config_.given(kNames.deliveries_max)) state.deliveries_max = 1;
  }

  aws::Request receive_request(size_t count) {
    Object input;
    input.append("MaxNumberOfMessages", static_cast<int64_t>(count));
    input.append("WaitTimeSeconds", config_.integer("waitTimeSeconds"));
    input.append("VisibilityTimeout", visibility_.count());
    // Emulators know only the older name.
    for (const char* const name : {"AttributeNames", "MessageAttributeNames"})
      input.append(name, List(1, Value("All")));
    // A repeat after a lost answer gets the same messages.
    if (queue_.address().is_fifo())
      input.append("ReceiveRequestAttemptId",
                   hex_number(site_->shard.rng.next()) + hex_number(site_->shard.rng.next()));
    aws::Request out = queue_.request("ReceiveMessage", std::move(input));
    out.poll = &poll_;
    out.wait = seconds(config_.integer("waitTimeSeconds"));
    return out;
  }

  broker::Deliveries take(const Value& answer, SteadyTime asked) {
    broker::Deliveries out;
    for (const Value& json : list_member(&answer, "Messages")) {
      const ReceivedPtr message =
          read_message(json, queue_.address().is_fifo(), config_.flag("unwrapSns"));
      message->asked = asked;
      message->hidden_until = now() + visibility_;
      out.push_back(message);
    }
    found_nothing_ = out.empty();
    if (out.empty()) next_poll_ = asked + config_.duration("delay");
    return out;
  }

  async<Result<void>> remove(const Messages& messages) {
    for (const ReceivedPtr& message : messages) message->done = true;
    const Result<void> deleted = co_await apply(messages, std::nullopt);
    if (!deleted) site_->left.insert(site_->left.end(), messages.begin(), messages.end());
    co_return deleted;
  }

  // Deletes before it releases, so that a finished message does not come again with its group.
  async<Result<void>> clear_left() {
    Messages done;
    Messages unfinished;
    for (const ReceivedPtr& message : site_->left) {
      if (message->done)
        done.push_back(message);
      else if (!message->lapsed &&
               message->hidden_until > now())  // else another consumer can have it
        unfinished.push_back(message);
    }
    Result<void> cleared = co_await apply(done, std::nullopt);
    if (!cleared) co_return cleared;
    site_->left = unfinished;
    cleared = co_await apply(unfinished, seconds(0));
    if (cleared || !cleared.error().retryable()) site_->left.clear();
    co_return cleared;
  }

  // Hides the messages for that time from now, or deletes them.
  async<Result<void>> apply(const Messages& messages, std::optional<seconds> hidden) {
    for (size_t begin = 0; begin < messages.size(); begin += kBatchEntriesMax) {
      Messages batch;
      for (size_t i = begin; i < std::min(messages.size(), begin + kBatchEntriesMax); ++i)
        batch.push_back(messages[i]);
      for (int tries = 1; !batch.empty(); ++tries) {
        if (tries > 1) co_await site_->shard.clock.sleep(kRetryPause);
        const Result<void> applied = co_await apply_once(batch, hidden, tries == kTries);
        if (!applied) co_return applied;
      }
    }
    co_return Result<void>();
  }

  // Leaves those in `batch` that are worth another try.
  async<Result<void>> apply_once(Messages& batch, std::optional<seconds> hidden, bool last) {
    const SteadyTime asked = now();
    const auto time_of = [&](const Received& message) {
      return extension(*hidden, std::chrono::ceil<seconds>(asked - message.asked));
    };
    List entries;
    for (const ReceivedPtr& message : batch) {
      Object& entry = entries.emplace_back(Object()).object();
      entry.append("ReceiptHandle", message->handle);
      if (hidden) entry.append("VisibilityTimeout", time_of(*message).count());
    }
    const std::string action = hidden ? "ChangeMessageVisibilityBatch" : "DeleteMessageBatch";
    Result<Queue::Failures> failures = co_await queue_.change(action, std::move(entries));
    if (!failures && failures.error().kind == ErrorKind::rejected)
      failures = Queue::Failures(batch.size(), failures.error());
    if (!failures) co_return failures.error();
    Messages again;
    for (size_t i = 0; i < batch.size(); ++i) {
      const std::optional<Error>& failure = (*failures)[i];
      if (!failure) {
        if (hidden) batch[i]->hidden_until = asked + time_of(*batch[i]);
      } else if (failure->kind == ErrorKind::rejected) {
        batch[i]->lapsed = true;
        if (hidden != seconds(0))
          warn("the message " + batch[i]->id + " can come again: " + failure->what);
      } else if (last) {
        co_return *failure;
      } else {
        again.push_back(batch[i]);
      }
    }
    batch = std::move(again);
    co_return Result<void>();
  }

  std::shared_ptr<Site> site_;
  const Config& config_;
  Queue& queue_;
  aws::LongPoll poll_{site_->shard};
  std::unique_ptr<Alarm> pause_ = site_->shard.clock.make_alarm();
  size_t per_receive_ = static_cast<size_t>(config_.integer("maxMessagesPerPoll"));
  seconds visibility_ = kVisibilityDefault;
  SteadyTime next_poll_{};
  SteadyTime measure_at_{};
  bool measures_ = false;
  bool found_nothing_ = false;  // the last receive
  bool renewal_fails_ = false;
  bool interrupted_ = false;
};

}  // namespace

void add_source_options(std::vector<OptionSpec>& options) {
  using enum OptionType;
  const OptionSpec own[] = {
      bounded(option("maxMessagesPerPoll", integer, "How many messages one request receives.", "1"),
              1, kBatchEntriesMax),
      bounded(option("waitTimeSeconds", integer,
                     "How long a request waits for messages; a stop waits for its end.", "2"),
              0, 20),
      bounded(option("delay", duration,
                     "The least time from a request that found nothing to the next.", "500ms"),
              1, 86'400'000),
      inert_option("greedy", boolean,
                   "a request that found messages is followed by the next at once"),
      bounded(option("visibilityTimeout", integer,
                     "For how many seconds a receive or an extension hides a message; by "
                     "default as the queue specifies."),
              1, kVisibilityMax.count()),
      option("extendMessageVisibility", boolean,
             "Keeps a message hidden while it waits or runs; Camel's default is false.", "true"),
      option("deleteAfterRead", boolean,
             "Deletes a message after its route has succeeded; else it comes again.", "true"),
      option("deadLetterQueue", text,
             "The name, ARN or URL of the queue to which a message moves when it is given up.", "",
             "orders-dead"),
      option("unwrapSns", boolean,
             "Takes body and headers out of the JSON in which SNS wraps a message.", "false"),
  };
  options.insert(options.end(), std::begin(own), std::end(own));
  broker::add_source_options(options, kNames);
}

std::unique_ptr<Consumer> make_source(SourceSetup setup, const Config& config,
                                      BuildContext& context) {
  broker::SourceParts parts;
  parts.system = "aws2-sqs";
  parts.uri = setup.uri;
  parts.topic = setup.queue->address().name;
  parts.count_header = kCountHeader;
  parts.dead_letter_option = kNames.dead_letter;
  parts.options = broker::read_source_options(config, kNames);
  parts.features = {.repeats_held = true, .releases_after_error = true};
  parts.state->interrupt_time = seconds(config.integer("waitTimeSeconds"));
  if (setup.dead_letters) parts.state->dead_letters = setup.dead_letters->address().name;
  parts.fetch_bytes = 4 * kMessageBytesMax;
  const auto site =
      std::make_shared<Site>(Site{std::move(setup), config, context.shard(), parts.state,
                                  Holders::of(context), std::string(context.route_id())});
  parts.subscribe = [site] { return std::make_unique<QueueSubscription>(site); };
  return broker::make_source(std::move(parts), context);
}

seconds extension(seconds wanted, seconds age) {
  constexpr seconds kMargin{60};  // for the time of the request
  return std::max(seconds(0), std::min(wanted, kVisibilityMax - kMargin - age));
}

std::string redrive_warning(const QueueFacts& facts) {
  if (facts.receives_max == 0 || facts.receives_max >= kReceivesAdvised) return {};
  return "the redrive policy has maxReceiveCount " + std::to_string(facts.receives_max) +
         ", so a restart can dead-letter messages that were received and have not run";
}

}  // namespace drom::sqs
