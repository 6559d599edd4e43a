#include "spi/attachments/claim_shelf.hpp"

namespace drom {
namespace {

// The shelf is a property, because it must follow the exchange through queues as in Camel. The
// value shows only kShown and owns the shelf, so kept headers are never printed. Message data
// cannot forge the address of kShown.
constexpr std::string_view kProperty = "CamelClaimCheckRepository";
constexpr char kShown[] = "claims";

}  // namespace

ClaimShelf shelf_of(const Exchange& exchange) {
  const Value* const value = exchange.properties.find(kProperty);
  if (!value || !value->is_bytes() || value->raw().data() != kShown || value->as_bytes()->encoded())
    return {};
  return *static_cast<const ClaimShelf*>(value->as_bytes()->owner().get());
}

void set_shelf(Exchange& exchange, ClaimShelf shelf) {
  exchange.properties.set(kProperty,
                          Bytes(std::make_shared<const ClaimShelf>(std::move(shelf)), kShown));
}

}  // namespace drom
