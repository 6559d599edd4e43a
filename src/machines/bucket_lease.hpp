// Tracks which hash buckets of a resource this relay can serve. Each bucket is leased for a time
// with a fencing token that grows when the owner changes. Relays balance the buckets by releasing
// their surplus. Pure: the driver executes the requests. The database's clock decides expiry; the
// holder stops early by its steady clock. Owned by the machine that works under the lease. Pattern:
// Lease with Fencing Token.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "drom/base/time.hpp"

namespace drom {

inline constexpr int kLeaseBuckets = 64;

// How long the holder relies on a lease of this duration: less than the database grants, because
// its steady clock may run more slowly than the database's, by an eighth at most.
constexpr milliseconds relied_on(milliseconds lease) { return lease - lease / 8; }
// When to renew. Counts from the request, but leaves time for work after a slow answer.
constexpr SteadyTime renewal_due(SteadyTime asked, SteadyTime answered, milliseconds lease) {
  return std::max(asked + lease / 3, answered + lease / 6);
}

struct Holding {
  int bucket = 0;
  int64_t token = 0;
};

// One update of the lease table, in this order: release, renew, claim up to `claim` free or expired
// buckets, count the live relays.
struct LeaseRequest {
  std::vector<int> release;
  int claim = 0;
};

struct LeaseAnswer {
  bool ok = false;            // false: the request failed; its outcome is unknown
  SteadyTime asked{};         // taken before the request was sent
  std::vector<Holding> held;  // renewed and claimed
  int relays = 1;
  bool went_back = false;  // the database has lost commits; all tokens are new
  int64_t kept = 0;        // then the last serial that it still has (sql/lease/witness.hpp)
};

class BucketLease {
 public:
  // Undivided: one relay takes all buckets, and the others stand by.
  explicit BucketLease(milliseconds duration, bool undivided = false)
      : duration_(duration), undivided_(undivided) {}

  // True if last known to be held with this token. The database is authoritative.
  bool owns(int bucket, int64_t token) const { return held_[at(bucket)].token == token; }
  std::optional<int64_t> token(int bucket) const;
  // Held and not about to be released.
  bool serves(int bucket) const { return held_[at(bucket)].token && !held_[at(bucket)].draining; }
  std::vector<int> serving() const;
  int held() const;
  // False once the lease can have expired. No more rows must be delivered then.
  bool valid(SteadyTime now) const { return now < until_; }
  SteadyTime due() const { return due_; }
  // Renews at once. Called after a refused mark, since another relay can have taken over.
  void check(SteadyTime now) { due_ = now; }
  // Called when a draining bucket has become idle.
  void drained(SteadyTime now) { due_ = now; }
  bool draining(int bucket) const { return held_[at(bucket)].draining; }

  // Builds the next request. `load` counts the rows in flight per bucket.
  LeaseRequest request(const std::array<int, kLeaseBuckets>& load);
  // Applies the answer and returns the lost buckets. A bucket with a new token counts as lost,
  // because its rows in flight carry the old one.
  std::vector<int> granted(const LeaseAnswer& answer, SteadyTime now);
  // Called after all buckets were released.
  void clear();

 private:
  struct Bucket {
    int64_t token = 0;  // 0 = not held
    bool draining = false;
  };
  static size_t at(int bucket) { return static_cast<size_t>(bucket); }
  int share() const { return undivided_ ? kLeaseBuckets : (kLeaseBuckets + relays_ - 1) / relays_; }

  milliseconds duration_;
  bool undivided_;
  std::array<Bucket, kLeaseBuckets> held_{};
  SteadyTime until_ = SteadyTime::min();
  SteadyTime due_ = SteadyTime::min();
  int relays_ = 1;
};

}  // namespace drom
