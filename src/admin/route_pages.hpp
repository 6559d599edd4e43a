// The routes of the admin API: their states, totals and steps. Home thread only.
#pragma once

#include "admin/watches.hpp"

namespace drom::admin {

// All routes, or the one with the id `only` and its steps.
async<Result<Value>> read_routes(Engine& engine, Watches& watches, const Presenter& show,
                                 std::string only);
// An error of the API if there is no such route.
Result<void> find_route(Engine& engine, const std::string& id);

}  // namespace drom::admin
