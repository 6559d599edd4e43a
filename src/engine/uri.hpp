// Endpoint URIs as Camel writes them: scheme:path?name=value&name=RAW(value). Load time and toD.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace drom {

struct EndpointUri {
  std::string scheme;
  std::string path;    // after `scheme:`, without leading slashes of `//`
  std::string target;  // the whole URI without its query; of a URL, with what can be no option
  std::vector<std::pair<std::string, std::string>> query;
};

// Never fails: an invalid URI gets an unknown scheme, and an invalid query stays in the path.
EndpointUri split_uri(std::string_view text);

}  // namespace drom
