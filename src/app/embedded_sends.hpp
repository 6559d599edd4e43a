// The messages that the threads of a program hand to an embedded engine, from their acceptance to their one
// answer. Any thread, unless a member says otherwise.
#pragma once

#include <deque>
#include <list>
#include <mutex>

#include "drom/embedded.hpp"

namespace drom {

class EmbeddedSends {
 public:
  EmbeddedSends(Engine& engine, size_t most) : engine_(engine), most_(most) {}

  // While it drains, only the functions of running routes can send.
  enum class Phase : uint8_t { unstarted, open, draining, closed };
  // Never goes back. Sends that were accepted before are posted to the event loop already.
  void enter(Phase phase);
  void add(std::string uri, Exchange exchange, Embedded::Done done);
  void answer(const Embedded::Done& done, Exchange ended);
  // Fails all that have no answer. For the engine's thread, after its loop has ended.
  void close();

 private:
  using LineName = std::pair<std::string, std::string>;  // URI and key
  struct Send {
    LineName line;
    Exchange exchange;
    Embedded::Done done;
    bool of_route = false, begun = false;
  };
  using At = std::list<Send>::iterator;

  void arrive(At send);
  async<> work_off(At first);
  void end(At send, Exchange ended);

  Engine& engine_;
  size_t most_;
  std::map<LineName, std::deque<At>> behind_;  // a running send; event loop thread only
  bool warned_of_line_ = false;
  std::mutex mutex_;  // guards the following
  Phase phase_ = Phase::unstarted;
  std::list<Send> sends_;
};

}  // namespace drom
