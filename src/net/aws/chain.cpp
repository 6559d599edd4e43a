#include "net/aws/chain.hpp"

#include "net/aws/client.hpp"
#include "rt/lane.hpp"

namespace drom::aws {
namespace {

using credentials::Credential;

// A constant, because MSK refuses a second login on a connection under another session name.
constexpr const char* kSessionName = "dromedary";

class LoginKeys final : public KeySource {
 public:
  explicit LoginKeys(credentials::Login login) : login_(std::move(login)) {}

  async<Result<Keys>> keys() override {
    Result<Credential> given = co_await login_.get();
    if (!given) co_return std::move(given.error());
    if (has_header_injection(given->user) || has_header_injection(given->session_token))
      co_return Error(ErrorKind::denied, "the access key or the session token has a line break");
    co_return keys_of(*given);
  }
  bool refused(const Keys& keys) override {
    return login_.refused({keys.access_key, keys.secret_key, keys.session_token});
  }

 private:
  credentials::Login login_;
};

// A request to an agent on this host, so it has no proxy and short timeouts.
struct AgentCall {
  std::string name;
  http::Target target;
  std::string line;  // "GET /path"
  std::string headers;
};

class Chain final : public credentials::Provider {
 public:
  Chain(ChainOptions options, BuildContext& context)
      : options_(std::move(options)),
        shard_(context.shard()),
        http_(http::HttpClient::of(context).shared_from_this()),
        lane_(credentials::make_lane(context)) {}

  bool gives_keys() const override { return true; }

  async<Result<Credential>> fetch(credentials::Target) override {
    Result<Recipe> recipe = co_await find_recipe();
    if (!recipe) co_return std::move(recipe.error());
    if (options_.role) recipe->roles.push_back(*options_.role);
    Result<Credential> keys = recipe->keys;
    if (recipe->start == Recipe::Start::container) keys = co_await from_container(*recipe);
    if (recipe->start == Recipe::Start::instance) keys = co_await from_instance(*recipe);
    std::string identity = recipe->start == Recipe::Start::web_identity ? recipe->token : "";
    for (const Role& role : recipe->roles) {
      if (!keys) break;
      keys = co_await assume(role, *keys, identity);
      identity.clear();
    }
    co_return keys;
  }

 private:
  async<Result<Recipe>> find_recipe() {
    if (options_.written) {
      Result<Credential> keys = co_await options_.written->get();
      if (!keys) co_return std::move(keys.error());
      Recipe out;
      out.keys = std::move(*keys);
      co_return out;
    }
    const auto search = [this] {
      return options_.profile.empty() ? default_recipe(options_.variables)
                                      : profile_recipe(options_.variables, options_.profile);
    };
    Result<Recipe> found = co_await lane_().call(search);
    // A file that is empty while it is rewritten must not lead on to the role of the machine.
    if (found && found->of_profile)
      options_.profile = profile_name(options_.variables, options_.profile);
    co_return found;
  }

  async<Result<std::string>> ask(const AgentCall& call) {
    http::ClientOptions options;
    options.target = call.target;
    options.tls.ca_file = options_.variables["AWS_CA_BUNDLE"];
    options.connect_timeout = std::chrono::seconds(2);
    options.response_timeout = std::chrono::seconds(5);
    options.idle_timeout = milliseconds(0);
    options.body_bytes_max = uint64_t{64} * 1024;
    options.connections.spare = http::ConnectionPool::kSpare;
    http::WireRequest request;
    request.head = call.line + " HTTP/1.1\r\nHost: " + call.target.authority() + "\r\n" +
                   call.headers + "\r\n";
    request.caller = reinterpret_cast<uintptr_t>(this);
    Result<http::Response> response = co_await http_->send(options, request);
    if (!response)
      co_return Error(ErrorKind::not_connected, call.name + ": " + response.error().what);
    if (response->status == 200) co_return std::move(response->body);
    const bool passing = response->status >= 500 || response->status == 429;
    co_return Error(
        passing ? ErrorKind::not_connected : ErrorKind::denied,
        call.name + " at " + call.target.place() + " answered " + std::to_string(response->status),
        passing ? "" : "check that the workload has a role");
  }

  async<Result<Credential>> from_container(const Recipe& recipe) {
    const AgentCall call{"the container endpoint", recipe.url.target, "GET " + recipe.url.path,
                         recipe.token.empty() ? "" : "Authorization: " + recipe.token + "\r\n"};
    const Result<std::string> json = co_await ask(call);
    if (!json) co_return json.error();
    co_return parse_keys(*json, call.name);
  }

  async<Result<Credential>> from_instance(const Recipe& recipe) {
    AgentCall call{"the instance metadata", recipe.url.target, "PUT /latest/api/token",
                   "X-aws-ec2-metadata-token-ttl-seconds: 60\r\nContent-Length: 0\r\n"};
    Result<std::string> token = co_await ask(call);
    if (!token) {
      token.error().hint = std::string(kNoKeysHint) + "; a container on EC2 needs a hop limit of 2";
      co_return token.error();
    }
    if (has_header_injection(*token))
      co_return Error(ErrorKind::denied, call.name + " gave an invalid token");
    call.headers = "X-aws-ec2-metadata-token: " + *token + "\r\n";
    call.line = "GET /latest/meta-data/iam/security-credentials/";
    const Result<std::string> role = co_await ask(call);
    if (!role) co_return role.error();
    call.line += http::encode_path(role->substr(0, role->find_first_of("\r\n")));
    const Result<std::string> json = co_await ask(call);
    if (!json) co_return json.error();
    co_return parse_keys(*json, call.name);
  }

  static Request assume_request(const Role& role, const std::string& identity) {
    Pairs input{{"RoleArn", role.arn},
                {"RoleSessionName", role.session_name.empty() ? kSessionName : role.session_name}};
    if (!role.seconds.empty()) input.emplace_back("DurationSeconds", role.seconds);
    if (!identity.empty())
      input.emplace_back("WebIdentityToken", identity);
    else if (!role.external_id.empty())
      input.emplace_back("ExternalId", role.external_id);
    Request out = form_request(identity.empty() ? "AssumeRole" : "AssumeRoleWithWebIdentity",
                               "2011-06-15", std::move(input));
    out.doing += " of " + role.arn;
    out.repeatable = true;
    return out;
  }

  // With a web identity, the request is not signed.
  async<Result<Credential>> assume(const Role& role, Credential caller,
                                   const std::string& identity) {
    if (!options_.sts)
      co_return Error(ErrorKind::denied, options_.sts.error().what, options_.sts.error().hint);
    Settings settings = *options_.sts;
    if (identity.empty()) settings.keys = key_source_of(credentials::Login(std::move(caller)));
    Client sts(shard_, http_, std::move(settings));
    const Request request = assume_request(role, identity);
    const Result<Xml> answer = co_await sts.call_xml(request);
    if (!answer) {
      // Without the code and status, which a connector would take for those of its own request.
      const Error& error = answer.error();
      co_return Error(error.refused() ? ErrorKind::denied : ErrorKind::not_connected, error.what,
                      error.refused() ? "check the trust policy of the role" : error.hint);
    }
    const std::string path = identity.empty() ? "AssumeRoleResult/Credentials/"
                                              : "AssumeRoleWithWebIdentityResult/Credentials/";
    Credential out;
    out.user = answer->text_of(path + "AccessKeyId");
    out.secret = answer->text_of(path + "SecretAccessKey");
    out.session_token = answer->text_of(path + "SessionToken");
    const Result<WallTime> expires = parse_iso8601(answer->text_of(path + "Expiration"));
    if (out.user.empty() || out.secret.empty() || !expires)
      co_return Error(ErrorKind::not_connected, request.doing + " gave no credentials");
    out.expires = *expires;
    co_return out;
  }

  ChainOptions options_;
  Shard shard_;
  std::shared_ptr<http::HttpClient> http_;
  std::function<Lane&()> lane_;
};

}  // namespace

std::shared_ptr<credentials::Provider> make_chain(ChainOptions options, BuildContext& context) {
  return std::make_shared<Chain>(std::move(options), context);
}

credentials::Login cached_keys(std::shared_ptr<credentials::Provider> chain,
                               BuildContext& context) {
  return credentials::Login(
      std::make_shared<credentials::Source>("AWS credentials", std::move(chain), context));
}

std::shared_ptr<KeySource> key_source_of(credentials::Login login) {
  return std::make_shared<LoginKeys>(std::move(login));
}

}  // namespace drom::aws
