// One relay of a simulation (outbox_relay_sim_fixture.hpp), as a process with a clock of its own.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "outbox/machine/outbox_relay.hpp"

namespace drom::sim {

// A trip on its way: the database does it at one time, the answer arrives later.
struct Trip {
  std::variant<std::monostate, LeaseRequest, DataTrip, ReleaseTrip> what;
  SteadyTime asked{};  // by the relay's clock
  SteadyTime runs_at{};
  SteadyTime arrives_at{};
  bool ran = false;
  LeaseAnswer lease;
  relay::DataAnswer data;
};

// What the engine does with a key: one at a time, the later ones released after a failure.
struct Process {
  std::string owner;
  std::unique_ptr<OutboxRelay> relay;
  SteadyTime born{};
  SteadyTime origin{};   // what its clock said then
  int rate = 100;        // of its clock, in percent
  SteadyTime wake_at{};  // by its clock
  bool ready = false;
  std::optional<Trip> trip;
  std::map<std::string, std::deque<int64_t>> queues;  // per key, or per row without one
  std::map<std::string, SteadyTime> busy_until;
  std::map<int64_t, milliseconds> old_news;  // how old the answer was that told of the row
  std::map<int64_t, int64_t> events;         // the fingerprints of the queued rows
  SteadyTime frozen_until{};
  SteadyTime cut_off_until{};  // works, but does not reach the database
  bool stopping = false;

  SteadyTime clock(SteadyTime now) const { return origin + (now - born) * rate / 100; }
};

}  // namespace drom::sim
