// Begins and ends spans, for the code that runs routes, steps and sends. Event loop thread only.
#pragma once

#include <atomic>
#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

#include "spi/trace_context.hpp"

namespace drom {

// Of all engines. While it is 0, the pipeline looks at no probe.
// lint: allow(global) the one flag that the hot path tests
inline constinit std::atomic<size_t> observers_in_process{0};
inline bool anyone_observes() { return observers_in_process.load(std::memory_order_relaxed) != 0; }

// The endpoint of one computed send.
struct SendTarget {
  std::string uri;  // without secrets
  const SpanDescriber* describer = nullptr;
};

// A place and its current observers. As a describer it speaks for the computed target of the span
// that is ending.
class Probe final : public SpanDescriber {
 public:
  Probe(ObserverBoard& owner, StepPlace& at) : board(owner), place(at) {}

  bool active() const { return active_; }
  void describe(SpanLevel level, const Exchange& exchange, SpanFacts& facts) const override {
    if (target_ && target_->describer) target_->describer->describe(level, exchange, facts);
  }

  ObserverBoard& board;
  StepPlace& place;
  bool owns_unit = false;

 private:
  friend class ObserverBoard;
  friend class OpenSpans;

  std::vector<ObserverBoard::Member> members_;
  bool active_ = false;
  bool traces_ = false;
  const SendTarget* target_ = nullptr;
};

inline bool is_observed(const Probe* probe) {
  return anyone_observes() && probe && probe->active();
}

// The span of one exchange, between its begin and its end.
struct OpenSpan {
  Probe* probe = nullptr;  // null: none, or it has ended
  SteadyTime began{};
  uint64_t epoch = 0;  // observers that came later do not get it
  int attempt = 1;
  TracePtr own{};     // null: it has no ids
  TracePtr parent{};  // null for a root
  TracePtr outer{};   // what the exchange had before
  // The attachments before and after the begin. If nothing has changed them, the end costs nothing.
  std::shared_ptr<const Attachment> list_before{}, list_after{};
};

struct SpanOptions {
  int attempt = 1;
  const SendTarget* target = nullptr;
  std::span<const SpanContext> links{};
  bool stays =
      false;  // the exchange keeps the trace after the end, for the log lines of its source
};

// One span for each exchange, which must keep its position. An exception ends them as cancelled.
// Does nothing unless the probe is observed.
class OpenSpans {
 public:
  OpenSpans(Probe* probe, Batch& batch, Clock& clock, const SpanOptions& options = {})
      : batch_(&batch), clock_(clock), options_(options) {
    if (is_observed(probe)) begin(*probe);
  }
  OpenSpans(Probe* probe, Exchange& exchange, Clock& clock, const SpanOptions& options = {})
      : one_(&exchange), clock_(clock), options_(options) {
    if (is_observed(probe)) begin(*probe);
  }
  // Goes on with a span from take().
  OpenSpans(OpenSpan span, Exchange& exchange, Clock& clock, const SpanOptions& options = {});
  ~OpenSpans() {
    if (!spans_.empty()) abandon();
  }
  OpenSpans(const OpenSpans&) = delete;
  OpenSpans& operator=(const OpenSpans&) = delete;

  std::span<OpenSpan> all() { return spans_; }
  // For an exchange that leaves the batch. Call compact() when the others have moved up.
  OpenSpan take(size_t index);
  void compact();
  // The span of a postponed exchange stays with it, until its step runs again.
  void pause_postponed();
  void end() {
    if (!spans_.empty()) finish(false);
  }
  // After a wait, which can look like a success when it was cancelled.
  void end(const boost::asio::cancellation_state& state) {
    if (!spans_.empty()) finish(state.cancelled() != boost::asio::cancellation_type::none);
  }
  // Ends the paused spans of an exchange whose steps will not run again.
  static void end_paused(Exchange& exchange, Clock& clock);

 private:
  std::span<Exchange> exchanges() const;
  void begin(Probe& probe);
  void give_ids(OpenSpan& span, Exchange& exchange) const;
  void finish(bool cancelled);
  void report(const OpenSpan& open, const Exchange& exchange, Span& span) const;
  void abandon() noexcept;

  Batch* batch_ = nullptr;
  Exchange* one_ = nullptr;
  Clock& clock_;
  SpanOptions options_;
  std::vector<OpenSpan> spans_;
};

// The transaction that the step of `probe` has opened for this exchange did not commit.
void note_rollback(const Probe* probe, Exchange& exchange);

// Runs a step that waits in its span, without the error policy.
async<> run_observed(Step& step, Batch& batch, Scope& scope);
// run_one() for a redelivery.
async<> run_attempt(Step& step, Exchange& exchange, Scope& scope, int attempt);

}  // namespace drom
