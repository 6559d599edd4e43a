#include "outbox/table/unread_slot.hpp"

#include "outbox/table/log_sql.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom::outbox {
namespace {

// One statement, so that the slot cannot be replaced between the two calls. The server decodes from
// restart_lsn each time, so a part is at least as long as what is read again before it. A message
// of pgoutput has 'M', 1 if it is transactional, a position of 8 bytes, and its prefix with a NUL.
constexpr const char* kPeekSlot =
    R"(SELECT CASE WHEN confirmed_flush_lsn >= flushed THEN false WHEN EXISTS (
  SELECT FROM pg_logical_slot_peek_binary_changes(slot_name, until, NULL,
    'proto_version', '1', 'messages', 'true', 'publication_names', $2::text)
  WHERE substr(data, 1, 2) = decode('4d01', 'hex')
    AND substr(data, 11, octet_length($3::text) + 1) = convert_to($3::text, 'UTF8') || decode('00', 'hex'))
  THEN true WHEN $4::boolean THEN pg_replication_slot_advance(slot_name, until) IS NULL ELSE false END,
  until < flushed
FROM pg_replication_slots, pg_current_wal_flush_lsn() AS flushed,
  least(flushed, confirmed_flush_lsn + CASE WHEN $5::boolean THEN 1 << 20
    ELSE greatest(64 << 20, confirmed_flush_lsn - restart_lsn) END) AS until
WHERE slot_name = $1::text AND plugin = 'pgoutput' AND database = current_database()
  AND restart_lsn IS NOT NULL AND wal_status <> 'lost' AND confirmed_flush_lsn IS NOT NULL)";

async<Result<SlotPeek>> decode_slot(sql::Database& database, UnreadSlot slot, bool advances,
                                    bool short_part) {
  List params{slot.slot, sql::Syntax::of(database.dialect()).quoted(slot.publication),
              message_prefix(slot.table), advances, short_part};
  const Result<sql::Rows> found = co_await database.execute(kPeekSlot, std::move(params));
  if (!found) co_return found.error();
  SlotPeek out;
  out.usable = !found->rows.empty();
  out.has_events = out.usable && found->rows[0][0] == Value(true);
  out.more = out.usable && found->rows[0][1] == Value(true);
  co_return out;
}

}  // namespace

async<Result<SlotPeek>> peek_slot(sql::Database& database, UnreadSlot slot) {
  return decode_slot(database, std::move(slot), false, false);
}

async<Result<SlotPeek>> sweep_slot(sql::Database& database, UnreadSlot slot, bool short_part) {
  return decode_slot(database, std::move(slot), true, short_part);
}

}  // namespace drom::outbox
