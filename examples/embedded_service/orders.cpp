#include "orders.hpp"

#include <drom/sql/own_connection.hpp>

#include "events.hpp"

namespace shop {
namespace {

constexpr auto kTables =
    "CREATE TABLE IF NOT EXISTS orders (id bigserial PRIMARY KEY, item text NOT NULL);"
    "CREATE TABLE IF NOT EXISTS shipments (order_id bigint NOT NULL, carrier text NOT NULL)";

// The first value of the result.
std::string query(PGconn* connection, const char* sql, const char* parameter = nullptr) {
  const std::unique_ptr<PGresult, decltype(&PQclear)> result(
      PQexecParams(connection, sql, parameter ? 1 : 0, nullptr, &parameter, nullptr, nullptr, 0),
      PQclear);
  if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR)
    throw std::runtime_error(PQerrorMessage(connection));
  return PQntuples(result.get()) > 0 ? PQgetvalue(result.get(), 0, 0) : "";
}

drom::Result<OrderShipped> ship(const OrderPlaced& order) {
  if (order.item == "camel")
    return drom::Error(drom::ErrorKind::rejected, "no carrier takes animals");
  return OrderShipped{order.id, order.item == "piano" ? "freight" : "post"};
}

}  // namespace

drom::Result<int64_t> place_order(PGconn* connection, const std::string& item) {
  try {
    query(connection, "BEGIN");
    const int64_t id = std::stoll(
        query(connection, "INSERT INTO orders (item) VALUES ($1) RETURNING id", item.c_str()));
    drom::sql::publish(connection, "outbox_orders", OrderPlaced{id, item}).value();
    query(connection, "COMMIT");
    return id;
  } catch (const std::exception& failure) {
    PQclear(PQexec(connection, "ROLLBACK"));
    return drom::Error(drom::ErrorKind::transient, failure.what());
  }
}

void add_routes(drom::App& app) {
  drom::Routes& routes = app.routes();
  routes.bean("shop", "drom.postgres",
              {{"url", "{{database:postgresql:///shop}}"}, {"init", kTables}});
  routes.bean("inbox", "drom.sqlIdempotentRepository");

  routes.from("outbox:orders").route_id("shipping").handle("inbox", ship, [](drom::Steps& then) {
    then.to("sql:INSERT INTO shipments VALUES (:#id, :#carrier)");
    then.publish("outbox:shipments", [](const OrderShipped& shipped) { return shipped; });
  });
  // A real service relays these events to a broker: .to("kafka:shipments?brokers=...").
  routes.from("outbox:shipments").route_id("announce").log("shipped ${body}");

  routes.from("direct:carrier")
      .route_id("carrier")
      .to("sql:SELECT max(carrier) FROM shipments WHERE order_id = :#${body}?outputType=SelectOne");
}

}  // namespace shop
