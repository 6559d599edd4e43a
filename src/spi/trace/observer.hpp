// How spans, history, step figures and the live tap see messages pass. Each shard has its own
// ObserverBoard. Event loop thread only.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "drom/spi/build_context.hpp"

namespace drom {

using TraceId = std::array<uint8_t, 16>;

struct SpanContext {
  TraceId trace{};
  uint64_t id = 0;
  bool sampled = true;
};

enum class SpanLevel : uint8_t {
  route,  // an exchange, from a source or a call into the route, to its end
  step,   // each attempt
  send,   // to an endpoint; also after a commit, from an outbox and to a dead letter channel
};

enum class SpanKind : uint8_t { internal = 1, server, client, producer, consumer };  // as in OTLP

struct SpanFacts {
  std::string name;
  SpanKind kind = SpanKind::internal;
  Object attributes{};  // by OpenTelemetry's conventions; without secrets
};

// What the spans of an endpoint are called, at the levels route and send.
class SpanDescriber {
 public:
  virtual ~SpanDescriber() = default;
  virtual void describe(SpanLevel level, const Exchange& exchange, SpanFacts& facts) const = 0;
};

// Where a span happens. It lives as long as the engine.
struct StepPlace {
  SpanLevel level = SpanLevel::step;
  size_t index = 0;  // in ObserverBoard::places(); equal on all shards
  std::string route{};
  std::string id{};        // of the step; empty for a route
  std::string name{};      // the kind of step: "to", "choice"
  std::string label{};     // a short summary for people: a URI or an expression, without secrets
  std::string endpoint{};  // route: its source; send: its target. Without secrets
  Location where{};
  const StepPlace* parent = nullptr;  // the enclosing step; the route for one at its top
  std::string branch{};               // of the parent, if it has several: "when ${x}", "otherwise"
  const SpanDescriber* describer = nullptr;
  std::vector<std::string> calls{};  // step and send: the routes that consume its written targets
  // A step whose exchange begins there: a complete group, a call of a saga. An observer of the
  // route gets its spans too.
  bool apart = false;
  StepTraits traits{};
  bool uncompensated = false;  // an action or block of a saga that would not be undone
  bool in_round = false;       // a call in a loop of a saga
  bool calls_route = false;    // send: as in ComponentInfo
};

enum class SpanEnd : uint8_t {
  ok,
  stopped,  // ended early without a failure: filtered, a duplicate, a handled error
  failed,
  rolled_back,  // a step that owns a transaction, which did not commit
  cancelled,    // a timeout or the shutdown
};

struct Span {
  SpanContext context;
  uint64_t parent = 0;  // the nearest enclosing span that this observer gets, or the remote one
  bool remote_parent = false;
  std::span<const SpanContext> links{};  // the members of a group
  std::chrono::time_point<std::chrono::system_clock, std::chrono::nanoseconds> began{};
  std::chrono::nanoseconds took{0};
  size_t batch = 1;  // so many exchanges shared `took`
  int attempt = 1;
  SpanEnd outcome = SpanEnd::ok;
  const Error* error = nullptr;
  std::string_view endpoint{};  // a computed target, without secrets
};

// Never waits, and never changes or fails an exchange.
class Observer {
 public:
  virtual ~Observer() = default;
  // Asked when observers or places change, not for each message.
  virtual bool wants(const StepPlace& place) const = 0;
  // False for one that needs no ids: then spans have none, and no message gets a `traceparent`.
  virtual bool traces() const { return true; }
  // Once for each exchange, also if the trace is not sampled. The arguments live during the call.
  virtual void ended(const StepPlace& place, const Exchange& exchange, const Span& span) = 0;
};

class ObserverBoard {
 public:
  static ObserverBoard& of(Lifetime& engine);
  ObserverBoard();
  ~ObserverBoard();
  ObserverBoard(const ObserverBoard&) = delete;
  ObserverBoard& operator=(const ObserverBoard&) = delete;

  // At any time, also inside of ended(). The observer outlives its membership, and gets the spans
  // that begin and end in it.
  void add(Observer& observer);
  void remove(Observer& observer);
  bool traces() const { return traces_; }  // an observer needs ids
  // In the order of the route files: a parent before its children, error handlers before the
  // route's steps. The sends of beans come first, and have neither a route nor a parent.
  const std::deque<StepPlace>& places() const { return places_; }

  // Decides for a trace whose root is here (`parent` is null), or that arrives with a message.
  std::function<bool(const TraceId& trace, const SpanContext* parent)> sampler =
      [](const TraceId&, const SpanContext* parent) { return !parent || parent->sampled; };

  // For places.hpp. Observers are asked about a place when it is complete.
  Probe& add_place(StepPlace place);
  void offer_places();

 private:
  friend class Probe;
  friend class OpenSpans;
  struct Member {
    Observer* observer = nullptr;
    uint64_t since = 0;  // the epoch that it has begun
    size_t slot = 0;     // in Trace::nearest
    bool traces = false;
  };

  static void offer(Probe& probe, const Member& member);
  nanoseconds wall_ahead(WallTime wall, SteadyTime steady);

  std::vector<Member> members_;
  std::deque<StepPlace> places_;
  std::vector<std::unique_ptr<Probe>> probes_;
  size_t offered_ = 0;
  uint64_t epoch_ = 0;
  bool traces_ = false;
  std::optional<Rng> ids_;  // not that of the routes, whose seeded results must not change
  nanoseconds wall_ahead_{0};
};

std::string to_hex(const TraceId& trace);

}  // namespace drom
