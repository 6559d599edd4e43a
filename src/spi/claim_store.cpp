#include "spi/claim_store.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "spi/engine_task.hpp"

namespace drom {
namespace {

constexpr size_t kTimeDigits = 14;
constexpr size_t kRandomDigits = 32;
constexpr std::string_view kHex = "0123456789abcdef";
constexpr milliseconds kPurgeInterval = std::chrono::minutes(10);
constexpr milliseconds kRetentionMax = std::chrono::days(36'500);
constexpr milliseconds kStopLimit{2000};

async<Result<milliseconds>> purge_claims(std::string name, ClaimStore& store, Shard shard) {
  const Result<WallTime> now = co_await store.now(shard.clock);
  Result<void> purged = now ? Result<void>() : now.error();
  if (now) purged = co_await store.purge(ticket_bound(*now));
  if (!purged) shard.log.warn(name, "cannot remove expired claims: " + purged.error().message());
  co_return std::min(store.retention, kPurgeInterval);
}

}  // namespace

std::string ticket_bound(WallTime now) {
  return zero_padded(static_cast<uint64_t>(now.time_since_epoch() / milliseconds(1)), kTimeDigits);
}

std::string new_ticket(WallTime expiry) {
  // The engine's generator is predictable from its output.
  return ticket_bound(expiry) + '-' + hex_number(entropy_seed()) + hex_number(entropy_seed());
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
  const std::string title = "claim store " + name;
  context.on_start(title, [store] { return store->open(); });
  const auto purge = [name, store, shard = context.shard()] {
    return purge_claims(name, *store, shard);
  };
  run_with_engine(title, {.round = purge}, kStopLimit, context);
  context.registry().bind<ClaimStore>(name, std::move(store));
}

}  // namespace drom
