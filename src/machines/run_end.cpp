#include "machines/run_end.hpp"

namespace drom {
namespace {

constexpr std::chrono::seconds kConfirmLimit{60};

bool has_failed(const RunProgress& progress) {
  const RunProgress::Route sum = progress.sum();
  return sum.failed + progress.failed_copies + sum.dead_letters > 0 || !sum.source_error.empty();
}

uint64_t unfinished(const RunProgress::Route& route) {
  return route.received - std::min(route.received, route.done + route.failed);
}

std::string counts_text(const RunProgress::Route& route) {
  std::string out = std::to_string(route.done) + " done";
  if (route.failed > 0) out += ", " + std::to_string(route.failed) + " failed";
  if (route.dead_letters > 0) out += ", " + std::to_string(route.dead_letters) + " to dead letters";
  return out;
}

}  // namespace

RunProgress::Route RunProgress::sum() const {
  Route out;
  for (const auto& [id, route] : routes) {
    out.received += route.received;
    out.done += route.done;
    out.failed += route.failed;
    out.dead_letters += route.dead_letters;
    if (out.source_error.empty()) out.source_error = route.source_error;
  }
  return out;
}

// A failure is no activity, or a message that always fails would keep the run alive. It only puts
// the end off to a moment between two attempts.
bool RunEnd::review(const RunProgress& progress, SteadyTime now) {
  const RunProgress::Route sum = progress.sum();
  if (sum.done != before_.done || progress.awaits_source) active_at_ = now;
  const bool rests = progress.in_flight == 0 && sum.received == before_.received;
  before_ = sum;
  const bool is_idle = limits_.idle.count() > 0 && now - active_at_ >= limits_.idle;
  if (!rests || !(progress.has_taken_all || is_idle)) {
    asked_at_.reset();
  } else if (is_answered(progress, now)) {
    reason_ = progress.has_taken_all ? Reason::messages : Reason::idle;
  }
  if (reason_ == Reason::none && limits_.duration.count() > 0 && now - start_ >= limits_.duration)
    reason_ = Reason::duration;
  return reason_ != Reason::none;
}

// A run that has failed anyway asks nobody.
bool RunEnd::is_answered(const RunProgress& progress, SteadyTime now) {
  if (!progress.has_taken_all) left_ = progress.left;
  if (!left_.empty() || has_failed(progress)) return true;
  if (!asked_at_) {
    asked_at_ = now;
    ++questions_;
  }
  if (progress.question != questions_) return false;
  left_ = progress.undone;
  if (left_.empty() && now - *asked_at_ >= kConfirmLimit) left_ = progress.unconfirmed;
  return !left_.empty() || progress.unconfirmed.empty();
}

// A limit of messages or time leaves the rest of a backlog for the next run on purpose.
bool RunEnd::has_succeeded(const RunProgress& progress) const {
  return reason_ != Reason::none && !has_failed(progress) && left_.empty() &&
         (reason_ == Reason::duration || unfinished(progress.sum()) == 0);
}

std::string RunEnd::short_line(const RunProgress& progress, SteadyTime now) const {
  const auto took = std::chrono::floor<std::chrono::seconds>(now - start_);
  return counts_text(progress.sum()) + " in " + std::to_string(took.count()) + " s";
}

std::string RunEnd::summary(const RunProgress& progress, SteadyTime now) const {
  constexpr const char* kReasons[] = {"it was stopped before its limit",
                                      "it has taken its messages", "its time is up",
                                      "nothing more has come"};
  std::string out = "the run ends, because " + std::string(kReasons[static_cast<size_t>(reason_)]) +
                    ": " + short_line(progress, now);
  for (const auto& [id, route] : progress.routes) {
    out += "; " + id + ": " + counts_text(route);
    if (unfinished(route) > 0) out += ", " + std::to_string(unfinished(route)) + " given back";
    if (!route.source_error.empty()) out += ", cannot read its source: " + route.source_error;
  }
  if (progress.failed_copies > 0)
    out += "; " + std::to_string(progress.failed_copies) +
           " more have failed in copies, groups or handled calls";
  return left_.empty() ? out : out + "; work is left: " + left_;
}

}  // namespace drom
