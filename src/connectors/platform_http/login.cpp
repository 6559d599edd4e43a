#include "connectors/platform_http/login.hpp"

#include "base/text.hpp"
#include "connectors/platform_http/exchange_mapping.hpp"
#include "drom/base/json.hpp"
#include "net/http/server/peer.hpp"
#include "spi/step_support.hpp"

namespace drom::http {
namespace {

// RFC 9110, 11.6.1; RFC 6750, 3; RFC 7617, 2.1.
std::string challenge(const Login::Traits& login, const LoginVerdict& verdict) {
  std::string out =
      "WWW-Authenticate: " + login.scheme + " realm=\"" + encode_query(login.name) + "\"";
  if (login.scheme == "Basic") out += R"(, charset="UTF-8")";
  if (!iequals(login.header, "Authorization")) out += ", header=\"" + login.header + "\"";
  if (login.scheme == "Bearer" && verdict.kind == LoginVerdict::refused)
    out += R"(, error="invalid_token", error_description=")" + verdict.reason + "\"";
  return out + "\r\n";
}

void reply_unavailable(Responder& responder) {
  Answer answer;
  write_unavailable(answer);
  responder.reply({answer.status, answer.lines, std::move(answer.body), nullptr});
}

}  // namespace

std::string_view Login::credential(const Request& request) const {
  const std::string_view value = request.headers.text(traits_.header);
  const size_t end = value.find(' ');
  if (end != kNone && iequals(value.substr(0, end), traits_.scheme)) return trim(value.substr(end));
  return iequals(traits_.header, "Authorization") ? std::string_view() : value;
}

Result<std::string> credential_header(const Config& config) {
  const std::string& name = config.text("header");
  if (is_token(name) && !is_engine_header(name) && !is_transport_header(name)) return name;
  return Error(ErrorKind::config, "header cannot be '" + name + "'",
               "name a header that requests can have, such as Authorization or X-API-Key");
}

Result<std::vector<Login*>> logins_of(const Config& config, const Registry& registry) {
  std::vector<Login*> out;
  const std::vector<std::string>& names = config.list("login");
  if (!config.given("login") || (names.size() == 1 && names.front() == "none")) return out;
  const auto unnamed = [](const std::string& name) { return bean_name(name).empty(); };
  if (names.empty() || std::ranges::any_of(names, unnamed))
    return Error(ErrorKind::config, "login is empty",
                 "name a bean, or write `none` for a route that is open to everybody");
  for (const std::string& name : names) {
    Result<Login*> login = named_or_only<Login>(registry, name, "login bean", "login");
    if (!login) return std::move(login.error());
    if ((*login)->traits().reads_body && config.flag("useStreaming"))
      return Error(ErrorKind::config, "the login " + name + " needs the whole body to check it",
                   "remove useStreaming");
    out.push_back(*login);
  }
  return out;
}

struct LoginGate::Waiting {
  std::shared_ptr<Responder> responder;
  std::string path;  // the views of `request` point here
  std::string query;
  Request request;
  Router::Parameters parameters;
  size_t waits;
};

LoginGate::LoginGate(std::vector<Login*> logins, RequestSink& next, size_t waiting_max, Log& log)
    : logins_(std::move(logins)), next_(next), waiting_max_(waiting_max), log_(log) {}

void LoginGate::accept(std::shared_ptr<Responder> responder, Request& request,
                       Router::Parameters& parameters) {
  judge(std::move(responder), request, parameters, 0);
}

void LoginGate::release_waiting() {
  for (const std::shared_ptr<Waiting>& one : std::exchange(waiting_, {}))
    reply_unavailable(*one->responder);
}

void LoginGate::judge(std::shared_ptr<Responder> responder, Request& request,
                      Router::Parameters& parameters, size_t waits) {
  LoginVerdict best{.reason = "a login is required"};
  std::string lines = "Content-Type: application/json\r\n";
  for (Login* const login : logins_) {
    LoginVerdict verdict = login->check(request, waits < logins_.size());
    if (verdict.kind == LoginVerdict::accepted) {
      admit(*login, std::move(verdict.claims), request.headers);
      return next_.accept(std::move(responder), request, parameters);
    }
    lines += challenge(login->traits(), verdict);
    if (verdict.kind > best.kind) best = std::move(verdict);
  }
  if (best.kind == LoginVerdict::wait && waiting_.size() < waiting_max_) {
    // The session keeps its own request: a stream reads the start of its body from there.
    const auto waiting = std::make_shared<Waiting>(
        Waiting{std::move(responder), std::string(request.path), std::string(request.query),
                Request(), parameters, waits + 1});
    std::string body = request.stream ? std::string() : std::exchange(request.body, {});
    waiting->request = request;
    request.stream = nullptr;
    waiting->request.body = std::move(body);
    waiting->request.path = waiting->path;
    waiting->request.query = waiting->query;
    return wait_for(*best.source, waiting);
  }
  request.stream = nullptr;  // it keeps the session alive
  if (best.kind >= LoginVerdict::unavailable) return reply_unavailable(*responder);
  log_.debug("login", "401 for " + (request.peer ? request.peer->address : "a caller") + " at " +
                          std::string(request.path) + ": " + best.reason);
  const std::string body = R"({"error":{"kind":"login","message":)" + to_json(best.reason) + "}}";
  responder->reply({401, lines, Value(body), nullptr});
}

void LoginGate::wait_for(login::KeySource& source, const std::shared_ptr<Waiting>& waiting) {
  const auto place = waiting_.insert(waiting_.end(), waiting);
  source.after_fetch([this, place, weak = std::weak_ptr(waiting)] {
    const std::shared_ptr<Waiting> one = weak.lock();
    if (!one) return;  // released, and the gate can be gone
    waiting_.erase(place);
    judge(std::move(one->responder), one->request, one->parameters, one->waits);
  });
}

void LoginGate::admit(const Login& login, Value claims, Headers& headers) const {
  const Login::Traits& own = login.traits();
  for (const Login* const any : logins_)
    if (!own.keeps_header || !iequals(any->traits().header, own.header))
      headers.erase(any->traits().header);
  headers.set(kClaimsHeader, std::move(claims));
  headers.set(kLoginNameHeader, Value(own.name));
}

}  // namespace drom::http
