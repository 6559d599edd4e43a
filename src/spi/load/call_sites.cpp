#include "spi/load/call_sites.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "spi/call_id.hpp"
#include "spi/forwarding.hpp"

namespace drom {
namespace {

// FNV-1a, between two rounds of the finalizer of SplitMix64.
class Hash {
 public:
  explicit Hash(uint64_t seed) : state_(mix(seed + 0x9e3779b97f4a7c15)) {}
  void add(char c) { state_ = (state_ ^ static_cast<unsigned char>(c)) * 0x100000001b3; }
  uint64_t end(size_t size) const { return mix(state_ + size); }

 private:
  static uint64_t mix(uint64_t x) {
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
    x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
    return x ^ (x >> 31);
  }
  uint64_t state_;
};

}  // namespace

uint64_t call_hash(uint64_t seed, std::string_view text) {
  Hash hash(seed);
  for (const char c : text) hash.add(c);
  return hash.end(text.size());
}

// Each step of a hash waits for the one before, so two in one loop take hardly longer than one.
std::string call_digest(std::string_view head, std::string_view tail) {
  uint64_t high = 1, low = 2;
  for (const std::string_view text : {head, tail}) {
    Hash first(high), second(low);
    for (const char c : text) {
      first.add(c);
      second.add(c);
    }
    high = first.end(text.size());
    low = second.end(text.size());
  }
  return hex_number(high) + hex_number(low);
}

uint64_t header_key(std::string_view name) { return call_hash(0, ascii_lower(name)); }

CallSites::Uncertain::~Uncertain() {
  for (RouteGraph::Call& call : sites_.graph_.calls().subspan(begin_))
    if (call.uncertain_end == 0) call.uncertain_end = sites_.next();
}

CallSites& CallSites::of(BuildContext& context) {
  RouteGraph& graph = RouteGraph::of(context);
  return context.shared<CallSites>([&] { return std::make_shared<CallSites>(graph); });
}

uint64_t CallSites::step_key(std::string_view route, std::string_view step) {
  return call_hash(call_hash(0, route), step);
}

void CallSites::begin_step(const RouteGraph::Route& route) {
  const Earlier earlier{{route.body, next()}, excluded_};
  steps_[step_key(route.id, route.step)] = earlier;
  if (!route.alias.empty()) steps_[step_key(route.alias, route.step)] = earlier;
}

void CallSites::add_header(std::string_view route, std::string_view name) {
  set_headers_[std::string(route)].insert(header_key(name));
}

// NOLINTNEXTLINE(misc-no-recursion): each send is visited twice at most
void CallSites::follow(size_t send, bool all, Reach& out, Visited& visited) const {
  if (!visited.emplace(send, all).second) return;
  const RouteGraph::Call& one = graph_.calls()[send];
  if (one.kind == RouteGraph::Call::Kind::computed) out.computed = true;
  if (!one.producer) return;
  if (const auto* const receiver = interface_of<Receiver>(*one.producer)) {
    if (!all) return;
    out.targets.insert(receiver->endpoint_);
    if (!receiver->traits_.service.empty()) out.targets.insert(receiver->service_);
    if (!receiver->traits_.stores || !receiver->traits_.message_ids || out.ends_at_stores) return;
  }
  for (const RouteGraph::Route* const route : graph_.consumers(one.source)) {
    // A route behind a queue runs beside its sender.
    for (size_t i = all ? route->calls.begin : route->body; i < route->calls.end; ++i)
      follow(i, all || !route->is_inline || graph_.calls()[i].uncertain_end > 0, out, visited);
  }
}

CallSites::Reach CallSites::reach(Range range, bool ends_at_stores) const {
  Reach out;
  out.ends_at_stores = ends_at_stores;
  Visited visited;
  for (size_t i = range.begin; i < range.end; ++i) follow(i, true, out, visited);
  if (out.computed) out.targets.insert({kAnyEndpoint, kAnyService});
  return out;
}

CallSites::Receivers CallSites::of_route(const std::string& id) {
  constexpr unsigned kAny = 1, kMessageIds = 2, kThirdParty = 4, kOutbox = 8, kWrittenOutbox = 16;
  const auto receiver_of = [this](size_t send) {
    Producer* const producer = graph_.calls()[send].producer;
    return producer ? interface_of<Receiver>(*producer) : nullptr;
  };
  const auto own = [&](const RouteGraph::Route& route) {
    unsigned out = 0;
    for (size_t i = route.calls.begin; i < route.calls.end; ++i) {
      if (graph_.calls()[i].kind == RouteGraph::Call::Kind::computed)
        out |= kAny | kMessageIds | kThirdParty | kOutbox;
      if (const auto* const receiver = receiver_of(i))
        out |=
            kAny | (receiver->traits_.message_ids ? kMessageIds : 0) |
            (receiver->traits_.third_party ? kThirdParty : 0) |
            (receiver->traits_.stores && !receiver->traits_.message_ids ? kOutbox | kWrittenOutbox
                                                                        : 0);
    }
    return out;
  };
  const auto passes = [&](size_t send, const RouteGraph::Route&) {
    const auto* const receiver = receiver_of(send);
    return receiver ? receiver->traits_.stores && receiver->traits_.message_ids
                    : graph_.calls()[send].producer != nullptr;
  };
  if (receivers_.empty()) receivers_ = graph_.pass_to_callers(own, passes);
  const unsigned bits = receivers_.at(&graph_.routes().at(id));
  return {(bits & kAny) != 0, (bits & kMessageIds) != 0, (bits & kThirdParty) != 0,
          (bits & kOutbox) != 0, (bits & kWrittenOutbox) != 0};
}

const CallSites::Targets& CallSites::of_block(const AsyncProcessor* block) {
  const auto [at, is_new] = of_block_.try_emplace(block);
  if (!is_new) return at->second;
  const auto range = blocks_.find(block);
  at->second =
      range == blocks_.end() ? Targets{kAnyEndpoint, kAnyService} : reach(range->second).targets;
  return at->second;
}

const CallSites::Targets& CallSites::behind(const std::string& queue) {
  const auto [at, is_new] = behind_.try_emplace(queue);
  Targets& out = at->second;
  if (!is_new) return out;
  bool read = false;
  for (const auto& [id, route] : graph_.routes()) {
    if (route.uri.substr(0, route.uri.find('?')) != queue) continue;
    read = true;
    out.merge(reach(route.calls).targets);
  }
  // The readers of two queues in another program can call the same receiver.
  if (!read) out = {endpoint_target("another program"), service_target("another program")};
  out.insert(service_target(queue));
  return out;
}

const CallSites::Targets& CallSites::before(uint64_t step_key) {
  const auto [at, is_new] = before_.try_emplace(step_key);
  if (!is_new) return at->second;
  const Range earlier = steps_[step_key].sends;
  Reach out;
  Visited visited;
  for (size_t i = earlier.begin; i < earlier.end; ++i) {
    const auto holds = [i](Range other) { return other.contains(i); };
    if (std::ranges::any_of(steps_[step_key].excluded, holds)) continue;
    const size_t end = graph_.calls()[i].uncertain_end;
    follow(i, end > 0 && end <= earlier.end, out, visited);
  }
  return at->second = std::move(out.targets);
}

bool CallSites::any_sets_header(std::string_view name) const {
  const uint64_t key = header_key(name);
  return std::ranges::any_of(set_headers_,
                             [key](const auto& route) { return route.second.contains(key); });
}

bool CallSites::sets_header(uint64_t endpoint, std::string_view name) {
  if (headers_.empty()) {
    std::set<uint64_t>& computed = headers_[0];
    for (const auto& [id, route] : graph_.routes()) {
      const std::set<uint64_t>& names = set_headers_[id];
      const Reach reached = reach(route.calls, true);
      if (reached.computed) computed.insert(names.begin(), names.end());
      for (const uint64_t target : reached.targets)
        headers_[target].insert(names.begin(), names.end());
    }
  }
  const auto written = headers_.find(endpoint);
  return (written != headers_.end() ? written->second : headers_[0]).contains(header_key(name));
}

}  // namespace drom
