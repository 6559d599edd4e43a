// Opens and closes breakers for an operator who has the management token. Loopback alone is not
// enough: other users of the machine and pages in a browser reach it too. Event loop thread only.
#pragma once

#include "admin/page.hpp"
#include "admin/page_mask.hpp"
#include "drom/spi/build_context.hpp"
#include "net/http/wire/message_reader.hpp"

namespace drom {

inline constexpr const char* kManagementToken = "drom.management.token";

class BreakerOrders {
 public:
  BreakerOrders(BuildContext& context, PageMask& mask);
  // The body is {"name": ..., "state": "held open" | "closed" | "held closed"}.
  Page operator()(const http::Request& request) const;

 private:
  BuildContext& context_;
  PageMask& mask_;
  std::string authorization_;  // empty: all orders are refused
};

}  // namespace drom
