// A relay notes each of its tenants in drom_lease. A command that has only the database finds them
// there, and so reaches no table of another application. Event loop thread.
#pragma once

#include "outbox/relay/tenants/tenants.hpp"

namespace drom::outbox {

// Makes the notes of this relay's list equal to `places`.
async<Result<void>> note_tenants(sql::Database& database, std::string resource, bool databases,
                                 std::set<std::string> places);

// The places, by the table and by TenantOptions::databases.
using NotedTenants = std::map<std::pair<std::string, bool>, std::set<std::string>>;
async<Result<NotedTenants>> noted_tenants(sql::Database& database);

// Puts one store on the WorkBoard for each table with noted tenants.
void add_noted_tenants(Lifetime& engine, const Shard& shard, sql::Database& database);

}  // namespace drom::outbox
