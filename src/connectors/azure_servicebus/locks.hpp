// The messages that a consumer has locked, from their arrival until the service has confirmed their
// outcome. Renews their locks meanwhile. A message's lock outlives its connection, so an outcome
// that was not confirmed is stated again on the next one. Event loop thread only.
#pragma once

#include <deque>

#include "connectors/azure_servicebus/client.hpp"

namespace drom::servicebus {

struct Lock {
  // `until_ms` is on the service's clock.
  void extend(int64_t until_ms, const Site& site);
  bool due(SteadyTime now) const { return !lost && renew_at <= now && now < renew_until; }
  bool alive(SteadyTime now) const { return !lost && (now < renew_until || now < expires); }

  SteadyTime renew_at{};
  SteadyTime renew_until{};
  SteadyTime expires{};
  bool lost = false;
};

// A link that delivers messages: all of the entity, or those of one session.
struct Feed {
  std::shared_ptr<amqp::Link> link;  // null after its end
  std::string name;
  std::optional<std::string> session;
  Lock lock;  // of the session
  size_t held = 0;
  size_t served = 0;
  SteadyTime idle_at{};
  bool ending = false;   // a message of the session will come again, so no later one may start
  bool stalled = false;  // a message of the session waits for the route's target

  bool works() const { return link && !link->failure(); }
};

struct Held {
  Lock& lock() { return feed->session ? feed->lock : own_lock; }

  std::shared_ptr<Feed> feed;
  uint64_t delivery = 0;
  amqp::Data token;
  Lock own_lock;
  amqp::State outcome;
  amqp::Ticket ticket;
  bool stated = false;
};

class Locks {
 public:
  explicit Locks(std::shared_ptr<Site> shared) : site(std::move(shared)) {}

  uint64_t add(Held message);
  Held& at(uint64_t id) { return held_.at(id); }
  void forget(uint64_t id);
  // States the outcome after `delay`, or at flush().
  void settle(uint64_t id, amqp::State outcome, milliseconds delay = {});
  void flush(SteadyTime until = SteadyTime::max());
  // The messages whose outcome is decided and not confirmed.
  size_t settling() const { return delayed_.size() + stated_.size(); }

  // These run until the client has failed and `changed` rings.
  async<> renew(std::shared_ptr<Locks> self, std::shared_ptr<Client> client);
  async<> confirm(std::shared_ptr<Locks> self, std::shared_ptr<Client> client);

  std::shared_ptr<Site> site;
  std::vector<std::shared_ptr<Feed>> feeds;
  WaitList changed;
  std::function<void()> on_tick;  // called regularly while a lock is held
  SteadyTime next_idle{};         // until then the service has no reason to close an idle link

 private:
  void state(uint64_t id);
  async<> renew_message(Client& client, uint64_t id);
  async<> renew_session(Client& client, std::shared_ptr<Feed> feed);
  async<Result<void>> confirm_one(Client& client, Held& message);
  void not_renewed(Lock& lock, const Error& error);
  void lose(Lock& lock, const Error& error);

  uint64_t last_id_ = 0;
  std::map<uint64_t, Held> held_;
  std::multimap<SteadyTime, uint64_t> delayed_;
  std::deque<uint64_t> stated_;
  SteadyTime quiet_until_{};
};

}  // namespace drom::servicebus
