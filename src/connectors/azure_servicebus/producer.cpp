// Sends, schedules and cancels. Exchanges overlap, but a list or a session has one transfer under
// way at a time: the service can throttle one transfer and accept the next.
#include "connectors/azure_servicebus/client.hpp"
#include "connectors/azure_servicebus/message.hpp"
#include "spi/capabilities.hpp"

namespace drom::servicebus {
namespace {

using amqp::Data;

constexpr uint32_t kBatchFormat = 0x80013700;
constexpr size_t kBatchMessagesMax = 4500;
constexpr size_t kScheduleMessagesMax = 100;
constexpr size_t kBatchBytesMax = 1024 * 1024;  // also where a single message can have 100 MB
constexpr size_t kEnvelopeBytes = 2048;         // three ids of 128 characters and their frame
constexpr int kRetriesMax = 3;
constexpr milliseconds kReconnectPause{100};

// An exchange on its way.
struct Job {
  explicit Job(Exchange& from) : exchange(from) {}
  Exchange& exchange;
  Outgoing messages;
  Data cancelled;
  std::shared_ptr<Gate> session;
  std::optional<Gate::Place> place;  // in the line of its session
  size_t sent = 0;                   // messages that the service has accepted
  size_t end = 0;                    // of those under way
  amqp::Ticket ticket;
  List numbers;
  int retries = 0;
  bool active = false;  // in this round
  bool done = false;
};

struct Channel {
  std::shared_ptr<Client> client;
  std::shared_ptr<amqp::Link> link;
};

// Where the next transfer of the job ends.
size_t batch_end(const Job& job, const amqp::Attached& link, Operation operation) {
  uint64_t limit = kBatchBytesMax;
  if (link.message_bytes_max != 0) limit = std::min(limit, link.message_bytes_max);
  if (const Data* const told = link.properties.find("com.microsoft:max-message-batch-size");
      told && told->number > 0)
    limit = std::min(limit, static_cast<uint64_t>(told->number));
  const bool sends = operation == Operation::send;
  const auto& items = job.messages.items;
  const size_t last =
      std::min(items.size(), job.sent + (sends ? kBatchMessagesMax : kScheduleMessagesMax));
  size_t end = job.sent;
  for (size_t bytes = kEnvelopeBytes; end < last; ++end) {
    bytes += items[end].bytes.size() + (sends ? 8 : kEnvelopeBytes);
    if (bytes > limit && end > job.sent) break;
  }
  return end;
}

amqp::Ticket transfer(const Job& job, amqp::Link& link) {
  const Outgoing& all = job.messages;
  // An item that is too large fails its list before any other has left.
  if (const uint64_t limit = link.remote().message_bytes_max; job.sent == 0 && limit != 0)
    for (const Outgoing::Item& item : all.items)
      if (item.bytes.size() > limit) return link.send(item.bytes);
  if (job.end == job.sent + 1) return link.send(all.items[job.sent].bytes);
  amqp::WireMessage envelope;
  envelope.message_id = Data::string(all.items[job.sent].id);
  envelope.group_id = all.session;
  if (!all.partition.empty())
    envelope.annotations.add(Data::symbol(kPartitionKey), Data::string(all.partition));
  envelope.body_kind = amqp::BodyKind::data;
  for (size_t i = job.sent; i < job.end; ++i)
    envelope.body.push_back(Data::binary(all.items[i].bytes));
  return link.send_in_format(amqp::encode(envelope), kBatchFormat);
}

Data schedule_request(const Job& job) {
  const Outgoing& all = job.messages;
  Data entries = Data::list({});
  for (size_t i = job.sent; i < job.end; ++i) {
    Data& entry = entries.items.emplace_back(map_of("message-id", Data::string(all.items[i].id)));
    if (!all.session.empty()) entry.add(Data::string("session-id"), Data::string(all.session));
    if (!all.partition.empty())
      entry.add(Data::string("partition-key"), Data::string(all.partition));
    entry.add(Data::string("message"), Data::binary(all.items[i].bytes));
  }
  return map_of("messages", std::move(entries));
}

class ServiceBusProducer final : public Producer, public KeptForm {
 public:
  explicit ServiceBusProducer(std::shared_ptr<Site> site)
      : site_(std::move(site)), options_(site_->options) {}
  ~ServiceBusProducer() override {
    if (channel_.client) channel_.client->abort();
  }

  bool pipelines() const override { return options_.operation == Operation::send; }
  bool defers_in_transaction() const override { return options_.config.flag("transacted"); }
  void prepare_to_keep(Message& message) const override { flatten(message); }

  async<Result<void>> open() override {
    const Result<Channel> channel = co_await connect();
    if (!channel) co_return channel.error();
    co_return Result<void>();
  }

  async<> close() override {
    const Channel last = std::exchange(channel_, Channel());
    if (last.client) co_await last.client->close();
  }

  async<> run(Batch& batch, Scope& scope) override {
    const std::unique_ptr<Alarm> alarm = site_->clock->make_alarm();
    std::list<Job> jobs;
    for (Exchange& exchange : batch)
      if (exchange.running() && !prepare(jobs.emplace_back(exchange), scope, *alarm))
        jobs.pop_back();
    while (!jobs.empty()) {
      for (Job& job : jobs) job.active = !job.place || job.place->first();
      if (std::ranges::none_of(jobs, &Job::active)) {
        co_await alarm->wait(milliseconds::max());
        continue;
      }
      const Result<Channel> channel = co_await connect();
      if (channel)
        co_await round(jobs, *channel);
      else if (channel.error().type == kBusy)
        co_await site_->clock->sleep(kReconnectPause);
      for (Job& job : jobs)
        if (!channel) fail(job, channel.error());
      jobs.remove_if([](const Job& job) { return job.done; });
    }
  }

 private:
  // False if there is nothing to send.
  bool prepare(Job& job, Scope& scope, Alarm& alarm) {
    if (options_.operation == Operation::cancel) {
      Result<Data> numbers = sequence_numbers(job.exchange, options_, scope);
      if (numbers)
        job.cancelled = std::move(*numbers);
      else
        job.exchange.fail(numbers.error());
      return !job.cancelled.items.empty();
    }
    Result<Outgoing> messages = to_wire(job.exchange, options_, scope, site_->clock->wall());
    if (messages)
      job.messages = std::move(*messages);
    else
      job.exchange.fail(messages.error());
    if (!job.messages.session.empty()) {
      job.session = gate_of(job.messages.session);
      job.place.emplace(*job.session, alarm);
    }
    return !job.messages.items.empty();
  }

  // The gate is forgotten with the last job of its session.
  std::shared_ptr<Gate> gate_of(const std::string& session) {
    const auto [at, is_new] = sessions_.try_emplace(session, *site_->clock);
    if (!is_new) return at->second.shared_from_this();
    return {&at->second, [this, entry = at](Gate*) { sessions_.erase(entry); }};
  }

  // Callers return in the order in which they came, and share the failure of one attempt.
  async<Result<Channel>> connect() {
    const SteadyTime came = site_->clock->steady();
    const Gate::Permit turn = co_await connecting_->acquire();
    if (const std::shared_ptr<Client> last = channel_.client) {
      co_await last->pause();
      if (channel_.link && !channel_.link->failure()) co_return channel_;
      last->abort();
    }
    if (refusal_ && came < refused_at_ + kReconnectPause) co_return *refusal_;
    const auto client = std::make_shared<Client>(site_);
    channel_ = {client, nullptr};
    Result<void> opened = co_await client->open();
    if (opened) {
      amqp::LinkOptions wanted;
      wanted.timeout = options_.timeout;
      const Result<std::shared_ptr<amqp::Link>> link = co_await client->attach(wanted);
      if (link) {
        refusal_.reset();
        channel_ = {client, *link};
        co_return channel_;
      }
      opened = link.error();
    }
    client->abort();
    refusal_ = opened.error();
    if (refusal_->kind == ErrorKind::timeout) refusal_->kind = ErrorKind::not_connected;
    refused_at_ = site_->clock->steady();
    co_return *refusal_;
  }

  // One transfer for each active job.
  async<> round(std::list<Job>& jobs, Channel channel) {
    const SteadyTime end = site_->clock->steady() + options_.timeout;
    for (Job& job : jobs) {
      if (!job.active) continue;
      job.end = batch_end(job, channel.link->remote(), options_.operation);
      if (pipelines()) job.ticket = transfer(job, *channel.link);
    }
    for (Job& job : jobs) {
      if (!job.active) continue;
      async<Result<void>> answer =
          pipelines() ? confirm(job, channel, end) : manage(job, *channel.client);
      const Result<void> result = co_await std::move(answer);
      if (result) {
        job.sent = job.end;
        job.retries = 0;
        job.done = job.sent == job.messages.items.size();
        continue;
      }
      // A new connection cures a token that has expired, and a link that was closed as idle.
      const std::string& why = result.error().type;
      const bool stale = why == "amqp:unauthorized-access" || why == "amqp:link:detach-forced";
      if (stale) channel.client->abort();
      if (!stale || job.retries++ > 0) fail(job, result.error());
    }
  }

  async<Result<void>> confirm(const Job& job, const Channel& channel, SteadyTime end) {
    const auto left =
        std::max(milliseconds(0), std::chrono::ceil<milliseconds>(end - site_->clock->steady()));
    Result<amqp::State> state = co_await channel.link->outcome(job.ticket, left);
    if (!state && state.error().kind == ErrorKind::timeout) {
      state.error().hint = "the service may have the message; tryTimeout sets how long to wait";
      state.error().blame = Blame::nobody;
      channel.client->abort();
    }
    const Result<void> out =
        state ? amqp::check_accepted(*state, options_.path) : Result<void>(state.error());
    if (!out) co_return site_->judge(out.error());
    co_return out;
  }

  async<Result<void>> manage(Job& job, Client& client) const {
    const bool cancels = options_.operation == Operation::cancel;
    const std::string operation = cancels ? "cancel-scheduled-message" : "schedule-message";
    Data request = cancels ? map_of("sequence-numbers", job.cancelled) : schedule_request(job);
    const Result<Data> reply = co_await client.manage(operation, std::move(request), std::string());
    if (!reply) co_return reply.error();
    if (cancels) co_return Result<void>();
    const Data* const numbers = reply->find("sequence-numbers");
    if (!numbers || numbers->items.size() != job.end - job.sent)
      co_return Error(ErrorKind::transient, "the service has not numbered each scheduled message");
    for (const Data& number : numbers->items) job.numbers.push_back(amqp::to_value(number));
    Message& message = job.exchange.message;
    if (job.end == job.messages.items.size())
      message.headers.set(kSequenceHeader,
                          message.body.is_list() ? Value(job.numbers) : job.numbers[0]);
    co_return Result<void>();
  }

  // A throttled job stays for another round, which begins with the pause.
  void fail(Job& job, Error error) const {
    if (error.type == kBusy && job.retries++ < kRetriesMax) return;
    error.what = options_.uri + ": " + error.what;
    if (job.sent > 0)
      error.what += "; the first " + std::to_string(job.sent) + " messages of the list were sent";
    job.exchange.fail(std::move(error));
    job.done = true;
  }

  std::shared_ptr<Site> site_;
  const Options& options_;
  Channel channel_;
  std::shared_ptr<Gate> connecting_ = std::make_shared<Gate>(*site_->clock);
  std::map<std::string, Gate> sessions_;
  std::optional<Error> refusal_;
  SteadyTime refused_at_{};
};

}  // namespace

std::unique_ptr<Producer> make_producer(Options options, BuildContext& context) {
  return std::make_unique<ServiceBusProducer>(std::make_shared<Site>(std::move(options), context));
}

}  // namespace drom::servicebus
