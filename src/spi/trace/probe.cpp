#include "spi/trace/probe.hpp"

#include <cstring>

#include "model/attachment.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/attachments/recall.hpp"

namespace drom {
namespace {

struct RolledBack {};

// The spans of the nested steps in which an exchange is postponed or late, the outermost last.
struct PausedSpans {
  std::vector<OpenSpan> spans;
};

uint64_t span_id(Rng& ids) {
  const uint64_t id = ids.next();
  return id == 0 ? 1 : id;
}

TraceId trace_id(Rng& ids) {
  const std::array<uint64_t, 2> words{span_id(ids), span_id(ids)};
  TraceId out{};
  std::memcpy(out.data(), words.data(), out.size());
  return out;
}

void enter_span(OpenSpan& span, Exchange& exchange) {
  span.list_before = exchange.attachments;
  set_trace(exchange, span.own);
  span.list_after = exchange.attachments;
}

void leave_span(OpenSpan& span, Exchange& exchange) {
  if (!span.own) return;
  if (span.list_after && exchange.attachments == span.list_after) {
    exchange.attachments = std::move(span.list_before);
  } else {
    set_trace(exchange, span.outer);
  }
  span.list_before = span.list_after = nullptr;
}

bool take_rollback(Exchange& exchange) {
  if (!attached<RolledBack>(exchange)) return false;
  detach<RolledBack>(exchange);
  return true;
}

void pause_span(OpenSpan span, Exchange& exchange) {
  leave_span(span, exchange);
  if (!attached<PausedSpans>(exchange)) attach(exchange, std::make_shared<PausedSpans>());
  attached<PausedSpans>(exchange)->spans.push_back(std::move(span));
}

bool resume_span(const Probe& probe, OpenSpan& span, Exchange& exchange) {
  const std::shared_ptr<PausedSpans> paused = attached<PausedSpans>(exchange);
  if (!paused || paused->spans.empty() || paused->spans.back().probe != &probe) return false;
  span = std::move(paused->spans.back());
  paused->spans.pop_back();
  if (paused->spans.empty()) detach<PausedSpans>(exchange);
  if (span.own) enter_span(span, exchange);
  return true;
}

SpanEnd span_outcome(const Exchange& exchange) {
  if (!exchange.failed()) return exchange.running() ? SpanEnd::ok : SpanEnd::stopped;
  // A moved-from exchange has no error.
  const bool cancelled = !exchange.error || exchange.error->kind == ErrorKind::cancelled ||
                         Recall::reason_for(exchange);
  return cancelled ? SpanEnd::cancelled : SpanEnd::failed;
}

}  // namespace

OpenSpans::OpenSpans(OpenSpan span, Exchange& exchange, Clock& clock, const SpanOptions& options)
    : one_(&exchange), clock_(clock), options_(options) {
  if (span.probe) spans_.push_back(std::move(span));
}

std::span<Exchange> OpenSpans::exchanges() const {
  return batch_ ? std::span<Exchange>(*batch_) : std::span<Exchange>(one_, 1);
}

void OpenSpans::begin(Probe& probe) {
  const SteadyTime now = clock_.steady();
  spans_.reserve(exchanges().size());
  for (Exchange& exchange : exchanges()) {
    OpenSpan& span = spans_.emplace_back();
    if ((plain_turn.resumes || is_late(exchange)) && resume_span(probe, span, exchange)) continue;
    if (probe.owns_unit) take_rollback(exchange);
    span.probe = &probe;
    span.began = now;
    span.epoch = probe.board.epoch_;
    span.attempt = options_.attempt;
    if (probe.traces_) give_ids(span, exchange);
  }
}

void OpenSpans::give_ids(OpenSpan& span, Exchange& exchange) const {
  const Probe& probe = *span.probe;
  const StepPlace& place = probe.place;
  ObserverBoard& board = probe.board;
  span.outer = trace_of(exchange);
  // A group begins a trace of its own if its members are in several.
  const bool fresh = std::ranges::any_of(options_.links, [&](const SpanContext& member) {
    return !span.outer || member.trace != span.outer->context.trace;
  });
  if (!fresh) span.parent = span.outer ? span.outer : trace_in(exchange.message.headers);
  const auto own = std::make_shared<Trace>(span.parent ? *span.parent : Trace());
  if (!span.parent) own->context.trace = trace_id(*board.ids_);
  if (!own->place)
    own->context.sampled =
        board.sampler(own->context.trace, span.parent ? &span.parent->context : nullptr);
  if (place.apart || (!own->place && span.outer))
    own->in_header = context_in(exchange.message.headers).value_or(SpanContext()).trace;
  if (place.level == SpanLevel::send) span.attempt = own->attempt;
  if (place.level != SpanLevel::step || place.apart) own->attempt = 1;
  const uint64_t id = own->context.id = span_id(*board.ids_);
  if (place.level != SpanLevel::step || place.apart || own->carried == 0) own->carried = id;
  for (const ObserverBoard::Member& member : probe.members_)
    if (member.observer && member.traces) own->nearest[member.slot] = id;
  own->place = &place;
  span.own = own;
  enter_span(span, exchange);
}

OpenSpan OpenSpans::take(size_t index) {
  return index < spans_.size() ? std::exchange(spans_[index], OpenSpan()) : OpenSpan();
}

void OpenSpans::compact() {
  std::erase_if(spans_, [](const OpenSpan& span) { return !span.probe; });
}

void OpenSpans::pause_postponed() {
  for (size_t i = 0; i < spans_.size(); ++i) {
    Exchange& exchange = exchanges()[i];
    if (is_postponed(exchange)) pause_span(take(i), exchange);
  }
}

void OpenSpans::end_paused(Exchange& exchange, Clock& clock) {
  const std::shared_ptr<PausedSpans> paused = attached<PausedSpans>(exchange);
  if (!paused) return;
  detach<PausedSpans>(exchange);
  if (!anyone_observes()) return;
  for (OpenSpan& span : std::exchange(paused->spans, {}))
    OpenSpans(std::move(span), exchange, clock, {.stays = true}).end();
}

void OpenSpans::finish(bool cancelled) {
  std::vector<OpenSpan> spans = std::exchange(spans_, {});
  const SteadyTime now = clock_.steady();
  const std::span<Exchange> all = exchanges();
  std::optional<nanoseconds> wall_ahead;
  std::optional<Exchange> lost;  // a cancelled step need not give its exchanges back
  for (size_t i = 0; i < spans.size(); ++i) {
    OpenSpan& open = spans[i];
    if (!open.probe) continue;
    Exchange& exchange = all.size() == spans.size() ? all[i] : lost.emplace();
    if (!cancelled && is_late(exchange)) {
      pause_span(std::move(open), exchange);
      continue;
    }
    if (!wall_ahead) wall_ahead = open.probe->board.wall_ahead(clock_.wall(), now);
    Span span{.context = open.own ? open.own->context : SpanContext(),
              .links = options_.links,
              .took = now - open.began,
              .batch = spans.size(),
              .attempt = open.attempt,
              .outcome = cancelled ? SpanEnd::cancelled : span_outcome(exchange),
              .error = exchange.error.get()};
    span.began += open.began.time_since_epoch() + *wall_ahead;
    if (open.probe->owns_unit && take_rollback(exchange)) span.outcome = SpanEnd::rolled_back;
    if (options_.target) span.endpoint = options_.target->uri;
    report(open, exchange, span);
    if (!options_.stays) leave_span(open, exchange);
  }
}

void OpenSpans::report(const OpenSpan& open, const Exchange& exchange, Span& span) const {
  Probe& probe = *open.probe;
  probe.target_ = options_.target;
  // NOLINTNEXTLINE(modernize-loop-convert): an observer can add another one
  for (size_t i = 0; i < probe.members_.size(); ++i) {
    const ObserverBoard::Member member = probe.members_[i];
    if (!member.observer || member.since > open.epoch) continue;
    span.parent = member.traces && open.parent ? open.parent->nearest[member.slot] : 0;
    span.remote_parent = span.parent != 0 && span.parent == open.parent->remote;
    member.observer->ended(probe.place, exchange, span);
  }
  probe.target_ = nullptr;
}

// Without an exception the frame is destroyed with its event loop, and the board can be gone.
void OpenSpans::abandon() noexcept {
  if (std::uncaught_exceptions() == 0) return;
  try {
    finish(true);
  } catch (...) {  // NOLINT(bugprone-empty-catch): the first exception goes on
  }
}

void note_rollback(const Probe* probe, Exchange& exchange) {
  if (is_observed(probe)) attach(exchange, std::make_shared<RolledBack>());
}

}  // namespace drom
