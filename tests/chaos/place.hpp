// The database of a campaign: which kind, where, how to reach it past the engines, and how engines
// reach it. Plain data and functions of it.
#pragma once

#include <memory>
#include <string>

#include "chaos/store.hpp"

namespace drom::chaos {

enum class Database : uint8_t { postgres, mariadb, sqlserver, sqlite };

struct Place {
  Database database = Database::sqlite;
  std::string conninfo;        // postgres; sqlserver: a URL
  std::string dbname;          // sqlserver
  std::string mode = "claim";  // of the outbox on PostgreSQL and SQL Server
  uint16_t port = 0;           // mariadb, sqlserver
  std::string file;            // sqlite
  size_t threads = 1;          // of each engine; they divide its pool
  int pace = 1;                // multiplies leases, timeouts and the time between kills

  bool on_server() const { return database != Database::sqlite; }
  // A SQL Server is not ours, and gives the number of an ended session to other clients.
  bool can_end_sessions() const { return database != Database::sqlserver; }
  uint16_t server_port() const;
};

std::unique_ptr<Store> open_store(const Place& place);
// Ends up to `count` sessions of engines. False when the server does not answer.
bool end_sessions(const Place& place, int count);
// The type of the bean `db` and its properties in YAML; the port is the property {{dbport}}.
std::pair<std::string, std::string> data_source(const Place& place);

}  // namespace drom::chaos
