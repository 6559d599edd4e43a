// The settings that data sources on a database server have in common. Plain data.
#pragma once

#include <string>

#include "drom/base/time.hpp"

namespace drom::sql {

struct ServerOptions {
  std::string name;  // the bean's
  size_t pool_size = 10;
  milliseconds acquire_timeout{10000};
  milliseconds connect_timeout{10000};
  milliseconds statement_timeout{60000};
  size_t statements_max = 256;
  std::string init;  // a script run at open; may be empty
};

}  // namespace drom::sql
