// The in-memory idempotent repository: a bounded LRU set of keys that is lost on restart. A key is
// first claimed by an exchange, then confirmed, or released when the exchange fails or its unit of
// work rolls back. Event loop thread.
#pragma once

#include <memory>

#include "drom/spi/idempotent_repository.hpp"

namespace drom {

class Registry;

std::shared_ptr<IdempotentRepository> make_memory_idempotent_repository(size_t cache_size);
// The owner of `cache_size` can raise it later.
std::shared_ptr<IdempotentRepository> make_memory_idempotent_repository(
    std::shared_ptr<const size_t> cache_size);

// The bean type `drom.memoryIdempotentRepository`, also under Camel's class name.
void register_memory_idempotent_repository(Registry& registry);

}  // namespace drom
