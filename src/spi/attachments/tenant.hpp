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
  bool is_only = false;     // its source has no other tenant; not stored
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

// PLACE/, and without a tenant nothing.
inline std::string tenant_prefix(const Exchange& exchange) {
  const OwnTenantPtr tenant = tenant_of(exchange);
  return tenant ? tenant->place + "/" : "";
}

// The key as it is stored or shared. It begins with tenant_prefix(), which it gets only once.
inline std::string tenant_key(const Exchange& exchange, std::string key) {
  const std::string prefix = tenant_prefix(exchange);
  return key.starts_with(prefix) ? std::move(key) : prefix + key;
}

// What the sources with tenants declare at load time.
struct TenantSources {
  static TenantSources& of(Lifetime& engine) {
    return engine.shared<TenantSources>(std::make_shared<TenantSources>);
  }
  // The places of one source whose keys belong to its tenants: as last listed, or listed `anew`.
  using Lister = std::function<async<Result<std::vector<std::string>>>(bool anew)>;
  std::vector<Lister> places;
  std::map<std::string, bool> routes;  // by id: whether it attaches the tenant
  std::set<std::string> data_sources;  // see OwnTenant
  std::set<std::string>
      of_databases;              // the data sources of tenants whose statements cannot follow them
  std::set<std::string> relays;  // the routes that get the tenant back from an outbox
};

}  // namespace drom
