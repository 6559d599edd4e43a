// The message that `drom dlq edit` stores: from a file, standard input or an editor. A body is bytes
// all the way, and is never parsed and written again.
#pragma once

#include "app/cli/operate/commands.hpp"

namespace drom::cli::operate {

// The file in which an editor works, in a folder of this user alone. It is deleted with this object.
class Draft {
 public:
  Draft() = default;
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;
  ~Draft();

  // Runs $VISUAL, $EDITOR or vi, and returns what it has saved.
  Result<std::string> edit(const std::string& body);
  // Leaves the file, if there is one, and says where.
  void keep();

 private:
  std::string folder_;
  std::string file_;
};

// The body of the one message of a Detail.
Result<std::string> whole_body(const Answer& detail);
// The `replacement` of a JobOrder.
Result<Object> new_message(const Answer& detail, const Options& options, Draft& draft);

}  // namespace drom::cli::operate
