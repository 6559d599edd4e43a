#include "connectors/webhook/customers/http_api.hpp"

#include "base/base64.hpp"
#include "base/text.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "drom/base/json.hpp"
#include "login/crypto.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::webhooks {
namespace {

using Segments = std::vector<std::string>;

struct ApiAnswer {
  int status = 200;
  Value body;
  const char* type = "application/json";
  std::string policy = "default-src 'none'";
};

Segments segments_of(std::string_view path) {
  Segments out;
  for (const std::string_view one : fields_of(trim(path, "/"), '/'))
    out.push_back(http::unescape(one, false).value_or(""));
  if (out.front().empty() && out.size() == 1) out.clear();
  return out;
}

// Fills in the parts of the path that vary.
bool is_path_of(const Operation& operation, std::span<const std::string> path, Call& call) {
  const Segments pattern = segments_of(operation.path);
  if (pattern.size() != path.size()) return false;
  for (size_t i = 0; i < path.size(); ++i)
    if (!pattern[i].starts_with('{') && pattern[i] != path[i]) return false;
  if (path.size() > 1) call.endpoint = path[1];
  if (path.size() > 3) call.attempt = path[3];
  return true;
}

Result<Object> arguments_of(const Message& request, bool in_query) {
  Object out;
  if (in_query) {
    for (std::string_view pair : fields_of(request.headers.text("CamelHttpQuery"), '&'))
      if (const std::string_view name = take_field(pair, '='); !name.empty())
        out.set(name, http::unescape(pair, true).value_or(""));
    return out;
  }
  if (request.body.is_object()) return *request.body.as_object();
  if (trim(request.body.raw(), " \t\r\n").empty()) return out;
  Result<Value> parsed = parse_json(request.body.letters());
  if (parsed && parsed->is_object()) return std::move(parsed->object());
  return refusal(400,
                 "the body must be a JSON object" + (parsed ? "" : ": " + parsed.error().what));
}

// Admits the page's one script and its one style sheet, and requests to where it came from.
std::string page_policy(std::string_view page) {
  std::string out =
      "default-src 'none'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'";
  for (const std::string tag : {"script", "style"}) {
    const size_t begin = page.find('>', page.find("<" + tag)) + 1;
    const std::string_view text = page.substr(begin, page.find("</" + tag, begin) - begin);
    out += "; " + tag + "-src 'sha256-" + encode_base64(login::sha256(text)) + "'";
  }
  return out;
}

class HttpApi final : public Producer {
 public:
  enum class Callers : uint8_t { logged_in, anybody, customers };
  HttpApi(Service& service, Callers callers) : service_(service), callers_(callers) {}

  std::string data_source() const override { return service_.tables().database().name(); }
  async<Result<void>> open() override { return service_.prepare(); }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<ApiAnswer> answer = co_await serve(exchange, scope);
      if (!answer && answer.error().kind == ErrorKind::data && answer.error().status > 0) {
        const Error& error = answer.error();
        const char* const kind = error.status == 404   ? "not_found"
                                 : error.status == 401 ? "login"
                                                       : "data";
        answer = ApiAnswer{
            error.status,
            fields_of_json({{"error", fields_of_json({{"kind", kind}, {"message", error.what}})}})};
      }
      if (answer) reply(exchange.message, std::move(*answer));
      if (!answer) exchange.fail(std::move(answer.error()));
    }
  }

 private:
  static void reply(Message& message, ApiAnswer answer) {
    message.body = std::move(answer.body);
    Headers& headers = message.headers;
    headers.set("CamelHttpResponseCode", answer.status);
    headers.set("Content-Type", answer.type);
    headers.set("Content-Security-Policy", std::move(answer.policy));
    headers.set("Cache-Control", "no-store");
    headers.set("Referrer-Policy", "no-referrer");
    headers.set("X-Content-Type-Options", "nosniff");
  }

  async<Result<ApiAnswer>> serve(Exchange& exchange, const Scope& scope) {
    const Headers& headers = exchange.message.headers;
    if (!headers.find("CamelHttpPath"))
      co_return Error(ErrorKind::config, "the API and the page answer only HTTP requests",
                      "start the route with platform-http:/PATH?matchOnUriPrefix=true");
    const std::string base(headers.text("CamelServletContextPath"));
    const std::string_view whole = headers.text("CamelHttpPath");
    const Segments segments = segments_of(whole.substr(std::min(base.size(), whole.size())));
    std::span<const std::string> path = segments;
    std::string method(headers.text("CamelHttpMethod"));
    if (method == "HEAD") method = "GET";
    Call call{.service = service_,
              .caller = exchange,
              .customer = {},
              .route = scope.route,
              .step = scope.step};
    if (callers_ == Callers::customers) {
      if (path.empty() && method == "GET")
        co_return ApiAnswer{200, portal_page(), "text/html; charset=utf-8",
                            page_policy(portal_page())};
      std::string_view token = headers.text("Authorization");
      take_field(token, ' ');
      Result<Link> link = co_await link_of_token(service_, exchange, std::string(token));
      if (!link) co_return link.error();
      if (link->customer.empty()) co_return refusal(401, "the link is wrong or has expired");
      if (const http::WebhookNames& names = service_.settings().names;
          segments == Segments{"session"} && method == "GET")
        co_return ApiAnswer{200, fields_of_json({{"returnUrl", link->return_url},
                                                 {"idHeader", names.id},
                                                 {"typeHeader", names.type}})};
      call.customer = std::move(link->customer);
      call.by_customer = true;
    } else {
      if (callers_ == Callers::logged_in && !headers.find("CamelLogin"))
        co_return refusal(
            401, "the route of this API has no login; give it one, or set requireLogin=false");
      if (segments == Segments{"openapi.json"} && method == "GET")
        co_return ApiAnswer{200, openapi_document(base)};
      if (segments != Segments{"event-types"}) {
        if (path.size() < 2 || path[0] != "customers")
          co_return refusal(404, "there is no such path; see " + base + "/openapi.json");
        call.customer = path[1];
        path = path.subspan(2);
      }
    }
    co_return co_await operate(method, path, std::move(call));
  }

  async<Result<ApiAnswer>> operate(std::string method, std::span<const std::string> path,
                                   Call call) const {
    Error unknown = refusal(404, "there is no such path");
    for (const Operation& operation : operations()) {
      if (*operation.method == '\0' || (call.by_customer && !operation.for_customers) ||
          !is_path_of(operation, path, call))
        continue;
      unknown = refusal(405, "this path does not take " + method);
      if (method != operation.method) continue;
      Result<Object> arguments = arguments_of(call.caller.message, method == "GET");
      if (!arguments) co_return arguments.error();
      call.arguments = std::move(*arguments);
      Result<Value> done = co_await perform(operation, std::move(call));
      if (!done) co_return done.error();
      co_return ApiAnswer{operation.status, std::move(*done)};
    }
    co_return unknown;
  }

  Service& service_;
  Callers callers_;
};

}  // namespace

std::unique_ptr<Producer> make_api(Service& service, bool requires_login) {
  return std::make_unique<HttpApi>(
      service, requires_login ? HttpApi::Callers::logged_in : HttpApi::Callers::anybody);
}

std::unique_ptr<Producer> make_portal(Service& service) {
  return std::make_unique<HttpApi>(service, HttpApi::Callers::customers);
}

}  // namespace drom::webhooks
