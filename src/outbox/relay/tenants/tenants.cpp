#include "outbox/relay/tenants/tenants.hpp"

#include <fnmatch.h>

#include "base/text.hpp"
#include "rt/run_all.hpp"
#include "sql/column.hpp"
#include "sql/driver.hpp"
#include "sql/schemas.hpp"

namespace drom::outbox {
namespace {

constexpr int64_t kPerStatement = 50;
constexpr size_t kCausesMax = 20;
constexpr Backoff kCheckAgain{milliseconds(500), 2, milliseconds(5000), 0};
constexpr milliseconds kSurveyLasts{2000};

// A name becomes a part of statements, ids and keys, and libpq reads one with = as settings.
bool is_plain_name(std::string_view name) {
  return std::ranges::all_of(name, [](char c) { return is_word_byte(c, "_- "); });
}

}  // namespace

Tenants::Tenants(const OutboxServices& services, const OutboxOptions& options)
    : database_(services.database),
      clock_(services.clock),
      log_(services.log),
      options_(options),
      resource_(options.table + std::string(kTenantLeases) +
                std::to_string(fnv1a(options.tenants.pattern + options.tenants.query,
                                     options.tenants.databases ? 1 : 0))) {}

TenantPtr Tenants::make(const std::string& place) {
  auto out = std::make_shared<Tenant>(Tenant{.place = place, .name = place, .number = ++made_});
  if (!is_plain_name(place)) {
    note(*out, out->unreadable, "its name has other signs than letters, digits, space, _ and -");
    return out;
  }
  if (options_.tenants.databases && sql_.databases)
    out->own = dynamic_cast<sql::Driver&>(database_).sibling(place);
  out->shape = own_shape((out->own ? "" : syntax_.quoted(place) + ".") + options_.table);
  out->shape.ordering = options_.policy.ordering;
  out->shape.fenced = !out->own;
  out->shape.json_as_text = options_.json_as_text.value_or(true);
  sql::Database& source = out->own ? *out->own : database_;
  out->database = sql_.settings ? sql::with_settings(source, sql_.settings())
                                : std::shared_ptr<sql::Database>(out->own, &source);
  return out;
}

async<Result<Tenants::Names>> Tenants::list() const {
  const TenantOptions& which = options_.tenants;
  sql::Command list{which.query, {}, true};
  if (list.sql.empty())
    list = {(which.databases && sql_.databases ? sql_.databases : sql_.schemas)(), {}};
  const Result<sql::Rows> rows = co_await database_.run(std::move(list));
  if (!rows)
    co_return Error(ErrorKind::transient, "the tenants cannot be listed: " + rows.error().what,
                    rows.error().hint);
  Names out;
  for (const List& row : rows->rows) {
    const std::string place = row.empty() ? "" : row[0].to_text();
    const bool matches =
        !which.query.empty() || ::fnmatch(which.pattern.c_str(), place.c_str(), 0) == 0;
    if (place.empty() || !matches || (only && !only->contains(place))) continue;
    out.emplace_back(place, row.size() > 1 && !row[1].is_null() ? row[1].to_text() : place);
  }
  co_return out;
}

async<Result<std::vector<std::string>>> Tenants::places(bool anew) const {
  std::vector<std::string> out;
  if (!anew) {
    for (const auto& [place, tenant] : all_) out.push_back(place);
    co_return out;
  }
  const Result<Names> names = co_await list();
  if (!names) co_return names.error();
  for (const auto& [place, name] : *names) out.push_back(place);
  co_return out;
}

async<Result<void>> Tenants::refresh() {
  const Result<Names> names = co_await list();
  unlisted_ = names ? "" : names.error().what;
  if (!names) co_return names.error();
  std::map<std::string, TenantPtr> listed;
  for (const auto& [place, name] : *names) {
    if (listed.contains(place)) continue;
    auto known = all_.extract(place);
    const TenantPtr& tenant = listed[place] = known ? known.mapped() : make(place);
    tenant->name = name;
  }
  for (const auto& [place, gone] : std::exchange(all_, std::move(listed))) gone->removed = true;
  if (options_.tenants.databases && sql_.wanted) co_await leave_wanted();
  co_return Result<void>();
}

async<> Tenants::leave_wanted() {
  const Result<sql::Rows> rows = co_await database_.execute(sql_.wanted(), List());
  // After an error the connections stay, and that statement fails with its own message.
  std::set<std::string> wanted;
  if (rows)
    for (const List& row : rows->rows) wanted.insert(row[0].to_text());
  for (const auto all = all_; const auto& [place, tenant] : all) {
    tenant->wanted = tenant->own && wanted.contains(place);
    if (!tenant->wanted) continue;
    note(*tenant, tenant->unreadable, "its database is being dropped, renamed or copied");
    co_await tenant->own->close();
  }
}

async<Result<void>> Tenants::ask(std::vector<TenantPtr> some, const TableQuestion& question,
                                 const Found& found) {
  if (some.front()->own) {
    const Result<void> opened = co_await some.front()->own->open();
    if (!opened) co_return opened;
  }
  std::string text = sql_.select() + " " + separated(some, ", ", [&](const TenantPtr& one) {
                       return sql::fill_arguments(question.sql, {one->shape.sql_table});
                     });
  const Result<sql::Rows> rows =
      co_await some.front()->database->execute(std::move(text), question.params);
  if (!rows) co_return rows.error();
  for (size_t i = 0; i < some.size(); ++i)
    if (const int64_t answer = sql::integer(rows->rows.at(0).at(i)); answer > 0 && found)
      found(some[i], answer);
  co_return Result<void>();
}

async<> Tenants::ask_alone(TenantPtr tenant, const TableQuestion& question, const Found& found) {
  const Result<void> asked = co_await ask(std::vector(1, tenant), question, found);
  std::string why;
  if (!asked) {
    why = asked.error().what;
    if (is_among(asked.error().type, {"42P01", "42S02"})) why = "it is not migrated: " + why;
    if (is_among(asked.error().type, {"55P03", "70100"})) why = "it is locked: " + why;
  }
  if (tenant->wanted) co_return;
  note(*tenant, tenant->unreadable, std::move(why));
  tenant->checks = asked ? 0 : tenant->checks + 1;
  if (!asked) tenant->check_at = clock_.steady() + kCheckAgain.delay(tenant->checks, 0);
}

// A statement keeps its text while other tenants come and go. One follows the other, so that they
// meet the session that has prepared them.
async<Result<void>> Tenants::sweep(TableQuestion question, Found found) {
  std::map<int64_t, std::vector<TenantPtr>> groups;
  std::vector<async<>> alone;
  for (const auto& [place, tenant] : all_) {
    if (!tenant->unreadable.empty()) continue;
    if (tenant->own)
      alone.push_back(ask_alone(tenant, question, found));
    else
      groups[tenant->number / kPerStatement].push_back(tenant);
  }
  for (const auto& [number, some] : groups) {
    const Result<void> asked = co_await ask(some, question, found);
    if (asked) continue;
    if (asked.error().kind == ErrorKind::not_connected) co_return asked;
    for (const TenantPtr& tenant : some) alone.push_back(ask_alone(tenant, question, found));
  }
  if (!alone.empty()) co_await run_all(std::move(alone));
  co_return Result<void>();
}

async<> Tenants::recheck() {
  const TableQuestion question = has_due();
  const Found nobody;
  for (const auto all = all_; const auto& [place, tenant] : all)
    if (tenant->database && !tenant->wanted && !tenant->unreadable.empty() &&
        tenant->check_at <= clock_.steady())
      co_await ask_alone(tenant, question, nobody);
}

async<Result<void>> Tenants::survey() {
  if (watched || clock_.steady() < surveyed_until_) co_return Result<void>();
  Result<void> done = co_await refresh();
  if (done) co_await recheck();
  if (done) done = co_await sweep(has_due(), nullptr);
  if (done) surveyed_until_ = clock_.steady() + kSurveyLasts;
  co_return done;
}

async<> Tenants::close() {
  for (const auto& [place, tenant] : std::exchange(all_, {}))
    if (tenant->own) co_await tenant->own->close();
}

TableQuestion Tenants::has_due() const {
  const auto has_come = [this](const std::string& time) {
    return " AND (" + time + " IS NULL OR " + syntax_.is_past(time) + ")";
  };
  return {"CASE WHEN EXISTS (SELECT 1 FROM {0} WHERE status = 'due'" + has_come("next_attempt_at") +
          has_come("available_at") + ") THEN 1 END"};
}

// Each condition has its index.
TableQuestion Tenants::has_unsent() {
  return {
      "CASE WHEN EXISTS (SELECT 1 FROM {0} WHERE status = 'due') OR EXISTS (SELECT 1 FROM {0} WHERE "
      "status = 'dead') OR EXISTS (SELECT 1 FROM {0} WHERE status = 'parked' AND next_attempt_at IS "
      "NOT NULL) THEN 1 END"};
}

std::string Tenants::trouble() const {
  std::vector<std::string> parts;
  if (!unlisted_.empty()) parts.push_back(unlisted_);
  for (const auto& [place, tenant] : all_)
    if (!tenant->trouble().empty())
      parts.push_back("tenant " + place +
                      (parts.size() < kCausesMax ? ": " + tenant->trouble() : ""));
  return separated(parts, "; ");
}

void Tenants::note(Tenant& tenant, std::string& field, std::string why) const {
  const bool was_well = tenant.trouble().empty();
  field = std::move(why);
  if (!watched || tenant.removed || was_well == tenant.trouble().empty()) return;
  if (was_well)
    log_.warn(options_.uri, "nothing is sent for tenant " + tenant.place + ": " + field);
  else
    log_.info(options_.uri, "tenant " + tenant.place + " is served again");
}

}  // namespace drom::outbox
