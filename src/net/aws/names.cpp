#include "net/aws/names.hpp"

#include <algorithm>
#include <array>

#include "base/text.hpp"

namespace drom::aws {
namespace {

struct Partition {
  std::string_view region_prefix;
  std::string_view name;
  std::string_view domain;
};

// From botocore's partitions.json. The last one takes all other regions.
constexpr Partition kPartitions[] = {
    {"cn-", "aws-cn", "amazonaws.com.cn"},       {"us-gov-", "aws-us-gov", "amazonaws.com"},
    {"us-iso-", "aws-iso", "c2s.ic.gov"},        {"us-isob-", "aws-iso-b", "sc2s.sgov.gov"},
    {"eu-isoe-", "aws-iso-e", "cloud.adc-e.uk"}, {"us-isof-", "aws-iso-f", "csp.hci.ic.gov"},
    {"eusc-", "aws-eusc", "amazonaws.eu"},       {"", "aws", "amazonaws.com"},
};

const Partition& partition_with(std::string_view region) {
  return *std::ranges::find_if(
      kPartitions, [&](const Partition& one) { return region.starts_with(one.region_prefix); });
}

}  // namespace

Result<std::string> parse_region(std::string_view text) {
  std::string out = replace_all(ascii_lower(text), "_", "-");
  // It becomes a label of a host name. Other stores than AWS have regions such as "auto".
  if (out.empty() || out.size() > 63 ||
      out.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != kNone)
    return Error(ErrorKind::config, "'" + std::string(text) + "' is not the name of a region",
                 "write it like eu-west-1");
  return out;
}

std::string_view partition_of(std::string_view region) { return partition_with(region).name; }

std::string default_host(std::string_view service, std::string_view region) {
  std::string out(service);
  return out.append(".").append(region).append(".").append(partition_with(region).domain);
}

std::string region_in_host(std::string_view host) {
  for (const Partition& partition : kPartitions) {
    if (!host.ends_with("." + std::string(partition.domain))) continue;
    host.remove_suffix(partition.domain.size() + 1);
    // The region stands before or after the name of the service.
    for (int tried = 0; tried < 2; ++tried) {
      const size_t dot = host.rfind('.');
      if (dot == kNone) break;
      const std::string_view label = host.substr(dot + 1);
      if (std::ranges::count(label, '-') >= 2 && label.back() >= '0' && label.back() <= '9')
        return std::string(label);
      host = host.substr(0, dot);
    }
    break;
  }
  return {};
}

Result<Arn> parse_arn(std::string_view text, std::string_view service) {
  const auto wrong = [&](const std::string& why) {
    return Error(ErrorKind::config, "the ARN '" + std::string(text) + "' " + why,
                 "write it like arn:aws:" + std::string(service) + ":REGION:ACCOUNT:NAME");
  };
  std::array<std::string, 5> parts;
  std::string_view rest = text;
  for (std::string& part : parts) {
    const size_t colon = rest.find(':');
    if (colon == kNone) return wrong("has fewer than six parts");
    part = rest.substr(0, colon);
    rest.remove_prefix(colon + 1);
  }
  if (parts[0] != "arn" || parts[1].empty() || rest.empty()) return wrong("lacks a part");
  if (parts[2] != service) return wrong("belongs to the service '" + parts[2] + "'");
  if (!parts[3].empty() && !parse_region(parts[3])) return wrong("has an invalid region");
  return Arn{parts[1], parts[2], parts[3], parts[4], std::string(rest)};
}

}  // namespace drom::aws
