// Outbox tables on a real database, with their stores and a relay that can be started.
#pragma once

#include "outbox/operate/admin.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/relay/foreign_table_fixture.hpp"
#include "outbox/table/subscribers.hpp"
#include "support/stored_work_conformance.hpp"

namespace drom::outbox {

class StoresFixture : public ForeignDb {
 protected:
  using Phase = work::Phase;

  void script(const std::string& text) {
    const Result<void> done = harness.run(database->script(text));
    ASSERT_TRUE(done.ok()) << done.error().message();
  }
  void create(const std::string& table = "outbox_orders") { script(outbox_ddl(GetParam(), table)); }
  void subscribe(const std::string& name) {
    create(subscriber_table("outbox_orders", name));
    script(registration_sql(GetParam(), subscriber_table("outbox_orders", name)));
  }
  // Registers the endpoint of a route `relay` with these options.
  void declare(OptionList given) {
    const OutboxOptions options = read(std::move(given));
    const KnownOutbox known{"orders", shape_of(options),
                            options.foreign ? options.foreign->event.trace : std::nullopt};
    add_store(harness, *database, *clock, known);
    add_reader(
        harness, *database, known,
        {"relay", options.subscriber, options.policy.ordering, options.sent, options.retention});
  }
  work::WorkBoard::Found found() { return harness.run(work::WorkBoard::of(harness).find()); }
  work::StoredWork& store(const std::string& name = "orders") {
    const work::WorkBoard::Found all = found();
    for (const std::shared_ptr<work::StoredWork>& one : all.stores)
      if (one->info().name == name) return *stores_.emplace_back(one);
    throw std::runtime_error("no store " + name +
                             (all.problems.empty() ? "" : ": " + all.problems[0]));
  }
  testing::WorkClient client(const std::string& name = "orders") { return {harness, store(name)}; }

  const Syntax& syntax() const { return Syntax::of(GetParam()); }
  std::string later() const { return syntax().after_ms("3600000"); }
  std::string next_attempt(Phase phase) const {
    return phase == Phase::parked ? syntax().never() : phase == Phase::retrying ? later() : "NULL";
  }
  static std::string status(Phase phase) {
    if (phase == Phase::done) return "sent";
    return std::string(phase == Phase::parked || phase == Phase::dead ? to_string(phase) : "due");
  }
  void add(Phase phase, const std::string& key, const std::string& body = "x",
           const std::string& table = "outbox_orders") {
    run("INSERT INTO " + table +
            " (key, payload, status, next_attempt_at, available_at) VALUES ($1, $2, '" +
            status(phase) + "', " + next_attempt(phase) + ", " +
            (phase == Phase::scheduled ? later() : "NULL") + ")",
        {key, body});
  }
  // A table of the numbers `seq` from 1.
  std::string numbers(int count) const {
    if (like_mysql()) return series(count);
    if (postgres()) return "generate_series(1, " + std::to_string(count) + ") AS seq";
    return "(WITH RECURSIVE c(seq) AS (SELECT 1 UNION ALL SELECT seq + 1 FROM c WHERE seq < " +
           std::to_string(count) + ") SELECT seq FROM c) AS n";
  }
  void add_many(Phase phase, int count) {
    run("INSERT INTO outbox_orders (event_id, key, payload, status, next_attempt_at) SELECT 'e', 'many', 'x', '" +
        status(phase) + "', " + next_attempt(phase) + " FROM " + numbers(count));
  }

  const std::vector<Phase> kAll{Phase::scheduled, Phase::due,  Phase::retrying,
                                Phase::parked,    Phase::dead, Phase::done};

 private:
  work::WorkBoard::Stores stores_;
};

}  // namespace drom::outbox
