#include "connectors/http/producer_config.hpp"

#include <algorithm>
#include <charconv>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "codec/options.hpp"
#include "credentials/oauth.hpp"
#include "drom/model/headers.hpp"
#include "drom/spi/data_format.hpp"
#include "net/http/client/proxy_options.hpp"
#include "net/http/wire/http_text.hpp"
#include "spi/load/failed_beans.hpp"

namespace drom::http {
namespace {

constexpr int kPageRetries = 3;

// "200-299,304".
Result<std::vector<std::pair<int, int>>> read_statuses(std::string_view text) {
  std::vector<std::pair<int, int>> out;
  const Error wrong(ErrorKind::config, "okStatusCodeRange cannot be '" + std::string(text) + "'",
                    "write codes and ranges, as in 200-299,304");
  while (!text.empty()) {
    const std::string_view part = take_field(text, ',');
    const size_t dash = part.find('-');
    int low = 0, high = 0;
    if (!to_number(part.substr(0, dash), low) || !to_number(part.substr(dash + 1), high))
      return wrong;
    if (low < 100 || high > 599 || high < low) return wrong;
    out.emplace_back(low, high);
  }
  if (out.empty()) return wrong;
  return out;
}

// A service can have a parameter of this name.
bool names_provider(const Config& config, BuildContext& context) {
  return config.has(credentials::kOption) &&
         (!context.registry().names<credentials::Bean>().empty() ||
          FailedBeans::instead_of(context.registry(), config.text(credentials::kOption), "login"));
}

// Free parameters are the query of the request. Any value can be a secret, so `shown` omits all
// values.
void add_query(const Config& config, BuildContext& context, ProducerOptions& out) {
  std::string& path = out.url.path;
  std::string& shown = out.uri;
  auto parameters = config.extra();
  if (out.paging)
    std::erase_if(parameters, [](const auto& one) { return one.first == kPagingOption; });
  if (config.has(credentials::kOption) && !names_provider(config, context)) {
    parameters.emplace_back(credentials::kOption, config.text(credentials::kOption));
    if (!config.is_data(credentials::kOption))
      context.diagnostics().warning(
          "E0511", config.where(credentials::kOption),
          "no bean gives credentials, so `credentialsProvider` is sent as a parameter of the query",
          "if a login is meant, declare it under `beans`; see `drom doc drom.oauth2`");
  }
  for (const auto& [name, value] : parameters) {
    path += path.find('?') == std::string::npos ? '?' : '&';
    path += encode_query(name) + "=" + encode_query(value);
    shown += shown.find('?') == std::string::npos ? '?' : '&';
    shown += encode_query(name);
  }
}

Result<credentials::Login> read_oauth(const Config& config, const ClientOptions& client,
                                      BuildContext& context) {
  if (config.text("oauth2ClientId").empty() || config.text("oauth2ClientSecret").empty())
    return Error(ErrorKind::config,
                 "oauth2TokenEndpoint needs oauth2ClientId and oauth2ClientSecret");
  credentials::OAuthOptions out;
  out.client = client;
  if (Result<void> set = set_token_endpoint(config.text("oauth2TokenEndpoint"), out); !set) {
    set.error().what = "oauth2TokenEndpoint: " + set.error().what;
    return std::move(set.error());
  }
  // Do not present the target's client certificate to a different token server.
  if (out.client.target != client.target) out.client.tls.drop_identity();
  Result<credentials::Login> login = credentials::read_login(
      config, context,
      {.user = "oauth2ClientId", .password = "oauth2ClientSecret", .provider = nullptr}, {});
  if (!login) return login;
  out.login = std::move(*login);
  out.scope = config.text("oauth2Scope");
  out.resource = config.text("oauth2ResourceIndicator");
  out.secret_in_body = config.flag("oauth2BodyAuthentication");
  out.lifetime = std::chrono::seconds(config.integer("oauth2CachedTokensDefaultExpirySeconds"));
  out.margin = std::chrono::seconds(config.integer("oauth2CachedTokensExpirationMarginSeconds"));
  return oauth_login(out, context);
}

credentials::Target login_target(const ClientOptions& client) {
  // On the way to this machine, a plain request can pass through a proxy on another.
  const bool detour = client.asks_proxy() && credentials::is_this_machine(client.target.host);
  return {detour ? client.proxy->host : client.target.host, client.target.port, client.target.tls};
}

Result<void> read_login(const Config& config, BuildContext& context, ProducerOptions& out) {
  const std::string& method = config.text("authMethod");
  const std::string& user = config.text("authUsername");
  const std::string& token = config.text("authBearerToken");
  const bool provided = names_provider(config, context);
  const bool bearer = method == "Bearer" || (method.empty() && !token.empty());
  const bool oauth = config.given("oauth2TokenEndpoint");
  out.basic = method == "Basic" || (method.empty() && !user.empty());
  if ((out.basic && bearer) || (oauth && (out.basic || bearer || provided)))
    return Error(ErrorKind::config,
                 "more than one of authUsername, authBearerToken, oauth2TokenEndpoint and "
                 "credentialsProvider is given",
                 "choose one");
  if (out.basic && user.empty() && !provided)
    return Error(ErrorKind::config, "authMethod Basic needs authUsername");
  if (bearer && token.empty() && !provided)
    return Error(ErrorKind::config, "authMethod Bearer needs authBearerToken");
  for (const char* name : {"oauth2ClientId", "oauth2ClientSecret", "oauth2Scope"})
    if (!oauth && config.given(name))
      return Error(ErrorKind::config, std::string(name) + " is given without oauth2TokenEndpoint");
  if (!oauth && !out.basic && !bearer && !provided) return {};
  credentials::LoginOptions names{.password = "authBearerToken"};
  if (out.basic) names = {.user = "authUsername", .password = "authPassword"};
  if (!provided) names.provider = nullptr;
  Result<credentials::Login> login =
      oauth ? read_oauth(config, out.client, context)
            : credentials::read_login(config, context, names, login_target(out.client));
  if (!login) return std::move(login.error());
  out.login = std::move(*login);
  Result<std::string> header = authorization_of(out.login.written(), out.basic);
  if (!header) return Error(ErrorKind::config, header.error().what);
  if (!out.login.changes()) out.authorization = std::move(*header);
  return {};
}

void read_client(const Config& config, ClientOptions& out) {
  out.connections.per_host = static_cast<size_t>(config.integer("connectionsPerRoute"));
  out.connections.total = static_cast<size_t>(config.integer("maxTotalConnections"));
  out.connections.by_options = true;
  if (!config.given("connectionsPerRoute") && !config.given("maxTotalConnections"))
    out.connections.spare = ConnectionPool::kSpare;
  out.lease_timeout = config.duration("connectionRequestTimeout");
  out.connect_timeout = config.duration("connectTimeout");
  const bool by_socket = config.has("soTimeout") && !config.given("responseTimeout");
  out.response_timeout = config.duration(by_socket ? "soTimeout" : "responseTimeout");
  out.idle_timeout = config.duration("connectionTimeToLive");
  out.body_bytes_max = static_cast<uint64_t>(config.integer("maxResponseSize"));
}

void read_request(const Config& config, ProducerOptions& out) {
  out.method = config.text("httpMethod");
  out.in_only = config.text("exchangePattern") == "InOnly";
  out.bridge = config.flag("bridgeEndpoint");
  out.passed = PassedHeaders(config, out.bridge);
  out.host_header = config.text("customHostHeader");
  out.preserve_host = config.flag("preserveHostHeader");
  out.forward_credentials = config.flag("forwardCredentials");
  out.decides_credentials = config.given("forwardCredentials");
  out.skip_request_headers = config.flag("skipRequestHeaders");
  out.user_agent = config.text("userAgent");
  out.connection_close = config.flag("connectionClose");
  out.get_with_body = config.flag("getWithBody");
  out.delete_with_body = config.flag("deleteWithBody");
  out.chunked = config.flag("chunked");
  out.multipart = config.flag("multipartUpload");
  out.multipart_name = config.text("multipartUploadName");
  out.multipart_file_name = config.expression("multipartUploadFileName");
  out.upload_directory = config.text("uploadDirectory");
  out.download_directory = config.text("downloadDirectory");
  out.file_name = config.expression("fileName");
  out.idempotency_key = config.expression("idempotencyKey");
  out.retry.attempts_more = static_cast<int>(config.integer("maxRetries"));
  out.retry.delay = config.duration("retryDelay");
  out.retry.delay_max = config.duration("maxRetryDelay");
  if (config.has("totalTimeout")) out.total_timeout = config.duration("totalTimeout");
}

void read_answer(const Config& config, ProducerOptions& out) {
  out.throw_on_failure = config.flag("throwExceptionOnFailure");
  out.redirects_max =
      config.flag("followRedirects") ? static_cast<int>(config.integer("maxRedirects")) : 0;
  out.decode = config.flag("contentDecoding");
  out.decode_limits.bytes_max = static_cast<uint64_t>(config.integer("maxResponseSize"));
  out.decode_limits.ratio_max = static_cast<uint32_t>(config.integer("maxDecodingRatio"));
  out.skip_response_headers = config.flag("skipResponseHeaders");
  out.copy_headers = config.flag("copyHeaders");
  out.ignore_response_body = config.flag("ignoreResponseBody");
  out.stream_answers = config.flag("disableStreamCache") && !out.ignore_response_body &&
                       config.text("downloadDirectory").empty();
}

Result<void> read_for_pages(const Config& config, BuildContext& context, ProducerOptions& out) {
  if (!out.throw_on_failure || out.in_only || out.bridge || out.ignore_response_body ||
      out.skip_response_headers || !out.download_directory.empty())
    return Error(ErrorKind::config, "paging must read each answer, and fail if one is missing",
                 "leave out throwExceptionOnFailure, exchangePattern, bridgeEndpoint, "
                 "ignoreResponseBody, skipResponseHeaders and downloadDirectory");
  const FormatInfo* const lines = context.registry().format("jsonLines");
  if (!lines) return Error(ErrorKind::config, "paging needs the format jsonLines", "register it");
  Result<std::unique_ptr<DataFormat>> format =
      codec::format_from_texts(*lines, {{"lazyLoad", "true"}}, config.where(), context);
  if (!format) return format.error();
  out.page_format = std::move(*format);
  const bool in_body = !out.paging->body_field.empty();
  if (out.method.empty()) out.method = in_body ? "POST" : "GET";
  const bool sends_body =
      out.method == "GET" ? out.get_with_body : is_among(out.method, {"POST", "PUT", "PATCH"});
  if (in_body && (!sends_body || out.multipart || !out.upload_directory.empty()))
    return Error(ErrorKind::config, "the paging bean has `bodyField`, but no JSON body is sent",
                 "leave out httpMethod, multipartUpload and uploadDirectory");
  out.stream_answers = false;
  out.page_retry = std::exchange(out.retry, {});
  if (!config.given("maxRetries")) out.page_retry.attempts_more = kPageRetries;
  return {};
}

}  // namespace

bool ProducerOptions::is_ok(int status) const {
  for (const auto& [low, high] : ok_statuses)
    if (status >= low && status <= high) return true;
  return false;
}

Result<std::string> authorization_of(const credentials::Credential& credential, bool basic) {
  if (basic && credential.user.find(':') != std::string::npos)
    return Error(ErrorKind::denied, "authUsername cannot hold a colon");
  if (basic) return "Basic " + encode_base64(credential.user + ":" + credential.secret);
  if (has_header_injection(credential.secret))
    return Error(ErrorKind::denied, "authBearerToken cannot hold a line break");
  return "Bearer " + credential.secret;
}

Result<ProducerOptions> read_producer_options(const Config& config, BuildContext& context) {
  ProducerOptions out;
  Result<Url> url = parse_url(config.text("httpUri"));
  if (!url) return std::move(url.error());
  out.url = std::move(*url);
  out.client.target = out.url.target;
  out.uri = (out.url.target.tls ? "https://" : "http://") + out.url.target.authority() +
            out.url.path.substr(0, out.url.path.find('?'));
  const Result<const Paging*> paging = find_paging(config, context);
  if (!paging) return paging.error();
  out.paging = *paging;
  add_query(config, context, out);
  Result<std::vector<std::pair<int, int>>> statuses =
      read_statuses(config.text("okStatusCodeRange"));
  if (!statuses) return std::move(statuses.error());
  out.ok_statuses = std::move(*statuses);
  for (const char* name : {"userAgent", "customHostHeader"})
    if (has_header_injection(config.text(name)))
      return Error(ErrorKind::config, std::string(name) + " cannot hold a line break");
  read_client(config, out.client);
  out.client.tls.trust_all = config.flag("trustAllCertificates");
  Result<void> tls = read_client_tls(config, out.client.tls);
  if (!tls) return std::move(tls.error());
  Result<std::shared_ptr<const Proxy>> proxy = read_proxy(config);
  if (!proxy) return std::move(proxy.error());
  out.client.proxy = std::move(*proxy);
  if (Result<void> login = read_login(config, context, out); !login) return login.error();
  read_request(config, out);
  if (config.given("fileName") && out.upload_directory.empty() && out.download_directory.empty())
    return Error(ErrorKind::config, "fileName needs uploadDirectory or downloadDirectory",
                 "a query parameter of this name goes into the URL as %66ileName=...");
  if (!out.upload_directory.empty() && (out.multipart || !out.file_name))
    return Error(ErrorKind::config, "uploadDirectory needs fileName, and no multipartUpload");
  read_answer(config, out);
  const Result<void> paged = out.paging ? read_for_pages(config, context, out) : Result<void>();
  if (!paged) return paged.error();
  return out;
}

// Every option that is not one of http's, or of every endpoint, is a query parameter.
bool leaves_body_with(const std::vector<std::string>& names) {
  const ConfigSpec spec = producer_spec();
  bool query = false;
  for (const std::string& name : names) {
    for (const char* const decides :
         {"httpMethod", "getWithBody", "bridgeEndpoint", "multipartUpload", "uploadDirectory"})
      if (iequals(name, decides)) return false;
    query = query ||
            (name != "resilience" && name != "exchangePattern" && name != "lazyStartProducer" &&
             std::ranges::none_of(spec.options, [&](const OptionSpec& option) {
               return iequals(option.name, name);
             }));
  }
  return query;
}

}  // namespace drom::http
