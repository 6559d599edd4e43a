#include "connectors/debezium_postgres/known_tables.hpp"

#include "connectors/debezium_postgres/record_settings.hpp"
#include "drom/base/json.hpp"
#include "outbox/relay/cdc_rows.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

constexpr uint32_t kXidsDuringLookMax = 100'000;

bool is_name_of(const sql::WalRelation& relation, const Listed& table) {
  return relation.name == table.table && relation.schema == table.schema;
}

// The stream has had all rows of such a table under its name.
bool was_always_published(const Listed& table) { return table.covered && table.renamed_by == 0; }

}  // namespace

async<Result<void>> KnownTables::review(const Survey& survey, sql::Command guard, bool inherited) {
  const Look& look = survey.look;
  loads_name_ = look.listing->loads_name;
  bool changed = look.listing != survey_.look.listing;
  if (survey_.look.listing) {
    const Result<bool> deleted = co_await read_edits();
    if (!deleted) co_return deleted.error();
    changed = changed || *deleted;
  }
  if (changed) {
    if (note_.loads_table != look.listing->loads_table) note_ = {};
    const XidRange recent = since_last_look(look);
    created_.insert(note_.created.begin(), note_.created.end());
    for (const auto& [id, table] : look.listing->tables)
      if (recent.contains(table.created_by) &&
          !(survey_.look.listing && survey_.look.listing->find(id)))
        created_.insert(id);
    const Result<void> entered = co_await enter(survey, std::move(guard), inherited, recent);
    if (!entered) co_return entered;
  }
  remember(survey);
  co_return Result<void>();
}

// An operator can add or dismiss a doubt, or delete a row. True for the latter.
async<Result<bool>> KnownTables::read_edits() {
  const bool comparable = survey_.look.listing->stores_looks && unstored_.empty();
  const std::string query =
      std::string("SELECT count(*), ") +
      (comparable ? "json_object_agg(name, doubt) FILTER (WHERE doubt IS NOT NULL)" : "0") +
      " FROM " + options_.loads_table();
  const Result<sql::Rows> found = co_await database_.execute(query, List());
  if (!found) co_return found.error();
  const List& row = found->rows.at(0);
  if (comparable)
    std::erase_if(doubts_, [names = row[1].as_object()](const auto& one) {
      return !names || !names->find(one.first);
    });
  if (comparable && row[1].is_object())
    for (const auto& [name, why] : *row[1].as_object())
      if (!doubts_.contains(std::string(name)) && survey_.find(std::string(name)))
        doubt(std::string(name), why.to_text());
  co_return sql::integer(row[0]) != std::ssize(entries_);
}

// After the first review, this object is ahead of `seen` and `doubt`.
async<Result<KnownTables::Entries>> KnownTables::read_entries(const Listing& listing) {
  const bool first = !survey_.look.listing;
  const std::string query = std::string("SELECT name, stamp, xmin::text::bigint, ") +
                            (first && listing.stores_looks ? "seen, doubt" : "NULL, NULL") +
                            " FROM " + options_.loads_table();
  const Result<sql::Rows> found = co_await database_.execute(query, List());
  if (!found) co_return found.error();
  Entries out;
  for (const List& row : found->rows) {
    const std::string name = row[0].to_text();
    out[name] = {row[1].to_text(), static_cast<uint32_t>(sql::integer(row[2])), false,
                 entries_.contains(name) ? entries_[name].seen : SeenTable::parse(row[3].raw())};
    if (!row[4].is_null()) doubt(name, row[4].to_text());
  }
  co_return out;
}

// The checkpoints of release 0.3.0 have no note.
XidRange KnownTables::since_last_look(const Look& look) const {
  XidRange out{note_.xid, static_cast<uint32_t>(outbox::SnapshotFilter(look.snapshot).xmax()) +
                              kXidsDuringLookMax};
  if (out.from == 0 || !is_before(out.from, out.to)) out.from = look.slot_xid;
  const Listed* const own = look.listing->find(look.listing->loads_table);
  return own ? out.after(own->created_by) : out;
}

void KnownTables::remember(const Survey& survey) {
  const Listing& listing = *survey.look.listing;
  survey_ = survey;
  due_.clear();
  std::erase_if(doubts_, [&](const auto& one) { return !survey.find(one.first); });
  note_ = {};
  note_.loads_table = listing.loads_table;
  note_.xid = static_cast<uint32_t>(outbox::SnapshotFilter(survey.look.snapshot).xmin());
  note_.problems = static_cast<uint32_t>(survey.problems.size() + survey.withheld.size() +
                                         (options_.truncates_before_load ? survey.gaps : 0));
  for (const uint32_t id : created_)
    if (const Listed* table = listing.find(id); table && table->captured) note_.created.insert(id);
}

Value KnownTables::doubt_of(const std::string& table) const {
  const auto at = doubts_.find(table);
  return at == doubts_.end() ? Value() : Value(*at->second.begin());
}

uint64_t KnownTables::add_unstored(std::vector<sql::Command>& out) const {
  if (unstored_.empty() || !survey_.look.listing || !survey_.look.listing->stores_looks) return 0;
  List rows;
  for (const auto& [name, serial] : unstored_)
    if (const auto at = entries_.find(name); at != entries_.end())
      rows.emplace_back(List{name, at->second.stamp, at->second.seen.text(), doubt_of(name)});
  out.push_back(
      {"UPDATE " + options_.loads_table() +
           " SET seen = e ->> 2, doubt = e ->> 3 FROM jsonb_array_elements($1::text::jsonb) AS e "
           "WHERE name = e ->> 0 AND stamp = e ->> 1",
       {to_json(std::move(rows))}});
  return serial_;
}

void KnownTables::stored(uint64_t serial) {
  if (serial != 0)
    std::erase_if(unstored_, [serial](const auto& one) { return one.second <= serial; });
}

// The rows of a table that was created while the route existed are changes, and no old data.
// The stream lacks those from before the table was published.
bool KnownTables::needs_load(const Listed& table) const {
  return options_.loads || (created_.contains(table.id) && !was_always_published(table) &&
                            !options_.skips('c') && (table.parent == 0 || !table.entry.empty()));
}

async<Result<void>> KnownTables::enter(const Survey& survey, sql::Command guard, bool inherited,
                                       XidRange recent) {
  const std::string loads = options_.loads_table();
  const Listing& listing = *survey.look.listing;
  Result<Entries> found = co_await read_entries(listing);
  if (!found) co_return found.error();
  Entries& stored = *found;
  report(survey, stored, inherited, recent);  // first, so that a crash loses no warning
  Entries wanted;
  const uint32_t now = recent.to - kXidsDuringLookMax;
  // The row under its former name keeps a renamed table withheld.
  for (const auto& [id, row] : listing.known)
    if (survey.withheld.contains(id)) wanted[row.name] = {std::to_string(id) + "//", now, true};
  for (const Listed* table : survey.tables) wanted[table->name] = {survey.stamp(*table), now, true};
  List gone;
  for (const auto& [name, entry] : stored)
    if (!wanted.contains(name) || wanted[name].stamp != entry.stamp) gone.emplace_back(name);
  List added;
  std::vector<std::string> altered;
  for (auto& [name, entry] : wanted) {
    const Listed* const table = survey.find(name);
    const Entry& before = stored[name];
    if (before.stamp == entry.stamp)
      entry =
          entries_.contains(name) && entries_[name].stamp == entry.stamp ? entries_[name] : before;
    if (table && has_retyped_key(before.seen, *table)) retyped_keys_.insert(name);
    entry.seen = table ? before.seen.next(listing, *table) : before.seen;
    if (before.stamp != entry.stamp)
      added.emplace_back(List{name, entry.stamp, table && !inherited && needs_load(*table),
                              entry.seen.text(), doubt_of(name)});
    if (!listing.stores_looks ||
        (before.stamp == entry.stamp && entry.seen.text() != before.seen.text()))
      altered.push_back(name);
  }
  std::vector<sql::Command> commands;
  commands.push_back(std::move(guard));
  commands.push_back({"DELETE FROM " + loads +
                          " WHERE name IN (SELECT jsonb_array_elements_text($1::text::jsonb))",
                      {to_json(std::move(gone))}});
  commands.push_back({"INSERT INTO " + loads + " (name, stamp, requested" +
                          (listing.stores_looks ? ", seen, doubt" : "") +
                          ") SELECT e ->> 0, e ->> 1, CASE e ->> 2 WHEN 'true' THEN now() END" +
                          (listing.stores_looks ? ", e ->> 3, e ->> 4" : "") +
                          " FROM jsonb_array_elements($1::text::jsonb) AS e ON CONFLICT DO NOTHING",
                      {to_json(std::move(added))}});
  const Result<std::vector<sql::Rows>> done = co_await database_.execute_all(std::move(commands));
  if (!done) co_return done.error();
  entries_ = std::move(wanted);
  for (const std::string& name : altered) unstored_[name] = ++serial_;
  std::erase_if(created_, [&](uint32_t id) {
    const Listed* const table = survey.look.listing->find(id);
    return !table || table->parent != 0 || survey.find(id);
  });
  co_return Result<void>();
}

void KnownTables::report(const Survey& survey, const Entries& stored, bool inherited,
                         XidRange recent) {
  for (const auto& [name, entry] : stored)
    if (!survey.find(name) && !entry.stamp.ends_with("//") && left_.insert(name).second)
      log_.warn(
          options_.uri,
          "table " + name +
              " has left the publication or the route, so its changes are missing; if it returns, a copy must be emptied and loaded again");
  for (const Listed* table : survey.tables) {
    const auto known = stored.find(table->name);
    const bool returns = left_.erase(table->name) > 0;
    if (known == stored.end() && !returns) {
      const bool streamed =
          created_.contains(table->id) && (was_always_published(*table) || table->parent != 0);
      if (!inherited && (!stored.empty() || note_.xid != 0) && !needs_load(*table) && !streamed)
        doubt(table->name,
              "it is new to the route, and snapshotMode leaves out the rows that it has");
    } else if (returns || known->second.stamp != survey.stamp(*table)) {
      if (!options_.truncates_before_load || !needs_load(*table))
        doubt(table->name, "it was replaced, or published anew");
    } else if (!options_.router) {  // nobody keeps a copy of an outbox
      for (const std::string& why : find_drift(options_, known->second.seen, *survey.look.listing,
                                               *table, recent.after(table->published_by)))
        doubt(table->name, why);
    }
  }
}

bool KnownTables::is_behind(const sql::WalRelation& relation, uint32_t xid) const {
  if (!survey_.look.listing) return true;
  const Listed* const table = survey_.look.listing->find(relation.id);
  // A protected column can have taken the name of another, or be in a new partition.
  const bool protects = !options_.columns.exclude.empty() || !options_.records->masks.empty();
  if (table && is_name_of(relation, *table) && table->has_columns(relation.columns) && !protects)
    return false;
  return ((table && table->captured) || options_.captures(relation.schema, relation.name)) &&
         !outbox::SnapshotFilter(survey_.look.snapshot).contains(xid);
}

const Listed* KnownTables::table_of(const sql::WalRelation& relation, uint32_t xid) {
  const Listed* const table = survey_.find(relation.id);
  if (table && is_name_of(relation, *table)) return nullptr;
  const std::string name = relation.schema + "." + relation.name;
  if (table) {
    const Entry& entry = entries_.at(table->name);
    if (!is_before(xid, entry.since)) return table;
    if (!entry.is_new && !options_.captures(relation.schema, relation.name)) return table;
    if (!entry.is_new) doubt(table->name, "some of its changes were sent as those of " + name);
  }
  if (survey_.find(name) && !(entries_.at(name).is_new && is_before(xid, entries_.at(name).since)))
    doubt(name, "changes of another table were sent under its name");
  return nullptr;
}

// Its changes under the former name are still sent.
bool KnownTables::withholds(const sql::WalRelation& relation) const {
  return survey_.withheld.contains(relation.id) &&
         !entries_.contains(relation.schema + "." + relation.name);
}

// A table's name that came and went between two looks can have been that of any table.
std::string KnownTables::protected_namesake(const std::string& table,
                                            const std::string& column) const {
  const std::string end = "." + column;
  if (left_.contains(table) || options_.protects(table + end)) return {};
  for (const auto& [name, entry] : entries_)
    if (options_.excludes_or_masks(name + end)) return name + end;
  for (const std::string& name : left_)
    if (options_.excludes_or_masks(name + end)) return name + end;
  return {};
}

std::set<std::string> KnownTables::withheld_columns(const sql::WalRelation& relation,
                                                    uint32_t xid) {
  std::set<std::string> out;
  const std::string table = relation.schema + "." + relation.name;
  const auto entry = entries_.find(table);
  SeenTable* const seen = entry == entries_.end() ? nullptr : &entry->second.seen;
  const bool is_change = seen && xid != 0 && seen->id == relation.id;
  if (is_change && seen->note_passing_names(options_, table, relation.columns, xid))
    unstored_[table] = ++serial_;
  for (size_t i = 0; i < relation.columns.size(); ++i) {
    const std::string& column = relation.columns[i];
    const std::string moved =
        is_change ? seen->protected_at(options_, table, relation.columns, i, xid) : "";
    std::string origin =
        seen ? seen->protected_origin(options_, table, column) : protected_namesake(table, column);
    if (origin.empty()) origin = moved;
    if (origin.empty()) continue;
    out.insert(column);
    const std::string name = (table + ".").append(column);
    const std::string what =
        ("column " + name)
            .append(" is left out, because it can be the excluded or masked column ")
            .append(origin)
            .append(" under another name");
    if (seen && (!seen->columns.contains(column) || !moved.empty()))
      doubt(table, what);
    else if (withheld_columns_.insert(name).second)
      log_.warn(
          options_.uri,
          Error(
              ErrorKind::config, what,
              "exclude or mask the new name too; to send it, remove the setting for the old one, or stop the route and delete the table's row in " +
                  loads_name_)
              .message());
  }
  return out;
}

void KnownTables::load_begins(const std::string& table) {
  due_.erase(table);
  if (doubts_.erase(table) > 0) unstored_[table] = ++serial_;
}

void KnownTables::doubt(const std::string& table, const std::string& why) {
  if (options_.truncates_before_load && due_.contains(table)) return;
  if (!doubts_[table].insert(why).second) return;
  unstored_[table] = ++serial_;
  std::string literal;
  for (const char c : table) literal.append(c == '\'' ? 2 : 1, c);
  const Error warning(ErrorKind::data, "a copy of table " + table + " can differ from it: " + why,
                      std::string(options_.truncates_before_load ? "" : "empty the copy, and ") +
                          "load it again: UPDATE " + loads_name_ +
                          " SET requested = now() WHERE name = '" + literal + "';");
  log_.warn(options_.uri, warning.message());
}

}  // namespace drom::capture
