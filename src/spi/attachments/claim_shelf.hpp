// The messages that claimCheck has put aside within an exchange. Stores keep them with the message.
// Event loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/model/exchange.hpp"

namespace drom {

struct ShelvedMessage {
  std::optional<std::string> key;  // none: on the stack
  Message message;
};
// The newest first.
using ClaimShelf = std::vector<std::shared_ptr<const ShelvedMessage>>;

ClaimShelf shelf_of(const Exchange& exchange);
void set_shelf(Exchange& exchange, ClaimShelf shelf);

}  // namespace drom
