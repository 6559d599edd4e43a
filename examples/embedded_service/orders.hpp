// What the service does with its own connection, and what it leaves to routes.
#pragma once

#include <libpq-fe.h>

#include <drom/drom.hpp>

namespace shop {

// Stores the order and its event, or neither. Returns the order's number.
drom::Result<int64_t> place_order(PGconn* connection, const std::string& item);

// For the service, its tests and its proof. They need the property `database`.
void add_routes(drom::App& app);

}  // namespace shop
