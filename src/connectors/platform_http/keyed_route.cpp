#include "connectors/platform_http/keyed_route.hpp"

#include <algorithm>
#include <array>
#include <map>

#include "connectors/platform_http/request_key.hpp"
#include "drom/base/json.hpp"
#include "drom/rt/body_stream.hpp"
#include "model/attachment.hpp"
#include "net/http/wire/header_rules.hpp"
#include "net/http/wire/negotiation.hpp"
#include "observe/samples.hpp"
#include "spi/arrival.hpp"
#include "spi/call_id.hpp"

namespace drom::http {
namespace {

constexpr const char* kDerivedKey = "idempotencyKey";  // an exchange property

// An attachment of a request that holds a claim.
struct KeyedRequest {
  KeyClaim claim;
  AnswerRules rules;
  bool stored = false;
};

struct KeyTally {
  using Counts = std::array<uint64_t, 4>;  // by KeyState::Kind
  void read(Samples& out) const {
    constexpr std::array kOutcomes = {"first", "replayed", "running", "mismatch"};
    for (const auto& [route, counts] : routes)
      for (size_t i = 0; i < counts.size(); ++i)
        out.add(
            {{"route", route}, {"outcome", kOutcomes[i]}},
            {{"drom_http_keyed_requests_total", "Requests with an Idempotency-Key.", counts[i]}});
  }
  std::map<std::string, Counts> routes;
};

// False for answers after which the same request can still succeed.
bool is_final(int64_t status) {
  constexpr std::array kOpen = {401, 403, 408, 409, 425, 429};
  return status >= 200 && status < 500 && std::ranges::count(kOpen, status) == 0;
}

bool has_final_status(const Message& message) {
  const Value* const code = chosen_status(message);
  return !code || is_final(code->to_int().value_or(500));
}

// Replaces the message with one from which the server writes `answer` again.
void respond(Exchange& exchange, Answer answer) {
  exchange.message = Message();
  exchange.message.body = std::move(answer.body);
  for (std::string_view lines = answer.lines; !lines.empty();) {
    const std::string_view line = lines.substr(0, lines.find("\r\n"));
    lines.remove_prefix(std::min(lines.size(), line.size() + 2));
    const size_t colon = line.find(": ");
    if (colon == std::string_view::npos) continue;
    exchange.message.headers.append(std::string(line.substr(0, colon)),
                                    Value(line.substr(colon + 2)));
  }
  exchange.message.headers.set("CamelHttpResponseCode", answer.status);
  exchange.error.reset();
  exchange.stop();
}

void refuse(Exchange& exchange, int status, std::string_view why) {
  Answer answer;
  answer.status = status;
  answer.lines = "Content-Type: application/json\r\n";
  if (status == 409 || status == 503) answer.lines += "Retry-After: 1\r\n";
  answer.body = R"({"error":{"kind":"idempotency_key","message":)" + to_json(Value(why)) + "}}";
  respond(exchange, std::move(answer));
}

// The response that the server will write for the exchange. Loads a streamed body.
async<Answer> answer_of(Exchange& exchange, AnswerRules rules, Scope& scope) {
  Answer out;
  if (!exchange.failed()) {
    const Result<void> read = co_await read_in(exchange.message);
    if (read) write_answer(out, exchange.message, rules, scope.log);
    if (read && out.body.raw().size() <= kStreamMemoryMax) co_return out;
    exchange.fail(Error(ErrorKind::config,
                        "the answer cannot be stored with its Idempotency-Key: " +
                            (read ? "it is larger than 10 MB" : read.error().what),
                        "answer with a link to a large document"));
  }
  write_failure(out, exchange,
                std::string(scope.env.instance()) + "-" + std::to_string(exchange.serial), rules);
  co_return out;
}

// The steps and the answer in one transaction. As with `transacted`, the error policy acts after the
// rollback.
class AnswerInUnit final : public AsyncProcessor {
 public:
  AnswerInUnit(KeyStore& keys, std::unique_ptr<Pipeline> steps)
      : keys_(keys), steps_(std::move(steps)) {}

  async<> run(Batch& batch, Scope& scope) override {
    Scope inner = scope;
    inner.errors = nullptr;
    for (Exchange& exchange : batch) co_await attempt(exchange, inner);
  }

 private:
  struct LeaveUnit {
    void operator()(Exchange* exchange) const { exchange->unit = nullptr; }
  };

  async<> attempt(Exchange& exchange, Scope& scope) {
    const std::shared_ptr<KeyedRequest> request = attached<KeyedRequest>(exchange);
    UnitOfWork unit;
    exchange.unit = &unit;
    const std::unique_ptr<Exchange, LeaveUnit> guard(&exchange);
    if (request) keys_.enter(request->claim, exchange);
    co_await run_one(*steps_, exchange, scope);
    if (!exchange.failed() && unit.rollback_only() &&
        !exchange.properties.find("CamelRollbackOnly"))
      exchange.fail(
          Error(ErrorKind::config,
                "the route's transaction could only roll back, because an error was caught",
                "handle the error with onException, or end the message with `rollback`"));
    // The client will repeat a request without a final answer, so its effects must not stay.
    const bool commits =
        !exchange.failed() && !unit.rollback_only() && has_final_status(exchange.message);
    if (commits && request) co_await store(*request, exchange, scope);
    if (!commits || exchange.failed()) co_return co_await unit.rollback();
    Result<void> committed = co_await unit.commit();
    if (request && unit.committed()) request->stored = true;
    if (!committed) exchange.fail(std::move(committed.error()));
  }

  async<> store(const KeyedRequest& request, Exchange& exchange, Scope& scope) {
    Answer answer = co_await answer_of(exchange, request.rules, scope);
    if (exchange.failed()) co_return;
    const Result<bool> stored = co_await keys_.store(request.claim, std::move(answer), exchange);
    if (stored && *stored) co_return;
    exchange.fail(Error(ErrorKind::transient,
                        "the answer cannot be stored with its Idempotency-Key: " +
                            (stored ? "another attempt has the key" : stored.error().message())));
  }

  KeyStore& keys_;
  std::unique_ptr<Pipeline> steps_;
};

class OncePerKey final : public AsyncProcessor {
 public:
  OncePerKey(KeyedOperation operation, std::unique_ptr<Pipeline> steps, KeyTally::Counts& counts)
      : operation_(std::move(operation)), steps_(std::move(steps)), counts_(counts) {}

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      if (attached<LetterRetry>(exchange)) {
        co_await run_again(exchange, scope);
        continue;
      }
      const Result<std::shared_ptr<KeyClaim>> claim = claim_of(exchange, scope);
      if (!claim) {
        refuse(exchange, 400, claim.error().what);
      } else if (*claim) {
        co_await run_keyed(*claim, exchange, scope);
      } else {
        exchange.properties.set(kDerivedKey, scope.rng.uuid());
        Arrival::renew(exchange);
        co_await run_one(*steps_, exchange, scope);
      }
    }
  }

 private:
  // The key of a dead letter has its answer already, which would replace the steps.
  async<> run_again(Exchange& exchange, Scope& scope) {
    const Value* const derived = exchange.properties.find(kDerivedKey);
    const std::string key(exchange.message.headers.text(kKeyHeader));
    if (derived && !key.empty()) use_key(exchange, key, Value(*derived));
    co_await run_one(*steps_, exchange, scope);
  }

  static void use_key(Exchange& exchange, const std::string& key, const Value& derived) {
    exchange.properties.set(kDerivedKey, derived);
    exchange.message.headers.set(kKeyHeader, derived, HeaderOrigin::request);
    exchange.message.headers.set_before(kKeyHeader, Value(key), HeaderOrigin::parameter);
    begin_keyed_calls(exchange, derived.to_text());
    Arrival::renew(exchange);
  }

  // Null for a request that runs without a key.
  Result<std::shared_ptr<KeyClaim>> claim_of(const Exchange& exchange, Scope& scope) const {
    const KeyOptions& options = operation_.keys.options();
    const Headers& headers = exchange.message.headers;
    const std::string_view method = headers.text("CamelHttpMethod");
    std::shared_ptr<KeyClaim> out;
    if (method == "GET" || method == "HEAD" || method == "OPTIONS") return out;
    Result<std::string> key = request_key(headers);
    if (!key) return std::move(key.error());
    if (key->empty() && !options.required) return out;
    if (key->empty()) return Error(ErrorKind::data, "the header Idempotency-Key is missing");
    const Result<Value> caller =
        options.caller ? options.caller->evaluate(exchange, scope.eval()) : credentials_of(headers);
    if (!caller || caller->is_null())
      return Error(ErrorKind::data, "the request has an Idempotency-Key but names no caller");
    out = std::make_shared<KeyClaim>();
    out->scope = digest_of({Value(method), Value(operation_.path), *caller});
    out->key = std::move(*key);
    out->fingerprint = digest_of({Value(headers.text("CamelHttpUri")), exchange.message.body});
    out->runner = scope.rng.uuid();
    return out;
  }

  // Refusals bypass the error policy: a handler could make them look final.
  async<> run_keyed(std::shared_ptr<KeyClaim> claim, Exchange& exchange, Scope& scope) {
    Result<KeyState> state = co_await operation_.keys.claim(claim);
    if (!state) {
      scope.log.warn(scope.route,
                     "an Idempotency-Key cannot be checked: " + state.error().message());
      co_return refuse(exchange, 503, "temporarily not available, try again");
    }
    ++counts_[state->kind];
    if (state->kind == KeyState::running)
      co_return refuse(exchange, 409, "a request with this Idempotency-Key is still running");
    if (state->kind == KeyState::other_request)
      co_return refuse(exchange, 422, "this Idempotency-Key was used for a different request");
    if (state->kind == KeyState::answered) {
      respond(exchange, std::move(state->answer));
      co_return exchange.message.headers.set("Idempotent-Replayed", "true");
    }
    const std::shared_ptr<KeyedRequest> request = begin(*claim, exchange);
    co_await run_one(*steps_, exchange, scope);
    if (!request->stored) co_await finish(*request, exchange, scope);
  }

  std::shared_ptr<KeyedRequest> begin(const KeyClaim& claim, Exchange& exchange) const {
    const Headers& headers = exchange.message.headers;
    auto request = std::make_shared<KeyedRequest>(KeyedRequest{claim, operation_.answer});
    request->rules.produces = negotiate(headers.text("Accept"), operation_.produces).value_or("");
    attach(exchange, request);
    // A service behind this one sees a single caller, for which the keys of ours could collide.
    const Value derived(digest_of({Value(claim.scope), Value(claim.key)}).substr(0, 32));
    use_key(exchange, claim.key, derived);
    return request;
  }

  // Stores an answer that no transaction has stored, or frees the key.
  async<> finish(const KeyedRequest& request, Exchange& exchange, Scope& scope) {
    // The call of an earlier attempt can still run there, so this must not become a final 422.
    if (exchange.failed() && exchange.error->status == 409)
      refuse(exchange, 409, "a service behind this one has reported a conflict");
    Answer answer = co_await answer_of(exchange, request.rules, scope);
    // A refusal whose transaction has rolled back leaves nothing that a repeat could do twice.
    const bool is_undone = operation_.keys.options().transacted && answer.status >= 400;
    if (!is_final(answer.status) || is_undone)
      co_return co_await operation_.keys.release(request.claim);
    const Result<bool> stored =
        co_await operation_.keys.store(request.claim, std::move(answer), exchange);
    if (!stored)
      scope.log.warn(scope.route,
                     "an answer was not stored, so a repeat of its request runs again: " +
                         stored.error().message());
    else if (!*stored)
      refuse(exchange, 409, "another attempt has this Idempotency-Key");
  }

  KeyedOperation operation_;
  std::unique_ptr<Pipeline> steps_;
  KeyTally::Counts& counts_;
};

std::unique_ptr<Pipeline> pipeline_of(std::unique_ptr<AsyncProcessor> processor) {
  std::vector<Step> steps;
  steps.emplace_back(std::move(processor)).id = "idempotencyKeys";
  return std::make_unique<Pipeline>(std::move(steps));
}

}  // namespace

std::unique_ptr<Pipeline> keyed_route(const KeyedOperation& operation,
                                      const RouteFrame::BuildSteps& build, BuildContext& context) {
  const bool transacted = operation.keys.options().transacted;
  context.begin_unit(transacted ? BuildContext::Unit::own : BuildContext::Unit::none);
  context.joins(operation.keys.data_source(), Location());
  std::unique_ptr<Pipeline> steps = build();
  context.end_unit();
  if (transacted)
    steps = pipeline_of(std::make_unique<AnswerInUnit>(operation.keys, std::move(steps)));
  KeyTally::Counts& counts =
      shared_tally<KeyTally>(context).routes[std::string(context.route_id())];
  return pipeline_of(std::make_unique<OncePerKey>(operation, std::move(steps), counts));
}

}  // namespace drom::http
