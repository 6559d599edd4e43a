// Decides to which server the sessions of a data source go, of a list of hosts and the addresses of
// their names. It stays with one server until that fails, is silent, has the wrong role or loses
// its name. A slow statement looks like a frozen server, so calls are ended only if the server also
// gives no new session while another one does. Event loop thread only.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/rt/log.hpp"
#include "rt/wait_list.hpp"
#include "sql/failover/server.hpp"

namespace drom::sql {

enum class ServerRole : uint8_t { writable, read_only };

// What a new session has found.
struct ServerProbe {
  Result<ServerRole> role;
  bool alive = true;  // the server has answered, if only with a refusal
};

class ServerFinder {
 public:
  struct Plan {
    std::vector<ServerAddress> hosts;  // at least one
    // Another role is taken only if no server has this one. Without it: the first server that
    // answers, and `writable` once a server was so or has refused a write.
    std::optional<ServerRole> preferred;
    // Must end soon after Server::cut().
    std::function<async<ServerProbe>(ServerPtr)> probe;
  };

  ServerFinder(std::string data_source, milliseconds lookup_timeout, boost::asio::io_context& io,
               Clock& clock, Log& log);
  // The background tasks keep `owner` alive, which must own the finder and its clock.
  void open(Plan plan, std::weak_ptr<void> owner);
  void close();
  async<> closed();  // waits for the tasks
  bool has_list() const { return plan_.hosts.size() > 1; }

  // The server for a new session. Waits only if there is none yet, or a session has doubts.
  async<Result<ServerPtr>> choose();
  // After `server` has failed a call: true if another one has taken its place.
  async<bool> replaces(ServerPtr server);

  // Marks a wait for the server. One that lasts makes the finder look at the servers.
  class Waiting {
   public:
    explicit Waiting(ServerFinder& finder) : finder_(finder), tick_(finder.tick_) {
      ++finder_.new_waits_;
    }
    ~Waiting() { --(tick_ == finder_.tick_ ? finder_.new_waits_ : finder_.old_waits_); }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;

   private:
    ServerFinder& finder_;
    uint64_t tick_;
  };

 private:
  struct Lookup {
    ServerAddress host;
    Result<std::vector<ServerAddress>> found = std::vector<ServerAddress>();
    bool running = false;
  };
  struct Candidate {
    ServerPtr server;
    std::optional<ServerProbe> probe{};  // the last one that has ended
    bool running = false;
  };
  using Candidates = std::vector<std::shared_ptr<Candidate>>;

  void spawn(async<> task);
  async<> watch();
  async<> look_up(std::shared_ptr<Lookup> lookup);
  async<> resolve();
  bool has_lost_name() const;
  Candidates candidates(const Candidates& known) const;
  void start_search();
  async<> search();
  async<> compare(Candidates& all);
  async<> examine(std::shared_ptr<Candidate> candidate);
  bool is_current(const Candidate& candidate) const;
  bool suits(const Candidate& candidate) const;
  void conclude(const Candidates& all);
  Error none_of(const Candidates& all) const;

  std::string data_source_;
  milliseconds lookup_timeout_;
  boost::asio::io_context& io_;
  Clock& clock_;
  Log& log_;
  Plan plan_;
  std::weak_ptr<void> owner_;
  bool watching_ = false;  // open, and there can be another server
  std::vector<std::shared_ptr<Lookup>> lookups_;
  ServerPtr current_;
  std::optional<ServerRole> role_;  // of current_, if it was probed
  std::vector<ServerPtr> silent_;   // left, and cut when a server of the preferred role is found
  std::optional<Error> failure_;    // of the last search
  bool searching_ = false;
  size_t tasks_ = 0;
  WaitList news_, searched_, pause_;
  uint64_t tick_ = 0;
  size_t new_waits_ = 0;  // begun in this tick
  size_t old_waits_ = 0;
};

}  // namespace drom::sql
