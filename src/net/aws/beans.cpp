#include "net/aws/beans.hpp"

#include "net/aws/access.hpp"
#include "net/aws/names.hpp"
#include "net/aws/real_time.hpp"
#include "net/aws/tokens.hpp"
#include "spi/step_support.hpp"

namespace drom::aws {
namespace {

using credentials::Credential;

enum class Gives : uint8_t { keys, rds, msk };

// Signs a login with the keys of another source.
class TokenProvider final : public credentials::Provider {
 public:
  struct Regions {
    std::string given;       // wins over that of the host
    std::string configured;  // for a host that names none
  };
  TokenProvider(Gives gives, credentials::Login keys, Regions regions, BuildContext& context)
      : gives_(gives),
        keys_(std::move(keys)),
        regions_(std::move(regions)),
        clock_(RealTime::of(context.io())),
        will_start_(context.will_start()) {}

  std::string cache_key(const credentials::Target& target) const override {
    if (gives_ == Gives::msk) return region_of(target);
    return target.host + ":" + std::to_string(target.port) + " " + target.user;
  }

  Result<void> serves(const credentials::Target& target) const override {
    if (gives_ == Gives::rds && (target.host.empty() || target.host.starts_with('/')))
      return Error(ErrorKind::config, "a token of RDS needs the host name of the instance");
    if (gives_ == Gives::rds && target.user.empty())
      return Error(ErrorKind::config, "a token of RDS needs the name of the database user");
    if (region_of(target).empty() && will_start_)
      return Error(ErrorKind::config, "no AWS region is named, and " + target.host + " has none",
                   "set AWS_REGION, or `region` of the bean");
    return {};
  }

  async<Result<Credential>> fetch(credentials::Target target) override {
    if (const Result<void> served = serves(target); !served)
      co_return Error(ErrorKind::denied, served.error().what, served.error().hint);
    // A token ends with its keys, so the successor of old ones is worth waiting for.
    const milliseconds patience = std::chrono::seconds(5);
    Result<Credential> keys = co_await keys_.renew(patience);
    if (!keys) keys = co_await keys_.get(patience);
    if (!keys) co_return keys;
    const WallTime now = clock_.wall();
    const std::string region = region_of(target);
    Credential out;
    out.expires = std::min<WallTime>(now + kTokenLifetime, keys->expires.value_or(WallTime::max()));
    if (gives_ == Gives::msk) {
      out.secret = msk_token(keys_of(*keys), region, now);
    } else {
      out.secret = rds_token(keys_of(*keys), region, target.host, target.port, target.user, now);
      out.keep = milliseconds(0);  // signing is cheap, and follows changed keys at once
    }
    co_return out;
  }

 private:
  std::string region_of(const credentials::Target& target) const {
    if (!regions_.given.empty()) return regions_.given;
    const std::string in_host = region_in_host(target.host);
    return in_host.empty() ? regions_.configured : in_host;
  }

  Gives gives_;
  credentials::Login keys_;
  Regions regions_;
  Clock& clock_;
  bool will_start_;
};

ConfigSpec bean_spec(Gives gives, std::string name, std::string title, const std::string& doc) {
  ConfigSpec spec;
  spec.name = std::move(name);
  spec.title = std::move(title);
  spec.doc = doc +
             " Without accessKey or a profile, it takes the keys from the variables, a web "
             "identity, the default profile, the container endpoint or the instance.";
  spec.example = "- beans:\n    - name: login\n      type: " + spec.name +
                 "\n      properties: {region: eu-west-1}\n";
  add_access_options(spec);
  spec.options.insert(
      spec.options.end(),
      {option("roleArn", OptionType::text, "A role to assume with these keys.", {},
              "arn:aws:iam::123456789012:role/orders"),
       option("roleSessionName", OptionType::text, "The name of that session.", "dromedary"),
       option("externalId", OptionType::text, "What the trust policy of that role demands."),
       option("stsEndpoint", OptionType::text,
              "The URL of STS; by default AWS_ENDPOINT_URL_STS, else that of the region.", {},
              "https://sts.eu-west-1.amazonaws.com")});
  if (gives != Gives::keys) credentials::add_bean_options(spec);
  return spec;
}

ConfigSpec keys_spec() {
  return bean_spec(Gives::keys, "drom.aws", "AWS credentials",
                   "Gives the keys for AWS endpoints, and renews them.");
}

ConfigSpec rds_spec() {
  return bean_spec(Gives::rds, "drom.awsRds", "RDS IAM login",
                   "Signs the password for each connection to PostgreSQL or MySQL on RDS.");
}

ConfigSpec msk_spec() {
  return bean_spec(Gives::msk, "drom.awsMsk", "MSK IAM login",
                   "Signs the OAUTHBEARER tokens for Kafka on MSK.");
}

Result<ChainOptions> read_chain(const Config& config, const Access& access, BuildContext& context) {
  ChainOptions out;
  out.variables = access.variables;
  out.profile = config.text("profileCredentialsName");
  auto written = read_written_keys(config, context, nullptr);
  if (!written) return written.error();
  out.written = std::move(*written);
  if (out.written && !out.profile.empty())
    return Error(ErrorKind::config, "both keys and profileCredentialsName are given", "choose one");
  if (const std::string& role = config.text("roleArn"); !role.empty()) {
    const Result<Arn> arn = parse_arn(role, "iam");
    if (!arn)
      return Error(ErrorKind::config, arn.error().what,
                   "write it like arn:aws:iam::ACCOUNT:role/NAME");
    out.role = Role{role, config.text("roleSessionName"), config.text("externalId")};
  } else if (config.given("roleSessionName") || config.given("externalId")) {
    return Error(ErrorKind::config, "roleSessionName and externalId need roleArn");
  }
  out.sts = locate_sts(access, config.text("stsEndpoint"));
  if (!out.sts && config.has("stsEndpoint")) return out.sts.error();
  return out;
}

template <Gives Kind>
Result<void> make_bean(const std::string& name, const Config& config, BuildContext& context) {
  const Result<Access> access = read_access(config, context, "sts");
  if (!access) return access.error();
  Result<ChainOptions> chain = read_chain(config, *access, context);
  if (!chain) return chain.error();
  std::shared_ptr<credentials::Provider> provider = make_chain(std::move(*chain), context);
  if (Kind != Gives::keys) {
    credentials::Login keys = cached_keys(std::move(provider), context);
    TokenProvider::Regions regions{config.text("region").empty() ? "" : access->region,
                                   access->region};
    provider = std::make_shared<TokenProvider>(Kind, std::move(keys), std::move(regions), context);
  }
  credentials::bind_provider(name, std::move(provider), config, context);
  return {};
}

}  // namespace

Result<credentials::Login> msk_login(BuildContext& context, credentials::Target broker) {
  Result<Access> access = find_access(context, "sts", "", region_in_host(broker.host));
  if (!access) return access.error();
  ChainOptions chain{access->variables, {}, {}, {}, locate_sts(*access, "")};
  auto provider = std::make_shared<TokenProvider>(
      Gives::msk, cached_keys(make_chain(std::move(chain), context), context),
      TokenProvider::Regions{access->region, {}}, context);
  if (Result<void> served = provider->serves(broker); !served) return served.error();
  return credentials::Login(
      std::make_shared<credentials::Source>("the MSK login", std::move(provider), context));
}

void register_beans(Registry& registry) {
  for (const BeanInfo& info : {BeanInfo{"drom.aws", keys_spec, make_bean<Gives::keys>, {}},
                               BeanInfo{"drom.awsRds", rds_spec, make_bean<Gives::rds>, {}},
                               BeanInfo{"drom.awsMsk", msk_spec, make_bean<Gives::msk>, {}}}) {
    registry.add(info);
    registry.allow_copies(PartKind::bean_type, info.type);
  }
}

}  // namespace drom::aws
