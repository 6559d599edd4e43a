// `http` and `https`: sends each exchange as a request; the response is its message. Load time.
#include <algorithm>
#include <set>

#include "connectors/http/answer_coding.hpp"
#include "connectors/http/basic_login.hpp"
#include "connectors/http/delete_log.hpp"
#include "connectors/http/file_body.hpp"
#include "connectors/http/outgoing.hpp"
#include "connectors/http/paged_producer.hpp"
#include "connectors/http/request_checks.hpp"
#include "drom/spi/build_context.hpp"
#include "expr/guess.hpp"
#include "model/header_nature.hpp"
#include "model/typed_body.hpp"
#include "net/http/client/client_checkup.hpp"
#include "net/http/client/sent_request.hpp"
#include "net/http/client/status_error.hpp"
#include "net/http/wire/header_rules.hpp"
#include "rt/files/file_source.hpp"
#include "spi/attachments/failed_answer.hpp"
#include "spi/call_record.hpp"
#include "spi/capabilities.hpp"
#include "spi/deliveries.hpp"
#include "spi/masked_error.hpp"
#include "spi/placement.hpp"
#include "spi/steering.hpp"
#include "spi/traits.hpp"

namespace drom::http {
namespace {

constexpr size_t kErrorBodyMax = 64 * 1024;

// State shared by the attempts of one request.
struct Course {
  CallRecord& record;
  milliseconds limit;
  Attempt* of_policy;  // null: no policy
  SteadyTime begin{};
  int attempts = 0;
  int redirects = 0;
  bool renewed = false;                 // the login, after a 401
  bool declined = false;                // see WireRequest
  std::shared_ptr<SentRequest> span{};  // null: none is exported

  void note_result(const Result<Response>& response) const {
    if (!span) return;
    span->status = response ? response->status : 0;
    span->resends = attempts - 1 + (of_policy ? of_policy->number - 1 : 0);
  }
};

// The server has not acted on the request and will not.
bool refuses_for_good(int status) {
  return status >= 400 && status <= 499 && status != 409 && !says_later(status);
}

class HttpProducer final : public Producer,
                           public RemoteCall,
                           public BoundedCall,
                           public Receiver,
                           public KeptForm,
                           public RequestChecks {
 public:
  HttpProducer(std::shared_ptr<HttpClient> client, std::shared_ptr<Lane> lane,
               ProducerOptions options, BuildContext& context)
      : Receiver(context, {.endpoint = options.uri.substr(0, options.uri.find('?')),
                           .service = options.client.target.place(),
                           .message_ids = false}),
        RequestChecks(options, context),
        shard_(context.shard()),
        spans_(SpanExport::of(context)),
        deletes_(context.shared<DeleteLog>(std::make_shared<DeleteLog>)),
        client_(std::move(client)),
        lane_(std::move(lane)),
        options_(std::move(options)),
        takes_streams_(!options_.multipart && !reads_body(options_.idempotency_key) &&
                       !reads_body(options_.file_name)) {}

  bool takes_streams() const override { return takes_streams_; }
  bool defers_in_transaction() const override { return options_.in_only; }
  bool only_reads() const override { return options_.method == "GET"; }
  bool defers_when_in_only() const override { return true; }

  async<> run(Batch& batch, Scope& scope) override {
    if (batch.size() == 1 && batch.front().running()) return call(batch.front(), scope, nullptr);
    return call_each(batch, scope);
  }

  async<> attempt(Exchange& exchange, Scope& scope, Attempt& attempt) override {
    if (attempt.number > 1) forget_failed_answer(exchange);
    return call(exchange, scope, &attempt);
  }

  bool repeatable(const Exchange& exchange) const override {
    Scope scope{shard_.clock, shard_.log, shard_.rng, shard_.env, "", ""};
    const Result<Outgoing> out = begin_request(options_, exchange, scope);
    return out && can_repeat(options_, *out, exchange.message.headers);
  }
  std::optional<Result<SendPreview>> preview(const Exchange& exchange,
                                             Scope& scope) const override {
    Result<SendPreview> seen = preview_request(options_, exchange, scope, *this);
    if (seen && !options_.multipart && retypes_as_json(exchange)) seen->content_type = kTypeOfJson;
    return seen;
  }
  void prepare_to_keep(Message& message) const override { keep_steering(message.headers); }
  SendTraits traits() const override {
    const bool gets = options_.method.empty() && options_.url.path.find('?') != std::string::npos &&
                      !options_.get_with_body && !options_.bridge && !options_.multipart &&
                      options_.upload_directory.empty();
    return {.delivery_aware = true, .leaves_body = gets};
  }
  std::string service() const override { return options_.client.target.place(); }

 private:
  const ProducerOptions& request_options() const override { return options_; }

  static void forget_failed_answer(Exchange& exchange) {
    exchange.properties.erase("CamelHttpResponseCode");
    exchange.properties.erase("CamelHttpResponseBody");
  }

  static bool reads_body(const ExpressionPtr& expression) {
    return expression && expression->reads_body();
  }

  // checked_request() reports the causes that are known before the call.
  void report_lost_body(LostBody why, const Scope& scope) {
    if (why != LostBody::redirect || std::exchange(told_of_redirect_, true)) return;
    scope.log.warn(scope.route, options_.uri + std::string(explain(why)));
  }

  async<> call_each(Batch& batch, Scope& scope) {
    for (Exchange& exchange : batch)
      if (exchange.running()) co_await call(exchange, scope, nullptr);
  }

  async<> call(Exchange& exchange, Scope& scope, Attempt* attempt) {
    const std::shared_ptr<CallRecord> callers = attached<CallRecord>(exchange);
    CallRecord own;
    Course course{callers ? *callers : own, options_.total_timeout, attempt};
    if (attempt) course.limit = std::min(course.limit, attempt->timeout);
    course.span = SentRequest::begin(exchange, options_.url, spans_);
    const size_t sent_before = course.record.sent;
    Result<void> done = co_await handle(exchange, course, scope);
    if (done) co_return;
    exchange.fail(std::move(done.error()));
    if (course.record.sent > sent_before) co_return;
    ++course.record.unsent;
    if (attempt) attempt->sent = false;
  }

  async<Result<void>> handle(Exchange& exchange, Course& course, Scope& scope) {
    Result<Outgoing> out = checked_request(exchange, scope);
    if (!out) co_return std::move(out.error());
    if (course.span) course.span->method = out->method;
    if (course.span && options_.bridge) course.span->path = out->path;
    name_call(exchange, scope, *this, *out);
    if (Attempt* const attempt = course.of_policy) {
      if (attempt->key.empty()) attempt->key = out->idempotency_key;
      out->idempotency_key = attempt->key;
      attempt->repeatable = can_repeat(options_, *out, exchange.message.headers);
    }
    std::unique_ptr<FileSink> sink;
    if (lane_) {
      Result<void> opened = co_await open_files(exchange, *out, sink, scope);
      if (!opened) co_return opened;
    }
    const std::string deleted = out->method == "DELETE" && delivery_of(exchange, scope).ends_message
                                    ? service() + out->path
                                    : "";
    const size_t sent_before = course.record.sent;
    Result<Response> response = co_await send(*out, exchange.message, course, scope);
    if (!deleted.empty() && course.record.sent > sent_before &&
        !(response && refuses_for_good(response->status)))
      deletes_.note(deleted, true);
    course.note_result(response);
    report_lost_body(out->lost_body, scope);
    keep_from_callers(exchange.message.headers);
    if (!response) {
      if (response.error().status == 401)
        exchange.properties.set("CamelHttpResponseCode", Value(401));
      response.error().what = out->method + " " + options_.uri + ": " + response.error().what;
      co_return std::move(response.error());
    }
    if (course.declined) {
      Result<void> allowed = guessed(
          scope.eval(), Guess::lossy_conversion,
          "the server has answered with a success, but declined the rest of the request's body",
          "check the server's limit for the size of a request, or send no body");
      if (!allowed) co_return allowed;
    }
    std::string path;
    if (sink && sink->began()) {
      Result<std::string> kept = co_await sink->keep();
      if (!kept) co_return std::move(kept.error());
      path = std::move(*kept);
      if (sink->decoded()) forget_coding(response->headers);
    }
    const int status = response->status;
    const bool missing =
        out->method == "DELETE" && (status == 404 || status == 410) && !options_.is_ok(status);
    if (missing && is_gone_already(deleted, status, exchange, course, scope)) {
      take(exchange, std::move(*response), true);
    } else if (!options_.is_ok(response->status) && course.of_policy) {
      fail_attempt(exchange, std::move(*response), *course.of_policy, scope);
    } else if (!options_.is_ok(response->status) && options_.throw_on_failure) {
      const bool keyed =
          !out->idempotency_key.empty() || (!options_.skip_request_headers &&
                                            sent_header(exchange.message.headers, kIdempotencyKey));
      fail(exchange, std::move(*response), keyed, scope);
    } else {
      take(exchange, std::move(*response), options_.is_ok(status));
    }
    if (missing && !deleted.empty() && exchange.failed() && exchange.error->hint.empty())
      exchange.error->hint = DeleteLog::kFirstMissHint + std::to_string(status);
    if (!path.empty() && exchange.running()) {
      exchange.message.body = Value(std::move(path));
      exchange.message.stream = nullptr;
      exchange.message.headers.set("CamelFileLength", Value(static_cast<int64_t>(sink->size())));
    }
    co_return Result<void>();
  }

  // A repeated DELETE finds nothing.
  bool is_gone_already(const std::string& deleted, int status, const Exchange& exchange,
                       const Course& course, const Scope& scope) {
    if (!deletes_.is_repeat(deleted, course.record.sent > 1, exchange.redelivered)) return false;
    if (!std::exchange(told_of_gone_, true))
      scope.log.warn(
          scope.route,
          "DELETE " + options_.uri + " answered " + std::to_string(status) +
              ", which counts as done, since the request can be a repeat; check the URL if it is none");
    return true;
  }

  async<Result<void>> open_files(const Exchange& exchange, Outgoing& out,
                                 std::unique_ptr<FileSink>& sink, Scope& scope) {
    const std::string id =
        std::string(scope.env.instance()) + "-" + std::to_string(exchange.serial);
    std::string name = id;
    if (options_.file_name) {
      Result<Value> value = options_.file_name->evaluate(exchange, scope.eval());
      if (!value) co_return std::move(value.error());
      name = value->to_text();
    }
    if (!options_.upload_directory.empty()) {
      Result<std::unique_ptr<file::FileSource>> source =
          co_await file::FileSource::open(lane_, options_.upload_directory, name);
      if (!source) co_return std::move(source.error());
      out.source = std::move(*source);
    }
    if (!options_.download_directory.empty()) {
      FileSinkRules rules;
      rules.wanted = [this](int status) { return options_.is_ok(status); };
      rules.decode = options_.decode;
      rules.limits = options_.decode_limits;
      if (!std::exchange(swept_, true))
        co_await drop_half_files(lane_, options_.download_directory, scope.clock.wall());
      std::string unique = id + "-" + scope.rng.uuid();
      Result<std::unique_ptr<FileSink>> opened = co_await FileSink::open(
          lane_, options_.download_directory, std::move(name), std::move(unique), std::move(rules));
      if (!opened) co_return std::move(opened.error());
      sink = std::move(*opened);
      out.sink = sink.get();
    }
    co_return Result<void>();
  }

  // Repeats until a final response arrives or no attempt is left.
  async<Result<Response>> send(Outgoing& out, const Message& message, Course& course,
                               Scope& scope) {
    if (course.limit != milliseconds::max()) course.begin = scope.clock.steady();
    while (true) {
      std::string authorization = out.credentials ? options_.authorization : std::string();
      std::optional<credentials::Credential> login;
      if (options_.login.changes() && out.credentials) {
        const Result<credentials::Credential> asked =
            co_await options_.login.get(left(course, scope.clock));
        Result<std::string> got = asked ? authorization_of(*asked, options_.basic) : asked.error();
        if (!got) {
          ++course.attempts;
          const Result<Response> none = std::move(got.error());
          const bool again = co_await wait_for_retry(course, true, none, nullptr, scope);
          if (again) continue;
          co_return none;
        }
        login = *asked;
        authorization = std::move(*got);
      }
      WireRequest request = write_request(options_, out, message, authorization, scope);
      request.sent = &course.record.sent;
      request.declined = &course.declined;
      ++course.attempts;
      Result<Response> response =
          co_await send_guarded(*client_, options_, out, login, request, left(course, scope.clock));
      if (response && refuses_for_good(response->status)) ++course.record.refused;
      if (response && options_.decode) decode_answer(options_, response);
      // Rewind only for a resend: the upload might still be reading the source.
      BodyStream* const source = out.takes_body ? out.source.get() : nullptr;
      if ((response ? response->status : response.error().status) == 401 && login &&
          !course.renewed) {
        course.renewed = co_await options_.login.replace(*login, left(course, scope.clock));
        if (course.renewed && (!source || source->rewind())) {
          --course.attempts;
          continue;
        }
      }
      if (response && response->status < 300) co_return response;
      const bool again =
          co_await wait_for_retry(course, request.idempotent, response, source, scope);
      if (again) continue;
      if (!response || options_.redirects_max == 0) co_return response;
      const Redirected moved = redirect(*response, out);
      if (moved == Redirected::no) co_return response;
      if (moved == Redirected::refused)
        co_return Error(
            ErrorKind::rejected,
            "a redirect to where it must not go (" + std::to_string(response->status) + ")",
            "redirects never lead from https to http; name the target itself");
      if (out.takes_body && source && !source->rewind())
        co_return Error(ErrorKind::rejected,
                        "a redirect asks for the body again, which is a stream that has been read",
                        "name the target itself, or leave out useStreaming");
      if (++course.redirects > options_.redirects_max)
        co_return Error(ErrorKind::rejected,
                        "more than " + std::to_string(options_.redirects_max) + " redirects",
                        "option maxRedirects");
    }
  }

  // False: there is no other attempt. `source` may be null.
  async<bool> wait_for_retry(const Course& course, bool repeatable, const Result<Response>& outcome,
                             BodyStream* source, Scope& scope) {
    const std::optional<milliseconds> wait = retry_wait(options_.retry, course.attempts, repeatable,
                                                        outcome, scope.clock.wall(), scope.rng);
    if (!wait || *wait >= left(course, scope.clock)) co_return false;
    if (source && !source->rewind()) co_return false;
    const bool waited = co_await client_->pause(*wait);
    co_return waited;
  }

  static milliseconds left(const Course& course, Clock& clock) {
    if (course.limit == milliseconds::max()) return course.limit;
    const auto used = std::chrono::floor<milliseconds>(clock.steady() - course.begin);
    return std::max(course.limit - used, milliseconds(0));
  }

  void fail_attempt(Exchange& exchange, Response response, Attempt& attempt, Scope& scope) const {
    if (!options_.throw_on_failure)
      attempt.accept = [this, response](Exchange& given_up) {
        forget_failed_answer(given_up);
        take(given_up, response, false);
      };
    fail(exchange, std::move(response), attempt.repeatable, scope);
  }

  void take(Exchange& exchange, Response response, bool succeeded) const {
    Message& message = exchange.message;
    if (!options_.copy_headers) message.headers.clear();
    forget_answered(message.headers);
    if (message.answer && message.headers.find("CamelHttpResponseText"))
      options_.passed.forget_earlier(message.headers);
    const std::string type(response.headers.text("Content-Type"));
    message.headers.reserve(message.headers.size() + response.headers.size() + 2);
    for (const Headers::Entry& entry : response.headers)
      if (!options_.skip_response_headers || iequals(entry.first, "Content-Type"))
        options_.passed.take(message.headers, entry.first, entry.second);
    options_.passed.take(message.headers, "CamelHttpResponseCode", Value(response.status));
    message.headers.set("CamelHttpResponseText", Value(std::move(response.reason)));
    message.stream = std::move(response.stream);
    message.answer = true;
    const bool none = response.body.empty() || options_.ignore_response_body;
    message.body = none ? Value() : received_body(Bytes(std::move(response.body)), type);
    message.described = BodyMark(message.body, message.stream);
    const bool is_error = response.status >= 400;
    if (!is_error || succeeded)
      FailedAnswer::note_success(exchange);
    else if (!message.body.is_null())
      FailedAnswer::note(exchange, response.status, message.body);
    // An error that counts as a success is not for the route's caller.
    if (is_error && succeeded)
      message.headers.set_origin_if(HeaderOrigin::server, [](const Headers::Entry& entry) {
        return entry.origin == HeaderOrigin::parameter && entry.first == "CamelHttpResponseCode";
      });
  }

  void fail(Exchange& exchange, Response response, bool repeatable, Scope& scope) const {
    const int status = response.status;
    Error error = status_error(options_.uri, response, scope.clock.wall());
    error.type = "org.apache.camel.http.base.HttpOperationFailedException";
    error.status = static_cast<uint16_t>(status);
    if (status >= 300 && status <= 399 && status != 304 && options_.redirects_max == 0)
      error.hint = "redirects are followed with followRedirects=true";
    // A server that knows idempotency keys says this while an earlier attempt still runs.
    if (status == 409 && repeatable)
      error.retry_after = retry_after_of(response, scope.clock.wall());
    if (status == 409 && error.retry_after) error.kind = ErrorKind::transient;
    if (!error.hint.empty() && (status == 401 || status == 407)) error.hint += "; ";
    if (status == 401) error.hint += "check authUsername, authBearerToken or oauth2*";
    if (status == 407) error.hint += "check proxyAuthUsername and proxyAuthPassword";
    response.body.resize(std::min(response.body.size(), kErrorBodyMax));
    exchange.properties.set("CamelHttpResponseCode", Value(status));
    const Value body = received_body(Bytes(without_secrets(std::move(response.body), scope.env)),
                                     response.headers.text("Content-Type"));
    exchange.properties.set("CamelHttpResponseBody", body);
    if (status >= 400 && !body.raw().empty()) FailedAnswer::note(exchange, status, body);
    exchange.fail(std::move(error));
  }

  Shard shard_;
  const SpanExport& spans_;
  DeleteLog& deletes_;
  std::shared_ptr<HttpClient> client_;
  std::shared_ptr<Lane> lane_;  // null: no body is a file
  ProducerOptions options_;
  bool takes_streams_;
  bool swept_ = false;  // leftovers in the download directory were removed
  bool told_of_redirect_ = false;
  bool told_of_gone_ = false;
};

class HttpEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  HttpEndpoint(BuildContext& context, ProducerOptions options)
      : context_(context), options_(std::move(options)) {}
  std::string uri() const override { return options_.uri; }
  EndpointTraits traits() const override {
    return {.semantics = DeliverySemantics{.answers_with_status = true,
                                           .answers_items = options_.paging != nullptr}};
  }
  SpanFacts fixed_facts(SpanLevel) const override { return client_facts(options_.client.target); }
  void note(SpanLevel, const Exchange& exchange, SpanNotes& notes) const override {
    SentRequest::note(exchange, options_.url, notes);
  }
  DoctorCheck check(EndpointUse) override {
    DoctorCheck out = client_check(context_, options_.client,
                                   std::bind_front(credentials::examine_login, options_.login));
    if (options_.login.has_provider()) out.server += options_.login.id();
    return out;
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    HttpClient& client = HttpClient::of(context_);
    Result<void> prepared = client.prepare(options_.client);
    if (!prepared) return std::move(prepared.error());
    if (options_.client.tls.trust_all && Placement::of(context_).seat().home())
      context_.log().warn("http", "trustAllCertificates is set: " + options_.uri +
                                      " is not authenticated, anybody may pretend to be it");
    std::shared_ptr<Lane> lane;
    if (!options_.upload_directory.empty() || !options_.download_directory.empty())
      lane = file_lane(context_);
    std::unique_ptr<Producer> producer = std::make_unique<HttpProducer>(
        client.shared_from_this(), std::move(lane), options_, context_);
    if (options_.paging) return paged_producer(std::move(producer), options_, context_);
    return producer;
  }

 private:
  BuildContext& context_;
  ProducerOptions options_;
};

Result<std::unique_ptr<Endpoint>> make(const Config& config, BuildContext& context) {
  for (const char* const limit : {"connectionsPerRoute", "maxTotalConnections"})
    if (config.given(limit)) Placement::of(context).pin(limit);
  Result<ProducerOptions> options = read_producer_options(config, context);
  if (!options) return std::move(options.error());
  return std::unique_ptr<Endpoint>(std::make_unique<HttpEndpoint>(context, std::move(*options)));
}

}  // namespace

}  // namespace drom::http

namespace drom {

void register_http_connector(Registry& registry) {
  constexpr const char* kTarget = "write the target with toD, where ${...} may stand";
  ComponentInfo info{"http", http::producer_spec, http::make, {"https"}};
  info.cure.id_option = "idempotencyKey";
  info.steering = {
      {"CamelHttpMethod", "set it to a constant, or say httpMethod at the endpoint", true},
      {"CamelHttpUri", kTarget, true},
      {"CamelHttpPath", kTarget, true},
      {"CamelHttpQuery", kTarget, true}};
  info.leaves_body = http::leaves_body_with;
  registry.add(std::move(info));
  registry.bind("CamelHttpMethod",
                std::make_shared<ObeysConstant>(ObeysConstant{
                    http::kWrittenMethod,
                    {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE"}}));
  registry.allow_copies(PartKind::component, "http");
  http::register_paging_bean(registry);
}

}  // namespace drom
