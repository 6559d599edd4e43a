#include "admin/api_server.hpp"

#include <algorithm>

#include "admin/api_spec.hpp"
#include "admin/console_files.hpp"
#include "base/text.hpp"
#include "codec/binary.hpp"
#include "net/http/server/peer.hpp"
#include "rt/task_failures.hpp"

namespace drom::admin {
namespace {

constexpr std::string_view kPrefix = "/api/v1/";
constexpr size_t kRequestBytesMax = size_t{4} << 20;
constexpr std::string_view kSafetyLines =
    "Cache-Control: no-store\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Referrer-Policy: same-origin\r\n"
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'\r\n";

void send(http::Responder& responder, int status, std::string_view type, std::string body,
          std::string lines) {
  lines.append("Content-Type: ").append(type).append("\r\n").append(kSafetyLines);
  http::Reply reply;
  reply.status = status;
  reply.lines = lines;
  reply.body = Value(std::move(body));
  responder.reply(std::move(reply));
}

void send_json(http::Responder& responder, ApiReply reply) {
  const char* const lines = reply.status == 401 ? "WWW-Authenticate: Bearer\r\n" : "";
  send(responder, reply.status, "application/json", std::move(reply.json), lines);
}

void send_file(http::Responder& responder, const ConsoleFile& file, const http::Request& request) {
  if (request.headers.text("Accept-Encoding").find("gzip") != kNone)
    return send(responder, 200, file.content_type, std::string(file.gzipped),
                "Content-Encoding: gzip\r\n");
  Result<std::string> plain =
      codec::decompress(file.gzipped, codec::Framing::gzip, kRequestBytesMax);
  if (!plain) return send_json(responder, to_reply(plain.error()));
  send(responder, 200, file.content_type, std::move(*plain), "");
}

Result<void> read_query(std::string_view rest, std::map<std::string, std::string>& out) {
  while (!rest.empty()) {
    const std::string_view pair = take_field(rest, '&');
    if (pair.empty()) continue;
    const size_t equals = std::min(pair.find('='), pair.size());
    const auto name = http::unescape(pair.substr(0, equals), true);
    const auto value = http::unescape(pair.substr(std::min(equals + 1, pair.size())), true);
    if (!name || !value)
      return problem(400, "bad_request", "the query has a bad escape, or no UTF-8");
    if (!out.emplace(*name, *value).second)
      return problem(400, "bad_request", "the query has '" + name->substr(0, 60) + "' twice");
  }
  return {};
}

async<> reply_later(std::shared_ptr<Api> api, ApiRequest request,
                    std::shared_ptr<http::Responder> responder) {
  ApiReply reply = co_await api->handle(std::move(request));
  send_json(*responder, std::move(reply));
}

}  // namespace

ApiServer::ApiServer(Engine& engine, http::HttpServer& server, const Access& access)
    : engine_(engine), access_(access) {
  const auto add = [&](std::string_view path, bool is_api) {
    auto route = std::make_shared<http::Route>();
    route->sink = this;
    route->path = path;
    route->prefix = is_api;
    route->methods.add(http::Method::get);
    if (is_api) route->methods.add(http::Method::post);
    route->body_bytes_max = is_api ? kRequestBytesMax : 0;
    const Result<void> added = server.add(route);
    DROM_ASSERT(added.ok());
  };
  add("/api/v1", true);
  for (const ConsoleFile& file : console_files()) add(file.path, false);
}

async<> ApiServer::stop() {
  if (api_) co_await api_->stop();
}

Result<ApiRequest> ApiServer::admit(http::Request& request) const {
  const Result<bool> may_write = access_.check_token(request);
  if (!may_write) return may_write.error();
  if (!api_)
    return problem(503, "starting", "the process is still starting",
                   "its log says what it waits for");
  const bool posts = request.method == http::Method::post;
  if (posts && !http::media_type_matches("application/json", request.headers.text("Content-Type")))
    return problem(415, "bad_request", "the Content-Type is not application/json");
  ApiRequest out;
  out.method = posts ? "POST" : "GET";
  if (request.path.starts_with(kPrefix)) out.path = request.path.substr(kPrefix.size());
  out.body = std::move(request.body);
  out.caller = "token from " + (request.peer ? request.peer->address : "");
  out.may_write = *may_write;
  if (const Result<void> query = read_query(request.query, out.query); !query) return query.error();
  return out;
}

void ApiServer::accept(std::shared_ptr<http::Responder> responder, http::Request& request,
                       http::Router::Parameters&) {
  if (const Result<void> own = access_.check_origin(request); !own)
    return send_json(*responder, to_reply(own.error()));
  const auto files = console_files();
  if (const auto file = std::ranges::find(files, request.path, &ConsoleFile::path);
      file != files.end())
    return send_file(*responder, *file, request);
  Result<ApiRequest> admitted = admit(request);
  if (!admitted) return send_json(*responder, to_reply(admitted.error()));
  spawn_detached(engine_.io(), "management",
                 reply_later(api_, std::move(*admitted), std::move(responder)));
}

}  // namespace drom::admin
