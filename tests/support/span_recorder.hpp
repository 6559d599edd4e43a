// An observer that keeps all spans and checks that they form trees.
#pragma once

#include <algorithm>
#include <map>

#include "spi/trace/observer.hpp"

namespace drom::testing {

class SpanRecorder final : public Observer {
 public:
  struct Seen {
    std::string route, name;  // "route:orders", "step:to1", "send:mock:out"
    SpanContext context;
    uint64_t parent;
    bool remote_parent;
    std::vector<SpanContext> links;
    int attempt;
    SpanEnd outcome;
    size_t batch;
    std::string body;
    bool has_attachments;
  };

  bool wants(const StepPlace& place) const override { return !only || only(place); }
  bool traces() const override { return needs_ids; }
  void ended(const StepPlace& place, const Exchange& exchange, const Span& span) override {
    const std::string target(span.endpoint.empty() ? place.endpoint : span.endpoint);
    spans.push_back({place.route,
                     place.level == SpanLevel::route  ? "route:" + place.route
                     : place.level == SpanLevel::send ? "send:" + target
                     : place.apart                    ? place.name + ":" + place.id
                                                      : "step:" + place.id,
                     span.context,
                     span.parent,
                     span.remote_parent,
                     {span.links.begin(), span.links.end()},
                     span.attempt,
                     span.outcome,
                     span.batch,
                     std::string(exchange.message.body.raw().substr(0, 40)),
                     exchange.attachments != nullptr});
    if (then) then();
  }

  // A span that never ends shows as the missing parent of those inside it.
  std::string problems() const {
    std::map<uint64_t, const Seen*> by_id;
    std::string out;
    for (const Seen& span : spans)
      if (span.context.id == 0 || !by_id.emplace(span.context.id, &span).second)
        out += span.name + " has no id of its own\n";
    for (const Seen& span : spans) {
      const auto parent = by_id.find(span.parent);
      if (parent != by_id.end() && parent->second->context.trace != span.context.trace)
        out += span.name + " has left the trace of its parent\n";
      if (parent == by_id.end() && span.parent != 0 && span.parent != foreign_parent)
        out += span.name + " in " + span.route + " has a parent that has not ended\n";
    }
    return out;
  }

  // One line for each span, indented below its parent; siblings in the order of their ends.
  // NOLINTNEXTLINE(misc-no-recursion): as deep as the test's routes
  std::string tree(uint64_t parent = 0, size_t depth = 0) const {
    static constexpr std::array kEnds{"", " stopped", " failed", " rolled_back", " cancelled"};
    std::string out;
    for (const Seen& span : spans) {
      if (span.parent != parent) continue;
      out += std::string(depth, ' ') + span.name + kEnds.at(static_cast<size_t>(span.outcome));
      out += (span.attempt > 1 ? " #" + std::to_string(span.attempt) : "") + "\n";
      if (span.context.id != 0) out += tree(span.context.id, depth + 1);
    }
    return out;
  }

  std::vector<Seen> named(std::string_view name) const {
    std::vector<Seen> out = spans;
    std::erase_if(out, [&](const Seen& span) { return span.name != name; });
    return out;
  }

  std::function<bool(const StepPlace&)> only;  // null: all places
  std::function<void()> then;                  // inside of ended()
  bool needs_ids = true;
  uint64_t foreign_parent = 0;  // a span of another process
  std::vector<Seen> spans;
};

}  // namespace drom::testing
