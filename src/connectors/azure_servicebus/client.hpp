// One connection to one entity of Service Bus: its token, its management node, and the meaning of
// the service's errors. To reconnect, make a new one. Locks and tokens belong to the service, so
// all times are real. Event loop thread only.
#pragma once

#include "connectors/azure_servicebus/options.hpp"
#include "net/amqp/requests.hpp"
#include "rt/gate.hpp"
#include "rt/task_group.hpp"
#include "rt/wait_list.hpp"

namespace drom::servicebus {

inline constexpr std::string_view kBusy = "com.microsoft:server-busy";
inline constexpr std::string_view kTimeout = "com.microsoft:timeout";

struct Figures {
  uint64_t throttled = 0;
  uint64_t locks_renewed = 0;
  uint64_t locks_lost = 0;
  uint64_t dead_letters = 0;
};

// What the connections of one consumer or producer share.
struct Site {
  Site(Options settings, BuildContext& context);
  // Gives an error of the AMQP layer its hint. A throttling answer starts a pause.
  Error judge(Error error);
  int64_t now_ms() const;  // since 1970

  Options options;
  Shard shard;
  std::unique_ptr<Clock> clock;
  Figures& figures;
  SteadyTime busy_until{};
};

// The owner calls close() or abort(). The caller keeps a client alive while it waits on it.
class Client : public std::enable_shared_from_this<Client> {
 public:
  explicit Client(std::shared_ptr<Site> site);

  // Connects, puts a token, and renews it from then on.
  async<Result<void>> open();
  // A link to the entity.
  async<Result<std::shared_ptr<amqp::Link>>> attach(amqp::LinkOptions link);
  // Calls "com.microsoft:OPERATION" and returns the body of the reply.
  async<Result<amqp::Data>> manage(std::string operation, amqp::Data body, std::string link_name);
  // Waits for the end of a throttling pause, or of the connection.
  async<> pause();
  const Error* failure() const { return connection_->failure(); }
  async<> close();
  void abort();

 private:
  async<Result<amqp::Data>> call(std::string node, amqp::WireMessage request);
  // Returns the time until the next one is due.
  async<Result<milliseconds>> put_token(credentials::Credential who);
  async<> renew_token(std::shared_ptr<Client> self, milliseconds wait);

  std::shared_ptr<Site> site_;
  std::shared_ptr<amqp::Connection> connection_;
  std::map<std::string, std::shared_ptr<amqp::Requests>> nodes_;
  std::map<std::string, std::shared_ptr<Gate>> attaching_;  // by node
  WaitList ended_;
  TaskGroup tasks_;
};

// A map with one entry.
amqp::Data map_of(std::string key, amqp::Data value);

}  // namespace drom::servicebus
