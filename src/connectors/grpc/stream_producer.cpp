// producerStrategy=STREAMING: exchanges are the messages of a stream that stays open. An exchange is
// done when its message is written; gRPC does not confirm single messages.
#include <set>

#include "connectors/grpc/client.hpp"
#include "connectors/grpc/ends.hpp"
#include "connectors/grpc/served_call.hpp"
#include "model/header_nature.hpp"
#include "spi/load/holders.hpp"

namespace drom::grpc {
namespace {

constexpr milliseconds kEndPatience{5000};  // of silence, at a stop

struct Stream {
  std::shared_ptr<Call> call;
  std::weak_ptr<ServedCall> caller;  // empty: the stream of all exchanges
  Exchange model;                    // of the replies
  std::string route;
  WaitList changed;
  bool stopping = false;

  void stop() {
    if (std::exchange(stopping, true)) return;
    call->finish();
    changed.ring_all();
  }
};

// Ends the streams of an engine while the routes for their last replies still run.
class OpenStreams final : public Holder {
 public:
  static OpenStreams& of(BuildContext& context) {
    Holders& all = Holders::of(context);
    return context.shared<OpenStreams>([&] { return std::make_shared<OpenStreams>(all); });
  }
  explicit OpenStreams(Holders& all) : holders(all) { all.steps.push_back(this); }

  const HolderFacts& facts() const override { return facts_; }
  void start() override {}
  bool flush(const HoldSource* source) override {
    if (!source)
      for (const auto& stream : streams) stream->stop();
    return false;
  }
  bool busy(const HoldSource* source) const override { return !source && !streams.empty(); }
  bool return_stale() override { return false; }
  void close() override {
    for (const auto& stream : streams) stream->call->cancel();
  }

  Holders& holders;
  std::set<std::shared_ptr<Stream>> streams;

 private:
  HolderFacts facts_{.name = "grpc"};
};

// Shared with the readers, which can outlive a producer of toD.
struct Target {
  Target(BuildContext& context, Options options, Producer& replies)
      : client(context, std::move(options), &replies), all(OpenStreams::of(context)) {}

  Client client;
  OpenStreams& all;
  std::map<std::weak_ptr<ServedCall>, std::shared_ptr<Stream>, std::owner_less<>> current;
};

async<> read_replies(std::shared_ptr<Target> target, std::shared_ptr<Stream> stream) {
  Client& client = target->client;
  Call& call = *stream->call;
  const Shard& shard = client.shard;
  Scope scope{shard.clock, shard.log, shard.rng, shard.env, stream->route, "streamRepliesTo"};
  const auto report = [&](const char* what, const Result<void>& result) {
    if (!result && result.error().kind != ErrorKind::cancelled)
      shard.log.warn(stream->route, what + result.error().message());
  };
  while (!call.drained() || !call.ended()) {
    if (call.message) {
      const Result<void> taken = co_await client.forward_message(call, stream->model, scope);
      report("a reply of a stream is dropped: ", taken);
      continue;
    }
    call.start(Call::kRead);
    const Counted awaited(call.closed() ? client.outside.answers : client.outside.news);
    const milliseconds limit = stream->stopping ? kEndPatience : milliseconds::max();
    const bool moved = co_await stream->changed.wait(shard.clock, limit);
    if (!moved) call.cancel();
  }
  if (!call.status().ok())
    report("a stream has failed; its last messages can be lost: ",
           error_of(call.status(), client.options.uri));
  const Result<void> told = co_await client.forward_end(call, stream->model, scope);
  report("the end of a stream is dropped: ", told);
  if (const auto at = target->current.find(stream->caller);
      at != target->current.end() && at->second == stream)
    target->current.erase(at);
  target->all.streams.erase(stream);
  ++target->all.holders.groups_ended;
  target->all.holders.changed.ring_all();
}

class StreamProducer final : public Producer {
 public:
  explicit StreamProducer(std::shared_ptr<Target> target) : target_(std::move(target)) {}

  bool defers_in_transaction() const override { return true; }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> written = co_await write(exchange, scope);
      if (!written) exchange.fail(std::move(written.error()));
    }
  }

  async<> close() override {
    for (const auto& [caller, stream] : target_->current) stream->stop();
    co_return;
  }

 private:
  std::shared_ptr<Stream> stream_for(Exchange& exchange, const Scope& scope) {
    // Replies that return to a caller must not mix with those of other callers.
    const auto caller = client_.options.inherit_properties ? attached<Caller>(exchange) : nullptr;
    const std::weak_ptr<ServedCall> key = caller ? caller->call : std::weak_ptr<ServedCall>();
    std::shared_ptr<Stream>& slot = target_->current[key];
    if (slot && !slot->call->closed()) return slot;
    const auto stream = slot = std::make_shared<Stream>();
    stream->call = client_.begin(exchange.message.headers, milliseconds::max());
    stream->call->changed = [weak = std::weak_ptr(stream)] {
      if (const auto own = weak.lock()) own->changed.ring_all();
    };
    stream->call->start(Call::kEnd);
    stream->caller = key;
    stream->model = exchange.detached();
    stream->model.message = Message();
    stream->route = scope.route;
    if (const auto served = key.lock())
      served->tie(stream->call);
    else if (caller)
      stream->call->cancel();
    target_->all.streams.insert(stream);
    target_->all.holders.timers.spawn("grpc", read_replies(target_, stream));
    return stream;
  }

  async<Result<void>> write(Exchange& exchange, Scope& scope) {
    const Options& options = client_.options;
    if (exchange.kept)
      co_return Error(ErrorKind::denied,
                      options.uri + ": a stream confirms no message, so stored ones could be lost",
                      "leave out producerStrategy=STREAMING");
    const Result<Event> event = event_in(exchange.message.headers);
    if (!event) co_return event.error();
    Result<Encoded> requests = Encoded();
    if (*event == Event::next) {
      requests = encode_body(exchange.message.body, options.method->request, options);
      if (!requests) co_return std::move(requests.error());
      if (requests->empty()) co_return Result<void>();
    }
    if (options.login.has_provider()) {
      const Result<credentials::Credential> token = co_await client_.log_in(options.deadline);
      if (!token) co_return token.error();
    }
    const std::shared_ptr<Stream> stream = stream_for(exchange, scope);
    keep_from_callers(exchange.message.headers);
    Call& call = *stream->call;
    for (std::string& request : *requests) call.write(std::move(request));
    if (*event == Event::completed) call.close();
    if (*event == Event::error) call.cancel();
    call.start(Call::kSend);
    const uint64_t mine = *event == Event::next ? call.queued() : 0;
    const SteadyTime deadline = client_.deadline_in(options.deadline);
    const Counted awaited(client_.outside.answers);
    while (call.written() < mine) {
      if (call.ended() && !call.sending()) co_return error_of(call.status(), options.uri);
      const milliseconds left = client_.time_until(deadline);
      if (left.count() <= 0) {
        call.cancel(GRPC_STATUS_DEADLINE_EXCEEDED);
        client_.drop_silent_connection();
        co_return Error(ErrorKind::timeout, options.uri + " does not read", "option deadline");
      }
      co_await stream->changed.wait(scope.clock, left);
    }
    co_return Result<void>();
  }

  std::shared_ptr<Target> target_;
  Client& client_ = target_->client;
};

}  // namespace

std::unique_ptr<Producer> make_stream_target(BuildContext& context, Options options,
                                             Producer& replies) {
  return std::make_unique<StreamProducer>(
      std::make_shared<Target>(context, std::move(options), replies));
}

}  // namespace drom::grpc
