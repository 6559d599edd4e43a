#include "spi/stored_keys.hpp"

namespace drom {

async<Result<std::optional<bool>>> StoredKeys::has_keys(std::string /*consumer*/) {
  co_return std::optional<bool>();
}

async<Result<std::optional<milliseconds>>> StoredKeys::renew(std::string /*consumer*/,
                                                             Names /*keys*/, bool /*are_last*/) {
  co_return std::optional<milliseconds>();
}

async<Result<StoredKeys::Names>> StoredKeys::aliases() { co_return Names(); }

async<Result<void>> StoredKeys::add_alias(std::string /*alias*/) { co_return Result<void>(); }

async<StoredKeys::Names> StoredKeys::consumers_of(std::string /*source*/,
                                                  std::string /*consumer*/) {
  co_return Names();
}

async<Result<std::optional<WallTime>>> StoredKeys::stored_at(std::string /*consumer*/,
                                                             std::string /*key*/,
                                                             Exchange& /*exchange*/) {
  co_return std::optional<WallTime>();
}

async<Result<std::vector<bool>>> StoredKeys::find(IdempotentRepository& self,
                                                  const Names& consumers, const Names& keys,
                                                  Exchange& /*exchange*/) {
  std::vector<bool> out(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    for (const std::string& consumer : consumers) {
      const Result<bool> known = co_await self.contains(consumer, keys[i]);
      if (!known) co_return known.error();
      if (*known) out[i] = true;
    }
  }
  co_return out;
}

}  // namespace drom
