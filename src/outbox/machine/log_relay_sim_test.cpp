// Runs the log relay machine against a model of the log and of the claim table behind it, with
// several relays that die, freeze, lose answers, and targets that fail, on virtual time from a
// seed. At the end: nothing lost, every key in order, no duplicate without a crash or a freeze.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>

#include "outbox/machine/log_relay.hpp"
#include "support/dice.hpp"

namespace drom {
namespace {

using std::chrono::seconds;

struct Model {
  std::vector<std::string> log;  // the key of row id - 1
  std::string owner;
  int64_t token = 0;
  SteadyTime expires{};
  uint64_t serial = 0;
  uint64_t position = 0;  // rows up to here are done or held
  struct Held {
    int64_t id;
    std::string key;
    SteadyTime due;
    bool sent = false;
  };
  std::vector<Held> held;

  bool has_unsent(const std::string& key) const {
    return std::ranges::any_of(held, [&](const Held& h) { return !h.sent && h.key == key; });
  }
};

struct Process {
  std::string owner;
  std::unique_ptr<LogRelay> relay;
  uint64_t read_up_to = 0;
  int64_t token = 0;
  std::optional<std::pair<SteadyTime, decltype(LogEffects::trip)>> trip;
  SteadyTime asked{};
  SteadyTime wake_at{};
  bool ready = false;
  std::map<std::string, std::deque<LogHandOut>> queues;
  std::map<std::string, SteadyTime> busy_until;
  SteadyTime frozen_until{};
  std::vector<std::pair<relay::Settled, int64_t>> reports;  // each with a row that is retried, or 0
};

class LogSimulation {
 public:
  explicit LogSimulation(uint64_t seed, LogPolicy policy = {}) : dice_{seed}, policy_(policy) {}

  void run() {
    policy_.room = static_cast<size_t>(dice_.between(8, 200));
    policy_.read_max = static_cast<size_t>(dice_.between(4, 64));
    policy_.checkpoint_max = static_cast<size_t>(dice_.between(1, 64));
    policy_.ask_max = static_cast<size_t>(dice_.between(1, 8));
    policy_.attempts_max = 0;
    policy_.lease = milliseconds(dice_.between(500, 3000));
    policy_.retry.initial = milliseconds(30);
    policy_.pause.maximum = milliseconds(500);
    if (dice_.chance(50)) policy_.window = {.base = 3, .max = 12};
    if (policy_.room % 2 == 0) policy_.window.bytes_max = 4 * policy_.room;
    hold_all_limit_ = static_cast<size_t>(dice_.between(1, 12));
    calm_ = dice_.chance(25);
    denied_keys_ = dice_.chance(50);
    for (int i = static_cast<int>(dice_.between(1, 3)); i > 0; --i) start();
    const SteadyTime chaos_ends = now_ + seconds(8);
    const SteadyTime end = now_ + seconds(120);
    while (now_ < end) {
      const bool chaos = now_ < chaos_ends && !calm_;
      failing_ = now_ < chaos_ends;
      if (now_ < chaos_ends) write();
      down_ = chaos && (down_ ? !dice_.chance(10) : dice_.chance(2));
      denies_ = failing_ && (denies_ ? !dice_.chance(1) : dice_.chance(1));
      if (chaos) hurt();
      for (size_t i = 0; i < processes_.size(); ++i) turn(*processes_[i], chaos);
      work_held();
      now_ += milliseconds(dice_.between(1, 15));
      if (now_ > chaos_ends && all_done()) break;
    }
    check();
  }

 private:
  void start() {
    auto p = std::make_unique<Process>();
    p->owner = "relay" + std::to_string(++names_);
    p->relay = std::make_unique<LogRelay>(policy_);
    p->wake_at = now_;
    processes_.push_back(std::move(p));
  }
  void write() {
    for (int64_t i = dice_.between(0, 4); i > 0; --i) {
      const int64_t key = dice_.between(0, 9);
      model_.log.push_back(key ? "k" + std::to_string(key) : "");
    }
  }
  void hurt() {
    if (dice_.chance(1) && !processes_.empty()) {
      processes_.erase(processes_.begin() +
                       dice_.between(0, static_cast<int64_t>(processes_.size()) - 1));
      start();
    }
    if (dice_.chance(1) && !processes_.empty())
      processes_[static_cast<size_t>(dice_.between(0, static_cast<int64_t>(processes_.size()) - 1))]
          ->frozen_until = now_ + milliseconds(dice_.between(100, 5000));
  }
  void step(Process& p, LogEvent event) {
    LogEffects out = p.relay->step(std::move(event), now_);
    p.wake_at = out.wake_at;
    p.ready = out.ready;
    if (!std::holds_alternative<std::monostate>(out.trip)) {
      ASSERT_FALSE(p.trip);
      p.trip.emplace(now_ + milliseconds(dice_.between(1, 30)), std::move(out.trip));
      p.asked = now_;
    }
    if (!p.trip && !out.finished) {
      EXPECT_GT(out.wake_at, now_) << "the shell would spin";
    }
    for (LogHandOut& row : out.rows) {
      const std::string queue =
          row.row.key.empty() ? "#" + std::to_string(row.row.id) : row.row.key;
      p.queues[queue].push_back(std::move(row));
    }
  }
  void turn(Process& p, bool chaos) {
    if (now_ < p.frozen_until) return;
    if (p.trip && p.trip->first <= now_) {
      auto trip = std::move(p.trip->second);
      p.trip.reset();
      const bool applied = !chaos || !dice_.chance(4);
      const bool heard = applied && (!chaos || !dice_.chance(4));
      perform(p, trip, applied, heard);
    }
    if (p.wake_at <= now_) step(p, relay::Tick());
    policy_.in_log_order ? deliver_overlapping(p) : deliver(p);
    // As the shell does: it asks again only when it is told that there is something.
    if (!p.ready) return;
    size_t before = 0;
    for (const auto& [name, queue] : p.queues) before += queue.size();
    step(p, relay::Take{static_cast<size_t>(dice_.between(1, 16))});
    size_t after = 0;
    for (const auto& [name, queue] : p.queues) after += queue.size();
    EXPECT_TRUE(after > before || !p.ready) << "ready, but nothing to take: the shell would spin";
  }
  void perform(Process& p, decltype(LogEffects::trip)& trip, bool applied, bool heard) {
    if (const auto* lease = std::get_if<LogLease>(&trip)) {
      logs::LeaseAnswer answer;
      answer.asked = p.asked;
      if (applied && (model_.owner == p.owner || model_.expires <= now_)) {
        if (model_.owner != p.owner) ++model_.token;
        model_.owner = p.owner;
        model_.expires = now_ + policy_.lease;
      }
      answer.ok = heard;
      if (heard && model_.owner == p.owner) {
        answer.token = model_.token;
        if (model_.token != p.token) p.read_up_to = model_.position;
        p.token = model_.token;
        answer.serial = model_.serial;
        if (lease->load) list_held(answer.held_keys, answer.hold_all);
      }
      step(p, std::move(answer));
      return;
    }
    auto* data = std::get_if<LogTrip>(&trip);
    ASSERT_TRUE(data);
    logs::TripAnswer answer;
    const bool mine = model_.owner == p.owner && model_.token == data->token;
    if (applied && mine) apply(*data, answer, p);
    answer.ok = heard && mine;
    answer.fenced = heard && !mine;
    if (!answer.ok) {
      answer.read = logs::Rows();
    } else if (!answer.read.rows.empty()) {
      p.read_up_to = static_cast<uint64_t>(answer.read.rows.back().id);
    }
    step(p, std::move(answer));
  }
  void list_held(std::vector<std::string>& keys, bool& all) {
    std::set<std::string> names;
    for (const Model::Held& h : model_.held)
      if (!h.sent && !h.key.empty()) names.insert(h.key);
    all = names.size() > hold_all_limit_;
    for (const std::string& name : names)
      if (keys.size() < hold_all_limit_) keys.push_back(name);
  }
  void apply(const LogTrip& trip, logs::TripAnswer& answer, const Process& p) {
    if (trip.serial) {
      EXPECT_EQ(trip.serial, model_.serial + 1);
      model_.serial = trip.serial;
      const uint64_t before = model_.position;
      if (trip.position.is_set()) {
        EXPECT_GE(trip.position.minor, model_.position);
        model_.position = trip.position.minor;
      }
      // A row is put on hold by the one checkpoint that passes it; all others that it passes are
      // done.
      std::set<int64_t> holds;
      for (const Hold& hold : trip.holds) {
        EXPECT_TRUE(holds.insert(hold.id).second) << "row " << hold.id << " held twice";
        EXPECT_GT(static_cast<uint64_t>(hold.id), before) << "held again";
        EXPECT_LE(static_cast<uint64_t>(hold.id), model_.position) << "held too early";
        EXPECT_EQ(hold.to, FailedMark::To::retry) << "row " << hold.id << " given up";
        model_.held.push_back({hold.id, hold.key, now_ + hold.delay});
      }
      for (uint64_t id = before + 1; id <= model_.position; ++id) {
        const auto row = static_cast<int64_t>(id);
        EXPECT_TRUE(holds.contains(row) || count_.contains(row)) << "row " << id << " passed over";
      }
    }
    for (const std::string& key : trip.ask)
      if (!model_.has_unsent(key)) answer.free_keys.push_back(key);
    if (trip.reload) list_held(answer.held_keys, answer.hold_all);
    for (uint64_t id = p.read_up_to + 1; id <= model_.log.size(); ++id) {
      if (answer.read.rows.size() >= trip.read) break;
      LogRow row;
      row.position = {1, id};
      row.id = static_cast<int64_t>(id);
      row.key = model_.log[id - 1];
      row.columns.emplace_back(std::string(id % 16, 'x'));
      answer.read.rows.push_back(std::move(row));
    }
  }
  // What the engine does with a key: one at a time, the later ones released after a failure.
  void deliver(Process& p) {
    relay::SettledAll all;
    for (auto& [name, queue] : p.queues) {
      if (queue.empty() || p.busy_until[name] > now_) continue;
      if (!dice_.chance(50)) continue;
      p.busy_until[name] = now_ + milliseconds(dice_.between(0, 20));
      const LogHandOut row = std::move(queue.front());
      queue.pop_front();
      relay::Settled s;
      s.id = static_cast<int64_t>(row.seq);
      const bool denied = denies(row.row.key);
      const bool fails = down_ || denied || (failing_ && dice_.chance(10));
      s.fate = fails ? relay::Fate::failed : relay::Fate::done;
      s.kind = down_ ? ErrorKind::not_connected : denied ? ErrorKind::denied : ErrorKind::transient;
      if (!fails) seen(row.row.id);
      all.rows.push_back(s);
      if (!fails) continue;
      for (const LogHandOut& later : queue) {
        relay::Settled released;
        released.id = static_cast<int64_t>(later.seq);
        all.rows.push_back(released);
      }
      queue.clear();
    }
    step(p, std::move(all));
  }
  // A broker's client: rows leave without waiting, each can fail alone or succeed at a later try, and
  // the reports come in any order.
  void deliver_overlapping(Process& p) {
    for (const auto& [name, queue] : std::exchange(p.queues, {}))
      for (const LogHandOut& row : queue) {
        auto& [s, retried] = p.reports.emplace_back();
        s.id = static_cast<int64_t>(row.seq);
        const bool fails = down_ || (failing_ && dice_.chance(3));
        s.fate = fails ? relay::Fate::failed : relay::Fate::done;
        s.kind = down_ || dice_.chance(50) ? ErrorKind::not_connected : ErrorKind::transient;
        if (!fails && dice_.chance(5)) retried = row.row.id;
        if (!fails && retried == 0) seen(row.row.id);
      }
    while (!p.reports.empty() && dice_.chance(90)) {
      std::swap(p.reports.back(),
                p.reports[static_cast<size_t>(dice_.between(0, std::ssize(p.reports) - 1))]);
      const auto [s, retried] = p.reports.back();
      p.reports.pop_back();
      if (retried != 0) {
        seen(retried);
        step(p, logs::Retried{static_cast<uint64_t>(s.id)});
      }
      step(p, relay::SettledAll{{s}});
    }
  }
  // Everything, or what goes to a target of its own, until it is mended.
  bool denies(const std::string& key) const {
    return failing_ && (denies_ || (denied_keys_ && (key == "k1" || key == "k2")));
  }
  void work_held() {
    std::set<std::string> waiting;
    for (Model::Held& h : model_.held) {
      if (h.sent || (!h.key.empty() && waiting.contains(h.key))) continue;
      if (h.due <= now_ && !down_ && !denies(h.key) && dice_.chance(20)) {
        h.sent = true;
        seen(h.id);
        continue;
      }
      waiting.insert(h.key);
    }
  }
  void seen(int64_t id) {
    ++count_[id];
    if (count_[id] > 1 && !policy_.in_log_order) return;
    const std::string& key = model_.log[static_cast<size_t>(id) - 1];
    if (key.empty()) return;
    EXPECT_TRUE(policy_.in_log_order || id > last_[key]) << "key " << key;
    last_[key] = id;
  }
  bool all_done() const {
    return count_.size() == model_.log.size() && model_.position == model_.log.size() &&
           std::ranges::all_of(model_.held, [](const Model::Held& h) { return h.sent; });
  }
  void check() {
    EXPECT_EQ(count_.size(), model_.log.size()) << "rows lost or stuck";
    EXPECT_EQ(model_.position, model_.log.size());
    if (!calm_) return;
    for (const auto& [key, id] : last_)
      EXPECT_EQ(std::count(model_.log.begin() + id, model_.log.end(), key), 0)
          << "key " << key << " ends with an old row";
    if (policy_.in_log_order) return;
    for (const auto& [id, count] : count_) EXPECT_EQ(count, 1) << "row " << id;
  }

  Dice dice_;
  LogPolicy policy_;
  Model model_;
  std::vector<std::unique_ptr<Process>> processes_;
  std::map<int64_t, int> count_;
  std::map<std::string, int64_t> last_;
  SteadyTime now_{seconds(1000)};
  size_t hold_all_limit_ = 0;
  int names_ = 0;
  bool calm_ = false;
  bool down_ = false;
  bool failing_ = false;
  bool denies_ = false;
  bool denied_keys_ = false;
};

TEST(LogRelaySimulation, NothingIsLostAndKeysKeepTheirOrder) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    LogSimulation simulation(seed);
    simulation.run();
    if (HasFailure()) break;
  }
}

TEST(LogRelaySimulation, InLogOrderEachKeyEndsWithItsLatestRow) {
  LogPolicy policy;
  policy.in_log_order = true;
  for (uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    LogSimulation(seed, policy).run();
  }
}

}  // namespace
}  // namespace drom
