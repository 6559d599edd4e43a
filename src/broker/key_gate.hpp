// Keeps the order of a key when a consumer starts while its group has pending entries under other
// names, such as that of a killed predecessor. An entry waits here until the earlier ones of its key
// have been claimed by this consumer or acknowledged by another. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "broker/subscription.hpp"

namespace drom::broker {

// The place of an entry in its stream.
using Position = std::pair<uint64_t, uint64_t>;

class KeyGate {
 public:
  // Another consumer has this entry.
  void expect(Position id, std::string key) { slots_[id].key = std::move(key); }
  // This consumer has read or claimed the entry.
  void add(Position id, DeliveryPtr entry) {
    Slot& slot = slots_[id];
    if (slot.entry) return;
    slot.key = entry->key;
    ++waiting_;
    bytes_ += entry->bytes;
    slot.entry = std::move(entry);
  }
  // Forgets the expected entries that are not among `pending`.
  void keep_expected(const std::set<Position>& pending) {
    std::erase_if(
        slots_, [&](const auto& one) { return !one.second.entry && !pending.contains(one.first); });
  }

  // Removes and returns the entries that can run, in the order of the stream.
  Deliveries take(size_t max) {
    Deliveries out;
    std::unordered_set<std::string_view> closed;
    size_t unseen = waiting_;
    for (auto at = slots_.begin(); unseen > 0 && out.size() < max;) {
      Slot& slot = at->second;
      if (slot.entry) --unseen;
      if (!slot.entry && !slot.key.empty()) closed.insert(slot.key);
      if (!slot.entry || closed.contains(slot.key)) {
        ++at;
        continue;
      }
      --waiting_;
      bytes_ -= slot.entry->bytes;
      out.push_back(std::move(slot.entry));
      at = slots_.erase(at);
    }
    return out;
  }

  bool empty() const { return slots_.empty(); }
  // Of all entries, expected or waiting. The gate is not empty.
  std::pair<Position, Position> range() const {
    return {slots_.begin()->first, slots_.rbegin()->first};
  }
  size_t waiting() const { return waiting_; }
  size_t waiting_bytes() const { return bytes_; }
  void append_waiting(Deliveries& out) const {
    if (waiting_ == 0) return;
    for (const auto& [id, slot] : slots_)
      if (slot.entry) out.push_back(slot.entry);
  }

 private:
  struct Slot {
    std::string key;
    DeliveryPtr entry;  // null: expected
  };

  std::map<Position, Slot> slots_;
  size_t waiting_ = 0;
  size_t bytes_ = 0;
};

}  // namespace drom::broker
