// The bean `drom.jwt`: a login by a signed token.
#include <algorithm>
#include <array>

#include "base/lazy_library.hpp"
#include "connectors/platform_http/login.hpp"
#include "login/token.hpp"
#include "net/http/client/client_checkup.hpp"
#include "rt/files/text_file.hpp"
#include "spi/step_support.hpp"

namespace drom::http {
namespace {

constexpr size_t kTokenSecretMin = 32;  // RFC 7518, 3.2

struct JwtOptions {
  login::ClaimRules rules;
  std::vector<const login::Algorithm*> algorithms;
  std::vector<login::Key> keys;
  std::shared_ptr<login::KeySource> source;  // in place of `keys`
};

bool has_text_date(const login::Token& token) {
  return std::ranges::any_of(std::array{"exp", "nbf"}, [&](const char* name) {
    const Value* const date = token.claims.as_object()->find(name);
    return date && !date->is_number();
  });
}

class JwtLogin final : public Login {
 public:
  JwtLogin(Traits traits, JwtOptions options, Clock& clock)
      : Login(std::move(traits)), options_(std::move(options)), clock_(clock) {}

  // The signature comes last, so a token that no key could make valid causes no fetch.
  LoginVerdict check(const Request& request, bool may_wait) override {
    const std::string_view text = credential(request);
    if (text.empty()) return {};
    const std::optional<login::Token> token = login::read_token(text);
    if (!token) return {LoginVerdict::refused, "the token is malformed"};
    const login::Algorithm* const algorithm =
        login::find_algorithm(login::text_member(*token->header.as_object(), "alg"));
    if (!algorithm || std::ranges::count(options_.algorithms, algorithm) == 0)
      return {LoginVerdict::refused, "the algorithm of the token is not allowed"};
    const std::string_view fault = login::claims_fault(*token, options_.rules, clock_.wall());
    if (!fault.empty()) return {LoginVerdict::refused, std::string(fault)};
    if (has_text_date(*token))
      return {LoginVerdict::refused, "exp or nbf of the token is no number"};
    login::KeySource* const source = options_.source.get();
    if (source && source->renew())
      return {.kind = may_wait ? LoginVerdict::wait : LoginVerdict::unavailable, .source = source};
    const login::Signed found =
        login::check_signature(*token, *algorithm, source ? source->keys() : options_.keys);
    if (found == login::Signed::yes)
      return {.kind = LoginVerdict::accepted, .claims = token->claims};
    // Also for a known id: some providers keep it when they replace the key.
    if (source && may_wait && source->refetch())
      return {.kind = LoginVerdict::wait, .source = source};
    if (source && source->failed() && found == login::Signed::unknown_key)
      return {LoginVerdict::unavailable};
    return {LoginVerdict::refused, "the token is not signed by a known key"};
  }

 private:
  JwtOptions options_;
  Clock& clock_;
};

ConfigSpec jwt_spec() {
  const auto time = [](const char* name, const char* doc, const char* fallback, int64_t minimum) {
    return bounded(option(name, OptionType::duration, doc, fallback), minimum, 604'800'000);
  };
  ConfigSpec spec;
  spec.name = "drom.jwt";
  spec.title = "JWT login";
  spec.doc =
      "A login for platform-http and rest by a JSON Web Token with an expiry. Its keys come from "
      "one of secret, publicKey, publicKeyFile and jwksUrl, or else from the OpenID configuration "
      "of the issuer. The claims are the header CamelLogin.";
  spec.options = {
      option("issuer", OptionType::text, "The claim iss, exactly; required with fetched keys.", {},
             "https://id.example.com/realms/shop"),
      option("audience", OptionType::list,
             "The claim aud must name one of these; * admits any. Required with fetched keys. "
             "Without it, a token with aud is refused.",
             {}, "orders"),
      {.name = "secret", .doc = "The key of HS256, HS384 or HS512, as text.", .secret = true},
      option("publicKey", OptionType::text, "Public keys or certificates in PEM, or a JWK Set."),
      option("publicKeyFile", OptionType::text, "A file with the same, read at the start.", {},
             "certs/issuer.pem"),
      option("jwksUrl", OptionType::text, "The URL of a JWK Set.", {},
             "https://id.example.com/keys"),
      option("allowWithoutTls", OptionType::boolean,
             "Lets the keys come over plain HTTP from another host.", "false"),
      option("algorithms", OptionType::list,
             "The algorithms that are allowed. By default HS256 with a secret, else those that fit "
             "the key: RS256 to RS512, PS256 to PS512, ES256 to ES512, EdDSA.",
             {}, "RS256"),
      time("clockSkew", "The tolerance for the claims exp and nbf.", "5s", 0),
      option("header", OptionType::text, "The header with the token; Authorization needs Bearer.",
             "Authorization"),
      option("keepHeader", OptionType::boolean,
             "Leaves the token in the message, for `http:` with forwardCredentials.", "false"),
      time("jwksRefresh", "How long fetched keys are used while the provider answers.", "5m", 100),
      time("jwksMaxStale", "How much longer they are used while it does not.", "24h", 0),
      time("jwksMinInterval", "The least time between two fetches, as for unknown keys.", "5s",
           100),
      time("jwksTimeout", "How long a fetch may take.", "5s", 1)};
  net::add_tls_options(spec.options);
  spec.example =
      "- beans:\n    - name: staff\n      type: drom.jwt\n"
      "      properties: { issuer: \"https://id.example.com\", audience: orders }\n";
  return spec;
}

Result<std::vector<const login::Algorithm*>> allowed_algorithms(const Config& config) {
  const bool secret = config.given("secret");
  std::vector<const login::Algorithm*> fitting;
  std::string names;
  for (const login::Algorithm& one : login::algorithms()) {
    if ((one.type == login::KeyType::secret) != secret) continue;
    fitting.push_back(&one);
    names.append(names.empty() ? "" : ", ").append(one.name);
  }
  std::vector<const login::Algorithm*> out;
  for (const std::string& name : config.list("algorithms")) {
    out.push_back(login::find_algorithm(name));
    if (std::ranges::count(fitting, out.back()) == 0)
      return Error(ErrorKind::config,
                   "algorithms cannot have '" + name + "' with a " +
                       (secret ? "shared secret" : "public key"),
                   "use " + names);
  }
  if (secret) fitting.resize(1);
  return out.empty() ? fitting : out;
}

Result<std::vector<login::Key>> shared_key(const Config& config, BuildContext& context) {
  const std::string& secret = config.text("secret");
  if (secret.empty()) return Error(ErrorKind::config, "secret is empty", "set it to the key");
  if (secret.contains("-----BEGIN"))
    return Error(ErrorKind::config, "secret is in PEM, and whoever knows that text could sign",
                 "give a public key as publicKey");
  if (secret.size() < kTokenSecretMin)
    context.diagnostics().error("E0601", config.where("secret"),
                                "a key of less than 32 bytes can be guessed from one token",
                                "make one with `openssl rand -hex 32`");
  return std::vector<login::Key>{{.secret = secret}};
}

Result<std::vector<login::Key>> public_keys(const Config& config, const JwtOptions& options,
                                            bool will_start) {
  const bool in_file = config.given("publicKeyFile");
  if (in_file && !will_start) return std::vector<login::Key>();
  const std::string name = in_file ? "publicKeyFile " + config.text("publicKeyFile") : "publicKey";
  const std::optional<std::string> text =
      in_file ? file::read_text(config.text("publicKeyFile")) : config.text("publicKey");
  if (!text)
    return Error(ErrorKind::config, name + " cannot be read", "check path and permissions");
  const bool is_set = text->contains("\"keys\"");
  Result<std::vector<login::Key>> keys =
      is_set ? login::read_key_set(*text) : login::read_pem_keys(*text);
  if (!keys) return Error(ErrorKind::config, name + ": " + keys.error().what, keys.error().hint);
  for (const login::Key& key : *keys)
    for (const login::Algorithm* const algorithm : options.algorithms)
      if (key.serves(*algorithm)) return keys;
  return Error(ErrorKind::config, name + " has no key for an allowed algorithm",
               "check the type of the key, and algorithms");
}

Result<login::KeySourceOptions> key_source_options(const Config& config, BuildContext& context) {
  const std::string& issuer = config.text("issuer");
  const bool discovers = !config.given("jwksUrl");
  if (discovers && !issuer.starts_with("https://") && !issuer.starts_with("http://"))
    return Error(
        ErrorKind::config, "there is no key to check tokens with",
        "set secret, publicKey, publicKeyFile or jwksUrl, or the provider's URL as issuer");
  if (issuer.empty() || config.list("audience").empty())
    return Error(ErrorKind::config,
                 "fetched keys need issuer and audience, as a provider also signs for others",
                 "set both to the claims iss and aud of your tokens; audience \"*\" admits any");
  const char* const given = discovers ? "issuer" : "jwksUrl";
  Result<Url> url = parse_url(discovers ? issuer.substr(0, issuer.find_last_not_of('/') + 1) +
                                              "/.well-known/openid-configuration"
                                        : config.text("jwksUrl"));
  if (!url) return Error(ErrorKind::config, given + (": " + url.error().what), url.error().hint);
  const std::string& host = url->target.host;
  if (!url->target.tls && host != "localhost" && host != "127.0.0.1" && host != "::1" &&
      !config.flag("allowWithoutTls"))
    context.diagnostics().error(
        "E0600", config.where(given),
        "keys are fetched without TLS, so the network can replace them",
        "use https, with caFile for a private authority; allowWithoutTls=true accepts that in a trusted network");
  login::KeySourceOptions out{.url = std::move(*url),
                              .issuer = discovers ? issuer : "",
                              .client = {},
                              .refresh = config.duration("jwksRefresh"),
                              .max_stale = config.duration("jwksMaxStale"),
                              .interval = config.duration("jwksMinInterval"),
                              .timeout = config.duration("jwksTimeout")};
  if (out.refresh < out.interval)
    return Error(ErrorKind::config, "jwksRefresh is shorter than jwksMinInterval",
                 "lower jwksMinInterval too");
  out.client.body_bytes_max = uint64_t{1} << 20;
  out.client.connect_timeout = out.client.response_timeout = out.timeout;
  Result<void> ready = read_client_tls(config, out.client.tls);
  ClientOptions first = out.client;  // the keys can be on another host, so `out` has no target
  first.target = out.url.target;
  if (ready && context.will_start()) ready = HttpClient::of(context).prepare(first);
  if (!ready) return std::move(ready.error());
  if (Checkup::of(context))
    add_check(context, client_check(context, first, nullptr, config.where()));
  return out;
}

Result<void> read_jwt_keys(const std::string& name, const Config& config, BuildContext& context,
                           JwtOptions& out) {
  int sources = 0;
  for (const char* const one : {"secret", "publicKey", "publicKeyFile", "jwksUrl"})
    sources += config.given(one) ? 1 : 0;
  if (sources > 1)
    return Error(ErrorKind::config,
                 "only one of secret, publicKey, publicKeyFile and jwksUrl can be set",
                 "make a bean for each, and name them all in login");
  if (sources == 1 && !config.given("jwksUrl")) {
    Result<std::vector<login::Key>> keys = config.given("secret")
                                               ? shared_key(config, context)
                                               : public_keys(config, out, context.will_start());
    if (!keys) return std::move(keys.error());
    out.keys = std::move(*keys);
    return {};
  }
  Result<login::KeySourceOptions> options = key_source_options(config, context);
  if (!options) return std::move(options.error());
  out.source = std::make_shared<login::KeySource>(std::move(*options), name, context);
  context.on_stop("keys of " + name, [source = out.source] { return source->stop(); });
  return {};
}

Result<void> make_jwt(const std::string& name, const Config& config, BuildContext& context) {
  if (Result<void> loaded = load_libraries("openssl"); !loaded) return loaded;
  if (config.given("issuer") && config.text("issuer").empty())
    return Error(ErrorKind::config, "issuer is empty", "set it to the claim iss, or remove it");
  Result<std::string> header = credential_header(config);
  if (!header) return std::move(header.error());
  Result<std::vector<const login::Algorithm*>> algorithms = allowed_algorithms(config);
  if (!algorithms) return std::move(algorithms.error());
  JwtOptions options;
  options.algorithms = std::move(*algorithms);
  options.rules = {.issuer = config.text("issuer"),
                   .audiences = config.list("audience"),
                   .clock_skew = config.duration("clockSkew")};
  if (Result<void> read = read_jwt_keys(name, config, context, options); !read) return read;
  context.registry().bind<Login>(
      name,
      std::make_shared<JwtLogin>(Login::Traits{name, *header, "Bearer", config.flag("keepHeader")},
                                 std::move(options), context.clock()));
  return {};
}

}  // namespace

BeanInfo jwt_bean() { return {"drom.jwt", jwt_spec, make_jwt, {}}; }

}  // namespace drom::http
