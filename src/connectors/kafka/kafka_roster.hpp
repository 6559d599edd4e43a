// Decides which brokers are in a cluster, from the lists of two of them. One list is not enough,
// because a broker that is cut off from the others keeps answering with its last one. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

namespace drom::kafka {

using Brokers = std::map<int32_t, std::string>;  // host:port by id

struct Listing {
  int32_t from = -1;
  Brokers brokers;  // empty: no answer
};

// False if the broker is unknown, or has left the cluster according to the other one.
inline bool is_credible(const Listing& one, const Listing& other) {
  return one.brokers.contains(one.from) &&
         (other.brokers.empty() || other.brokers.contains(one.from));
}

// Empty: unknown.
inline Brokers roster_of(const std::array<Listing, 2>& listings) {
  Brokers out;
  for (size_t i = 0; i < listings.size(); ++i)
    if (is_credible(listings[i], listings[1 - i])) out.merge(Brokers(listings[i].brokers));
  return out;
}

}  // namespace drom::kafka
