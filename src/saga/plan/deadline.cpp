#include "saga/plan/deadline.hpp"

#include "base/moment.hpp"
#include "base/text.hpp"
#include "expr/time_guess.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

constexpr const char* kPeriodHint =
    "write a period of the calendar as `deadline: { constant: P1M }`, with `timeZone`";

// As milliseconds, the seconds since 1970 of these years are about three weeks. Whole hours indicate
// such a duration.
Value as_moment_if_seconds(const Value& deadline, WallTime now) {
  constexpr std::chrono::seconds kNear = std::chrono::years(10);
  const int64_t number = deadline.to_int().value_or(0);
  const auto today = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  if (number % 3'600'000 == 0 ||
      number < std::max((today - kNear).count(), int64_t{1'000'000'000}) ||
      number > (today + kNear).count())
    return deadline;
  return WallTime(std::chrono::seconds(number));
}

Result<milliseconds> read(const Value& deadline, const expr::ZonePtr& zone, WallTime now) {
  Result<milliseconds> plain = time_until(as_moment_if_seconds(deadline, now), now);
  const std::string_view text = deadline.letters();
  const bool has_period = text.starts_with('P') || text.find("/P") != kNone;
  if (!zone && !plain && has_period)
    plain.error().hint = "a period of the calendar, such as P1M, needs `timeZone`";
  if (!zone || (!has_period && !expr::is_local_time(text))) return plain;
  const Result<WallTime> moment = expr::calendar_moment(text, now, zone);
  if (!moment) return moment.error();
  return std::chrono::ceil<milliseconds>(*moment - now);
}

}  // namespace

Result<milliseconds> time_left(const Value& deadline, std::optional<milliseconds> timeout,
                               const expr::ZonePtr& zone, WallTime now) {
  const bool missing = deadline.is_null() || deadline == "";
  if (missing && timeout) return *timeout;
  if (missing)
    return Error(ErrorKind::data, "the deadline has no value",
                 "add a `timeout` for the messages that have none");
  Result<milliseconds> left = read(deadline, zone, now);
  if (!left) left.error().what = "the deadline cannot be read: " + left.error().what;
  if (!left) return left;
  return std::clamp(*left, milliseconds(0), timeout.value_or(kDeadlineMax));
}

OptionSpec zone_option() {
  OptionSpec out = option(
      "timeZone", OptionType::text,
      "The zone of `deadline`. With it, that can be a period of the calendar, such as P1M, or a local time.");
  out.example = "Europe/Berlin";
  return out;
}

expr::ZonePtr check_deadline(const StepSpec& spec, const Config& config, BuildContext& context) {
  const OptionText* const written = spec.find("deadline");
  Result<expr::ZonePtr> zone = expr::ZonePtr();
  if (config.has("timeZone")) zone = expr::TimeZone::named(config.text("timeZone"));
  if (zone && *zone && !written)
    zone = Error(ErrorKind::config, "'timeZone' has no effect without a deadline", kPeriodHint);
  if (const std::string_view timeout = spec.text("timeout");
      timeout.starts_with('P') && !parse_duration(timeout))
    zone = Error(ErrorKind::config, "a timeout has a fixed length", kPeriodHint);
  if (!zone) {
    context.diagnostics().error("E0505", config.where("timeZone"), zone.error().what,
                                zone.error().hint);
    return nullptr;
  }
  const ExpressionPtr deadline = config.expression("deadline");
  if (!deadline || deadline->reads() != Reads()) return *zone;
  const Result<Value> value =
      deadline->evaluate(Exchange(), {context.env(), context.route_id(), ""});
  const Result<milliseconds> left =
      value ? time_left(*value, kTimeoutMax, *zone, context.clock().wall()) : milliseconds(0);
  if (!left)
    context.diagnostics().warning(code_of({Guess::unclear_time, "unreadable-deadline"}),
                                  config.where("deadline"), left.error().what, left.error().hint);
  return *zone;
}

bool is_guarded(std::span<const Rule> rules, size_t parent) {
  for (size_t at = parent; at != kNone; at = rules[at].parent)
    if (rules[at].kind != Kind::loop && rules[at].kind != Kind::parallel) return true;
  return std::ranges::any_of(rules, [](const Rule& rule) {
    return rule.kind == Kind::complete || rule.kind == Kind::reject;
  });
}

bool is_known_at_start(const Config& config, const std::set<std::string>& options) {
  const ExpressionPtr deadline = config.expression("deadline");
  if (!deadline) return false;
  const Reads& reads = deadline->reads();
  return !reads.body && reads.variables.empty() && reads.headers.within(options) &&
         reads.properties.within({"SagaInput", "SagaInputHeaders"});
}

}  // namespace drom::saga
