// Where a message came from, and where in its routes it is: what the ids of call_id.hpp are made of.
// Event loop thread only.
#pragma once

#include <map>
#include <set>

#include "spi/call_id.hpp"

namespace drom {

// An id that came with the message. A header with another value was set by the route, and wins.
struct CarriedId {
  std::string header;
  std::string base;  // empty: the header's value

  const std::string& value() const { return base.empty() ? header : base; }
};

struct CallOrigin {
  CarriedId id, event, key;
  bool lasting = true;           // the id survives a restart
  bool is_reusable = false;      // a later event can have the same id
  bool key_is_received = false;  // so a step that sets the same value has chosen it
  std::string saga_key;
  std::optional<std::vector<const AsyncProcessor*>> earlier_actions;
  // For each part and target, the place of the call that has the id without a suffix.
  std::map<std::pair<uint64_t, uint64_t>, uint64_t> first_calls;
  std::optional<std::set<uint64_t>> received;  // marks of headers; nullopt: not watched
};

struct CallPlace {
  std::shared_ptr<CallOrigin> origin;
  CallPlacePtr outer = {};
  uint64_t step = 0;  // the key of the step that has entered this frame; 0: none
  uint64_t path = 0;
  bool later_part = false;
  std::string parts = {};  // "/INDEX" for each split and loop; only in a saga
  uint64_t parts_path =
      0;  // as `path`, but of the indexes alone, so that an edit of the route keeps it
};

}  // namespace drom
