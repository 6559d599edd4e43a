#include "drom/sql/own_connection.hpp"

#include "outbox/table/message.hpp"
#include "sql/borrowed.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom::sql {
namespace {

template <class Connection>
Result<void> insert_own_event(Connection* connection, std::string_view table,
                              const OwnEvent& event) {
  if (!is_table_name(table, {}))
    return Error(ErrorKind::config, "'" + std::string(table) + "' is not the name of a table",
                 "outbox:orders has the table outbox_orders");
  const outbox::StoredBody body = outbox::store_body(event.payload);
  const Command insert{
      "INSERT INTO " + std::string(table) +
          " (key, type, payload, payload_bytes, headers) VALUES ($1, $2, $3, $4, $5)",
      {outbox::store_key(event.key), event.type, body.text, body.bytes,
       outbox::store_headers(event.headers, outbox::HeaderFilter({"*"}), body.json)}};
  return run_borrowed(connection, insert);
}

}  // namespace

#ifdef DROM_POSTGRES
Result<void> publish(pg_conn* connection, std::string_view table, const OwnEvent& event) {
  return insert_own_event(connection, table, event);
}
#endif

Result<void> publish(sqlite3* connection, std::string_view table, const OwnEvent& event) {
  return insert_own_event(connection, table, event);
}

}  // namespace drom::sql
