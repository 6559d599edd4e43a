// How a command changes stored work: it has the API count the items, shows that count, asks if data
// would be destroyed, and then acts on exactly those items.
#pragma once

#include "app/cli/operate/commands.hpp"

namespace drom::cli::operate {

struct Change {
  std::string action;  // of the API
  std::string done;    // after "2 items": "discarded"
  bool destroys = false;
  std::vector<Object> orders{};  // each a JobOrder without action, actor and reason
  std::string selection{};       // after "2 items": " of key '42'"
  std::string target{};          // after the action: " to mail"
  std::string nothing{};         // why no item may match
};

// Ctrl-C cancels what is left. Returns the exit code, which is kOk only if all items were changed.
int carry_out(Client& client, const Options& options, const Change& change);

}  // namespace drom::cli::operate
