// The tenant that an exchange works for, where its source keeps tenants apart (`tenantScope`). Only
// that source and the stores attach it, so no header steers. Event loop thread.
#pragma once

#include <map>
#include <set>

#include "drom/spi/build_context.hpp"
#include "model/attachment.hpp"

namespace drom {

// A lasting attachment.
struct OwnTenant {
  std::string place;        // its schema or database; has no slash
  std::string data_source;  // whose `sql:` steps run in that schema; empty: none
};
using OwnTenantPtr = std::shared_ptr<OwnTenant>;

inline OwnTenantPtr tenant_of(const Exchange& exchange) { return attached<OwnTenant>(exchange); }

// Null changes nothing.
inline void set_tenant(Exchange& exchange, OwnTenantPtr tenant) {
  if (tenant && tenant != tenant_of(exchange))
    attach_lasting(exchange, typeid(OwnTenant), std::move(tenant));
}

// Without the third member, a process of 0.5.0 would drop the tenant in an outbox.
inline Value stored_tenant(const OwnTenant& tenant) {
  return List{tenant.place, tenant.data_source, true};
}

// Null if `stored` is not from stored_tenant().
inline OwnTenantPtr restored_tenant(const Value& stored) {
  const List* const parts = stored.as_list();
  if (!parts || parts->size() < 2) return nullptr;
  return std::make_shared<OwnTenant>(OwnTenant{(*parts)[0].to_text(), (*parts)[1].to_text()});
}

// The key as it is stored or shared: PLACE/KEY, and without a tenant KEY.
inline std::string tenant_key(const Exchange& exchange, std::string key) {
  const OwnTenantPtr tenant = tenant_of(exchange);
  return tenant ? tenant->place + "/" + key : std::move(key);
}

// Undoes tenant_key().
inline std::string plain_key(const Exchange& exchange, std::string key) {
  const std::string prefix = tenant_key(exchange, "");
  return key.starts_with(prefix) ? key.substr(prefix.size()) : std::move(key);
}

// What the sources with tenants declare at load time.
struct TenantSources {
  static TenantSources& of(Lifetime& engine) {
    return engine.shared<TenantSources>(std::make_shared<TenantSources>);
  }
  std::map<std::string, bool> routes;  // by id: whether it attaches the tenant
  std::set<std::string> data_sources;  // see OwnTenant
  std::set<std::string> relays;        // the routes that get the tenant back from an outbox
};

}  // namespace drom
