// What the result of an expression can depend on. The engine decides by it whether a stream must be
// read, whether a reply is used, and whether messages can share a batch or run on several threads.
// A plain value.
#pragma once

#include <set>
#include <string>

namespace drom {

// An empty one reads nothing.
struct Reads {
  struct Names {
    bool any = false;  // a name is computed, or all values are read at once
    // As they are written. `a.b` stands beside `a` if it can also be a field of that value.
    std::set<std::string> known = {};

    bool empty() const { return !any && known.empty(); }
    // True if all are among `names`, in any letter case, or are fields of those.
    bool within(const std::set<std::string>& names) const;
    Names& operator|=(const Names& other);
    bool operator==(const Names&) const = default;
  };

  bool body = false;
  // What it is known to ask of the body itself: a field "id", a position "0", a method "size()".
  std::set<std::string> body_parts = {};
  Names headers = {};
  Names properties = {};
  Names variables = {};
  bool shared_variables = false;       // those that outlive the exchange, such as `global:a`
  bool sets_shared_variables = false;  // when the step `script` runs it
  bool varying = false;                // the clock, random numbers or the id of the exchange
  bool outside = false;                // the project's properties, the environment or the original

  static Reads everything();
  Reads& operator|=(const Reads& other);
  bool operator==(const Reads&) const = default;
};

}  // namespace drom
