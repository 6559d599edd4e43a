// The options that all AWS endpoints share: region, credentials, endpoint, proxy, TLS and timeouts.
// Load time.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "drom/spi/build_context.hpp"
#include "net/aws/key_source.hpp"
#include "net/http/client/client.hpp"

namespace drom::aws {

struct Settings {
  std::string service;  // "sqs": its name in signatures, hosts and AWS_ENDPOINT_URL_SQS
  std::string region;
  http::ClientOptions http;   // S3 can put a bucket before the host, before it makes a Client
  std::string base_path;      // of an endpoint of the user's; encoded, without the last slash
  bool own_endpoint = false;  // an option, a variable or the profile names the endpoint
  int retries = 2;
  std::shared_ptr<KeySource> keys;

  // "https://sqs.eu-west-1.amazonaws.com", without the last slash.
  std::string url() const;
};

void add_options(ConfigSpec& spec);

// What the URI or the component says, beside the common options.
struct Given {
  std::string region = {};           // of an ARN; the option `region` must agree
  std::string region_fallback = {};  // if nothing else names a region
  std::string endpoint = {};         // a URL that stands for uriEndpointOverride (minio:)
};

// `config` has the options of add_options(). Connects to nothing. Errors: config.
Result<Settings> read_settings(const Config& config, BuildContext& context,
                               std::string_view service, const Given& given = {});

}  // namespace drom::aws
