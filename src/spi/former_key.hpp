// Stored work can have another key than tenant_key() gives: the bare key, if it was stored without a
// tenant, or one with the tenant twice, if 0.5.0 has stored it. A store looks for this former key too,
// and uses it if the work belongs to the tenant. Event loop thread.
#pragma once

#include <optional>

#include "spi/attachments/tenant.hpp"

namespace drom {

struct FormerKey {
  // `written` is the key as the route gives it. nullopt without a tenant.
  static std::optional<FormerKey> of(const Exchange& exchange, std::string_view written);
  // For a message without a tenant that names one in its key, as in PLACE/KEY. Otherwise like of().
  static std::optional<FormerKey> addressed(const Exchange& exchange, std::string_view written);
  // True for a stored message that has no tenant and names none. Its work is shared by all tenants, so
  // each can signal or cancel it.
  static bool is_shared(const Exchange& stored);

  // Whether the work under `key` is the tenant's. `stored` is its first message, if that is still there.
  bool owns(const Exchange* stored, std::optional<WallTime> stored_at = {}) const;

  std::string key;
  OwnTenantPtr tenant;
  std::string name;                  // of the tenant, as in the header
  std::optional<WallTime> event_at;  // when the event of the exchange was written
};

}  // namespace drom
