#include "outbox/relay/relay_news.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "spi/trace_context.hpp"

namespace drom::outbox {
namespace {

constexpr size_t kReasonsMax = 64;
constexpr size_t kCodeMax = 3;  // of a status, which is no id
constexpr milliseconds kSayAgain = std::chrono::minutes(10);
constexpr milliseconds kUsualPause{2000};  // needs no explanation
constexpr std::string_view kRetryAfter = "; Retry-After asks for ";

// Errors that differ only in numbers and ids count as one reason.
std::string without_ids(std::string_view reason) {
  const auto in_word = [](char c) { return is_letter_or_digit(c, "-"); };
  std::string out, word;
  for (size_t i = 0; i <= reason.size(); ++i) {
    if (i < reason.size() && in_word(reason[i])) {
      word += reason[i];
      continue;
    }
    if (word.size() <= kCodeMax || word.find_first_of("0123456789") == std::string::npos)
      out += word;
    word.clear();
    if (i < reason.size()) out += reason[i];
  }
  return out;
}

}  // namespace

std::string retry_after_note(milliseconds asked, milliseconds max, WallTime now) {
  if (asked <= kUsualPause) return {};
  std::string out = std::string(kRetryAfter) + to_string(asked);
  if (asked > max) out += ", maxDelay allows " + to_string(max);
  return out + ": until " + to_iso8601(now + std::min(asked, max));
}

bool RelayNews::is_new(const std::string& text) {
  const std::string reason = without_ids(std::string_view(text).substr(0, text.find(kRetryAfter)));
  const SteadyTime now = clock_.steady();
  while (!told_.empty() && told_.front().second + kSayAgain <= now) told_.pop_front();
  if (std::ranges::any_of(told_, [&](const auto& told) { return told.first == reason; }))
    return false;
  if (told_.size() == kReasonsMax) told_.pop_front();
  told_.emplace_back(reason, now);
  return true;
}

void RelayNews::note_trace(int64_t row, const Exchange& exchange) {
  constexpr size_t kTracesMax = 4096;  // a failure need not be stored
  TracePtr trace = trace_of(exchange);
  if (!trace) return;
  if (traces_.size() >= kTracesMax) traces_.erase(traces_.begin());
  traces_[row] = std::move(trace);
}

void RelayNews::failed(const FailedMark& row) {
  const auto noted = traces_.extract(row.id);
  const TracedLog traced(noted ? noted.mapped() : nullptr, log_);
  const bool waits = row.to == FailedMark::To::retry;
  const bool tried = row.attempts > 0;  // else it has expired, perhaps with a thousand others
  if ((waits || !tried) && !is_new(row.error)) return;
  std::string text = row.event.empty() ? "row " + std::to_string(row.id) : "event " + row.event;
  if (!row.key.empty()) text += " of key '" + row.key + "'";
  text += waits ? " waits" : row.to == FailedMark::To::dead ? " is dead" : " is parked";
  if (!waits && tried)
    text +=
        " after " + std::to_string(row.attempts) + (row.attempts == 1 ? " attempt" : " attempts");
  text += ": " + row.error;

  if (waits || !tried)
    log_.warn(uri_, text);
  else
    log_.error(uri_, text + "; `drom dlq list` shows it, `drom dlq retry ID` sends it again");
}

void RelayNews::settled(const relay::SettledAll& rows) {
  sent_ = false;
  for (const relay::Settled& row : rows.rows) {
    sent_ = sent_ || row.fate == relay::Fate::done;
    if (row.fate == relay::Fate::failed && row.kind != ErrorKind::cancelled) failure_ = row.error;
  }
}

void RelayNews::went_on(bool paused) {
  if (paused && !failure_.empty()) stalled_ = true;
  if (paused || !sent_) return;
  if (stall_told_) log_.info(uri_, "events are sent again");
  stalled_ = stall_told_ = false;
  failure_.clear();
}

void RelayNews::hangs(std::string reason) {
  if (!stalled_) failure_ = std::move(reason);
  stalled_ = true;
}

void RelayNews::due(uint64_t events) {
  if (!stalled_ || stall_told_ || events == 0) return;
  log_.warn(uri_, "nothing is sent, " + std::to_string(events) +
                      (events == 1 ? " event waits: " : " events wait: ") + failure_);
  stall_told_ = true;
}

}  // namespace drom::outbox
