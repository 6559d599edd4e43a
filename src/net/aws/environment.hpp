// What the machine says about AWS: the AWS_ variables, and the profiles of ~/.aws/config and
// ~/.aws/credentials. Plain data and blocking reads; load time or a lane.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "drom/config/config.hpp"

namespace drom::aws {

// Names and values. An empty value counts as absent, as in the SDKs.
struct Table {
  std::map<std::string, std::string, std::less<>> values;

  std::string operator[](std::string_view name) const;
  bool has(std::string_view name) const { return !(*this)[name].empty(); }
  bool is_true(std::string_view name) const { return iequals((*this)[name], "true"); }
};

// The variables that this library reads, with the endpoint of `service` and of STS.
Table read_variables(const PropertySource& properties, std::string_view service);

// The sections of a file by their titles. A nested setting is named "sqs.endpoint_url".
std::map<std::string, Table> parse_sections(std::string_view text);

// `name`, else that of AWS_PROFILE, else "default".
std::string profile_name(const Table& variables, const std::string& name);
// The settings of both files, with those of its `services` section; nullopt if neither has it.
std::optional<Table> read_profile(const Table& variables, const std::string& name);

// "" if they name none.
std::string configured_region(const Table& variables, const Table& profile);
std::string configured_endpoint(const Table& variables, const Table& profile,
                                std::string_view service);

}  // namespace drom::aws
