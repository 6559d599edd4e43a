#include "sql/lease/leases.hpp"

#include "base/error_reason.hpp"
#include "rt/process_stats.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/driver.hpp"

namespace drom::sql {
namespace {

// What a term adds to the duration grows with each renewal, up to both limits.
constexpr int64_t kTermLeasesMax = 30;
constexpr milliseconds kTermExtraMax = std::chrono::minutes(5);
constexpr int64_t kForgetEvery = 16;  // renewals; the statement reads the whole table

// The token of a heartbeat is the release of its process: 6000 for 0.6.0, and 1002003 for 1.2.3.
constexpr int64_t release_number(std::string_view version) {
  int64_t number = 0, part = 0;
  for (const char c : version) {
    if (c == '.') number = (number + std::exchange(part, 0)) * 1000;
    if (c != '.') part = part * 10 + (c - '0');
  }
  return number + part;
}

constexpr int64_t kRelease = release_number(DROM_VERSION);
constexpr std::string_view kOldestBeside = "0.5.0";  // the previous release
// These two tokens record no release. Both 0.4.0 and 0.5.0 write the second, so it counts as 0.5.0.
constexpr int64_t kUpTo030 = 0, kUnrecorded = 1;

std::string release_text(int64_t number) {
  if (number == kUpTo030) return "0.3.0 or earlier";
  return std::to_string(number / 1'000'000) + "." + std::to_string(number / 1000 % 1000) + "." +
         std::to_string(number % 1000);
}

std::string all_buckets() {
  std::string out;
  for (int b = 0; b < kLeaseBuckets; ++b) out += (b ? "," : "") + std::to_string(b);
  return "'[" + out + "]'";
}

}  // namespace

Leases::Statements::Statements(const Syntax& syntax) {
  const StoreSql& own = syntax.stores;
  const Words words = {{"owned", syntax.fill(" WHERE resource = $1{text} AND owner = $2{text}")},
                       {"member", own.member()},
                       {"now", syntax.now()},
                       {"server", "concat(" + own.server_number() + ", '')"},
                       {"insert", syntax.insert_new()},
                       {"unless_known", syntax.unless_known()},
                       {"expires", syntax.after_ms("$3")},
                       {"term", syntax.after_ms("$4")},
                       {"lease_end", own.lease_end()},
                       {"expired", syntax.is_past("expires_at")},
                       {"l_expired", syntax.is_past("l.expires_at")},
                       {"release", std::to_string(kRelease)},
                       {"all", all_buckets()},
                       {"last", std::to_string(kLeaseBuckets - 1)},
                       {"count", std::to_string(kLeaseBuckets)}};
  const auto text = [&](const std::string& pattern) { return syntax.fill(pattern, words); };
  renew = text("UPDATE drom_lease SET expires_at = {expires}{owned}") +
          syntax.returning("bucket, token");
  release_all = text("UPDATE drom_lease SET owner = '', expires_at = {now}{owned}");
  release = release_all + " AND " + syntax.in_ids("bucket", "$3");
  forget_owners = text("DELETE FROM drom_lease" + own.past_locked() +
                       " WHERE bucket < 0 AND {expired}" + own.skip_owners());
  leave = text("DELETE FROM drom_lease WHERE bucket < 0 AND resource IN ({member}, $3{text})");
  set_token = text("UPDATE drom_lease SET token = $3{bigint}{owned}");
  // The witness's row names the server, because it outlives the lease. MySQL needs the inner SELECT.
  note_server =
      text("UPDATE drom_lease SET owner = {server} WHERE resource = $1{text} AND bucket = -2");
  fence = text(
      "UPDATE drom_lease SET token = CASE WHEN token > $3{bigint} THEN token ELSE $3{bigint} END + 1{owned} AND (SELECT m.n FROM "
      "(SELECT count(*) AS n FROM drom_lease AS w WHERE w.resource = $4{text} AND w.bucket = -2 "
      "AND w.owner = {server}) AS m) = 0");
  heartbeat = text(upsert_lease(syntax, "VALUES ({member}, -1, $4{text}, {release}, {expires})",
                                {"owner", "token", "expires_at"}));
  count_owners = text("SELECT count(*) FROM drom_lease WHERE bucket = -1 AND " + own.is_member() +
                      " AND NOT {expired}");
  keep = text(own.keep_buckets());
  end_terms = text(own.end_terms());
  seed = text(own.seed_buckets());
  claim = text(own.claim_buckets());
  lock = text(own.lock_buckets());
  if (!syntax.returning)
    held = text("SELECT bucket, token FROM drom_lease{owned} AND bucket >= 0 AND NOT {expired}");
}

Leases::Leases(Database& database, std::string resource, std::string owner)
    : database_(database),
      syntax_(Syntax::of(database.dialect())),
      sql_(syntax_),
      bare_(std::move(resource)),
      resource_(bare_),
      owner_(std::move(owner)),
      witness_(database, "#" + owner_) {}

async<Result<void>> Leases::check_releases() {
  // The heartbeats that end_terms() writes for dead owners name no process.
  Command read{
      "SELECT resource, owner, token FROM drom_lease WHERE bucket = -1 AND owner <> '' AND NOT " +
          syntax_.is_past("expires_at"),
      {}};
  // The lease of a file is long. Whoever has the buckets is alive, since a successor takes them all.
  if (syntax_.embedded)
    read.sql += " AND resource IN (SELECT resource || '@' || owner FROM drom_lease)";
  const Result<Rows> live = co_await run_lease(database_, std::move(read));
  if (!live) co_return live.error();
  for (size_t i = 0; i < live->rows.size(); ++i) {
    const Object row = live->object(i);
    const std::string_view member = row.find("resource")->raw();
    const std::string_view resource = member.substr(0, member.rfind('@'));
    const int64_t token = integer(*row.find("token"));
    const int64_t release = token == kUnrecorded ? release_number("0.5.0") : token;
    // Releases up to 0.2.0 put no schema before a resource.
    if (release >= release_number(kOldestBeside) || (resource != resource_ && resource != bare_))
      continue;
    co_return Error(ErrorKind::config,
                    "the process " + row.find("owner")->to_text() + " of release " +
                        release_text(release) + " works on " + bare_ +
                        ", and " DROM_VERSION " runs only beside " + std::string(kOldestBeside) +
                        " or later [E0630]",
                    "stop that process, or upgrade it to " + std::string(kOldestBeside) +
                        " first; a process that was killed counts until its lease has expired");
  }
  co_return Result<void>();
}

async<Result<LeaseAnswer>> Leases::update(LeaseRequest request, milliseconds duration,
                                          Takeover takeover) {
  const int64_t ms = duration.count();
  const bool alone = takeover == Takeover::any;
  Result<void> ended;
  if (request.claim > 0 && !sql_.end_terms.empty()) ended = co_await end_terms();
  if (!ended) co_return std::move(ended.error());
  std::vector<Command> commands;
  commands.push_back(witness_.advance());
  if (!request.release.empty()) {
    const std::vector<int64_t> buckets(request.release.begin(), request.release.end());
    commands.push_back({sql_.release, {resource_, owner_, id_list(syntax_.dialect, buckets)}});
  }
  if (std::optional<Command> fenced = fence()) {
    commands.push_back(std::move(*fenced));
    commands.push_back({sql_.note_server, {"#" + owner_}});
  }
  commands.push_back({sql_.heartbeat, {resource_, owner_, ms, process_name()}});
  if (sql_.keep.empty() || renewals_ % kForgetEvery == 0)
    commands.push_back({sql_.forget_owners, {}});
  size_t first_held = commands.size();
  commands.push_back(renewal(duration));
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
  for (size_t i = first_held; i + 1 < results->size(); ++i)
    for (const List& row : (*results)[i].rows)
      answer.held.push_back({static_cast<int>(integer(row[0])), integer(row[1])});
  // The heartbeats of dead owners must not make the only live one share.
  if (!alone && !results->back().rows.empty())
    answer.relays = static_cast<int>(integer(results->back().rows[0][0]));
  ++renewals_;
  for (const Holding& holding : answer.held) token_max_ = std::max(token_max_, holding.token);
  if (witness_.confirm(results->front()) && !kept_) co_return answer;
  Result<void> started = co_await start_anew(answer);
  if (!started) co_return std::move(started.error());
  co_return answer;
}

Command Leases::renewal(milliseconds duration) const {
  if (sql_.keep.empty()) return {sql_.renew, {resource_, owner_, duration.count()}};
  const milliseconds extra =
      std::min(duration * std::min(renewals_, kTermLeasesMax), kTermExtraMax);
  return {sql_.keep, {resource_, owner_, duration.count(), (duration + extra).count()}};
}

// In the transaction of a renewal, two owners that return would wait for each other's heartbeat.
async<Result<void>> Leases::end_terms() {
  Command end{sql_.end_terms, {resource_, owner_}};
  const Result<Rows> ended = co_await run_lease(database_, std::move(end));
  if (!ended) co_return ended.error();
  co_return Result<void>();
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
  if (sql_.lock.empty()) return std::nullopt;
  return Command{sql_.lock, {resource_, owner_}};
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

async<Result<void>> prepare_leases(Database& database, bool create) {
  Result<bool> exists = co_await table_exists(database, "drom_lease");
  if (!exists) co_return exists.error();
  if (*exists) co_return Result<void>();
  if (!create)
    co_return with_reason(ErrorReason::missing,
                          {ErrorKind::config, "table drom_lease does not exist",
                           "set createTable=true, or create it with `drom outbox init`"});
  const Result<void> created =
      co_await database.script(Syntax::of(database.dialect()).stores.lease_table());
  if (created) co_return created;
  exists = co_await table_exists(database, "drom_lease");  // another process may have been faster
  co_return exists && *exists ? Result<void>() : created;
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

std::string upsert_lease(const Syntax& syntax, std::string rows,
                         std::vector<std::string> overwritten, std::string changes) {
  return syntax.upsert({"drom_lease", "resource, bucket, owner, token, expires_at", std::move(rows),
                        "resource, bucket", std::move(overwritten), std::move(changes)});
}

std::string is_leased(const Syntax& syntax, std::string_view bucket) {
  return std::string(bucket) + " " +
         syntax.in_query(syntax.fill(R"(SELECT l.bucket FROM drom_lease AS l
  WHERE l.resource = $2{text} AND l.owner = $3{text} AND l.token = $4{bigint})"));
}

}  // namespace drom::sql
