// The messages of a source that wait for a destination (Verdict::awaits). The source gives each a
// long delay, so that it is not read again and again, and brings it forward when call() names it:
// one at a time as probes during an outage, and all when the destination works. The delay covers
// what the room forgets, as in a restart. Pure.
#pragma once

#include <list>
#include <memory>
#include <unordered_map>
#include <vector>

#include "machines/destination.hpp"

namespace drom {

// A broker's source fetches up to so many messages more while some wait for their destination.
inline constexpr size_t kFetchedPastMax = 2000;

// A Ticket has what the source needs to bring a message forward.
template <class Id, class Ticket = Id>
class WaitingRoom {
 public:
  static constexpr size_t kSeats = 50'000;

  size_t size() const { return seats_.size(); }
  // The delay of a message that begins to wait. It grows with the time that others have waited.
  milliseconds delay(const Destination& destination, SteadyTime now) const {
    const auto line = line_of_.find(&destination);
    const auto waited = line == line_of_.end() ? nanoseconds(0) : now - line->second->since;
    const auto own = std::clamp<nanoseconds>(2 * waited, kDelayMin, kDelayMax);
    return std::chrono::ceil<milliseconds>(std::max(now + own, destination.watch.paused_until()) -
                                           now);
  }

  void add(std::shared_ptr<Destination> destination, Id id, Ticket ticket, SteadyTime now) {
    remove(id);
    if (seats_.size() >= kSeats) make_room(*destination);
    if (seats_.size() >= kSeats) return;
    auto [at, is_new] = line_of_.try_emplace(destination.get());
    if (is_new) at->second = lines_.insert(lines_.end(), Line{std::move(destination), now, {}});
    Line& line = *at->second;
    line.waiting.emplace_back(id, std::move(ticket));
    seats_.emplace(std::move(id), Seat{&line, std::prev(line.waiting.end())});
    next_call_ = std::min(next_call_, now + kCallEvery);
  }
  // The message has come by itself, or is gone.
  void remove(const Id& id) {
    if (const auto seat = seats_.extract(id)) seat.mapped().line->waiting.erase(seat.mapped().at);
  }

  SteadyTime next_call() const { return next_call_; }
  // The messages that should come now. They leave the room.
  std::vector<Ticket> call(SteadyTime now) {
    std::vector<Ticket> out;
    if (now < next_call_) return out;
    next_call_ = SteadyTime::max();
    size_t probes = 0;
    std::list<Line> served;
    for (auto at = lines_.begin(); at != lines_.end();) {
      const auto line = at++;
      Destination& destination = *line->destination;
      if (line->waiting.empty()) {
        line_of_.erase(&destination);
        lines_.erase(line);
        continue;
      }
      next_call_ =
          std::min(next_call_, std::max(now + kCallEvery, destination.watch.paused_until()));
      if (destination.down() && probes >= kProbesPerCall) continue;
      const size_t count = destination.invite(line->waiting.size(), now);
      if (count == 0) continue;
      if (destination.down()) ++probes;
      for (size_t i = 0; i < count; ++i) {
        seats_.erase(line->waiting.front().first);
        out.push_back(std::move(line->waiting.front().second));
        line->waiting.pop_front();
      }
      served.splice(served.end(), lines_, line);
    }
    lines_.splice(lines_.end(), served);
    return out;
  }

 private:
  static constexpr milliseconds kDelayMin{5000};
  static constexpr milliseconds kDelayMax = std::chrono::minutes(5);
  static constexpr milliseconds kCallEvery{50};
  static constexpr size_t kProbesPerCall = 5;  // with more destinations down, they take turns
  static constexpr size_t kFairLine = 100;

  using Waiting = std::list<std::pair<Id, Ticket>>;
  struct Line {
    std::shared_ptr<Destination> destination;
    SteadyTime since;
    Waiting waiting;
  };
  struct Seat {
    Line* line;
    typename Waiting::iterator at;
  };

  // One long line must not leave the other destinations without probes.
  void make_room(const Destination& destination) {
    const auto own = line_of_.find(&destination);
    if (own != line_of_.end() && own->second->waiting.size() >= kFairLine) return;
    const auto longer = [](const Line& line) { return line.waiting.size() > kFairLine; };
    if (const auto line = std::ranges::find_if(lines_, longer); line != lines_.end())
      remove(Id(line->waiting.back().first));
  }

  std::list<Line> lines_;
  std::unordered_map<const Destination*, typename std::list<Line>::iterator> line_of_;
  std::unordered_map<Id, Seat> seats_;
  SteadyTime next_call_ = SteadyTime::max();
};

}  // namespace drom
