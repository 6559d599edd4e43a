// Warns of routes that are valid but do not do what they seem to (docs/guide/guesses.md). The
// checks need all routes, and change nothing. Load time.
#pragma once

#include "engine/checks/written.hpp"
#include "engine/planner.hpp"

namespace drom {

// Runs the checks below, and reports each finding once. `routes` begins with those of `spec`.
void check_usage(const ContextSpec& spec, std::span<const BuiltRoute> routes,
                 BuildContext& context);

// Options of the other side, without the setting that they need, or with a literal ${...}.
void check_endpoint_usage(std::span<const WrittenEndpoint> endpoints, Diagnostics& out);
// Keys for duplicates that take an overwritten file or object for the earlier one.
void check_reused_names(const WrittenEndpoint& source, std::span<const WrittenEndpoint> all,
                        BuildContext& context, Diagnostics& out);
// Rows that can overtake each other on their way into tables.
void check_row_order(const WrittenEndpoint& source, const std::string& id, BuildContext& context,
                     Diagnostics& out);
// A target that keeps nothing as the last send of a message that its source then forgets.
void check_forgetful_target(const WrittenEndpoint& target, BuildContext& context, Diagnostics& out);
// Names of errors that never occur.
void check_error_names(const ContextSpec& spec, std::span<const WrittenEndpoint> endpoints,
                       BuildContext& context, Diagnostics& out);
// Error handlers that never act.
void check_handlers(const RouteSpec& spec, const std::string& id, BuildContext& context,
                    Diagnostics& out);
// Groups in memory whose messages a crash or a stop would lose.
void check_holders(std::span<const BuiltRoute> routes, BuildContext& context, Diagnostics& out);
// Blocks with `batch` that never get more than one message.
void check_batches(std::span<const BuiltRoute> routes, BuildContext& context, Diagnostics& out);
// Keys that the messages of several tenants share.
void check_tenant_keys(const ContextSpec& spec, std::span<const BuiltRoute> routes,
                       BuildContext& context, Diagnostics& out);

}  // namespace drom
