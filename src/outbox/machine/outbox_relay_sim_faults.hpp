// The faults of a simulation of relays (outbox_relay_sim_fixture.hpp), and its record of an event.
#pragma once

#include <optional>
#include <string>

#include "drom/base/time.hpp"

namespace drom::sim {

// What was committed and what became of it, whatever the table says by now.
struct Written {
  std::string order;  // its key, or what orders it otherwise
  int seq = 0;        // in the order of its commits; 0: of no order (no key, or available later)
  bool poison = false;
  bool denied = false;  // its target, until the world is healed
  bool failed = false;  // other than denied
  bool died = false;
  bool undone = false;  // by a step back of the database
  std::optional<SteadyTime> expires;
  int delivered = 0;
};

// What a seed does to its world, in percent per turn or call.
struct Faults {
  int hurt = 0;
  int lost = 0;      // connections, before or after the transaction
  int fail = 0;      // of a delivery
  int down = 0;      // the target
  int poison = 0;    // rows that fail for good until the world is healed
  int rollback = 0;  // commits of writers whose answer is lost, half of which did not happen
  int jump = 0;      // of the database's clock
  int expire = 0;    // rows that do
  int drift = 0;     // of a relay's clock against the true one, either way
  int cut = 0;       // of processes from their database
  int deny = 0;      // of the target, everything
  int denied = 0;    // keys whose own target does
  int back = 0;      // the database goes back, and no relay notices
};

// The clocks of real machines differ far less.
inline constexpr int kDriftMax = 10;

}  // namespace drom::sim
