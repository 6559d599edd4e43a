#include "net/aws/options.hpp"

#include "base/lazy_library.hpp"
#include "net/aws/access.hpp"
#include "net/aws/names.hpp"
#include "spi/step_support.hpp"
#include "spi/test_doubles.hpp"

namespace drom::aws {
namespace {

// Endpoints that search in the same way share their keys.
struct Chains {
  std::map<std::vector<std::string>, std::shared_ptr<KeySource>> by_settings;
};

// An empty `profile` stands for the default chain.
std::shared_ptr<KeySource> shared_chain(const Access& access, const std::string& profile,
                                        BuildContext& context) {
  auto& chains = context.shared<Chains>([] { return std::make_shared<Chains>(); });
  std::shared_ptr<KeySource>& out =
      chains.by_settings[{profile, access.region, access.proxy ? access.proxy->name() : ""}];
  if (out) return out;
  ChainOptions options{access.variables, profile, {}, {}, locate_sts(access, "")};
  out = key_source_of(cached_keys(make_chain(std::move(options), context), context));
  return out;
}

Result<std::shared_ptr<KeySource>> read_keys(const Config& config, const Access& access,
                                             BuildContext& context) {
  const auto written = read_written_keys(config, context, credentials::kOption);
  if (!written) return written.error();
  const bool by_default = config.flag("useDefaultCredentialsProvider");
  const bool by_profile = config.flag("useProfileCredentialsProvider");
  const std::string& profile = config.text("profileCredentialsName");
  if (!profile.empty() && !by_profile)
    return Error(ErrorKind::config, "profileCredentialsName is given, but no profile is used",
                 "add useProfileCredentialsProvider=true");
  if (config.flag("useSessionCredentials") && config.text("sessionToken").empty())
    return Error(ErrorKind::config, "useSessionCredentials is true, but sessionToken is missing");
  const int ways = (by_default ? 1 : 0) + (by_profile ? 1 : 0) + (written->has_value() ? 1 : 0);
  if (ways != 1)
    return Error(ErrorKind::config,
                 ways == 0 ? "no AWS credentials are named" : "AWS credentials are named twice",
                 "give one of: useDefaultCredentialsProvider=true, accessKey with secretKey, "
                 "useProfileCredentialsProvider=true, credentialsProvider",
                 ways == 0 ? LoadCause::absent : LoadCause::mistake);
  if (*written) return key_source_of(**written);
  return shared_chain(access, by_profile ? profile_name(access.variables, profile) : "", context);
}

Error no_region(ErrorKind kind) {
  return Error(kind, "no AWS region is named", "set the option region, or AWS_REGION",
               LoadCause::absent);
}

// Lets routes load where they are only checked or tested, and lets no request leave.
class WithoutRegion final : public KeySource {
 public:
  async<Result<Keys>> keys() override { co_return no_region(ErrorKind::denied); }
  bool refused(const Keys&) override { return false; }
};

Result<void> choose_region(const Config& config, const Given& given, std::string& region) {
  if (!given.region.empty()) {
    if (!config.text("region").empty() && region != given.region)
      return Error(ErrorKind::config, "region is " + region + ", but the ARN has " + given.region,
                   "leave out the option");
    region = given.region;
  }
  if (region.empty()) region = given.region_fallback;
  return {};
}

}  // namespace

std::string Settings::url() const {
  return (http.target.tls ? "https://" : "http://") + http.target.authority() + base_path;
}

void add_options(ConfigSpec& spec) {
  const auto flag = [](std::string name, std::string doc) {
    return option(std::move(name), OptionType::boolean, std::move(doc), "false");
  };
  const auto wait = [](std::string name, std::string doc, std::string fallback) {
    return bounded(
        option(std::move(name), OptionType::duration, std::move(doc), std::move(fallback)), 1,
        3'600'000);
  };
  add_access_options(spec);
  spec.options.insert(
      spec.options.end(),
      {flag("useDefaultCredentialsProvider",
            "Takes the keys from the variables, a web identity, the profile, the container "
            "endpoint or the instance, and renews them."),
       flag("useProfileCredentialsProvider", "Takes the keys from a profile."),
       flag("useSessionCredentials", "Demands sessionToken, which is also used without it."),
       option(credentials::kOption, OptionType::reference,
              "A bean of the type drom.aws that gives the keys.", {}, "aws"),
       flag("overrideEndpoint", "Sends to uriEndpointOverride instead of AWS."),
       option("uriEndpointOverride", OptionType::text,
              "The URL of the service; needs overrideEndpoint.", {}, "http://localhost:4566"),
       flag("trustAllCertificates", "Accepts any certificate, so anybody can pose as the service."),
       wait("connectTimeout", "How long connecting and the TLS handshake may take.", "10s"),
       wait("responseTimeout", "How long to wait for an answer, beyond the time of a long poll.",
            "30s")});
  net::add_tls_options(spec.options);
}

Result<Settings> read_settings(const Config& config, BuildContext& context,
                               std::string_view service, const Given& given) {
  if (const Result<void> loaded = load_libraries("xml"); !loaded) return loaded.error();
  Result<Access> access = read_access(config, context, service);
  if (!access) return access.error();
  const std::string& url = config.text("uriEndpointOverride");
  // Camel ignores the URL then, and sends a test's messages to AWS.
  if (!url.empty() && !config.flag("overrideEndpoint"))
    return Error(ErrorKind::config, "uriEndpointOverride is given, but overrideEndpoint is false",
                 "add overrideEndpoint=true, or leave the URL empty to reach AWS");
  if (auto chosen = choose_region(config, given, access->region); !chosen) return chosen.error();
  // The machine that runs the routes can have a variable that this one lacks.
  const bool has_region = !access->region.empty();
  if (!has_region && context.will_start() && !TestDoubles::of(context))
    return no_region(ErrorKind::config);
  if (!has_region) access->region = "us-east-1";
  Result<Settings> out = locate(*access, service, url.empty() ? given.endpoint : url);
  if (!out) return out;
  if (config.flag("overrideEndpoint") && !out->own_endpoint)
    return Error(ErrorKind::config, "overrideEndpoint is true, but uriEndpointOverride is missing",
                 "give the URL, or leave out overrideEndpoint to reach AWS");
  out->http.connect_timeout = config.duration("connectTimeout");
  out->http.response_timeout = config.duration("responseTimeout");
  out->http.tls.trust_all = config.flag("trustAllCertificates");
  if (Result<void> tls = http::read_client_tls(config, out->http.tls); !tls) return tls.error();
  Result<std::shared_ptr<KeySource>> keys = read_keys(config, *access, context);
  if (!keys) return keys.error();
  out->keys = has_region ? std::move(*keys) : std::make_shared<WithoutRegion>();
  return out;
}

}  // namespace drom::aws
