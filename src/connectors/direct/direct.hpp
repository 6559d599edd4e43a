// direct: calls another route of the same engine, synchronously and on the same exchange, so that
// the unit of work and the reply are shared.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "drom/spi/endpoint.hpp"
#include "rt/wait_list.hpp"

namespace drom {

// The names that routes of one engine start with. Shared by all direct endpoints; event loop
// thread.
class DirectChannels {
 public:
  struct Channel {
    size_t declared = 0;          // routes that start with this name, running or not
    RouteEntry* entry = nullptr;  // set while that route runs
    WaitList attached;
  };

  // The reference is valid for the lifetime of the table.
  Channel& channel(const std::string& name) { return channels_[name]; }
  // The URIs ("direct:x") that routes start with, for did-you-mean.
  std::vector<std::string> consumers() const;

 private:
  std::map<std::string, Channel, std::less<>> channels_;
};

}  // namespace drom
