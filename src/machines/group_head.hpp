// What a durable aggregation repository stores under one correlation key, and a change of it. Times
// are milliseconds since 1970 by the store's clock; 0 means none. Plain data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace drom {

// The open group of a key. With an id and size 0, it marks a closed key until `wake_at`.
struct GroupHead {
  std::string key = {};  // any bytes, at most 1000
  std::string id = {};   // empty: nothing is stored under the key, and all numbers are 0
  int64_t stamp = 0;     // differs after each change of the members; see stamp_with()
  int64_t size = 0;
  int64_t bytes = 0;
  int64_t opened_at = 0;
  int64_t idle_at = 0;
  int64_t interval_at = 0;
  int64_t wake_at = 0;  // not after the group's earliest time limit
};

// Applied as a whole, in the order of the fields.
struct GroupChanges {
  struct Member {
    std::string group;
    int64_t position;  // from 0, without gaps: it is appended
    std::string message;
  };
  struct Completed {
    GroupHead group;
    std::string by;
  };
  std::vector<Member> members;
  std::vector<Completed> completed;    // become deliveries that are due at once, in this order
  std::vector<std::string> discarded;  // ids of groups whose members are deleted
  std::vector<GroupHead> heads;        // one for each key that was read; an empty id deletes
};

}  // namespace drom
