// How a command changes stored work: it has the API count the items, shows that count, asks if data
// would be destroyed, and then acts on exactly those items.
#pragma once

#include "app/cli/operate/commands.hpp"

namespace drom::cli::operate {

struct Change {
  std::string action;  // of the API
  std::string done;    // after "2 items": "discarded"
  bool destroys = false;
  std::vector<Object> orders{};  // each a JobOrder without actor and reason; `action` is optional
  std::string selection{};       // after "2 items": " of key '42'"
  std::string target{};          // after the action: " to mail"
  std::string nothing{};         // why no item may match
};

// An order with ids for each store, and several for very many.
std::vector<Object> orders_by_store(const std::vector<Answer>& items);

// Carries out the orders in turn and without a question, however many items they select. Adds the
// jobs to `ended`, and prints only errors. Returns kOk, kFailed or kInterrupted.
int carry_out_quietly(Client& client, const Options& options, const Change& change,
                      std::vector<Answer>& ended);
// Ctrl-C cancels what is left. Returns the exit code, which is kOk only if all items were changed.
int carry_out(Client& client, const Options& options, const Change& change);

}  // namespace drom::cli::operate
