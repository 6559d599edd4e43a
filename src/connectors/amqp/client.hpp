// The connection to a broker, which endpoints can share: failover, the links for sending, and
// transactions. Event loop thread only. The caller keeps an object alive while it waits on it.
#pragma once

#include <map>

#include "connectors/amqp/options.hpp"
#include "rt/gate.hpp"

namespace drom::jms {

using LinkPtr = std::shared_ptr<amqp::Link>;

// The metrics of one broker.
struct Counts {
  uint64_t connects = 0;
  uint64_t connect_failures = 0;
  uint64_t retried = 0;
  uint64_t rejected = 0;
  uint64_t expired = 0;
  uint64_t commits = 0;
  uint64_t rollbacks = 0;
  std::vector<std::weak_ptr<amqp::Connection>> connections;
};

// Lets coroutines pass one at a time, in order. Those that wait while one fails share its error, so
// that they do not each wait for the same time limit.
class Turns {
 public:
  using Turn = Result<std::unique_ptr<Gate::Permit>>;
  explicit Turns(Clock& clock) : gate_(std::make_shared<Gate>(clock, 1, milliseconds(0))) {}
  async<Turn> take();
  Error fail(Error error);

 private:
  std::shared_ptr<Gate> gate_;
  uint64_t failures_ = 0;
  Error error_;
};

struct Outgoing {
  LinkPtr link;
  std::string bytes;
};

// Waits for the outcome of a send. After a timeout, `patience` is 0 for the sends behind it.
async<Result<void>> accepted(LinkPtr link, amqp::Ticket ticket, milliseconds& patience);

// One open connection.
class Session {
 public:
  Session(std::shared_ptr<amqp::Connection> connection, const Broker& broker, Clock& clock,
          Counts& counts);

  const std::shared_ptr<amqp::Connection>& connection() const { return connection_; }
  const PeerTraits& peer() const { return peer_; }

  // The link is kept for later calls.
  async<Result<LinkPtr>> sender(Destination to, milliseconds send_timeout);
  // Makes a temporary queue or topic on the first use of its name. Others stay as they are.
  async<Result<Destination>> resolve(Destination named);
  // Attaches the coordinator, unless that was done.
  async<Result<void>> prepare_transactions();

  struct Work {
    std::vector<Outgoing> sends;
    LinkPtr source;
    std::vector<uint64_t> taken;  // deliveries of `source`
  };
  // Does all of the work or none of it. If a send is refused, the taken messages stay unsettled.
  // After any other error the connection is closed, and the commit may have happened.
  async<Result<void>> commit(Work work, milliseconds timeout);

  // Record the outcome of sends and attaches. A connection that only fails is ended, unless
  // temporary destinations or listeners would end with it.
  void worked() { failing_since_.reset(); }
  void failed(const Error& error);
  // True if the next connection should go to another node.
  bool is_bad_node() const { return failing_since_ || connection_->went_silent(); }

  size_t listeners = 0;  // attached sources, and requests that wait for their replies

 private:
  async<Result<void>> check_queue(Destination queue);
  async<Result<std::string>> control(amqp::Data request, milliseconds timeout);

  std::shared_ptr<amqp::Connection> connection_;
  PeerTraits peer_;
  Clock& clock_;
  std::optional<SteadyTime> failing_since_;
  Counts& counts_;
  std::map<std::string, LinkPtr> senders_;
  std::map<std::string, LinkPtr> temporaries_;
  LinkPtr coordinator_;
  Turns attaches_;      // of senders, where a name can be used only once
  Turns transactions_;  // Artemis has one at a time in a session
};

// An attachment of an exchange from a transacted source: the sends that commit with its message.
struct Transaction {
  std::shared_ptr<const std::string> broker;  // Broker::identity()
  std::shared_ptr<Session> session;           // null after the end
  std::vector<Outgoing> sends;
  size_t bytes = 0;
};

class Client {
 public:
  // Targets share a client. So do sources with one client id, which a broker admits only once, and
  // all users of temporary destinations, which belong to their connection.
  static std::shared_ptr<Client> of(const EndpointOptions& options, amqp::Role role,
                                    BuildContext& context);
  Client(Broker broker, const Shard& shard, Counts& counts);

  // Connects if necessary, to the first address that answers, beginning with the last good one.
  async<Result<std::shared_ptr<Session>>> session();
  void join() { ++users_; }
  // The last user closes the connection.
  async<> leave();
  // Ends the waits of the only user.
  void interrupt();
  Counts& counts() { return counts_; }
  // For the times in a message. The broker compares them with its own clock, also under `drom test`.
  Shard in_real_time() const {
    return {shard_.io, *real_clock_, shard_.log, shard_.rng, shard_.env};
  }

 private:
  void drop_session();

  Broker broker_;
  Shard shard_;
  std::unique_ptr<Clock> real_clock_;
  Counts& counts_;
  Turns turns_;
  size_t users_ = 0;
  size_t target_ = 0;
  std::shared_ptr<amqp::Connection> latest_;  // also while it opens
  std::shared_ptr<Session> session_;
};

}  // namespace drom::jms
