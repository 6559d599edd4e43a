#include "durable/dispatcher.hpp"

#include <set>

#include "base/refusal.hpp"
#include "durable/delivery.hpp"
#include "support/engine_fixture.hpp"

namespace drom::durable {
namespace {

using namespace std::chrono_literals;
using Fate = Settlement::Fate;

// The key of a row is the first letter of its id, if that is a capital.
class FakeQueue final : public DeliveryQueue {
 public:
  struct Row {
    Delivery delivery;
    SteadyTime due{};
    int seq = 0;
    bool owned = false, tried = false;
    int64_t noted = 1;
  };
  explicit FakeQueue(Clock& clock) : clock_(clock) {}

  void add(const std::string& id) {
    Delivery& one = rows.emplace_back().delivery;
    one.id = id;
    one.key = id[0] <= 'Z' ? id.substr(0, 1) : id;
    rows.back().due = clock_.steady();
    rows.back().seq = ++last_seq_;
  }
  async<Result<Taken>> take(size_t max) override { co_return find(max, false); }
  async<Result<Taken>> take_untried(size_t max) override { co_return find(max, true); }
  async<Result<void>> note_crashes(std::vector<CrashCount> counts) override {
    for (const CrashCount& one : counts) row(one.id)->noted = one.crashes;
    co_return Result<void>();
  }
  async<Result<void>> settle(std::vector<Settlement> settlements) override {
    for (const Settlement& one : settlements) {
      ++statements;
      held.erase(one.id);
      const auto at = row(one.id);
      at->owned = false;
      if (one.fate == Fate::retry) {
        at->delivery.failures = one.failures;
        at->due = clock_.steady() + one.delay;
        at->tried = true;
      }
      if (one.fate == Fate::dead) dead += one.id + " ";
      if (one.fate == Fate::dead || one.fate == Fate::confirmed) rows.erase(at);
    }
    co_return Result<void>();
  }

  std::list<Row> rows;
  std::set<std::string> held;  // by the running process
  std::string dead;
  int statements = 0;

 private:
  std::list<Row>::iterator row(const std::string& id) {
    return std::ranges::find(rows, id, [](const Row& one) { return one.delivery.id; });
  }
  Taken find(size_t max, bool untried) {
    ++statements;
    std::set<std::string> blocked;
    std::vector<Row*> due;
    for (Row& one : rows) {
      if (held.contains(one.delivery.id) || one.due > clock_.steady() || (one.tried && untried))
        blocked.insert(one.delivery.key);
      if (!blocked.contains(one.delivery.key)) due.push_back(&one);
      if (one.tried) blocked.insert(one.delivery.key);
    }
    std::ranges::sort(due, {}, [](const Row* one) { return std::pair(one->due, one->seq); });
    due.resize(std::min(max, due.size()));
    Taken out;
    for (Row* const one : due) {
      out.deliveries.emplace_back(one->delivery).crashes = one->owned ? one->noted : 0;
      one->owned = true;
      held.insert(one->delivery.id);
    }
    return out;
  }

  Clock& clock_;
  int last_seq_ = 0;
};

class Dispatching : public testing::EngineTest {
 protected:
  Dispatching() { restart(); }

  void restart() {
    queue.held.clear();
    dispatcher.emplace(queue, Recovery{.interval = 300ms, .redeliveries_max = 1}, turn.emplace(),
                       engine.context().shard(), true);
  }
  template <class T>
  static async<> keep(async<T> work, std::optional<T>& out) {
    out = co_await std::move(work);
  }
  template <class T>
  T await(async<T> work) {
    std::optional<T> out;
    engine.run_now(keep(std::move(work), out));
    return std::move(out).value();
  }
  void fill(int count) {
    for (int i = 0; i < count; ++i) queue.add("m" + std::to_string(i));
  }
  // Takes once, and runs what it gets. A delivery whose id ends with `!` kills the process.
  bool round() {
    const Result<Taken> taken = await(dispatcher->take(64));
    std::set<std::string> undone;
    for (const Delivery& one : taken->deliveries) {
      Settlement end{.id = one.id};
      if (kills_the_process(one)) {
        end = set_aside(one);
      } else if (dispatcher->may_start(one.id) && !undone.contains(one.key)) {
        ++calls;
        if (one.id.ends_with('!')) {
          restart();
          return true;
        }
        const std::optional<Error> error = target(one.id);
        end = error ? dispatcher->failed(one, *error) : dispatcher->succeeded(one);
        if (!error) done += one.id + " ";
      }
      if (end.fate != Fate::confirmed) undone.insert(one.key);
      dispatcher->ended(std::move(end));
    }
    EXPECT_TRUE(await(dispatcher->flush()));
    return !taken->deliveries.empty();
  }
  void run_for(milliseconds time) {
    for (const SteadyTime end = engine.clock().steady() + time; engine.clock().steady() < end;)
      pass(round() ? 1ms : 250ms);
  }
  void fail_all(const Error& error) {
    target = [error](const std::string&) { return error; };
  }
  void recover() {
    target = [](const std::string&) { return std::nullopt; };
  }

  FakeQueue queue{engine.clock()};
  std::optional<CrashGate> turn;  // of the process
  std::optional<Dispatcher> dispatcher;
  std::function<std::optional<Error>(const std::string&)> target = [](const std::string&) {
    return std::nullopt;
  };
  int calls = 0;
  std::string done;
};

Error answer(uint16_t status) {
  Error out(ErrorKind::transient, "answered " + std::to_string(status));
  out.status = status;
  if (status == 500) out.blame = Blame::suspect;
  return out;
}

TEST_F(Dispatching, AnOutageCostsNoMessageAndFewStatements) {
  for (const auto& [error, statements_max] :
       {std::pair(answer(503), 100), std::pair(answer(429), 100), std::pair(answer(500), 100),
        std::pair(Error(ErrorKind::not_connected, "refused"), 100),
        std::pair(refusal(kBreakerOpen, "open"), 700)}) {
    SCOPED_TRACE(error.what);
    fill(500);
    fail_all(error);
    run_for(30s);
    queue.statements = 0;
    run_for(60s);
    EXPECT_LE(queue.statements, statements_max);
    recover();
    run_for(5s);
    EXPECT_EQ(queue.dead, "");
    ASSERT_EQ(queue.rows.size(), 0U);
  }
}

TEST_F(Dispatching, HonoursRetryAfterAlsoForWhatWasTaken) {
  Error busy = answer(503);
  busy.retry_after = 60s;
  fill(20);
  fail_all(busy);
  run_for(59s);
  EXPECT_LE(calls, 2);
  recover();
  run_for(3s);
  EXPECT_EQ(queue.rows.size(), 0U);
}

TEST_F(Dispatching, GivesUpOneBadMessageAndKeepsTheOrderOfItsKey) {
  for (const char* const id : {"A1", "A2", "A3", "b"}) queue.add(id);
  target = [](const std::string& id) {
    return id == "A1" ? std::optional(answer(500)) : std::nullopt;
  };
  run_for(5s);
  EXPECT_EQ(queue.dead, "A1 ");
  EXPECT_EQ(done, "b A2 A3 ");
}

TEST_F(Dispatching, ANewMessageDoesNotWaitBehindThoseForADeadDestination) {
  fill(50);
  target = [](const std::string& id) {
    return id == "new" ? std::nullopt : std::optional(Error(ErrorKind::not_connected, "refused"));
  };
  run_for(30s);
  queue.add("new");
  run_for(5s);
  EXPECT_EQ(done, "new ");
}

TEST_F(Dispatching, SetsAsideOnlyTheMessageThatKillsTheProcess) {
  for (const char* const id : {"A1!", "A2", "A3", "b"}) queue.add(id);
  run_for(20s);
  EXPECT_EQ(queue.dead, "A1! ");
  EXPECT_EQ(done, "b A2 A3 ");
  EXPECT_EQ(calls, kCrashesToSetAside + 3);
}

TEST_F(Dispatching, AProcessThatKeepsDyingForAnotherReasonSetsNothingAside) {
  fill(3);
  for (int life = 0; life < 30; ++life) {
    for (int i = 0; i < 4; ++i) {
      ASSERT_TRUE(await(dispatcher->take(64)));
      pass(200ms);
    }
    restart();
  }
  run_for(10s);
  EXPECT_EQ(queue.dead, "");
  EXPECT_EQ(queue.rows.size(), 0U);
}

TEST_F(Dispatching, ASuspectWaitsForThatOfAnotherSourceWhileOthersRun) {
  queue.add("suspect");
  queue.rows.back().owned = true;
  queue.rows.back().noted = kCrashesToRunAlone;
  CrashGate::Held other = turn->admit(0, SteadyTime()).turn;
  run_for(5s);
  queue.add("new");
  run_for(5s);
  other.reset();
  run_for(1s);
  EXPECT_EQ(done, "new suspect ");
}

}  // namespace
}  // namespace drom::durable
