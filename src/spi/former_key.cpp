#include "spi/former_key.hpp"

#include "base/moment.hpp"

namespace drom {
namespace {

// A step can remove either header, and a further outbox keeps only the second.
std::string tenant_name(const Headers& headers) {
  // lint: allow(plugin-name) the only source that has tenants
  for (const char* const name : {"outbox.tenant", "tenant"})
    if (const Value* const value = headers.find(name)) return value->to_text();
  return {};
}

}  // namespace

std::optional<FormerKey> FormerKey::of(const Exchange& exchange, std::string_view written) {
  OwnTenantPtr tenant = tenant_of(exchange);
  if (!tenant) return std::nullopt;
  const std::string prefix = tenant->place + "/";
  // lint: allow(plugin-name) as above
  const Value* const created = exchange.message.headers.find("outbox.createdAt");
  const Result<WallTime> at = to_moment(created ? *created : Value());
  return FormerKey{(written.starts_with(prefix) ? prefix : "") + std::string(written),
                   std::move(tenant), tenant_name(exchange.message.headers),
                   at ? std::optional(*at) : std::nullopt};
}

std::optional<FormerKey> FormerKey::addressed(const Exchange& exchange, std::string_view written) {
  const size_t slash = written.find('/');
  if (tenant_of(exchange) || slash == std::string_view::npos) return of(exchange, written);
  const std::string place(written.substr(0, slash));
  return FormerKey{std::string(written.substr(slash + 1)),
                   std::make_shared<OwnTenant>(OwnTenant{place, {}}), place, std::nullopt};
}

bool FormerKey::is_shared(const Exchange& stored) {
  return !tenant_of(stored) && tenant_name(stored.message.headers).empty();
}

bool FormerKey::owns(const Exchange* stored, std::optional<WallTime> stored_at) const {
  if (key.starts_with(tenant->place + "/")) return true;
  if (const OwnTenantPtr own = stored ? tenant_of(*stored) : nullptr)
    return own->place == tenant->place;
  if (const std::string named = stored ? tenant_name(stored->message.headers) : ""; !named.empty())
    return named == name || named == tenant->place;
  // What was stored before the event was written can be another tenant's.
  return tenant->is_only || (stored_at && event_at && *stored_at >= *event_at);
}

}  // namespace drom
