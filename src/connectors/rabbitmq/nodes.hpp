// The addresses of a broker as one link sees them: which to connect to, and when to leave one.
// Calls can block for some seconds, and run on the link's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/rabbitmq/connection.hpp"

namespace drom::rabbitmq {

class Nodes {
 public:
  // `uri` names the endpoint in errors. `broker` and `cut` outlive this object.
  Nodes(const Broker& broker, std::string uri, Cut& cut);

  // Tries the addresses in order, but last those that were left lately.
  Result<std::unique_ptr<Connection>> connect();
  // The node of the last connect() takes connections and does no work.
  void leave() { nodes_[current_].left = now(); }
  // Call after each read. Ends a connection that is silent while a new one gets an answer.
  // Heartbeats take a minute to show that.
  void watch(Connection& connection);
  bool one_is_silent() const;

  // A further connection, to any other node; null if none answers soon.
  std::unique_ptr<Connection> visit_another(Cut& cut);
  // The address of another node that is away or was a moment ago; "" if there is none.
  std::string absent();
  bool misses_one() const { return !absent_.empty(); }  // as of the last absent()

  size_t size() const { return nodes_.size(); }
  std::string place() const { return place_of(broker_, broker_.addresses[current_]); }
  // Real time, also under `drom test`.
  SteadyTime now() const { return clock_->steady(); }

 private:
  struct Node {
    std::optional<SteadyTime> left;
    bool silent = false;
  };
  struct Quiet {  // the time since the last frame
    uint64_t frames = 0;
    SteadyTime next{};  // of the next step
    std::optional<SteadyTime> pinged{};
    size_t visits = 0;  // the first goes to the connection's own node
    bool dead = false;
  };

  std::unique_ptr<Connection> visit(size_t node, Cut& cut);
  bool answers(size_t node);
  void note(size_t node, const Result<void>& connected);

  const Broker& broker_;
  std::string uri_;
  Cut& cut_;
  std::unique_ptr<Clock> clock_;
  std::vector<Node> nodes_;
  size_t current_ = 0;
  Quiet quiet_;
  std::string absent_;
  bool found_absent_ = false;
  SteadyTime absent_known_until_ = SteadyTime::min();
};

}  // namespace drom::rabbitmq
