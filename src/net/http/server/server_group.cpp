#include "net/http/server/server_group.hpp"

#include <unistd.h>

#include "net/http/server/peer.hpp"
#include "net/http/server/session.hpp"

namespace drom::http {
namespace {

// A pointer that other shards can hold: the object is released on its own.
template <class T>
std::shared_ptr<T> lend(const Seat& owner, std::shared_ptr<T> object) {
  T* const address = object.get();
  return {address, [owner, object = std::move(object)](T*) mutable {
            owner.post([last = std::move(object)] {});
          }};
}

// A stream that stays on the shard that made it, and is read from another.
struct LentStream {
  LentStream(const Seat& seat, std::shared_ptr<BodyStream> own)
      : owner(seat.index), size(own->size()), stream(lend(seat, std::move(own))) {}

  size_t owner;
  std::optional<uint64_t> size;
  std::shared_ptr<BodyStream> stream;
};

class BorrowedStream final : public BodyStream {
 public:
  BorrowedStream(LentStream lent, Seat seat, Clock& clock)
      : lent_(std::move(lent)), seat_(std::move(seat)), clock_(clock) {}

  std::optional<uint64_t> size() const override { return lent_.size; }
  bool rewind() override { return !begun_; }
  async<Result<std::string>> next() override {
    begun_ = true;
    const auto piece = std::make_shared<Result<std::string>>(
        Error(ErrorKind::cancelled, "the stream has ended early"));
    const std::function<async<>()> work = std::bind_front(read, lent_.stream, piece);
    co_await seat_.visit(lent_.owner, clock_, work);
    co_return std::move(*piece);
  }

 private:
  static async<> read(std::shared_ptr<BodyStream> stream,
                      std::shared_ptr<Result<std::string>> out) {
    Result<std::string> piece = co_await stream->next();
    *out = std::move(piece);
  }

  LentStream lent_;
  Seat seat_;
  Clock& clock_;
  bool begun_ = false;
};

// A request on the home shard, whose connection is on another.
class PassedRequest final : public Responder {
 public:
  PassedRequest(const Seat& seat, Clock& clock, std::shared_ptr<Responder> session, Request& from,
                Router::Parameters parameters)
      : seat_(seat),
        clock_(clock),
        session_(lend(seat, std::move(session))),
        path_(from.path),
        query_(from.query),
        peer_(from.peer ? *from.peer : Peer()),
        parameters_(std::move(parameters)) {
    // A stream reads the start of its body from the session's request.
    if (from.stream) stream_.emplace(seat, std::exchange(from.stream, nullptr));
    std::string body = stream_ ? std::string() : std::exchange(from.body, {});
    Headers headers = std::exchange(from.headers, {});
    request_ = from;
    request_.headers = std::move(headers);
    request_.body = std::move(body);
    request_.path = path_;
    request_.query = query_;
    request_.peer = &peer_;
  }

  static void deliver(const std::shared_ptr<PassedRequest>& self, RequestSink* sink, Clock& clock) {
    if (!sink) return self->reply({503, "Retry-After: 1\r\n", Value(), nullptr});
    if (self->stream_)
      self->request_.stream = std::make_shared<BorrowedStream>(
          *std::exchange(self->stream_, std::nullopt), self->seat_.of_shard(0), clock);
    sink->accept(self, self->request_, self->parameters_);
  }

  // The body is copied, because bytes can belong to a library's buffer on this shard.
  void reply(Reply reply) override {
    std::optional<LentStream> stream;
    if (reply.stream) stream.emplace(seat_.of_shard(0), std::move(reply.stream));
    Value body = reply.body.is_null() ? Value() : Value(std::string(reply.body.raw()));
    seat_.post([seat = seat_, &clock = clock_, session = std::move(session_), status = reply.status,
                lines = std::string(reply.lines), body = std::move(body),
                stream = std::move(stream)]() mutable {
      Reply passed{status, lines, std::move(body), nullptr};
      if (stream) passed.stream = std::make_shared<BorrowedStream>(std::move(*stream), seat, clock);
      session->reply(std::move(passed));
    });
  }

 private:
  Seat seat_;  // these three: of the connection
  Clock& clock_;
  std::shared_ptr<Responder> session_;
  std::string path_, query_;
  Peer peer_;
  Router::Parameters parameters_;
  Request request_;
  std::optional<LentStream> stream_;
};

class HomeSink final : public RequestSink {
 public:
  using Deliver = std::function<void(const std::shared_ptr<PassedRequest>&)>;

  HomeSink(Seat seat, Clock& clock, Deliver deliver)
      : seat_(std::move(seat)), clock_(clock), deliver_(std::move(deliver)) {}

  void accept(std::shared_ptr<Responder> responder, Request& request,
              Router::Parameters& parameters) override {
    auto passed = std::make_shared<PassedRequest>(seat_, clock_, std::move(responder), request,
                                                  std::move(parameters));
    seat_.crew->post(0, [deliver = deliver_, passed = std::move(passed)] { deliver(passed); });
  }

 private:
  Seat seat_;
  Clock& clock_;
  Deliver deliver_;
};

// An accepted connection on its way to another shard.
struct Handover {
  Handover(int socket, std::shared_ptr<std::atomic<size_t>> count)
      : descriptor(socket), load(std::move(count)) {
    ++*load;
  }
  Handover(const Handover&) = delete;
  Handover& operator=(const Handover&) = delete;
  ~Handover() {
    --*load;
    if (descriptor >= 0) ::close(descriptor);
  }

  int descriptor;
  std::shared_ptr<std::atomic<size_t>> load;
};

async<> call_now(std::function<void()> work) {
  work();
  co_return;
}

}  // namespace

void HttpServer::pass_home(Route& route) {
  const auto is_it = [&](const std::weak_ptr<Route>& one) { return one.lock().get() == &route; };
  const auto number = static_cast<size_t>(std::ranges::find_if(routes_, is_it) - routes_.begin());
  const auto deliver = [group = group_, number](const std::shared_ptr<PassedRequest>& request) {
    const std::shared_ptr<HttpServer> home = group->home.lock();
    if (!home) return;
    const std::shared_ptr<Route> there = home->routes_[number].lock();
    PassedRequest::deliver(request, there ? there->sink : nullptr, home->clock_);
  };
  route.sink = home_sinks_.emplace_back(std::make_unique<HomeSink>(seat_, clock_, deliver)).get();
}

void HttpServer::join_group() {
  if (seat_.home()) {
    group_->home = weak_from_this();
    group_->tls = tls_;
    group_->routes = routes_.size();
  } else if (home_sinks_.size() == routes_.size()) {
    return;  // it would only pass requests on
  } else if (routes_.size() != group_->routes) {
    if (seat_.index == 1)
      log_.warn(settings_.name,
                "all requests run on one thread, because the source of a route uses a C++ bean");
    return;
  } else {
    tls_ = group_->tls;
  }
  const std::lock_guard lock(group_->mutex);
  group_->members.push_back({seat_, weak_from_this(), load_});
}

void HttpServer::leave_group() {
  const std::lock_guard lock(group_->mutex);
  std::erase_if(group_->members, [this](const auto& member) { return member.load == load_; });
}

size_t HttpServer::open_in_group() const {
  const std::lock_guard lock(group_->mutex);
  size_t sum = 0;
  for (const ServerGroup::Member& member : group_->members) sum += *member.load;
  return sum;
}

void HttpServer::distribute(boost::asio::ip::tcp::socket socket) {
  if (seat_.alone()) return start_session(shared_from_this(), std::move(socket), tls_);
  std::unique_lock lock(group_->mutex);
  const std::vector<ServerGroup::Member>& members = group_->members;
  size_t best = group_->next % members.size();
  for (size_t i = 1; i < members.size(); ++i) {
    const size_t other = (group_->next + i) % members.size();
    if (*members[other].load < *members[best].load) best = other;
  }
  group_->next = best + 1;
  const ServerGroup::Member member = members[best];
  lock.unlock();
  if (member.seat.home()) return start_session(shared_from_this(), std::move(socket), tls_);
  boost::system::error_code ec;
  const auto protocol = acceptor_.local_endpoint(ec).protocol();
  const auto handover = std::make_shared<Handover>(socket.release(ec), member.load);
  member.seat.post([weak = member.server, protocol, handover] {
    const std::shared_ptr<HttpServer> server = weak.lock();
    if (!server || server->draining_) return;
    boost::asio::ip::tcp::socket adopted(server->io_);
    boost::system::error_code failure;
    std::ignore = adopted.assign(protocol, handover->descriptor, failure);
    if (failure) return;
    handover->descriptor = -1;
    start_session(server, std::move(adopted), server->tls_);
  });
}

async<bool> HttpServer::close_idlest_elsewhere() {
  std::unique_lock lock(group_->mutex);
  const std::vector<ServerGroup::Member> members = group_->members;
  lock.unlock();
  const auto closed = std::make_shared<bool>(false);
  for (const ServerGroup::Member& member : members) {
    if (*closed || member.seat.home() || !seat_.crew->running()) continue;
    const std::function<void()> close = [weak = member.server, closed] {
      const std::shared_ptr<HttpServer> server = weak.lock();
      *closed = server && server->close_idlest();
    };
    const std::function<async<>()> work = std::bind_front(call_now, close);
    co_await seat_.visit(member.seat.index, clock_, work);
  }
  co_return *closed;
}

}  // namespace drom::http
