// Adds an event to an outbox in a transaction that the program has opened on its own connection, so that both
// commit or neither does. It needs no engine. It blocks, and any thread can call it.
//
//   drom::sql::publish(connection, "outbox_orders", OrderPlaced{42}).value();
#pragma once

#include "drom/rt/async.hpp"
#include "drom/spi/event_mapping.hpp"

struct pg_conn;  // PGconn
struct sqlite3;

namespace drom::sql {

class Database;

// The other way round, for a coroutine of a route: `work` gets the connection of the exchange's open transaction,
// on another thread, so it can block. It must not end that transaction. Its error rolls the transaction back.
async<Result<void>> with_connection(Exchange& exchange, Database& database,
                                    cpp_detail::Callback<void(pg_conn*)> work);
async<Result<void>> with_connection(Exchange& exchange, Database& database,
                                    cpp_detail::Callback<void(sqlite3*)> work);

struct OwnEvent {
  std::string type;
  Value key, payload;
  Headers headers = {};
};

// `table` can have a schema. Without an open transaction, the error has the kind bug. Roll back after any error.
Result<void> publish(pg_conn* connection, std::string_view table, const OwnEvent& event);
Result<void> publish(sqlite3* connection, std::string_view table, const OwnEvent& event);

template <class Connection, class Event>
Result<void> publish(Connection* connection, std::string_view table, const Event& event,
                     Headers headers = {}) {
  try {
    const OwnEvent own{cpp_detail::event_type<Event>(), cpp_detail::event_key(event),
                       cpp_detail::payload_of(event), std::move(headers)};
    return sql::publish(connection, table, own);
  } catch (const Error::Exception& raised) {
    return raised.error;
  } catch (const std::exception& other) {
    return Error(ErrorKind::data, std::string("cannot write the event: ") + other.what());
  }
}

}  // namespace drom::sql
