// A SlotReader and a model of its owners, against a server with failovers, recoveries, restored
// dumps, lost slots, changed publications and failing streams. In the end each row of the table must
// have been sent, unless an operator has been told of its gap. A bug is planted by hiding a fact
// from the machine.
#include <gtest/gtest.h>

#include <algorithm>
#include <bitset>
#include <vector>

#include "outbox/machine/slot_reader.hpp"
#include "support/dice.hpp"

namespace drom::outbox::slot_sim {
namespace {

using OnGap = SlotReader::OnGap;
using Phase = SlotReader::Phase;
using Action = SlotPlan::Action;

enum class Bug : uint8_t {
  none,
  any_history_trusted,
  only_log_end_checked,
  opening_is_success,
  unchecked_opening,
  read_before_covered,
  publication_trusted,
  late_commits_ignored,
  unstored_confirmed,
  any_session_evicted,
  end
};

constexpr int kStormSteps = 600;
constexpr int kCalmSteps = 200;
constexpr milliseconds kStep{200};
constexpr int kUnreportedStepsMax = 40;

// Its index is its transaction id.
struct Commit {
  enum class Kind : uint8_t {
    row,
    omitted_row,
    undecodable_row,
    row_without_publication,
    publication
  };
  Kind kind = Kind::row;
  size_t id = 0;
  uint64_t lsn = 0;  // 0: it came with a dump
};
using Kind = Commit::Kind;

struct Server {
  ServerHistory history{"1", "1", "1"};
  uint64_t end = 1000;
  std::vector<Commit> commits;
  size_t visible = 0;
  std::optional<SlotState> slot;
  // The owner's tables.
  std::optional<SlotFacts::Checkpoint> checkpoint;
  size_t snapshot = 0;
  bool load_requested = true;
};

class World {
 public:
  World(uint64_t seed, Bug bug)
      : dice_{seed},
        bug_(bug),
        on_gap_(static_cast<OnGap>(seed % 3)),
        harmless_(dice_.chance(15)),
        old_marks_(dice_.chance(25)) {}

  // The first violation; empty if there is none.
  std::string run() {
    begin();
    for (int i = 0; i < kStormSteps + kCalmSteps && violation_.empty(); ++i) {
      calm_ = i >= kStormSteps;
      now_ += kStep;
      ++server_.end;
      if (!calm_ && dice_.chance(25)) commit(Kind::row);
      if (calm_ || dice_.chance(30)) server_.visible = server_.commits.size();
      if (!calm_ && dice_.chance(5)) fault();
      act();
      check_report();
    }
    for (const Commit& one : server_.commits)
      check(one.kind == Kind::publication || settled_[one.id], "a row is lost in silence");
    check(reader_.phase() == Phase::streaming && !reader_.failure(), "it does not recover");
    check(server_.slot && server_.end - server_.slot->confirmed < 10, "the slot retains log");
    return violation_;
  }

 private:
  bool can_poll() const { return on_gap_ == OnGap::poll; }
  bool sometimes(int percent) { return calm_ || dice_.chance(percent); }
  void check(bool good, const char* what) {
    if (!good && violation_.empty()) violation_ = what;
  }
  SlotReader new_reader() const { return SlotReader({on_gap_, {kStep, 2, 5 * kStep}, 1000}); }
  std::string new_name() { return std::to_string(++names_); }
  void commit(Kind kind) { server_.commits.push_back({kind, ids_++, ++server_.end}); }
  void make_slot() { server_.slot = SlotState{.confirmed = ++server_.end}; }

  void fault() {
    unreported_steps_ = 0;
    switch (dice_.between(0, harmless_ ? 5 : 15)) {
      case 0: reader_ = new_reader(); return begin();
      case 1: return begin();
      case 2: connected_ = false; return;
      case 3: backup_ = server_; return;
      case 4: return recover(server_, true);
      case 5:  // the session of a former leader, or of an operator
        if (connected_ || !server_.slot) return;
        server_.slot->active_pid = 7;
        server_.slot->streamed = dice_.chance(50);
        return;
      case 6: return recover(dice_.chance(50) ? server_ : backup_, dice_.chance(40));
      case 7:
      case 8: return restore(dice_.chance(50) ? server_ : backup_);
      case 9: server_.slot.reset(); break;
      case 10: make_slot(); break;
      case 11:
        if (server_.slot) server_.slot->lost = true;
        break;
      case 12: return commit(Kind::undecodable_row);
      case 13: commit(Kind::row_without_publication); return commit(Kind::publication);
      case 14:  // in table capture, the loader sees to a table that has left the publication
        if (!can_poll()) return;
        commit(Kind::publication);
        server_.visible = server_.commits.size();
        commit(Kind::omitted_row);
        commit(Kind::publication);
        server_.visible = server_.commits.size();
        return;
      default:
        if (can_poll()) reader_.retains(2000);
        return;
    }
    connected_ = false;
  }

  // A failover, or a recovery to a point in time.
  void recover(Server copy, bool keeps_slot) {
    server_ = std::move(copy);
    server_.history.timeline = new_name();
    if (!keeps_slot) server_.slot.reset();
    if (!keeps_slot && dice_.chance(50)) make_slot();
    begin();
  }

  // Into the same server, a clone of it, or a new one. The log of those is behind or ahead.
  void restore(Server dump) {
    const int64_t target = dice_.between(0, 2);
    dump.history = {target == 2 ? new_name() : server_.history.system,
                    target == 2 && dice_.chance(50) ? dump.history.table : new_name(), "1"};
    dump.slot = target == 0 ? server_.slot : std::nullopt;
    dump.end = target == 0 ? server_.end
                           : static_cast<uint64_t>(std::max<int64_t>(
                                 1, static_cast<int64_t>(dump.end) + dice_.between(-200, 50)));
    for (Commit& one : dump.commits) one.lsn = 0;
    // A checkpoint with a history must not need the signs of a restore.
    if (dump.checkpoint) dump.checkpoint->looks_restored = old_marks_;
    server_ = std::move(dump);
    commit(Kind::publication);
    if (target != 0 && dice_.chance(70)) make_slot();
    for (int64_t rows = dice_.between(0, 3); rows > 0; --rows) commit(Kind::row);
    server_.visible = server_.commits.size();
    if (dice_.chance(30)) server_.end += 300;
    if (dice_.chance(50)) reader_ = new_reader();
    begin();
  }

  void begin() {
    if (can_poll() && facts().has_other_history()) {
      server_.checkpoint.reset();
      server_.snapshot = 0;
    }
    reader_.begin(now_);
    connected_ = loaded_ = false;
    planned_ = false;
    position_ = server_.checkpoint ? server_.checkpoint->lsn : 0;
    snapshot_ = server_.snapshot;
    unsent_.clear();
    moved_ = false;
    unreported_steps_ = 0;
  }

  void fail(ErrorKind kind) {
    connected_ = false;
    reader_.failed(Error(kind, "failure"), now_);
  }

  void act() {
    if (reader_.must_close()) fail(ErrorKind::rejected);
    if (reader_.polls() && sometimes(50)) poll();
    if (std::exchange(planned_, false))
      open();
    else if (reader_.phase() == Phase::closed)
      look();
    else if (reader_.phase() == Phase::streaming || bug_ == Bug::read_before_covered)
      read();
    if (reader_.phase() == Phase::covering && can_poll()) reader_.switch_over(false);
    if (sometimes(30)) write_checkpoint();
  }

  bool publication_held() const {
    for (size_t i = snapshot_; i < server_.visible; ++i)
      if (server_.commits[i].kind == Kind::publication) return bug_ == Bug::publication_trusted;
    return true;
  }

  SlotFacts facts() const {
    SlotFacts out{server_.slot, server_.checkpoint, server_.history, server_.end};
    out.publication_held = !can_poll() || publication_held();
    if (can_poll() || bug_ == Bug::any_history_trusted || bug_ == Bug::only_log_end_checked) {
      out.history = {};
      if (out.checkpoint) out.checkpoint = SlotFacts::Checkpoint{out.checkpoint->lsn};
    }
    if (bug_ == Bug::any_history_trusted) out.log_end = UINT64_MAX;
    if (bug_ == Bug::any_session_evicted && out.slot) out.slot->streamed = true;
    return out;
  }

  void look() {
    if (now_ < reader_.look_at()) return;
    const SlotPlan plan = reader_.plan(facts());
    check(!harmless_ || plan.gap == SlotGap::none, "a gap is reported where there is none");
    check(plan.action != Action::evict || (server_.slot && server_.slot->streamed),
          "an operator's session is ended");
    if (plan.action == Action::evict || plan.action == Action::wait) {
      if (server_.slot && (plan.action == Action::evict || sometimes(50)))
        server_.slot->active_pid = 0;
      return fail(ErrorKind::transient);
    }
    if (plan.action == Action::stop) return stop(plan);
    if (plan.reloads) {
      server_.checkpoint.reset();
      server_.load_requested = true;
      loaded_ = false;
    }
    if (!sometimes(95)) return begin();  // a crash within the plan
    if (plan.action == Action::create || plan.action == Action::replace) make_slot();
    if (plan.restart_at) {
      position_ = *plan.restart_at;
      moved_ = true;
    }
    planned_ = plan.action == Action::open;
    planned_slot_ = server_.slot;
  }

  // Sooner or later the operator runs the cure, and so accepts the gap.
  void stop(const SlotPlan& plan) {
    fail(ErrorKind::config);
    check(reader_.failure() != nullptr, "it stops in silence");
    if (!sometimes(30)) return;
    if (!server_.slot || plan.unusable) make_slot();
    server_.checkpoint.reset();
    server_.load_requested = true;  // stands for the accepted gap, up to the next checkpoint
    loaded_ = false;
  }

  void open() {
    if (!server_.slot || server_.slot->lost || server_.slot->active_pid != 0 ||
        !reader_.opened(bug_ == Bug::unchecked_opening ? planned_slot_ : server_.slot))
      return fail(ErrorKind::transient);
    connected_ = true;
    cursor_ = server_.slot->confirmed;
    if (bug_ == Bug::opening_is_success) reader_.reached(server_.end, 0);
  }

  void poll() {
    reader_.poll_begins(false);
    for (; snapshot_ < server_.visible; ++snapshot_)
      unsent_.push_back(server_.commits[snapshot_].id);
    reader_.poll_ended();
    reader_.batch_read(snapshot_,
                       bug_ == Bug::late_commits_ignored ? snapshot_ : server_.commits.size());
  }

  void read() {
    if (!connected_ && ends_unseen_) {
      reader_.sender_ended();
      return reader_.read_nothing();
    }
    if (!connected_) return reader_.read_failed(Error(ErrorKind::not_connected, "cut"), now_);
    if (!can_poll() && server_.load_requested && !std::exchange(loaded_, true))
      for (const Commit& one : server_.commits) unsent_.push_back(one.id);
    const auto& commits = server_.commits;
    for (auto at = std::ranges::upper_bound(commits, cursor_, {}, &Commit::lsn);
         at != commits.end(); ++at) {
      if (at->kind == Kind::undecodable_row || at->kind == Kind::row_without_publication) {
        Error error(ErrorKind::data, "cannot decode");
        if (at->kind == Kind::row_without_publication) error.type = kYoungerPublication;
        connected_ = false;
        return reader_.read_failed(error, now_);
      }
      if (at->kind == Kind::row && at->lsn > position_) unsent_.push_back(at->id);
      move_to(at->lsn);
      if (!sometimes(80)) return;
    }
    move_to(server_.end);
    if (!can_poll()) return;
    // The heartbeat.
    if (publication_held())
      snapshot_ = server_.visible;
    else
      reader_.publication_changed();
  }

  void move_to(uint64_t lsn) {
    cursor_ = lsn;
    if (lsn > position_) unreported_steps_ = 0;
    moved_ = moved_ || lsn > position_;
    position_ = std::max(position_, lsn);
    reader_.reached(position_, 0);
    if (bug_ == Bug::unstored_confirmed) confirm(position_);
  }

  void write_checkpoint() {
    for (const size_t id : unsent_) settled_.set(id);
    unsent_.clear();
    server_.snapshot = snapshot_;
    if (std::exchange(loaded_, false)) server_.load_requested = false;
    if (std::exchange(moved_, false))
      server_.checkpoint =
          SlotFacts::Checkpoint{position_, old_marks_ ? ServerHistory() : server_.history};
    if (server_.checkpoint && sometimes(90))
      confirm(server_.checkpoint->lsn);  // else its answer is lost
  }

  void confirm(uint64_t lsn) {
    if (!reader_.stored(lsn) || !connected_ || !server_.slot) return;
    server_.slot->confirmed = std::max(server_.slot->confirmed, lsn);
  }

  // While a row cannot be decoded, the tables are polled or the route says so, until the operator
  // drops the slot.
  void check_report() {
    if (reader_.polls()) unreported_steps_ = 0;
    if (!reader_.failure() && reader_.phase() != Phase::covering) ++unreported_steps_;
    const auto blocks = [this](const Commit& one) {
      return one.kind == Kind::undecodable_row && server_.slot && one.lsn > server_.slot->confirmed;
    };
    if (unreported_steps_ > kUnreportedStepsMax)
      check(std::ranges::none_of(server_.commits, blocks), "the stream stands still in silence");
    if ((reader_.failure() || reader_.polls()) && sometimes(3) &&
        std::ranges::any_of(server_.commits, blocks)) {
      server_.slot.reset();
      connected_ = false;
    }
  }

  Dice dice_;
  Bug bug_;
  OnGap on_gap_;
  bool harmless_;                        // no fault makes a gap
  bool old_marks_;                       // without a history, as 0.3.0 writes them
  bool ends_unseen_ = dice_.chance(30);  // the end of a stream does not reach its reader
  bool calm_ = false;
  SteadyTime now_{};
  Server server_, backup_;
  int names_ = 1;
  size_t ids_ = 0;
  std::bitset<size_t{5} * kStormSteps> settled_;
  std::string violation_;
  int unreported_steps_ = 0;

  // The owner's memory.
  SlotReader reader_ = new_reader();
  std::optional<SlotState> planned_slot_;
  bool planned_ = false, connected_ = false, loaded_ = false, moved_ = false;
  uint64_t cursor_ = 0, position_ = 0;
  size_t snapshot_ = 0;
  std::vector<size_t> unsent_;
};

TEST(SlotSimulation, NoRowIsLostInSilence) {
  for (uint64_t seed = 0; seed < 10'000; ++seed)
    ASSERT_EQ(World(seed, Bug::none).run(), "")
        << "replay it with World(" << seed << ", Bug::none)";
}

TEST(SlotSimulation, FindsEachPlantedBug) {
  for (int bug = 1; bug < static_cast<int>(Bug::end); ++bug) {
    bool found = false;
    for (uint64_t seed = 0; seed < 10'000 && !found; ++seed)
      found = !World(seed, static_cast<Bug>(bug)).run().empty();
    EXPECT_TRUE(found) << "bug " << bug;
  }
}

TEST(SlotSimulation, EachOwnerLosesRowsIfAPositionOfAnyServerIsTrusted) {
  for (uint64_t owner = 0; owner < 3; ++owner) {
    uint64_t seed = owner;
    while (seed < 3000 && World(seed, Bug::any_history_trusted).run() != "a row is lost in silence")
      seed += 3;
    EXPECT_LT(seed, 3000U) << "owner " << owner;
    RecordProperty("seed" + std::to_string(owner), std::to_string(seed));
  }
}

}  // namespace
}  // namespace drom::outbox::slot_sim
