// The names that AWS gives to regions, hosts and resources. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::aws {

// Takes "eu-west-1" and Camel's older "EU_WEST_1"; returns the first. Errors: config.
Result<std::string> parse_region(std::string_view text);
// "aws", "aws-cn", "aws-us-gov" ...
std::string_view partition_of(std::string_view region);
// "sqs.cn-north-1.amazonaws.com.cn".
std::string default_host(std::string_view service, std::string_view region);
// The region in a host name of AWS, such as that of an RDS instance or an MSK broker; "" if none.
std::string region_in_host(std::string_view host);

// arn:partition:service:region:account:resource
struct Arn {
  std::string partition;
  std::string service;
  std::string region;   // can be empty
  std::string account;  // can be empty
  std::string resource;
};
inline bool is_arn(std::string_view text) { return text.starts_with("arn:"); }
// Errors: config, also for an ARN of another service.
Result<Arn> parse_arn(std::string_view text, std::string_view service);

}  // namespace drom::aws
