// The parts of reading options that endpoints (options.hpp) and beans (beans.hpp) share. Load time.
#pragma once

#include "net/aws/chain.hpp"

namespace drom::aws {

// region, accessKey, secretKey, sessionToken, profileCredentialsName, and those of the proxy.
void add_access_options(ConfigSpec& spec);

// What these options, the variables and the profile say.
struct Access {
  Table variables;
  Table profile;
  std::string region;  // can be empty
  std::shared_ptr<const http::Proxy> proxy;
};
// Errors: config.
Result<Access> read_access(const Config& config, BuildContext& context, std::string_view service);

// The same without options. An empty `profile` or `region` is taken from the variables.
Result<Access> find_access(BuildContext& context, std::string_view service,
                           const std::string& profile, std::string region);

// Settings without keys. `url` wins over a configured endpoint. Errors: config.
Result<Settings> locate(const Access& access, std::string_view service, const std::string& url);
Result<Settings> locate_sts(Access access, const std::string& url);

// The login of accessKey, secretKey and sessionToken, or of the bean in the option `provider`.
// nullopt: none of them is given. Errors: config.
Result<std::optional<credentials::Login>> read_written_keys(const Config& config,
                                                            BuildContext& context,
                                                            const char* provider);

}  // namespace drom::aws
