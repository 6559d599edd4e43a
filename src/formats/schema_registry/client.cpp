#include "formats/schema_registry/client.hpp"

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "codec/member.hpp"
#include "config/option_value.hpp"
#include "credentials/oauth.hpp"
#include "drom/base/json.hpp"
#include "formats/schema_registry/schema_id.hpp"
#include "net/http/client/client_checkup.hpp"
#include "net/http/client/status_error.hpp"
#include "net/http/wire/url.hpp"
#include "observe/samples.hpp"

namespace drom::schema_registry {
namespace {

constexpr size_t kAnswerBytesMax = size_t{2} << 20;
constexpr size_t kReferencesMax = 100;
constexpr size_t kReferenceDepthMax = 20;

using codec::member;

std::string subject_path(const std::string& subject) {
  return "/subjects/" + percent_encode(subject, "-._~");
}

Document document_of(const Value& answer) {
  const auto id_in = [&](const char* name) {
    const int64_t id = member(answer, name).to_int().value_or(0);
    return id > 0 && id <= INT32_MAX ? static_cast<uint32_t>(id) : 0;
  };
  Document out{.type = member(answer, "schemaType").to_text(),
               .text = member(answer, "schema").to_text(),
               .id = id_in(id_in("contentId") == 0 ? "id" : "contentId"),
               .guid = member(answer, "guid").to_text(),
               .version = member(answer, "version").to_text(),
               .global_id = id_in("globalId")};
  if (out.type.empty()) out.type = kAvro;
  const Value references = member(answer, "references");
  if (references.is_list())
    for (const Value& one : *references.as_list())
      out.references.push_back({member(one, "name").to_text(), member(one, "subject").to_text(),
                                std::to_string(member(one, "version").to_int().value_or(0))});
  // A reference lies in the context of its schema, :.NAME:, unless it names another one.
  const std::string subject = member(answer, "subject").to_text();
  for (Reference& reference : out.references)
    if (subject.starts_with(":.") && !reference.subject.starts_with(":."))
      reference.subject.insert(0, subject.substr(0, subject.find(':', 1) + 1));
  return out;
}

std::string request_of(const Document& schema) {
  Object out;
  out.set("schema", schema.text);
  if (schema.type != kAvro) out.set("schemaType", schema.type);
  List references;
  for (const Reference& reference : schema.references) {
    Object one;
    one.set("name", reference.name);
    one.set("subject", reference.subject);
    one.set("version", Value(reference.version).to_int().value_or(-1));
    references.emplace_back(std::move(one));
  }
  if (!references.empty()) out.set("references", std::move(references));
  return to_json(std::move(out));
}

// A registry's own refusals have a code such as 40403. A bare 404 means a wrong URL, which must not
// turn every message into a dead letter.
Result<Document> read_answer(const std::string& name, const http::Response& response,
                             WallTime now) {
  const Result<Value> parsed = parse_json(response.body);
  const Value answer = parsed ? *parsed : Value();
  if (response.status == 200) {
    Document out = document_of(answer);
    if (!out.text.empty() || out.id != 0) return out;
  }
  Error error = http::status_error(name, response, now);
  error.status = response.status;
  error.blame = Blame::unclear;
  const int64_t code = member(answer, "error_code").to_int().value_or(404);
  if (error.kind == ErrorKind::denied)
    error.hint = "check username and password, or the token, and their right to this subject";
  if (error.kind == ErrorKind::rejected && code == 404)
    return Error(ErrorKind::denied, error.what + ", but not as a schema registry does",
                 "check the url, with its path; GUIDs need Confluent Platform 8");
  return error;
}

Result<std::string> fields_of(const Config& config) {
  int logins = 0;
  for (const char* option : {"username", "bearerToken", "oauth2TokenEndpoint"})
    if (config.has(option)) ++logins;
  if (config.has(credentials::kOption) && !config.has("username")) ++logins;
  if (logins > 1 || (config.has("password") && !config.has("username")))
    return Error(
        ErrorKind::config, "the login to the schema registry is ambiguous or incomplete",
        "set one of: username with password, bearerToken, oauth2TokenEndpoint, credentialsProvider");
  std::string out = "User-Agent: drom/" DROM_VERSION
                    "\r\nAccept: application/vnd.schemaregistry.v1+json, application/json\r\n";
  if (has_header_injection(config.text("bearerToken")))
    return Error(ErrorKind::config, "bearerToken contains a line break", "remove it");
  for (const auto& [option, field] : {std::pair{"logicalCluster", "target-sr-cluster: "},
                                      {"identityPoolId", "Confluent-Identity-Pool-Id: "}}) {
    if (has_header_injection(config.text(option)))
      return Error(ErrorKind::config, std::string(option) + " contains a line break", "remove it");
    if (config.has(option)) out += field + config.text(option) + "\r\n";
  }
  return out;
}

const char* outcome_of(const Result<Document>& answer) {
  if (answer) return "ok";
  if (answer.error().kind == ErrorKind::denied) return "denied";
  if (answer.error().kind != ErrorKind::rejected) return "unavailable";
  return answer.error().status == 404 ? "not_found" : "rejected";
}

}  // namespace

struct Client::Tally {
  void read(Samples& out) const {
    for (const auto& [outcome, count] : requests)
      out.add({{"outcome", outcome}},
              {{"drom_schema_registry_requests_total", "Requests to schema registries.", count}});
  }
  std::map<std::string, uint64_t> requests = {
      {"ok", 0}, {"not_found", 0}, {"rejected", 0}, {"denied", 0}, {"unavailable", 0}};
};

std::string id_path(std::string_view id, const std::string& subject) {
  if (subject.empty() || id[0] != '\0') return path_of(id);  // a GUID is the same in all contexts
  return path_of(id) + "?subject=" + percent_encode(subject, "-._~");
}

std::string version_path(const std::string& subject, const std::string& version) {
  return subject_path(subject) + "/versions/" + version;
}

Result<Client> Client::make(const Config& config, BuildContext& context) {
  Client out;
  out.http_ = http::HttpClient::of(context).shared_from_this();
  out.tally_ = &shared_tally<Tally>(context);
  out.normalizes_ = config.flag("normalizeSchemas");
  Result<std::string> fields = fields_of(config);
  if (!fields) return fields.error();
  out.fields_ = std::move(*fields);
  for (const std::string& url : config.list("url")) {
    Result<Server> server = out.server(url, config);
    if (!server) return server.error();
    while (server->base.ends_with('/')) server->base.pop_back();
    add_check(context, http::client_check(context, server->options, nullptr, config.where()));
    out.servers_.push_back(std::move(*server));
  }
  if (out.servers_.empty())
    return Error(ErrorKind::config, "the schema registry has no url", "write http://host:8081");
  if (!config.has("oauth2TokenEndpoint")) {
    credentials::LoginOptions names{.password = "bearerToken"};
    if (config.has("username")) names = {.user = "username"};
    for (const Server& server : out.servers_) {  // each must be fit for the secret
      const http::Target& at = server.options.target;
      Result<credentials::Login> login =
          read_login(config, context, names, {at.host, at.port, at.tls});
      if (!login) return login.error();
      out.login_ = std::move(*login);
    }
    out.basic_ = config.has("username");
    return out;
  }
  const Result<Server> issuer = out.server(config.text("oauth2TokenEndpoint"), config);
  if (!issuer) return issuer.error();
  credentials::OAuthOptions login;
  login.client = issuer->options;
  login.path = issuer->base;
  Result<credentials::Login> client = credentials::read_login(
      config, context,
      {.user = "oauth2ClientId", .password = "oauth2ClientSecret", .provider = nullptr}, {});
  if (!client) return client.error();
  login.login = std::move(*client);
  login.scope = config.text("oauth2Scope");
  login.uri = issuer->options.target.place();
  out.login_ = oauth_login(login, context);
  return out;
}

Result<Client::Server> Client::server(const std::string& url, const Config& config) const {
  const Result<http::Url> parsed = http::parse_url(url);
  if (!parsed)
    return Error(ErrorKind::config, parsed.error().what,
                 "write https://host:8081, and credentials as username and password");
  http::ClientOptions options;
  options.target = parsed->target;
  const Result<void> read = net::read_tls(config, options.tls, net::kSslLocationNames);
  if (!read) return read.error();
  options.connect_timeout = options.response_timeout = config.duration("timeout");
  options.body_bytes_max = kAnswerBytesMax;
  if (const Result<void> ready = http_->prepare(options); !ready) return ready.error();
  return Server{std::move(options), parsed->path};
}

async<Result<Document>> Client::get(std::string path) { return call(std::move(path), ""); }

// Looking first needs no right to write where the schema is registered already.
async<Result<Document>> Client::find(std::string subject, Document schema, bool registers) {
  const std::string query = normalizes_ ? "?normalize=true" : "";
  const std::string lookup = subject_path(subject) + query;
  const std::string request = request_of(schema);
  Result<Document> found = co_await call(lookup, request);
  if (found || found.error().status != 404) co_return found;
  found.error().hint = "register the schema in this subject, or set autoRegisterSchemas: true";
  if (!registers) co_return found;
  found = co_await call(subject_path(subject) + "/versions" + query, request);
  if (!found || !found->version.empty()) co_return found;
  co_return co_await call(lookup, request);  // older registries answer with the id alone
}

async<Result<Document>> Client::find_artifact(std::string name, std::string schema,
                                              bool registers) {
  const std::string artifact = percent_encode(name, "-._~");
  const std::string path = registers ? "?ifExists=RETURN_OR_UPDATE&" : "/" + artifact + "/meta?";
  Result<Document> found = co_await call("/groups/default/artifacts" + path + "canonical=true",
                                         std::move(schema), artifact);
  if (!found && !registers && found.error().refused())
    found.error().hint =
        "register the schema as " + artifact + ", or set apicurio.registry.auto-register";
  co_return found;
}

async<Result<void>> Client::resolve(std::vector<Reference>& references, Texts& texts,
                                    size_t depth) {
  for (Reference& reference : references) {
    const auto known = [&] {
      return std::ranges::count(texts, reference.name, &Texts::value_type::first) > 0;
    };
    const bool latest = reference.version == "latest";
    if (known() && !latest) continue;
    if (texts.size() >= kReferencesMax || depth == kReferenceDepthMax)
      co_return Error(ErrorKind::rejected, "a schema has more than 100 references, or 20 levels",
                      "look for a circle through the subject " + in_quotes(reference.subject));
    // Old records can still need a version that was deleted.
    std::string path = version_path(reference.subject, reference.version);
    if (!latest) path += "?deleted=true";
    Result<Document> found = co_await get(std::move(path));
    if (!found) {
      found.error().what.insert(0, "the reference " + in_quotes(reference.name) + " is missing: ");
      co_return std::move(found.error());
    }
    reference.version = found->version;
    Result<void> deeper = co_await resolve(found->references, texts, depth + 1);
    if (!deeper) co_return deeper;
    if (!known()) texts.emplace_back(reference.name, std::move(found->text));
  }
  co_return Result<void>();
}

async<Result<Document>> Client::call(std::string path, std::string body, std::string artifact) {
  for (size_t left = servers_.size();; --left) {
    Result<Document> out = co_await ask(servers_.front(), path, body, artifact);
    ++tally_->requests[outcome_of(out)];
    if (out || !out.error().retryable()) co_return out;
    std::ranges::rotate(servers_, servers_.begin() + 1);
    if (left == 1) co_return out;
  }
}

async<Result<Document>> Client::ask(const Server& server, const std::string& path,
                                    const std::string& body, const std::string& artifact) {
  const milliseconds budget = server.options.response_timeout;
  http::WireRequest request;
  request.idempotent = true;
  request.head = (body.empty() ? "GET " : "POST ") + server.base + path +
                 " HTTP/1.1\r\nHost: " + server.options.target.authority() + "\r\n" + fields_;
  Result<credentials::Credential> token = co_await login_.get(budget);
  if (!token) co_return std::move(token.error());
  if (basic_)
    request.head +=
        "Authorization: Basic " + encode_base64(token->user + ":" + token->secret) + "\r\n";
  else if (has_header_injection(token->secret))
    co_return Error(ErrorKind::denied, "bearerToken contains a line break", "remove it");
  else if (!token->secret.empty())
    request.head += "Authorization: Bearer " + token->secret + "\r\n";
  if (!body.empty()) {
    request.head +=
        artifact.empty()
            ? "Content-Type: application/vnd.schemaregistry.v1+json"
            : "Content-Type: application/json\r\nX-Registry-ArtifactType: AVRO\r\nX-Registry-ArtifactId: " +
                  artifact;
    request.head += "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n";
    request.body = body;
  }
  request.head += "\r\n";
  const credentials::LoginRequest login{server.options.target.place(), token->user,
                                        basic_ ? token->secret : "", server.base + path};
  Result<credentials::LoginAttempt> attempt = co_await token->guard.begin(login);
  if (!attempt) {
    login_.refused(*token);
    co_return attempt.error();
  }
  Result<http::Response> response = co_await http_->send(server.options, request, budget);
  const std::string name = "the schema registry " + server.options.target.place() + server.base +
                           path.substr(0, path.find('?'));
  if (!response) {
    response.error().what.insert(0, name + ": ");
    if (response.error().refused()) response.error().kind = ErrorKind::denied;
    co_return std::move(response.error());
  }
  if (response->status == 401) login_.refused(*token);
  Result<Document> out = read_answer(name, *response, http_->clock().wall());
  if (response->status == 401 && !out) attempt->refused(out.error());
  if (http::accepts_login(response->status)) attempt->accepted();
  co_return out;
}

}  // namespace drom::schema_registry
