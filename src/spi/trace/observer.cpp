#include "spi/trace/observer.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "spi/trace/probe.hpp"

namespace drom {
namespace {

const StepPlace& route_around(const StepPlace& place) {
  const StepPlace* out = &place;
  while (out->parent) out = out->parent;
  return *out;
}

}  // namespace

ObserverBoard& ObserverBoard::of(Lifetime& engine) {
  return engine.shared<ObserverBoard>(std::make_shared<ObserverBoard>);
}

ObserverBoard::ObserverBoard() = default;

ObserverBoard::~ObserverBoard() { observers_in_process -= members_.size(); }

void ObserverBoard::add(Observer& observer) {
  if (std::ranges::count(members_, &observer, &Member::observer) > 0) return;
  Member member{.observer = &observer, .since = ++epoch_, .traces = observer.traces()};
  const auto has_slot = [&](const Member& other) {
    return other.traces && other.slot == member.slot;
  };
  while (member.slot + 1 < Trace::kSlots && std::ranges::any_of(members_, has_slot)) ++member.slot;
  if (member.traces && !ids_) ids_.emplace(entropy_seed());
  members_.push_back(member);
  ++observers_in_process;
  traces_ = traces_ || member.traces;
  for (size_t i = 0; i < offered_; ++i) offer(*probes_[i], member);
}

// An entry is emptied and not erased, because the observer can be leaving inside of ended().
void ObserverBoard::remove(Observer& observer) {
  const auto is_it = [&](const Member& member) { return member.observer == &observer; };
  observers_in_process -= std::erase_if(members_, is_it);
  traces_ = std::ranges::any_of(members_, &Member::traces);
  for (const std::unique_ptr<Probe>& probe : probes_) {
    std::ranges::replace_if(probe->members_, is_it, Member());
    probe->active_ = std::ranges::any_of(probe->members_, &Member::observer);
    probe->traces_ = std::ranges::any_of(probe->members_, &Member::traces);
  }
}

void ObserverBoard::offer(Probe& probe, const Member& member) {
  const StepPlace& place = probe.place;
  const Observer& observer = *member.observer;
  if (!observer.wants(place) && (!place.apart || !observer.wants(route_around(place)))) return;
  const auto free = std::ranges::find(probe.members_, nullptr, &Member::observer);
  (free == probe.members_.end() ? probe.members_.emplace_back() : *free) = member;
  probe.active_ = true;
  probe.traces_ = probe.traces_ || member.traces;
}

Probe& ObserverBoard::add_place(StepPlace place) {
  place.index = places_.size();
  return *probes_.emplace_back(
      std::make_unique<Probe>(*this, places_.emplace_back(std::move(place))));
}

void ObserverBoard::offer_places() {
  for (; offered_ < probes_.size(); ++offered_)
    for (const Member& member : members_) offer(*probes_[offered_], member);
}

// The distance changes only when the wall clock is set, so that a child lies within its parent.
nanoseconds ObserverBoard::wall_ahead(WallTime wall, SteadyTime steady) {
  const nanoseconds ahead = wall.time_since_epoch() - steady.time_since_epoch();
  if (std::chrono::abs(ahead - wall_ahead_) > milliseconds(50)) wall_ahead_ = ahead;
  return wall_ahead_;
}

std::string to_hex(const TraceId& trace) {
  return to_hex(std::string_view(reinterpret_cast<const char*>(trace.data()), trace.size()));
}

}  // namespace drom
