#include "connectors/debezium_postgres/changes.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "connectors/debezium_postgres/record_settings.hpp"

namespace drom::capture {

using Kind = sql::WalEvent::Kind;

namespace {

bool changes_key(const Shape& shape, const sql::WalEvent& update) {
  return !update.old.empty() && std::ranges::any_of(shape.key, [&](size_t i) {
    return !update.values[i].is_null() && update.old[i] != update.values[i];
  });
}

bool lacks_old_key(const Shape& shape, const sql::WalEvent& event) {
  return std::ranges::any_of(
      shape.key, [&](size_t i) { return i >= event.old.size() || event.old[i].is_null(); });
}

}  // namespace

void Changes::restart() {
  add({});
  here_ = {};
}

void Changes::add(std::vector<sql::WalEvent> events) {
  events_ = std::move(events);
  next_ = 0;
}

async<Result<void>> Changes::take(std::deque<Change>& out) {
  while (has_events()) {
    if (const auto* const relation = unknown_relation(events_[next_])) {
      if (loader_.known().is_behind(**relation, xid_)) {
        // A commit is in the stream before other sessions see it.
        if (std::exchange(awaited_, xid_) == xid_) co_await shard_.clock.sleep(milliseconds(100));
        news_ = true;
        co_return Result<void>();
      }
      const Result<void> learned = co_await learn(*relation);
      if (!learned) co_return learned;
    } else {
      take_event(events_[next_++], out);
    }
  }
  add({});
  co_return Result<void>();
}

// The server does not tell when a partitioned table is renamed, so each transaction asks for the name.
bool Changes::is_known(const std::shared_ptr<const sql::WalRelation>& relation) {
  const auto at = tables_.find(relation->id);
  if (at == tables_.end() || at->second.relation != relation) return false;
  Known& known = at->second;
  if (known.xid == xid_) return true;
  const Listed* const table = loader_.known().table_of(*relation, xid_);
  if (known.name != (table ? table->name : "") ||
      known.withheld != loader_.known().withholds(*relation))
    return false;
  known.xid = xid_;
  return true;
}

const std::shared_ptr<const sql::WalRelation>* Changes::unknown_relation(
    const sql::WalEvent& event) {
  const auto is_unknown = [this](const auto& relation) { return !is_known(relation); };
  if (event.relation) return is_unknown(event.relation) ? &event.relation : nullptr;
  const auto at = std::ranges::find_if(event.truncated, is_unknown);
  return at == event.truncated.end() ? nullptr : &*at;
}

// The server describes a table again after each change of it, and after a VACUUM.
async<Result<void>> Changes::learn(std::shared_ptr<const sql::WalRelation> relation) {
  sql::WalRelation named = *relation;
  std::string name;
  if (const Listed* const table = loader_.known().table_of(named, xid_)) {
    named.schema = table->schema;
    named.name = table->table;
    name = table->name;
  }
  const bool withheld = loader_.known().withholds(*relation);
  Result<ShapePtr> shape = ShapePtr();
  if (!withheld && options_.captures(named.schema, named.name)) {
    Result<Definition> now = co_await read_definition(database_, options_, named.id);
    // With REPLICA IDENTITY FULL the stream names no key, so a dropped table gets its successor's.
    const Listed* const successor = loader_.known().find(named.schema + "." + named.name);
    const bool inherits = now && !now->exists() && successor && named.identity_is_full;
    if (inherits) now = co_await read_definition(database_, options_, successor->id);
    if (!now) co_return now.error();
    shape = co_await describe_with_key(database_, options_, named, *now, inherits ? 0 : xid_,
                                       loader_.known().withheld_columns(named, xid_));
  }
  if (!shape) co_return shape.error();
  Known& known = tables_[relation->id];
  const bool altered =
      known.shape && *shape &&
      (known.relation->columns != relation->columns || known.relation->types != relation->types);
  if (altered)
    shard_.log.info(
        options_.uri,
        "table " + known.shape->name +
            " has other columns from here on; to send its unchanged rows with them, load it again");
  news_ = news_ || altered;
  known = {std::move(relation), std::move(*shape), std::move(name), withheld, xid_};
  co_return Result<void>();
}

// False if the place is known already.
bool Changes::move_to(outbox::StreamPlace place) {
  if (std::pair(place.lsn, place.nth) <= std::pair(place_.lsn, place_.nth)) return false;
  place_ = place;
  return true;
}

void Changes::take_event(sql::WalEvent& event, std::deque<Change>& out) {
  switch (event.kind) {
    case Kind::begin:
      here_ = {event.lsn, 0};
      xid_ = event.xid;
      time_ = event.committed;
      record_ = 0;
      return loader_.reached(event.lsn, out);
    case Kind::commit:
      here_ = {};
      move_to({event.lsn, 0});
      return loader_.reached(event.lsn, out);
    case Kind::keepalive:
      if (here_.lsn != 0) return;
      if (move_to({event.lsn, 0})) time_ = event.sent;
      return loader_.reached(event.lsn, out);
    case Kind::message: return;
    case Kind::insert: return add_change('c', *event.relation, event, out);
    case Kind::update: return add_change('u', *event.relation, event, out);
    case Kind::remove: return add_change('d', *event.relation, event, out);
    case Kind::truncate:
      for (const auto& relation : event.truncated) add_change('t', *relation, event, out);
      return;
  }
}

// It counts the changes of all tables, so that a place means the same under other options.
void Changes::add_change(char operation, const sql::WalRelation& relation, sql::WalEvent& event,
                         std::deque<Change>& out) {
  in_record_ = std::exchange(record_, event.lsn) == event.lsn ? in_record_ + 1 : 0;
  ++here_.nth;
  const ShapePtr& shape = tables_[relation.id].shape;
  if (!move_to(here_) || !shape) return;
  if (operation == 'u' && options_.routes_new_keys() && changes_key(*shape, event)) operation = 'c';
  if (options_.skips(operation)) return;
  if (operation == 'd' && lacks_old_key(*shape, event))
    loader_.known().doubt(shape->name, "a delete had no key, because of another replica identity");
  Change change{shape, operation, std::move(event.old), std::move(event.values)};
  for (const size_t i : event.unchanged) {
    if (!change.before.empty()) change.after[i] = change.before[i];
    if (change.after[i].is_null() && shape->columns[i].shown) change.unread.push_back(i);
  }
  // After a failover, other commits take the places of lost ones, but not their times.
  change.id = hex_number(event.lsn, 12) + "-" + std::to_string(in_record_) + "-" +
              hex_number(static_cast<uint64_t>(time_.time_since_epoch().count()), 13);
  change.lsn = event.lsn;
  change.xid = xid_;
  change.time = time_;
  change.place = place_;
  loader_.add(std::move(change), out);
}

}  // namespace drom::capture
