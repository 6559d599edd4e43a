// Headers as the records of brokers have them: one name with several values, and a key beside them.
// Any thread.
#pragma once

#include "drom/model/headers.hpp"

namespace drom {

// These names are stored. The first holds the key that the sender of a message has chosen. The
// second holds the key of one part, where the source's own header lists those of a whole batch.
inline constexpr const char* kSourceGroupHeader = "drom.sourceGroup";
inline constexpr std::string_view kPartKeyHeader = "drom.partKey";
// Stored too. In a group, the key of its first message, whose headers it has but not its key.
inline constexpr std::string_view kFirstKeyHeader = "drom.firstKey";
// Stored too. It tells an operator's replay of an event from a repeat, which a broker may drop.
inline constexpr std::string_view kReplayHeader = "drom.replay";

inline bool is_key_header(std::string_view name) {
  return name == kSourceGroupHeader || name == kPartKeyHeader ||
         (name.ends_with(".key") && is_engine_header(name));
}

// True if the name of `entry`, which is one of `headers`, comes again with the same origin.
inline bool is_repeated_later(const Headers& headers, const Headers::Entry& entry) {
  for (auto at = headers.end(); &*--at != &entry;)
    if (at->first.size() == entry.first.size() && at->origin == entry.origin &&
        iequals(at->first, entry.first))
      return true;
  return false;
}

// Adds a value to a name that the headers have. Steps then read it, and targets send all in order.
inline void append_latest(Headers& headers, std::string_view name, const Value& value) {
  const HeaderOrigin origin = received_origin(name);
  headers.append(std::string(name), value, origin);
  if (origin == HeaderOrigin::route) headers.set_before(name, value, HeaderOrigin::parameter);
}

}  // namespace drom
