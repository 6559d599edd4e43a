#include "spi/claim_store.hpp"

#include <algorithm>

#include "rt/task_group.hpp"

namespace drom {
namespace {

constexpr size_t kTimeDigits = 14;
constexpr size_t kRandomDigits = 32;
constexpr std::string_view kHex = "0123456789abcdef";
constexpr milliseconds kPurgeInterval = std::chrono::minutes(10);
constexpr milliseconds kRetentionMax = std::chrono::days(36'500);
constexpr milliseconds kStopLimit{2000};

class Janitor {
 public:
  Janitor(std::string name, std::shared_ptr<ClaimStore> store, const Shard& shard)
      : name_(std::move(name)),
        store_(std::move(store)),
        shard_(shard),
        stop_(shard.clock.make_alarm()),
        tasks_(shard.io, shard.clock, shard.log) {}

  async<Result<void>> start() {
    Result<void> opened = co_await store_->open();
    if (opened) tasks_.spawn(name_, run());
    co_return opened;
  }
  async<> stop() {
    stop_->ring();
    co_await tasks_.wait(kStopLimit);
    tasks_.cancel();
    co_await tasks_.wait(kStopLimit);
  }

 private:
  async<> run() {
    for (bool stopped = false; !stopped;) {
      const Result<void> purged = co_await store_->purge(ticket_bound(shard_.clock.wall()));
      if (!purged)
        shard_.log.warn(name_, "cannot remove expired claims: " + purged.error().message());
      stopped = co_await stop_->wait(std::min(store_->retention, kPurgeInterval));
    }
  }

  std::string name_;
  std::shared_ptr<ClaimStore> store_;
  Shard shard_;
  std::unique_ptr<Alarm> stop_;
  TaskGroup tasks_;
};

}  // namespace

std::string ticket_bound(WallTime now) {
  const std::string digits =
      std::to_string(std::chrono::floor<milliseconds>(now.time_since_epoch()).count());
  return std::string(kTimeDigits - std::min(kTimeDigits, digits.size()), '0') + digits;
}

std::string new_ticket(WallTime expiry) {
  std::string out = ticket_bound(expiry) + '-';
  // The engine's generator is predictable from its output.
  for (const uint64_t bits : {entropy_seed(), entropy_seed()})
    for (unsigned shift = 0; shift < 64; shift += 4) out += kHex[bits >> shift & 15];
  return out;
}

bool is_ticket(std::string_view text) {
  return text.size() == kTimeDigits + 1 + kRandomDigits &&
         text.find_first_not_of("0123456789") == kTimeDigits && text[kTimeDigits] == '-' &&
         text.find_first_not_of(kHex, kTimeDigits + 1) == std::string_view::npos;
}

OptionSpec claim_retention_option() {
  return {.name = "retention",
          .type = OptionType::duration,
          .doc = "How long the tickets of this process are valid. Expired payloads are deleted.",
          .fallback = "7d",
          .minimum = 1000,
          .maximum = kRetentionMax.count()};
}

void bind_claim_store(const std::string& name, std::shared_ptr<ClaimStore> store,
                      const Config& config, BuildContext& context) {
  store->retention = config.duration("retention");
  const auto janitor = std::make_shared<Janitor>(name, store, context.shard());
  context.on_start("claim store " + name, [janitor] { return janitor->start(); });
  context.on_stop("claim store " + name, [janitor] { return janitor->stop(); });
  context.registry().bind<ClaimStore>(name, std::move(store));
}

}  // namespace drom
