#include "spi/deliveries.hpp"

#include <algorithm>

#include "config/uri_text.hpp"
#include "model/attachment.hpp"
#include "spi/capabilities.hpp"
#include "spi/load/call_sites.hpp"

namespace drom {
namespace {

// An attachment. It names its step, so it means nothing to later sends and to called routes.
struct Mark {
  uint64_t step;
  Delivering what;
};

// Over all ways by which a message gets to a place.
struct Ways {
  bool stored = false;  // some come from a store
  bool sole = false;    // all do, with no other send before or after
  bool last = false;    // all do, and then end their message
  bool in_saga = false;
  bool chosen = false;    // some pass a choice
  bool spent = false;     // some have had an effect
  bool followed = false;  // some go on to a step with an effect
  bool operator==(const Ways&) const = default;
};

// Passes the ways from callers to the routes that they call. Facts only turn true, so each call is
// visited a few times, and a cycle of routes proves nothing about itself.
class WayFinder {
 public:
  explicit WayFinder(const RouteGraph& graph) : graph_(graph), of_call_(graph.next_call()) {
    for (size_t i = 0; i < graph.next_call(); ++i) {
      if (graph.calls()[i].producer) ++into_[graph.calls()[i].source].calls;
      open_.push_back(i);
    }
    // A computed call can reach any route.
    for (const RouteGraph::Call& call : graph.calls()) {
      if (call.kind != RouteGraph::Call::Kind::listed) continue;
      for (const auto& [id, route] : graph.routes()) {
        if (!route.is_inline || !(call.source.empty() || call.source == route.source)) continue;
        ++into_[route.source].chosen;
        if (!call.position.fresh || call.caller->is_inline) ++into_[route.source].spent;
      }
    }
    while (!open_.empty()) {
      const size_t call = open_.back();
      open_.pop_back();
      if (graph.calls()[call].producer) update(call);
    }
  }

  Ways to(const RouteGraph::Route& route, const StepPosition& at) {
    Ways out = reads_store(route) || at.block != StepPosition::Block::route
                   ? Ways{true, true, true, at.block == StepPosition::Block::saga}
                   : into_[route.source].ways();
    out.sole = out.sole && at.first && at.last;
    out.last = out.last && at.last;
    out.chosen = (out.chosen && route.is_inline) || at.chosen;
    out.spent = (out.spent && route.is_inline) || !at.fresh;
    out.followed = (out.followed && route.is_inline) || !at.last;
    return out;
  }

 private:
  // Counts the calls to one source, and those for which each fact holds.
  struct Tally {
    size_t calls = 0, stored = 0, sole = 0, last = 0, in_saga = 0, chosen = 0, spent = 0,
           followed = 0;
    Ways ways() const {
      return {stored > 0,
              stored > 0 && sole == calls,
              stored > 0 && last == calls,
              in_saga > 0,
              chosen > 0,
              spent > 0,
              followed > 0};
    }
  };

  void update(size_t index) {
    const RouteGraph::Call& call = graph_.calls()[index];
    const Ways now = to(*call.caller, call.position);
    const Ways was = std::exchange(of_call_[index], now);
    Tally& tally = into_[call.source];
    const Ways before = tally.ways();
    tally.stored += now.stored != was.stored ? 1 : 0;
    tally.sole += now.sole != was.sole ? 1 : 0;
    tally.last += now.last != was.last ? 1 : 0;
    tally.in_saga += now.in_saga != was.in_saga ? 1 : 0;
    tally.chosen += now.chosen != was.chosen ? 1 : 0;
    tally.spent += now.spent != was.spent ? 1 : 0;
    tally.followed += now.followed != was.followed ? 1 : 0;
    if (tally.ways() == before) return;
    for (const RouteGraph::Route* const called : graph_.consumers(call.source))
      for (size_t i = called->calls.begin; i < called->calls.end; ++i) open_.push_back(i);
  }

  const RouteGraph& graph_;
  std::vector<Ways> of_call_;
  std::map<std::string_view, Tally> into_;
  std::vector<size_t> open_;
};

}  // namespace

bool reads_store(const RouteGraph::Route& route) {
  return (route.component && !route.component->message_id_headers.empty()) ||
         (route.endpoint && route.endpoint->traits().stored);
}

void mark_delivery(Exchange& exchange, const Scope& scope, Delivering what) {
  if (attached<Mark>(exchange)) detach<Mark>(exchange);
  attach(exchange,
         std::make_shared<Mark>(Mark{CallSites::step_key(scope.route, scope.step), what}));
}

Delivering delivery_of(const Exchange& exchange, const Scope& scope) {
  const std::shared_ptr<Mark> mark = attached<Mark>(exchange);
  return mark && mark->step == CallSites::step_key(scope.route, scope.step) ? mark->what
                                                                            : Delivering();
}

void Deliveries::add_lookup(BuildContext& context, std::string_view uri) {
  const RouteGraph::Route& route = RouteGraph::current(context);
  if (uri.find("${", question_mark(uri)) != std::string_view::npos)
    of(context).lookups_.insert(CallSites::step_key(route.id, route.step));
}

bool Deliveries::asks_by_query(const Scope& scope) const {
  return lookups_.contains(CallSites::step_key(scope.route, scope.step));
}

Deliveries& Deliveries::of(BuildContext& context) {
  return context.shared<Deliveries>(std::make_shared<Deliveries>);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool Deliveries::only_rewrite(std::span<const StepSpec> steps, const Registry& registry) {
  for (const StepSpec& step : steps) {
    const StepInfo* const info = registry.step(step.name);
    if (!info || !info->traits.pure || !only_rewrite(step.steps, registry)) return false;
    for (const StepSpec& clause : step.clauses)
      if (!only_rewrite(clause.steps, registry)) return false;
  }
  return true;
}

std::shared_ptr<const Delivering> Deliveries::add_send(BuildContext& context, Written written) {
  const RouteGraph::Route& route = RouteGraph::current(context);
  auto result = std::make_shared<Delivering>();
  of(context).sends_.push_back({{&route, route.position}, std::move(written), result});
  return result;
}

std::shared_ptr<const Delivering> Deliveries::add_block(BuildContext& context) {
  const RouteGraph::Route& route = RouteGraph::current(context);
  auto result = std::make_shared<Delivering>();
  of(context).blocks_.push_back({{&route, route.position}, {}, result});
  return result;
}

std::shared_ptr<const SendWay> Deliveries::add_way(BuildContext& context, SendWay own) {
  const RouteGraph::Route& route = RouteGraph::current(context);
  own.written_server = own.written_server || !own.chooses_server;
  own.written_url = !own.chooses_server && !own.chooses_url;
  if (!own.chooses_server) own.step = static_cast<uint32_t>(of(context).ways_.size() + 1);
  auto result = std::make_shared<SendWay>(own);
  of(context).ways_.emplace_back(Place{&route, route.position}, result);
  return result;
}

std::shared_ptr<const SendWay> Deliveries::add_wait(BuildContext& context) {
  StepPosition position = RouteGraph::current(context).position;
  position.fresh = of(context).begins_fresh;
  const At before(context, position);
  return add_way(context, {.chooses_url = true});
}

void Deliveries::finish(BuildContext& context) {
  WayFinder finder(RouteGraph::of(context));
  for (const auto& [place, way] : std::exchange(ways_, {})) {
    const Ways ways = finder.to(*place.route, place.position);
    way->chooses_server = way->chooses_server || ways.chosen;
    way->chooses_url = way->chooses_url || way->chooses_server;
    way->repeats_nothing = !ways.spent;
    chooses_ = chooses_ || way->chooses_url;
  }
  for (const Send& block : blocks_) {
    const Ways ways = finder.to(*block.place.route, block.place.position);
    block.result->ends_message = !ways.in_saga && !ways.followed;
  }
  for (const Send& send : sends_) {
    if (!send.written.asks) continue;
    const Ways ways = finder.to(*send.place.route, send.place.position);
    const Written& written = send.written;
    send.result->carries_body = ways.sole && !written.computed_query;
    // The answer of a saga's action is the input of its next step.
    send.result->ends_message = !ways.in_saga && (ways.last || (ways.stored && written.no_reply));
    if (ways.stored && written.leaves_body && !send.result->carries_body)
      context.diagnostics().warning(
          "E0511", written.where,
          "this URL has a query, so the method is GET: the body of a stored message "
          "is not sent",
          "write httpMethod=POST to send the body, or httpMethod=GET for a look-up");
  }
}

}  // namespace drom
