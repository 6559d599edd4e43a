// Messages that a RabbitMQ broker had no queue for, by endpoint and by what became of them, for the
// metrics page. Shard thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "observe/samples.hpp"

namespace drom {

enum class Unrouted : uint8_t {
  no,
  waits,   // the queue that the target names is not there yet
  failed,  // for good
  parked,
  dropped,
};

constexpr std::string_view to_string(Unrouted outcome) {
  switch (outcome) {
    case Unrouted::waits: return "waits";
    case Unrouted::failed: return "failed";
    case Unrouted::parked: return "parked";
    case Unrouted::dropped: return "dropped";
    case Unrouted::no: break;
  }
  return "";
}

struct UnroutedTally {
  std::map<std::pair<std::string, Unrouted>, uint64_t> messages;  // by endpoint and outcome

  void read(Samples& out) const {
    for (const auto& [of, count] : messages)
      out.add({{"endpoint", of.first}, {"outcome", std::string(to_string(of.second))}},
              {{"drom_rabbitmq_unroutable_total",
                "Messages that came back because no queue took them.", count}});
  }
};

}  // namespace drom
