// A response of the management server. Plain data.
#pragma once

#include <string>
#include <string_view>

namespace drom {

struct Page {
  int status = 200;
  std::string_view content_type;
  std::string text;
};

}  // namespace drom
