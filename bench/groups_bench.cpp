// A million messages of 200 bytes through `aggregate` with drom.sqlAggregationRepository, until the
// last group is confirmed: groups of 100, 16 keys at a time, 256 messages to a commit. The bare loop
// locks, reads, writes, takes and deletes the same rows with statements of the same size. Promise: 50 %.
#include "bare/stores.hpp"
#include "bare/verdict.hpp"
#include "durable/batch_sql.hpp"
#include "machines/group_ledger.hpp"
#include "spi/endpoint_support.hpp"

namespace drom::bench {
namespace {

constexpr int64_t kBatch = 256, kKeys = 16, kSize = 100, kWave = kKeys * kSize;
constexpr size_t kBytes = 200;

int64_t group_of(int64_t message) { return message / kWave * kKeys + message % kKeys; }
std::string key_of(int64_t group) { return "order-" + std::to_string(group); }

class BareLoop {
 public:
  explicit BareLoop(BareDatabase& db) : db_(db), syntax_(sql::Syntax::of(db.dialect())) {}

  void run(int64_t messages) {
    for (int64_t first = 0; first < messages; first += kBatch)
      if (const List ids = store(first, std::min(messages, first + kBatch)); !ids.empty())
        deliver(ids);
  }

 private:
  // Returns the ids of the groups that are complete.
  List store(int64_t first, int64_t end) {
    std::map<int64_t, int64_t> sizes;
    List members, keys, open, ended, rows, ids;
    for (int64_t i = first; i < end; ++i) {
      members.emplace_back(ordered_id(group_of(i), 0));
      members.emplace_back(sizes[group_of(i)] = i % kWave / kKeys + 1);
      members.emplace_back(std::string(kBytes, 'x'));
    }
    for (const auto& [group, size] : sizes) {
      const Value key = keys.emplace_back(key_of(group)), id = ordered_id(group, 0);
      if (size < kSize) {
        open.insert(open.end(), {key, id, size});
        continue;
      }
      ended.push_back(key);
      ids.push_back(id);
      rows.insert(rows.end(), {id, key});
    }
    const char* const unique = "name, correlation";
    const std::string among = " WHERE name = 'g' AND correlation IN (";
    durable::Trip trip(db_.dialect());
    if (!syntax_.single_writer)
      trip.add(
          {syntax_.upsert(
               {"drom_group", "name, correlation, bucket", "VALUES {list}", unique, {"bucket"}}),
           "('g', ?, 0)", syntax_.stores.only_lock()},
          {}, keys);
    trip.add({"SELECT size, id FROM drom_group" + among}, {}, keys);
    trip.add({"INSERT INTO drom_group_member VALUES ", "(?, ?, ?)", ""}, {}, std::move(members));
    trip.add(
        {"INSERT INTO drom_timer (name, id, correlation, lane, bucket, due_at, created_at) VALUES ",
         "('g', ?, ?, 0, 0, 1, 1)", ""},
        {}, rows);
    trip.add({syntax_.upsert({"drom_group",
                              "name, correlation, bucket, id, size",
                              "VALUES {list}",
                              unique,
                              {"id", "size"}}),
              "('g', ?, 0, ?, ?)", ""},
             {}, open);
    trip.add({syntax_.delete_by_key("drom_group") + among}, {}, ended);
    commit(trip);
    return ids;
  }

  void deliver(const List& ids) {
    const std::vector<int64_t> due = db_.run(
        {{"SELECT seq FROM drom_timer WHERE name = 'g' AND due_at <= 1 ORDER BY due_at, seq LIMIT 256",
          {}}},
        false);
    const List seqs(due.begin(), due.end());
    durable::Trip take(db_.dialect()), confirm(db_.dialect());
    take.add({"UPDATE drom_timer SET owner = 'bare', takes = takes + 1 WHERE seq IN ("}, {}, seqs);
    take.add({"SELECT seq, group_id, message FROM drom_group_member WHERE group_id IN (", "?",
              ") ORDER BY group_id, seq"},
             {}, ids);
    commit(take);
    confirm.add({syntax_.delete_by_key("drom_timer") + " WHERE seq IN ("}, {}, seqs);
    confirm.add({syntax_.delete_by_key("drom_group_member") + " WHERE group_id IN ("}, {}, ids);
    commit(confirm);
  }

  void commit(durable::Trip& trip) {
    std::vector<Command> commands;
    for (sql::Command& one : trip.commands) {
      commands.push_back({std::move(one.sql), {}});
      for (Value& value : one.params)
        commands.back().params.push_back(value.is_int() ? Param(*value.as_int())
                                                        : Param(std::move(value.text())));
    }
    db_.run(commands, true);
  }

  BareDatabase& db_;
  const sql::Syntax& syntax_;
};

class Orders final : public Consumer {
 public:
  Orders(int64_t count, Clock& clock) : count_(count), stopped_(clock.make_alarm()) {}
  ConsumerTraits traits() const override { return {.poll_max = kBatch}; }
  async<Result<void>> open() override { co_return Result<void>(); }
  async<Result<Batch>> poll(size_t max) override {
    Batch batch;
    for (; batch.size() < max && next_ < count_; ++next_)
      batch.emplace_back(Message{std::string(kBytes, 'x'), {}})
          .message.headers.set("k", key_of(group_of(next_)));
    if (batch.empty()) co_await stopped_->wait(milliseconds::max());
    co_return batch;
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const Receipt& receipt : receipts)
      if (receipt.outcome != Outcome::done) check(false, "a message was not stored");
    co_return Result<void>();
  }
  void stop() override { stopped_->ring(); }
  async<> close() override { co_return; }

 private:
  int64_t count_, next_ = 0;
  std::unique_ptr<Alarm> stopped_;
};

int64_t message_count() {
  return (static_cast<int64_t>(scaled(1'000'000)) + kWave - 1) / kWave * kWave;
}

void run_engine(const StorePlace& place, int64_t messages) {
  App app;
  const auto spec = [] {
    ConfigSpec out;
    out.consumes = true;
    out.options = {{.name = "name", .path = true}};
    return out;
  };
  const auto make = [](const Config&, BuildContext& context) -> Result<std::unique_ptr<Endpoint>> {
    return endpoint_of({"orders:all", [&context] {
                          return std::make_unique<Orders>(message_count(), context.clock());
                        }});
  };
  app.registry().add(ComponentInfo{"orders", spec, make});
  int64_t delivered = 0;
  const auto count = [&](Exchange& group) {
    delivered += std::ssize(*group.message.body.as_list());
  };
  app.routes().bean("db", place.bean_type, {{place.option, place.value}});
  app.routes().bean("g", "drom.sqlAggregationRepository");
  app.routes()
      .from("orders:all")
      .aggregate(header("k"), "GroupedBody", [&](Steps& steps) { steps.process(count); })
      .with("completionSize", std::to_string(kSize))
      .with("aggregationRepository", "g");
  const bool started = app.build() && app.engine().start_now();
  check(started, "start", app.engine().diagnostics().render());
  app.engine().drive_until([&] { return delivered >= messages; }, std::chrono::minutes(30));
  app.engine().stop_now();
  check(delivered == messages, "not every message was delivered once");
}

bool bench(const StorePlace& place) {
  const int64_t messages = message_count();
  const auto db = place.open();
  const auto drop = [&] {
    for (const durable::Table& table : durable::group_tables())
      db->script("DROP TABLE IF EXISTS " + table.name);
  };
  const auto rate = [&](const std::function<void()>& work) {
    drop();
    db->script(durable::ddl(sql::Syntax::of(db->dialect()), durable::group_tables()));
    const auto start = std::chrono::steady_clock::now();
    work();
    const double seconds = seconds_since(start);
    check(place.open()->number("SELECT count(*) FROM drom_group_member") == 0, "members are left");
    return static_cast<double>(messages) / seconds;
  };
  Race race;
  for (size_t round = 0; round < rounds(); ++round) {
    race.bare.push_back(rate([&] { BareLoop(*place.open()).run(messages); }));
    race.engine.push_back(rate([&] { run_engine(place, messages); }));
  }
  drop();
  return race.report("groups " + place.name, "msg/s", 0.5);
}

}  // namespace
}  // namespace drom::bench

int main() {
  const drom::bench::Stores stores;
  return drom::bench::verdict(
      std::ranges::count_if(stores.all(), std::not_fn(drom::bench::bench)) == 0);
}
