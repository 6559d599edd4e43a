#include "outbox/operate/verify.hpp"

#include <algorithm>
#include <filesystem>

#include "base/text.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/table/by_index.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/row_order.hpp"
#include "outbox/table/sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "outbox/table/view.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/lease/prefix.hpp"
#include "sql/relay_lock.hpp"
#include "sql/schemas.hpp"

namespace drom::outbox {
namespace {

using Level = Finding::Level;

// Rounds down to whole seconds for display.
std::string shown(milliseconds age) {
  return to_string(milliseconds(std::max<int64_t>(0, age.count() / 1000 * 1000)));
}

std::string rows_are(int64_t n) { return counted(n, "row") + (n == 1 ? " is" : " are"); }

class Verifier {
 public:
  Verifier(sql::Database& database, TableShape shape, SentPolicy sent, VerifyLimits limits)
      : database_(database), shape_(std::move(shape)), sent_(sent), limits_(limits) {}

  async<Result<std::vector<Finding>>> run() {
    Result<TableShape> shape = co_await prepare_shape(database_, shape_, sent_, false);
    if (!shape) {
      if (shape.error().kind != ErrorKind::config) co_return std::move(shape.error());
      add(Level::error, "table", shape.error().what, shape.error().hint);
      co_return std::move(findings_);
    }
    shape_ = std::move(*shape);
    add(Level::ok, "table", "table " + shape_.table + " has the columns that are needed");
    const Result<void> safe = co_await refuse_unsafe_table(database_, shape_);
    if (!safe) add(Level::error, "table", safe.error().what, safe.error().hint);
    const std::vector<Error> warnings = co_await table_warnings(database_, shape_);
    for (const Error& warning : warnings) add(Level::warning, "table", warning.what, warning.hint);
    for (auto check : {&Verifier::indexes, &Verifier::leases, &Verifier::states, &Verifier::lag,
                       &Verifier::vacuum, &Verifier::disk}) {
      Result<void> done = co_await (this->*check)();
      if (!done) co_return std::move(done.error());
    }
    co_return std::move(findings_);
  }

 private:
  void add(Level level, std::string check, std::string what, std::string advice = {}) {
    findings_.push_back({level, std::move(check), std::move(what), std::move(advice)});
  }

  async<Result<sql::Rows>> ask(std::string text, List params) {
    Result<sql::Rows> rows = co_await database_.execute(std::move(text), std::move(params));
    co_return rows;
  }

  // An index that starts with the column that orders the rows lets a read find due rows first.
  async<Result<void>> indexes() {
    const Column& order = shape_.by_name() ? shape_.created : shape_.sequence;
    const std::string column = !shape_.foreign() ? "id" : order ? order.name : shape_.event_id.name;
    Result<std::vector<sql::CatalogIndex>> found =
        co_await sql::read_indexes(database_, shape_.sql_table);
    if (!found) co_return std::move(found.error());
    bool ordered = shape_.by_name() && (!order || sent_ == SentPolicy::mark), due = false,
         waiting = shape_.foreign();
    const Column& mark = shape_.sent ? shape_.sent : shape_.status;
    const std::string marked_by = shape_.foreign() ? mark.name : "status";
    const bool flag = shape_.sent.kind == ColumnKind::boolean;
    for (const sql::CatalogIndex& index : *found) {
      const std::string& first = index.first_column;
      const bool partial = index.partial;
      const bool leads = first == column;
      ordered = ordered || leads;
      // Such a filter cannot have both false and null.
      if (partial && flag && !shape_.sent_not_null && !syntax_.partial_indexes) continue;
      due = due || (leads && partial) || orders_due_rows(shape_, index) ||
            (flag && first == marked_by && index.second_column == column);
      // Without partial indexes, one on the marker column is enough.
      if (!syntax_.partial_indexes) {
        due = due || first == marked_by;
        waiting = waiting || first == OutboxSql::of(syntax_).waiting_key();
      }
      waiting = waiting || (first == "key" && partial);
    }
    Result<bool> serves = due;
    if (due && shape_.marks() && syntax_.partial_indexes) serves = co_await index_serves();
    if (!serves) co_return std::move(serves.error());
    report_indexes(column, ordered, *serves, waiting);
    co_return Result<void>();
  }

  // Only the planner knows whether the condition of an index follows from that of the read.
  async<Result<bool>> index_serves() {
    const OutboxSql& own = OutboxSql::of(syntax_);
    std::string text =
        own.plan_of("SELECT " + text_sql(syntax_, shape_.payload, "t") + " FROM " +
                    shape_.sql_table + " AS t WHERE " + unsent_sql(syntax_, shape_, "t"));
    const Result<sql::Rows> plan = co_await run_by_index(database_, std::move(text), List());
    if (!plan) co_return plan.error();
    for (const List& line : plan->rows)
      if (line.back().to_text().contains(own.index_in_plan())) co_return true;
    co_return false;
  }

  std::string create_index(const std::string& columns) const {
    const std::string name = OutboxSql::of(syntax_).due_index(sql::without_schema(shape_.table));
    return "CREATE INDEX " + name + "ON " + shape_.sql_table + " " + columns + ";";
  }

  void report_indexes(const std::string& column, bool ordered, bool due, bool waiting) {
    if (!shape_.foreign() && (!due || !waiting)) {
      add(Level::error, "indexes",
          std::string("the index of ") + (due ? "rows that wait" : "due rows") + " is missing",
          "`drom outbox init --apply` creates it");
    } else if (!ordered) {
      add(Level::error, "indexes", "no index starts with column " + column,
          create_index("(" + syntax_.quoted(column) + ")"));
    } else if (!due && shape_.marks() && sent_ == SentPolicy::mark) {
      add(Level::warning, "indexes", "every read walks over the rows that have been sent",
          !syntax_.partial_indexes
              ? create_index("(" +
                             syntax_.quoted((shape_.sent ? shape_.sent : shape_.status).name) +
                             ", " + syntax_.quoted(column) + ")")
              : create_index("(" + syntax_.quoted(column) + ") WHERE " +
                             due_index_sql(syntax_, shape_)));
    } else {
      add(Level::ok, "indexes", "due rows are found by an index");
    }
  }

  async<Result<void>> leases() {
    const std::string past = syntax_.is_past(syntax_.stores.lease_end());
    const Result<std::string> prefix = co_await sql::lease_prefix(database_, shape_.table);
    if (!prefix) co_return prefix.error();
    List params{*prefix + shape_.table};
    Result<sql::Rows> rows =
        co_await ask("SELECT owner, count(*), sum(CASE WHEN " + past + " THEN 1 ELSE 0 END), " +
                         syntax_.age_ms("min(" + syntax_.stores.lease_end() + ")") +
                         " FROM drom_lease WHERE resource = " + syntax_.cast("$1", "text") +
                         " AND bucket >= 0 AND owner <> '' GROUP BY owner ORDER BY owner",
                     std::move(params));
    if (!rows) co_return std::move(rows.error());
    for (const List& row : rows->rows) {
      const int64_t expired = sql::integer(row[2]);
      live_ += sql::integer(row[1]) - expired;
      if (expired == 0) {
        add(Level::ok, "relays",
            "relay " + row[0].to_text() + " holds " + counted(sql::integer(row[1]), "bucket"));
        continue;
      }
      add(Level::warning, "relays",
          "relay " + row[0].to_text() + " holds " + counted(expired, "bucket") +
              " by a lease that ran out " + shown(milliseconds(sql::integer(row[3]))) + " ago",
          "it has died or hangs; a running relay takes over by itself, else start one");
    }
    if (rows->rows.empty()) add(Level::ok, "relays", "no relay holds a lease");
    co_return Result<void>();
  }

  async<Result<void>> states() {
    if (shape_.foreign()) {
      // PostgreSQL answers NOT IN quickly only for a small set.
      const std::string id = id_sql(syntax_, shape_, "t");
      const std::string troubled = "(SELECT y.row_id FROM drom_trouble AS y)";
      const std::string unsent = "(SELECT " + id + " FROM " + shape_.sql_table + " AS t WHERE " +
                                 unsent_sql(syntax_, shape_, "t") + " AND " + id + " IN " +
                                 troubled + ")";
      List params;
      params.push_back(shape_.trouble_name());
      Result<sql::Rows> orphans =
          co_await ask("SELECT count(*) FROM drom_trouble AS x WHERE x.resource = " +
                           syntax_.cast("$1", "text") + " AND x.row_id NOT IN " + unsent,
                       std::move(params));
      if (!orphans) co_return std::move(orphans.error());
      if (const int64_t n = sql::integer(orphans->rows.at(0)[0]); n > 0)
        add(Level::warning, "states",
            "drom_trouble holds " + counted(n, "row") + " of events that are gone or sent",
            "DELETE FROM " + sql::in_store_schema(database_, "drom_trouble") +
                " WHERE resource = '" + shape_.trouble_name() + "' AND row_id NOT IN (SELECT " +
                id + " FROM " + shape_.sql_table + " AS t);");
    } else {
      List none;
      Result<sql::Rows> odd = co_await ask(
          "SELECT count(*) FROM " + shape_.sql_table +
              " WHERE status = 'due' AND sent_at IS NOT NULL OR status = 'sent' AND sent_at IS "
              "NULL",
          std::move(none));
      if (!odd) co_return std::move(odd.error());
      if (const int64_t n = sql::integer(odd->rows.at(0)[0]); n > 0)
        add(Level::error, "states",
            (n == 1 ? "1 row says" : counted(n, "row") + " say") + " both sent and not sent",
            "compare status and sent_at; no relay of ours writes them so");
    }
    co_return Result<void>();
  }

  async<Result<void>> lag() {
    Result<Status> now = co_await status(database_, shape_);
    if (!now) co_return std::move(now.error());
    std::string unknown;
    for (const auto& [state, count] : now->counts)
      if (std::ranges::find(outbox::states(), state) == outbox::states().end())
        unknown +=
            (unknown.empty() ? "" : ", ") + counted(count, "row") + " in state '" + state + "'";
    if (unknown.empty())
      add(Level::ok, "states", "every row is in a state that we know");
    else
      add(Level::warning, "states", unknown + ": no relay sends them",
          shape_.status ? "add the value to dueValues, or leave it to its owner"
                        : "set status to due, sent, dead or parked");
    report_lag(*now);
    report_trouble(*now);
    co_return Result<void>();
  }

  // Reads succeed on a full disk. The disk of a server cannot be seen from here.
  async<Result<void>> disk() {
    if (!syntax_.embedded) co_return Result<void>();
    const Result<std::string> found = co_await sql::sqlite_file(database_);
    if (!found) co_return found.error();
    const std::string& file = *found;
    std::error_code no_file;  // a database in memory
    const uintmax_t left = std::filesystem::space(file, no_file).available;
    if (!no_file && left < limits_.free_bytes_min)
      add(Level::error, "disk",
          "the disk of " + file + " is full: " + std::to_string(left) + " bytes are free",
          "free space there; events cannot be written or marked as sent without it");
    co_return Result<void>();
  }

  void report_lag(const Status& now) {
    const int64_t due = now.backlog.unsent;
    if (due > 0 && live_ == 0)
      add(Level::error, "relays", rows_are(due) + " due and no relay holds a lease",
          "start `drom run` with the route that reads this outbox");
    if (due == 0) {
      add(Level::ok, "lag", "nothing is due");
      return;
    }
    const std::optional<milliseconds>& age = now.backlog.oldest_unsent;
    const std::string oldest =
        age ? "the oldest due row is " + shown(*age) + " old" : rows_are(due) + " due";
    if (age && *age > limits_.oldest)
      add(Level::error, "lag", oldest + " (limit " + to_string(limits_.oldest) + ")",
          "`drom outbox list` and the log of the relay say what it waits for");
    else
      add(Level::ok, "lag", oldest);
  }

  void report_trouble(const Status& now) {
    if (const int64_t dead = now.count("dead"); dead > 0)
      add(Level::warning, "failures", rows_are(dead) + " dead",
          "`drom outbox list --state dead` says why; then retry, discard or purge them");
    if (const int64_t parked = now.count("parked"); parked > 0)
      add(Level::warning, "failures",
          rows_are(parked) + " parked, and later rows of their keys wait",
          "`drom outbox list --state parked` says why; then unpark or discard them");
  }

  async<Result<void>> vacuum() {
    if (!syntax_.replicates) co_return Result<void>();
    const Result<std::vector<sql::VacuumHolder>> holders = co_await sql::vacuum_holders(database_);
    if (holders)
      report_holders(*holders);
    else
      add(Level::warning, "transactions",
          "what holds vacuum back is unknown: " + holders.error().what, holders.error().hint);
    co_return Result<void>();
  }

  void report_holders(const std::vector<sql::VacuumHolder>& holders) {
    const size_t before = findings_.size();
    std::string ageless;
    for (const sql::VacuumHolder& one : holders) {
      if (one.lasts(limits_.transaction))
        add(Level::warning, "transactions",
            one.what + (one.state.empty() ? "" : " (" + one.state + "): " + one.query),
            "rows that were sent cannot be cleaned away until it ends; " + one.cure);
      if (!one.age) ageless += "; " + one.what + ", for an unknown time";
    }
    if (findings_.size() == before)
      add(Level::ok, "transactions", "no transaction has been open for long" + ageless);
  }

  sql::Database& database_;
  const Syntax& syntax_ = Syntax::of(database_.dialect());
  TableShape shape_;
  SentPolicy sent_;
  VerifyLimits limits_;
  std::vector<Finding> findings_;
  int64_t live_ = 0;  // buckets under a lease that has not run out
};

}  // namespace

async<Result<std::vector<Finding>>> verify(sql::Database& database, TableShape shape,
                                           SentPolicy sent, VerifyLimits limits) {
  const bool own = !shape.foreign();
  const std::string table = shape.table;
  Verifier verifier(database, std::move(shape), sent, limits);
  Result<std::vector<Finding>> findings = co_await verifier.run();
  if (!findings || !own) co_return findings;
  Result<std::vector<std::string>> names = co_await subscribers(database, table);
  if (!names) co_return std::move(names.error());
  for (const std::string& name : *names) {
    Verifier one(database, own_shape(subscriber_table(table, name)), sent, limits);
    Result<std::vector<Finding>> more = co_await one.run();
    if (!more) co_return more;
    for (Finding& finding : *more) {
      finding.what = "subscriber " + name + ": " + finding.what;
      findings->push_back(std::move(finding));
    }
  }
  co_return findings;
}

}  // namespace drom::outbox
