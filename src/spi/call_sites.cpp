#include "spi/call_sites.hpp"

#include <algorithm>

#include "spi/call_id.hpp"
#include "spi/forwarding.hpp"

namespace drom {

// FNV-1a, between two rounds of the finalizer of SplitMix64.
uint64_t call_hash(uint64_t seed, std::string_view text) {
  const auto mix = [](uint64_t x) {
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
    x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
    return x ^ (x >> 31);
  };
  uint64_t out = mix(seed + 0x9e3779b97f4a7c15);
  for (const char c : text) out = (out ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return mix(out + text.size());
}

std::string call_digest(std::string_view head, std::string_view tail) {
  std::string out;
  for (const uint64_t seed : {1U, 2U}) {
    const uint64_t half = call_hash(call_hash(seed, head), tail);
    for (int shift = 60; shift >= 0; shift -= 4) out += "0123456789abcdef"[(half >> shift) & 15];
  }
  return out;
}

uint64_t header_key(std::string_view name) {
  std::string lower(name);
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + ('a' - 'A'));
  return call_hash(0, lower);
}

CallSites::Uncertain::~Uncertain() {
  for (size_t i = begin_; i < sites_.next(); ++i)
    if (sites_.sends_[i].uncertain_end == 0) sites_.sends_[i].uncertain_end = sites_.next();
}

CallSites& CallSites::of(BuildContext& context) {
  return context.shared<CallSites>(std::make_shared<CallSites>);
}

uint64_t CallSites::step_key(std::string_view route, std::string_view step) {
  return call_hash(call_hash(0, route), step);
}

void CallSites::begin_route(const std::string& id, const Endpoint* source, bool is_inline) {
  routes_.push_back(
      {id, source ? source->source() : "", source ? source->uri() : "", is_inline, next(), next()});
  alias_.clear();
}

void CallSites::begin_body() { routes_.back().body = next(); }

void CallSites::begin_step(const std::string& id) {
  if (routes_.empty()) return;
  const Earlier earlier{{routes_.back().body, next()}, excluded_};
  steps_[step_key(routes_.back().id, id)] = earlier;
  if (!alias_.empty()) steps_[step_key(alias_, id)] = earlier;
}

void CallSites::add_send(Producer& producer, const Endpoint& endpoint) {
  sends_.push_back({&producer, endpoint.source()});
  add_block(producer, next() - 1);
}

void CallSites::add_computed_send() { sends_.push_back({nullptr, {}}); }

void CallSites::add_header(std::string_view name) {
  if (!routes_.empty()) routes_.back().headers.insert(header_key(name));
}

CallSites::Range CallSites::range_of(size_t route) const {
  return {routes_[route].begin, route + 1 < routes_.size() ? routes_[route + 1].begin : next()};
}

// NOLINTNEXTLINE(misc-no-recursion): each send is visited twice at most
void CallSites::follow(size_t send, bool all, Reach& out, Visited& visited) const {
  if (!visited.emplace(send, all).second) return;
  const Send& one = sends_[send];
  if (!one.producer) {
    out.computed = true;
    return;
  }
  if (const auto* const receiver = interface_of<Receiver>(*one.producer)) {
    if (!all) return;
    out.message_ids = out.message_ids || receiver->traits_.message_ids;
    out.third_party = out.third_party || receiver->traits_.third_party;
    out.targets.insert(receiver->endpoint_);
    if (!receiver->traits_.service.empty()) out.targets.insert(receiver->service_);
    if (!receiver->traits_.stores || !receiver->traits_.message_ids || out.ends_at_stores) return;
  }
  for (size_t route = 0; route < routes_.size(); ++route) {
    if (routes_[route].source != one.source) continue;
    const Range range = range_of(route);
    // A route behind a queue runs beside its sender.
    for (size_t i = all ? range.begin : routes_[route].body; i < range.end; ++i)
      follow(i, all || !routes_[route].is_inline || sends_[i].uncertain_end > 0, out, visited);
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

CallSites::Reach CallSites::of_route(const std::string& id) const {
  const auto route = std::ranges::find(routes_, id, &Route::id);
  return route == routes_.end() ? Reach()
                                : reach(range_of(static_cast<size_t>(route - routes_.begin())));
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
  for (size_t route = 0; route < routes_.size(); ++route) {
    const std::string& uri = routes_[route].uri;
    if (uri.substr(0, uri.find('?')) != queue) continue;
    read = true;
    out.merge(reach(range_of(route)).targets);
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
    const auto holds = [i](Range other) { return other.begin <= i && i < other.end; };
    if (std::ranges::any_of(steps_[step_key].excluded, holds)) continue;
    const size_t end = sends_[i].uncertain_end;
    follow(i, end > 0 && end <= earlier.end, out, visited);
  }
  return at->second = std::move(out.targets);
}

bool CallSites::sets_header(uint64_t endpoint, std::string_view name) {
  if (headers_.empty()) {
    std::set<uint64_t>& computed = headers_[0];
    for (size_t route = 0; route < routes_.size(); ++route) {
      const std::set<uint64_t>& names = routes_[route].headers;
      const Reach reached = reach(range_of(route), true);
      if (reached.computed) computed.insert(names.begin(), names.end());
      for (const uint64_t target : reached.targets)
        headers_[target].insert(names.begin(), names.end());
    }
  }
  const auto written = headers_.find(endpoint);
  return (written != headers_.end() ? written->second : headers_[0]).contains(header_key(name));
}

}  // namespace drom
