// Finding and printing stores and their items, for all commands.
#pragma once

#include "app/cli/operate/commands.hpp"

namespace drom::cli::operate {

// GET stores. Warns of those that could not be found.
Result<Answer> read_stores(Client& client);
// The name of the tenants' store, if only they have an outbox `name`; else `name`.
std::string outbox_name(const Answer& stores, const std::string& name);
// The counts of all stores by phase, from GET stores.
void print_stores(const Answer& stores);
// "17", or "10000+".
std::string count_text(const Answer& store, std::string_view phase);

// --key, --type, --state and the times as a Filter of the API. Errors: config.
Result<Object> filter_of(const Options& options, WallTime now);
Result<Object> filter_of(Client& client, const Options& options);
// How long ago the "from" or "to" of a filter is.
std::optional<milliseconds> age_of(const Object& filter, std::string_view bound, WallTime now);
// An empty text has no value. Errors: config.
Result<std::optional<milliseconds>> parse_age(const char* option, const std::string& text);
// Follows the pages of GET items until it has `limit` items.
Result<std::vector<Answer>> read_items(Client& client, const std::string& store,
                                       const Object& filter, size_t limit);
void print_items(const std::vector<Answer>& items, int64_t now_ms);
// A Detail, with its messages if it has them.
void print_detail(const Answer& detail, int64_t now_ms);
// Only its name and its events.
void print_outline(const Answer& detail);
void print_message(const std::string& title, const Answer& message);

// A short name for the text of a cause, the same in every store and process.
std::string cause_id(const std::string& cause);

}  // namespace drom::cli::operate
