#include "connectors/platform_http/answer_check.hpp"

#include "config/guesses.hpp"
#include "model/header_nature.hpp"
#include "net/http/wire/header_rules.hpp"
#include "spi/attachments/call_headers.hpp"
#include "spi/attachments/failed_answer.hpp"
#include "spi/call_id.hpp"
#include "spi/lazy_rows.hpp"

namespace drom::http {
namespace {

constexpr std::string_view kStatusHeader = "CamelHttpResponseCode";

// These show only after the route's effects, where an error would make the caller repeat them.
constexpr Hazard kStaleStatus{Guess::stale_header, "answer-status", Certainty::uncertain};
constexpr Hazard kStaleType{Guess::stale_header, "answer-type", Certainty::uncertain};
constexpr Hazard kReturnedCredential{Guess::reused_credential, "answer", Certainty::uncertain};

class CheckAnswer final : public Processor {
 public:
  explicit CheckAnswer(AnswerCheck check) : check_(std::move(check)) {}
  bool takes_streams() const override { return true; }
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) check_.check(exchange, scope.env);
  }

 private:
  AnswerCheck check_;
};

bool loses_body_to_status(const Message& message) {
  const Headers::Entry* const code = sent_header(message.headers, kStatusHeader);
  if (!code || code->origin != HeaderOrigin::answer) return false;
  const int64_t status = code->second.to_int().value_or(0);
  return (status == 204 || status == 205 || status == 304) && !message.has_its_own_body() &&
         (message.stream || !message.body.to_text().empty());
}

// A line such as "accepted" is for people, and its type does not matter.
bool is_plain_remark(const Value& body) {
  const std::string_view text = body.raw();
  return body.is_text() && !text.empty() && text[0] != '<' && text[0] != '{' && text[0] != '[' &&
         text.find('\n') >= text.size() - 1 && !text.ends_with("\r\n");
}

}  // namespace

AnswerCheck::AnswerCheck(BuildContext& context, Location where, std::string_view produces)
    : type_(context),
      where_(std::move(where)),
      route_(context.route_id()),
      has_own_type_(!produces.empty()) {}

std::unique_ptr<Pipeline> AnswerCheck::after(std::unique_ptr<Pipeline> steps) const {
  // Sends overlap only in the last step. Such a route has called no service, and its send checks
  // the type.
  if (!steps->pipelines())
    steps->steps().emplace_back(std::make_unique<CheckAnswer>(*this)).id = "answer";
  return steps;
}

void AnswerCheck::check_stopped(Receipt& receipt, const EvalEnv& env, Log& log) const {
  Exchange& exchange = receipt.exchange;
  if (receipt.outcome != Outcome::done || exchange.flow != Flow::stopped) return;
  check(exchange, env);
  if (!exchange.failed()) return;
  receipt.outcome = Outcome::failed;
  log.warn(route_,
           "the caller gets an error: " + exchange.error->what + " (" + exchange.error->hint + ")");
}

void AnswerCheck::check(Exchange& exchange, const EvalEnv& env) const {
  Result<void> allowed = report(exchange, {env, route_, {}});
  if (allowed) return;
  exchange.message.answer = true;  // the caller's data is not at fault
  exchange.fail(std::move(allowed.error()));
}

Result<void> AnswerCheck::report_stale(const Stale& stale, Headers& headers,
                                       const EvalScope& scope) const {
  if (!scope.env.guess_sink() || Guesses::of(scope.env).is_suppressed(where_, stale.hazard))
    return {};
  headers.erase(stale.header);
  return guessed(scope, stale.hazard,
                 std::string(stale.header) + " is removed from the answer. Otherwise " +
                     std::string(stale.what),
                 stale.cure, where_);
}

Result<void> AnswerCheck::report(Exchange& exchange, const EvalScope& scope) const {
  Message& message = exchange.message;
  if (const int failed = FailedAnswer::status_of(exchange); failed && !chosen_status(message))
    message.headers.set(kStatusHeader, failed);
  Result<void> allowed;
  for (const auto& [name, step] : returned_credentials(exchange)) {
    const std::string what = "the header '" + name + "' was set for the service of step '" + step +
                             "', and the caller gets it too";
    const std::string cure = "write `removeHeader: " + name + "` after that step";
    allowed = report_stale({kReturnedCredential, name, what, cure}, message.headers, scope);
    if (!allowed) return allowed;
  }
  if (loses_body_to_status(message)) {
    allowed =
        report_stale({kStaleStatus, kStatusHeader,
                      "the caller does not get the body, because the answer keeps the status "
                      "of a called service that allows none (204, 205 or 304)",
                      "set the header CamelHttpResponseCode, or give the call variableReceive"},
                     message.headers, scope);
    if (!allowed || message.headers.find(kStatusHeader)) return allowed;
  }
  if (const auto* const rows = dynamic_cast<const LazyRows*>(message.stream.get()))
    return rows->check_forwarded();
  if (is_plain_remark(message.body)) return {};
  if (outlives_marshalled_type(exchange)) message.headers.erase("Content-Type");
  const Headers::Entry* const type =
      has_own_type_ ? sent_header(message.headers, "Content-Type") : nullptr;
  if (type && came_by_http(*type)) return {};
  const std::string_view misfit = type_.misfit(exchange);
  if (misfit.empty()) return {};
  return report_stale({kStaleType, "Content-Type", misfit, kCureOfMisfit}, message.headers, scope);
}

}  // namespace drom::http
