// A relay that holds all buckets, with the answers of its database written by hand.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "outbox/machine/outbox_relay.hpp"

namespace drom::testing {

using std::chrono::seconds;

inline RelayRow row(int64_t id, std::string key, int attempts = 0) {
  RelayRow out;
  out.id = out.fingerprint = id;
  out.key = std::move(key);
  out.bucket = static_cast<int>(std::hash<std::string>()(out.key) % kLeaseBuckets);
  out.attempts = attempts;
  return out;
}

inline std::vector<int64_t> ids(const std::vector<RelayRow>& rows) {
  std::vector<int64_t> out;
  for (const RelayRow& r : rows) out.push_back(r.id);
  return out;
}

struct Bench {
  RelayPolicy policy;
  SteadyTime now{seconds(100)};
  std::unique_ptr<OutboxRelay> relay;
  RelayEffects last;
  int64_t token = 7;

  void start() {
    relay = std::make_unique<OutboxRelay>(policy);
    step(relay::Tick());
    ASSERT_TRUE(std::holds_alternative<LeaseRequest>(last.trip));
    grant();
  }
  void step(RelayEvent event) { last = relay->step(std::move(event), now); }
  void grant(int relays = 1) {
    LeaseAnswer answer;
    answer.ok = true;
    answer.asked = now;
    answer.relays = relays;
    for (int b = 0; b < kLeaseBuckets; ++b) answer.held.push_back({b, token});
    step(std::move(answer));
  }
  const DataTrip* data() const { return std::get_if<DataTrip>(&last.trip); }
  bool reads() const { return data() && data()->read; }
  void answer(std::vector<RelayRow> rows) {
    relay::DataAnswer a;
    a.ok = true;
    a.rows = std::move(rows);
    step(std::move(a));
  }
  std::vector<int64_t> take(size_t max = 100) {
    step(relay::Take{max});
    return ids(last.rows);
  }
  void settle(int64_t id, relay::Fate fate, ErrorKind kind = ErrorKind::transient,
              std::optional<milliseconds> retry_after = {}, Blame blame = Blame::message) {
    relay::SettledAll all;
    relay::Settled s;
    s.blame = blame;
    s.id = id;
    s.fate = fate;
    s.kind = kind;
    s.retry_after = retry_after;
    s.error = "boom";
    all.rows.push_back(std::move(s));
    step(std::move(all));
  }
  void pass(milliseconds duration) {
    now += duration;
    step(relay::Tick());
  }
};

}  // namespace drom::testing
