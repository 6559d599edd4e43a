#include "drom/expr/reads.hpp"

#include <algorithm>

#include "drom/base/value.hpp"

namespace drom {
namespace {

bool is_name_or_field(std::string_view path, std::string_view name) {
  return iequals(path.substr(0, name.size()), name) &&
         (path.size() == name.size() || path[name.size()] == '.');
}

}  // namespace

bool Reads::Names::within(const std::set<std::string>& names) const {
  return !any && std::ranges::all_of(known, [&](const std::string& one) {
    return std::ranges::any_of(names, [&](const std::string& other) {
      return is_name_or_field(one, other) || is_name_or_field(other, one);
    });
  });
}

Reads::Names& Reads::Names::operator|=(const Names& other) {
  any |= other.any;
  known.insert(other.known.begin(), other.known.end());
  return *this;
}

Reads Reads::everything() {
  return {.body = true,
          .headers = {.any = true},
          .properties = {.any = true},
          .variables = {.any = true},
          .shared_variables = true,
          .varying = true,
          .outside = true};
}

Reads& Reads::operator|=(const Reads& other) {
  body |= other.body;
  body_parts.insert(other.body_parts.begin(), other.body_parts.end());
  headers |= other.headers;
  properties |= other.properties;
  variables |= other.variables;
  shared_variables |= other.shared_variables;
  sets_shared_variables |= other.sets_shared_variables;
  varying |= other.varying;
  outside |= other.outside;
  return *this;
}

}  // namespace drom
