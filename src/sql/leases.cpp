#include "sql/leases.hpp"

#include "rt/process_stats.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/driver.hpp"
#include "sql/lease_names.hpp"

namespace drom::sql {
namespace {

constexpr std::string_view kSqliteLease = R"(CREATE TABLE IF NOT EXISTS drom_lease (
  resource TEXT NOT NULL,
  bucket INTEGER NOT NULL,
  owner TEXT NOT NULL,
  token INTEGER NOT NULL,
  expires_at TEXT NOT NULL,
  PRIMARY KEY (resource, bucket)
);
)";

constexpr std::string_view kPostgresLease = R"(CREATE TABLE IF NOT EXISTS drom_lease (
  resource text NOT NULL,
  bucket integer NOT NULL,
  owner text NOT NULL,
  token bigint NOT NULL,
  expires_at timestamptz NOT NULL,
  PRIMARY KEY (resource, bucket)
) WITH (fillfactor = 50);
)";

constexpr std::string_view kMysqlLease = R"(CREATE TABLE IF NOT EXISTS drom_lease (
  resource varchar(250) NOT NULL,
  bucket int NOT NULL,
  owner varchar(100) NOT NULL,
  token bigint NOT NULL,
  expires_at datetime(3) NOT NULL,
  PRIMARY KEY (resource, bucket)
) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
)";

constexpr const char* kOwned = " WHERE resource = $1{text} AND owner = $2{text}";

std::string all_buckets() {
  std::string out;
  for (int b = 0; b < kLeaseBuckets; ++b) out += (b ? "," : "") + std::to_string(b);
  return "'[" + out + "]'";
}

// Every change of owner raises the bucket's token, which fences the former owner.
std::string claim_statement(const Syntax& syntax) {
  const bool postgres = syntax.postgres();
  // After an outage, each owner has locked its own expired buckets and would wait for the other's.
  const char* const taken =
      postgres ? "o.bucket <> ALL (ARRAY(SELECT bucket FROM drom_lease WHERE resource = $1{text} "
                 "AND bucket >= 0 AND owner <> $2{text} AND ({past} OR $5{integer} = 1) "
                 "ORDER BY bucket LIMIT $4{bigint} FOR UPDATE SKIP LOCKED))"
               : "((NOT {past} AND $5{integer} = 0) OR o.owner = $2{text})";
  const std::string text =
      R"(INSERT INTO drom_lease AS l (resource, bucket, owner, token, expires_at)
SELECT $1{text}, f.b, $2{text},
  (SELECT coalesce(max(x.token), 0) + 1 FROM drom_lease AS x WHERE x.resource = $1{text}), {expires}
FROM (SELECT b FROM {all} WHERE NOT EXISTS (SELECT 1 FROM drom_lease AS o
        WHERE o.resource = $1{text} AND o.bucket = b AND {taken})
      ORDER BY b LIMIT $4{bigint}) AS f
WHERE true
ON CONFLICT (resource, bucket) DO UPDATE SET owner = excluded.owner,
  token = {greatest}(l.token + 1, excluded.token), expires_at = excluded.expires_at
  WHERE {l_past} OR $5{integer} = 1
RETURNING bucket, token)";
  return syntax.fill(
      text, {{"all", postgres ? "generate_series(0, " + std::to_string(kLeaseBuckets - 1) + ") AS b"
                              : "(SELECT value AS b FROM json_each(" + all_buckets() + "))"},
             {"expires", syntax.after_ms("$3")},
             {"taken", syntax.fill(taken, {{"past", syntax.is_past("expires_at")}})},
             {"l_past", syntax.is_past("l.expires_at")},
             {"greatest", postgres ? "greatest" : "max"}});
}

// A claim that has waited for another one checks the row again and finds it taken.
constexpr const char* kMysqlClaim =
    "UPDATE drom_lease SET token = greatest(token + 1, (SELECT m.n FROM (SELECT "
    "coalesce(max(x.token), 0) + 1 AS n FROM drom_lease AS x WHERE x.resource = $1) AS m)), "
    "owner = $2, expires_at = {expires} WHERE resource = $1 AND bucket >= 0 AND owner <> $2 AND "
    "({expired} OR $5 = 1) ORDER BY bucket LIMIT $4";
constexpr const char* kMysqlSeed =
    "INSERT IGNORE INTO drom_lease (resource, bucket, owner, token, expires_at) SELECT $1, j.b, "
    "'', 0, '2000-01-01' FROM JSON_TABLE({all}, '$[*]' COLUMNS (b int PATH '$')) AS j WHERE "
    "(SELECT count(*) FROM drom_lease AS x WHERE x.resource = $1 AND x.bucket >= 0) < {count}";

}  // namespace

Leases::Statements::Statements(const Syntax& syntax) {
  const Words words = {{"owned", syntax.fill(kOwned)},
                       {"member", syntax.mysql() ? "concat($1, '@', $2)"
                                                 : syntax.fill("$1{text} || '@' || $2{text}")},
                       {"now", syntax.now()},
                       {"server", "concat(" + server_number(syntax) + ")"},
                       {"expires", syntax.after_ms("$3")},
                       {"expired", syntax.is_past("expires_at")}};
  const auto text = [&](const char* pattern) { return syntax.fill(pattern, words); };
  renew = text("UPDATE drom_lease SET expires_at = {expires}{owned}");
  release_all = text("UPDATE drom_lease SET owner = '', expires_at = {now}{owned}");
  release = release_all + " AND " + syntax.in_ids("bucket", "$3");
  forget_owners = text("DELETE FROM drom_lease WHERE bucket < 0 AND {expired}");
  // After an outage, each owner locks its own expired heartbeat and would wait for the other's.
  if (syntax.postgres())
    forget_owners += text(
        " AND resource IN (SELECT resource FROM drom_lease WHERE bucket < 0 AND {expired} "
        "FOR UPDATE SKIP LOCKED)");
  leave = text("DELETE FROM drom_lease WHERE bucket < 0 AND resource IN ({member}, $3{text})");
  set_token = text("UPDATE drom_lease SET token = $3{bigint}{owned}");
  // The witness's row names the server, because it outlives the lease. MySQL needs the inner SELECT.
  note_server =
      text("UPDATE drom_lease SET owner = {server} WHERE resource = $1{text} AND bucket = -2");
  fence = text(
      "UPDATE drom_lease SET token = greatest(token, $3{bigint}) + 1{owned} AND (SELECT m.n FROM "
      "(SELECT count(*) AS n FROM drom_lease AS w WHERE w.resource = $4{text} AND w.bucket = -2 "
      "AND w.owner = {server}) AS m) = 0");
  heartbeat = "INSERT INTO drom_lease (resource, bucket, owner, token, expires_at)";
  count_owners = "SELECT count(*) FROM drom_lease WHERE bucket = -1 AND ";
  if (syntax.mysql()) {
    heartbeat += text(
        " VALUES ({member}, -1, $4, 0, {expires}) ON DUPLICATE KEY UPDATE expires_at = {expires}");
    count_owners += text("left(resource, char_length($1) + 1) = concat($1, '@') AND NOT {expired}");
    seed = fill(kMysqlSeed, {{"all", all_buckets()}, {"count", std::to_string(kLeaseBuckets)}});
    claim = text(kMysqlClaim);
    held = text("SELECT bucket, token FROM drom_lease{owned} AND bucket >= 0 AND NOT {expired}");
    return;
  }
  heartbeat += text(R"(
VALUES ({member}, -1, $4{text}, 0, {expires})
ON CONFLICT (resource, bucket) DO UPDATE SET expires_at = excluded.expires_at)");
  count_owners +=
      text("substr(resource, 1, length($1{text}) + 1) = $1{text} || '@' AND NOT {expired}");
  renew += " RETURNING bucket, token";
  claim = claim_statement(syntax);
}

Leases::Leases(Database& database, std::string resource, std::string owner)
    : database_(database),
      syntax_(Syntax::of(database.dialect())),
      sql_(syntax_),
      bare_(std::move(resource)),
      resource_(bare_),
      owner_(std::move(owner)),
      witness_(database, "#" + owner_) {}

async<Result<LeaseAnswer>> Leases::update(LeaseRequest request, milliseconds duration,
                                          Takeover takeover) {
  const int64_t ms = duration.count();
  const bool alone = takeover == Takeover::any;
  Result<bool> stands_back = false;
  if (resource_ != bare_) stands_back = co_await earlier_release_holds(database_, bare_);
  if (!stands_back) co_return std::move(stands_back.error());
  std::vector<Command> commands;
  commands.push_back(witness_.advance());
  if (*stands_back) {
    request.claim = 0;
    commands.push_back({sql_.release_all, {resource_, owner_}});
  } else if (!request.release.empty()) {
    const std::vector<int64_t> buckets(request.release.begin(), request.release.end());
    commands.push_back({sql_.release, {resource_, owner_, id_list(syntax_.dialect, buckets)}});
  }
  if (std::optional<Command> fenced = fence()) {
    commands.push_back(std::move(*fenced));
    commands.push_back({sql_.note_server, {"#" + owner_}});
  }
  commands.push_back({sql_.heartbeat, {resource_, owner_, ms, process_name()}});
  commands.push_back({sql_.forget_owners, {}});
  size_t first_held = commands.size();
  commands.push_back({sql_.renew, {resource_, owner_, ms}});
  if (request.claim > 0) {
    if (!sql_.seed.empty()) commands.push_back({sql_.seed, {resource_}});
    commands.push_back({sql_.claim, {resource_, owner_, ms, request.claim, alone ? 1 : 0}});
  }
  if (!sql_.held.empty()) {
    first_held = commands.size();
    commands.push_back({sql_.held, {resource_, owner_}});
  }
  commands.push_back({sql_.count_owners, {resource_}});
  Result<std::vector<Rows>> results = co_await run(std::move(commands));
  if (!results) co_return std::move(results.error());
  LeaseAnswer answer;
  answer.ok = true;
  answer.stands_back = *stands_back;
  for (size_t i = first_held; i + 1 < results->size(); ++i)
    for (const List& row : (*results)[i].rows)
      answer.held.push_back({static_cast<int>(integer(row[0])), integer(row[1])});
  // The heartbeats of dead owners must not make the only live one share.
  if (!alone && !results->back().rows.empty())
    answer.relays = static_cast<int>(integer(results->back().rows[0][0]));
  for (const Holding& holding : answer.held) token_max_ = std::max(token_max_, holding.token);
  if (witness_.confirm(results->front()) && !kept_) co_return answer;
  Result<void> started = co_await start_anew(answer);
  if (!started) co_return std::move(started.error());
  co_return answer;
}

// A token that this owner has never had fences all that it has read before the step back.
async<Result<void>> Leases::start_anew(LeaseAnswer& answer) {
  const Result<int64_t> kept = co_await witness_.restart();
  if (!kept) co_return kept.error();
  kept_ = std::min(*kept, kept_.value_or(*kept));
  std::vector<Command> commands;
  commands.push_back(witness_.advance());
  commands.push_back({sql_.set_token, {resource_, owner_, ++token_max_}});
  if (bound_) commands.push_back({sql_.note_server, {"#" + owner_}});
  const Result<std::vector<Rows>> results = co_await run(std::move(commands));
  if (!results) co_return results.error();
  witness_.confirm(results->front());
  for (Holding& holding : answer.held) holding.token = token_max_;
  answer.went_back = true;
  answer.kept = std::exchange(kept_, std::nullopt).value_or(0);
  co_return Result<void>();
}

async<Result<void>> Leases::leave() {
  std::vector<Command> commands;
  commands.push_back({sql_.release_all, {resource_, owner_}});
  commands.push_back({sql_.leave, {resource_, owner_, "#" + owner_}});
  witness_.forget();
  Result<std::vector<Rows>> results = co_await run(std::move(commands));
  if (!results) co_return std::move(results.error());
  co_return Result<void>();
}

std::optional<Command> Leases::fence() const {
  if (!bound_) return std::nullopt;
  return Command{sql_.fence, {resource_, owner_, token_max_, "#" + owner_}};
}

std::optional<Command> Leases::lock() const {
  if (!syntax_.postgres()) return std::nullopt;
  return Command{
      "SELECT bucket FROM drom_lease" + syntax_.fill(kOwned) + " ORDER BY bucket FOR SHARE",
      {resource_, owner_}};
}

async<Result<std::vector<Rows>>> Leases::run(std::vector<Command> commands) {
  if (!syntax_.one_statement_per_trip) {
    Result<std::vector<Rows>> all = co_await execute_lease(database_, std::move(commands));
    co_return all;
  }
  std::vector<Rows> out;
  for (Command& command : commands) {
    Result<Rows> rows = co_await run_lease(database_, std::move(command));
    if (!rows) co_return std::move(rows.error());
    out.push_back(std::move(*rows));
  }
  co_return out;
}

async<Result<std::vector<LeaseHolder>>> lease_holders(Database& database) {
  const Result<bool> exists = co_await table_exists(database, "drom_lease");
  if (!exists) co_return exists.error();
  std::vector<LeaseHolder> out;
  if (!*exists) co_return out;
  const std::string text =
      "SELECT resource, bucket, owner FROM drom_lease WHERE bucket IN (-1, 0) AND NOT " +
      Syntax::of(database.dialect()).is_past("expires_at");
  const Result<Rows> found = co_await database.execute(text, List());
  if (!found) co_return found.error();
  for (const List& row : found->rows) {
    const std::string resource = row[0].to_text(), owner = row[2].to_text();
    if (row[1].to_int() == -1)
      out.push_back({resource.substr(0, resource.rfind('@')), owner});
    else if (const size_t space = owner.find(' '); space != std::string::npos)
      out.push_back({resource, owner.substr(space + 1)});
  }
  co_return out;
}

std::string lease_ddl(const Syntax& syntax) {
  if (syntax.mysql()) return std::string(kMysqlLease);
  return std::string(syntax.postgres() ? kPostgresLease : kSqliteLease);
}

// PostgreSQL: as a join it would go through all ids once for each bucket.
std::string is_leased(const Syntax& syntax, std::string_view bucket) {
  const bool postgres = syntax.postgres();
  return syntax.fill(
      R"({bucket} {begin}SELECT l.bucket FROM drom_lease AS l
  WHERE l.resource = $2{text} AND l.owner = $3{text} AND l.token = $4{bigint}{end})",
      {{"bucket", std::string(bucket)},
       {"begin", postgres ? "= ANY (ARRAY(" : "IN ("},
       {"end", postgres ? "))" : ")"}});
}

}  // namespace drom::sql
