#include "chaos/fault_log.hpp"
#include "chaos/store.hpp"
#include "chaos/writers.hpp"
#include "outbox/table/sql.hpp"
#include "support/bare_odbc.hpp"

namespace drom::chaos {
namespace {

// An orderly release leaves no owner, so it is no lapse.
constexpr const char* kSqlserverTables = R"(
CREATE TABLE accounts ([key] {text} PRIMARY KEY, n bigint NOT NULL);
CREATE TABLE ledger (event {text} PRIMARY KEY, tx {text}, [key] {text}, seq bigint NOT NULL,
  hash {text}, poison {text});
CREATE TABLE effects (event {text});
CREATE TABLE lapses (expired datetime2 NOT NULL, ended datetime2 NOT NULL);
GO
CREATE TRIGGER lapse ON drom_lease AFTER UPDATE AS
  INSERT INTO lapses SELECT expires_at, sysutcdatetime() FROM deleted
  WHERE owner <> '' AND bucket >= 0 AND expires_at <= sysutcdatetime()
GO
)";
constexpr const char* kSqlserverView =
    "CREATE VIEW events AS SELECT event_id, [key], status FROM outbox_chaos";
constexpr const char* kSqlserverGuidTable = R"(
CREATE TABLE outbox_chaos (id uniqueidentifier PRIMARY KEY DEFAULT newid(), eventid {text},
  [key] {text}, payload nvarchar(max), headers nvarchar(max), created datetime2 NOT NULL, sent datetime2 NULL);
CREATE INDEX outbox_chaos_due ON outbox_chaos (created) WHERE sent IS NULL;
GO
CREATE VIEW events AS SELECT o.eventid AS event_id, o.[key],
    CASE WHEN o.sent IS NULL THEN coalesce(x.status, 'due') ELSE 'sent' END AS status
  FROM outbox_chaos AS o LEFT JOIN drom_trouble AS x ON x.row_id =
    CAST(substring(hashbytes('SHA2_256', CAST(o.id AS nvarchar(4000))), 1, 7) AS bigint) / 8
)";

constexpr const char* kSqlserverCount = R"(UPDATE accounts SET n = n + 1 WHERE [key] = $1;
DECLARE @seq bigint = (SELECT n FROM accounts WHERE [key] = $1);
INSERT INTO ledger (event, tx, [key], seq, hash, poison) VALUES ($2, $3, $1, @seq, $4, $5);
)";
constexpr const char* kSqlserverEvent =
    "INSERT INTO outbox_chaos (event_id, [key], type, payload, headers) VALUES ($2, $1, 'direct', "
    "$6, concat('{\"seq\": ', @seq, '}'))";
// The clock can stand still between two events of a key, so their number is added to it.
constexpr const char* kSqlserverGuidEvent =
    "INSERT INTO outbox_chaos (eventid, [key], payload, headers, created) VALUES ($2, $1, $6, "
    "concat('{\"seq\": ', @seq, '}'), dateadd(microsecond, CAST(@seq AS int), sysutcdatetime()))";

class SqlserverStore final : public Store {
 public:
  SqlserverStore(const std::string& url, bool guid) : session_(url), guid_(guid) {}

  void create_schema() override {
    constexpr sql::Dialect kDialect = sql::Dialect::sqlserver;
    const std::string ddl =
        outbox::outbox_ddl(kDialect, "outbox_sends") +
        (guid_ ? outbox::companion_ddl(kDialect) : outbox::outbox_ddl(kDialect, "outbox_chaos")) +
        sql::fill(std::string(kSqlserverTables) + (guid_ ? kSqlserverGuidTable : kSqlserverView),
                  {{"text", "nvarchar(100) COLLATE Latin1_General_100_BIN2 NOT NULL"}});
    need(session_.script(ddl));
    // Writers only update accounts, because T-SQL has no upsert that is safe without hints.
    for (size_t key = 0; key < WriterOptions().keys; ++key)
      need(session_.run("INSERT INTO accounts VALUES ($1, 0)", {"k" + std::to_string(key)}));
  }

  Intent::Outcome write(const NewTransaction& t) override {
    if (!session_.run("BEGIN TRANSACTION")) return Intent::Outcome::fail;
    const std::string add =
        std::string(kSqlserverCount) + (guid_ ? kSqlserverGuidEvent : kSqlserverEvent);
    for (const NewEvent& e : t.events)
      if (!session_.run(add, {e.key, e.event, t.tx, payload_hash(e.pad),
                              e.poison ? "true" : "false", payload(t, e)}))
        return Intent::Outcome::fail;
    if (t.roll_back) {
      session_.run("ROLLBACK TRANSACTION");
      return Intent::Outcome::fail;
    }
    return session_.run("COMMIT TRANSACTION") ? Intent::Outcome::ok : Intent::Outcome::info;
  }

  Progress progress() override {
    Progress out;
    const bool known = each_row(
        "SELECT (SELECT count(*) FROM events WHERE status = 'due') + (SELECT count(*) FROM "
        "outbox_sends WHERE status = 'due'), (SELECT count(*) FROM events WHERE status = 'sent'), "
        "(SELECT count(*) FROM effects)",
        [&](const Cells& row) {
          out = {true, std::stoll(row[0]), std::stoll(row[1]), std::stoll(row[2])};
        });
    return known ? out : Progress();
  }

  FinalState read() override {
    FinalState out;
    need(each_row(
        "SELECT l.tx, l.event, l.[key], l.seq, l.hash, l.poison, coalesce(o.status, '') FROM ledger "
        "AS l LEFT JOIN events AS o ON o.event_id = l.event UNION ALL SELECT '', event_id, [key], 0, "
        "'', '', status FROM events WHERE event_id NOT IN (SELECT event FROM ledger)",
        [&](const Cells& row) { out.events.push_back(truth_of(row)); }));
    need(each_row(kept_sends_query("json_value(payload, '$.event') COLLATE Latin1_General_100_BIN2",
                                   "[key]", " ORDER BY id OFFSET 0 ROWS"),
                  [&](const Cells& row) { out.sends.push_back(truth_of(row)); }));
    need(each_row("SELECT event FROM effects",
                  [&](const Cells& row) { out.effects.push_back({row[0]}); }));
    need(each_row(
        "SELECT datediff_big(microsecond, CAST('19700101' AS datetime2), expired), "
        "datediff_big(microsecond, CAST('19700101' AS datetime2), max(ended)) FROM lapses GROUP BY "
        "expired",
        [&](const Cells& row) {
          out.lapses.push_back({kLapse, std::stoll(row[0]) * 1000, std::stoll(row[1]) * 1000});
        }));
    return out;
  }

 private:
  using Cells = std::vector<std::string>;

  bool each_row(const std::string& query, const std::function<void(const Cells&)>& take) {
    return session_.run(query, {}, [&](const auto& row) { take(Cells(row.begin(), row.end())); });
  }
  void need(bool done) const {
    if (!done) throw std::runtime_error(session_.trouble());
  }

  testing::BareOdbc session_;
  bool guid_;
};

}  // namespace

std::unique_ptr<Store> open_sqlserver(const std::string& url, const std::string& mode) {
  return std::make_unique<SqlserverStore>(url, mode == "guid");
}

}  // namespace drom::chaos
