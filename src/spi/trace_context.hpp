// The trace that an exchange is in, and its W3C form in messages. Event loop thread only.
#pragma once

#include <optional>

#include "spi/trace/observer.hpp"

namespace drom {

inline constexpr std::string_view kTraceparent = "traceparent", kTracestate = "tracestate";

// nullopt for a text that breaks a rule of W3C Trace Context.
std::optional<SpanContext> parse_traceparent(std::string_view text);
std::string to_traceparent(const SpanContext& context);
// The list without empty members, shortened to 512 bytes; empty if it breaks a rule.
std::string checked_tracestate(std::string_view text);
// The context in the headers. A request parameter of that name is none.
std::optional<SpanContext> context_in(const Headers& headers);

// An immutable, lasting attachment: the innermost span. An exchange has at most one.
struct Trace {
  static constexpr size_t kSlots = 4;  // further tracing observers share the last one

  SpanContext context;
  uint64_t carried = 0;  // the span that a message names: the nearest of a route or a send
  uint64_t remote = 0;   // the parent that came with the message
  std::array<uint64_t, kSlots> nearest{};  // for each observer, the innermost span that it gets
  TraceId in_header{};                     // another trace that the message named on arrival
  std::shared_ptr<const std::string> state{};
  const StepPlace* place = nullptr;  // null: no span of this process yet
  int attempt = 1;  // of the innermost step that is repeated in this route, for its sends
};
using TracePtr = std::shared_ptr<const Trace>;

TracePtr trace_of(const Exchange& exchange);
void set_trace(Exchange& exchange, TracePtr trace);  // null removes it
TracePtr remote_trace(const SpanContext& parent, std::string_view state);
TracePtr trace_in(const Headers& headers);  // null: none, or a bad one

// The sends from here on belong to this attempt. Returns the trace as it was.
TracePtr note_attempt(Exchange& exchange, int attempt);

// The trace as one text for a store, and back. Empty and null stand for none.
std::string stored_trace(const Exchange& exchange);
TracePtr restored_trace(std::string_view stored);

// True while the headers hold the context that a CarriedTrace has put there.
bool carries_trace(const Exchange& exchange);

// The spans of the members of a group. An attachment of the merged exchange.
struct GroupLinks {
  static constexpr size_t kMax = 1000;
  std::vector<SpanContext> members;

  void add(const Exchange& member);
  // Also gives the exchange the trace of the first member, if the merge has lost it.
  void put_on(Exchange& merged);
  static std::vector<SpanContext> take_from(Exchange& merged);
};

// Puts the trace of an exchange into its headers for the time of a send. A context of another trace
// that a step has set stays.
class CarriedTrace {
 public:
  explicit CarriedTrace(Exchange& exchange);
  // Leaves what a reply has brought.
  void restore(Exchange& exchange);

 private:
  struct Change {
    std::string value;  // empty: the header was removed
    std::vector<Headers::Entry> before;
    bool made = false;

    void make(Headers& headers, std::string_view name, std::string text);
    void undo(Headers& headers, std::string_view name);
  };
  Change parent_, state_;
};

// `log_about(exchange, log)->warn(...)` gives the line the ids of the exchange's span.
class TracedLog {
 public:
  TracedLog(const Exchange& exchange, Log& log) : log_(log) {
    if (exchange.attachments) enter(trace_of(exchange));
  }
  TracedLog(TracePtr trace, Log& log) : log_(log) { enter(std::move(trace)); }
  ~TracedLog() {
    if (trace_) leave();
  }
  TracedLog(const TracedLog&) = delete;
  TracedLog& operator=(const TracedLog&) = delete;

  Log* operator->() const { return &log_; }
  Log& operator*() const { return log_; }
  // For implementations of Log. Null if the line that this thread writes is in no trace.
  static const SpanContext* current();

 private:
  void enter(TracePtr trace);
  void leave();

  Log& log_;
  TracePtr trace_;
  const SpanContext* outer_ = nullptr;
};
inline TracedLog log_about(const Exchange& exchange, Log& log) { return {exchange, log}; }
inline TracedLog log_about(TracePtr trace, Log& log) { return {std::move(trace), log}; }

}  // namespace drom
