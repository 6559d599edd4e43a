// A file between its claim and its end, and where it goes then. Event loop thread.
#pragma once

#include "drom/spi/endpoint.hpp"
#include "files/file_options.hpp"
#include "files/own_file.hpp"

namespace drom::file {

// A snapshot of an in-flight file from when it was claimed. Header changes by the route affect
// neither its destination nor its idempotent key.
struct InFlight {
  Spot origin;
  Spot at;
  FileInfo info;  // as the scan saw it
  Version version;
  std::optional<FileInfo> done_file;
  Headers headers;
  std::shared_ptr<Marker> marker;
  std::weak_ptr<Input> opened;
  std::shared_ptr<LocalCopy> copy;  // before the claim: the saved one, if the file is gone
  std::shared_ptr<Habits> habits;
  std::shared_ptr<OwnFile> own;
  Writer writer = Writer::none;
  std::string key;    // idempotent key
  Exchange identity;  // the owner of the key
};

// A server gives times in seconds, so a new file can be written again without getting another one.
bool is_young(const FileInfo& file, WallTime now);
// True if the source reads such a file only when it has known it for kTimeStep. Else it downloads
// the file again after the route, to compare it.
bool waits_for_young(const ConsumerOptions& options);

std::string folder_of_copies(const ConsumerOptions& options);

ClaimJob plan_claim(const ConsumerOptions& options, const InFlight& file,
                    std::optional<Spot> move_first, WallTime now);

// The warnings for files that were claimed. Those that hold for all files come only once.
class ClaimRemarks {
 public:
  explicit ClaimRemarks(const ConsumerOptions& options) : o_(options) {}
  std::vector<std::string> on(const std::string& name, const Claimed& claimed);

 private:
  const ConsumerOptions& o_;
  bool told_time_ = false, told_unsaved_ = false;
};

struct Ending {
  const Target* target = nullptr;  // null: the file is deleted or stays
  FolderPtr outside;               // of `target`
  bool ends_look = false;          // no other file of the last scan is left
};

// Sets the headers of the file on the exchange again. `problem` says why `target` cannot be used.
FinishJob plan_finish(const ConsumerOptions& options, const InFlight& file, Receipt& receipt,
                      const Ending& ending, const EvalScope& scope, std::string& problem);

// The warning for a file that has ended in an unusual way, or "".
std::string remark_on(const ConsumerOptions& options, const FinishJob& job,
                      const Finished& finished);
// For Finished::taken.
void report_taken(const ConsumerOptions& options, const EvalScope& scope);

Recovery plan_recovery(const ConsumerOptions& options, bool at_start);
// Between two recoveries; 0: only when the source opens.
milliseconds repair_interval(const ConsumerOptions& options);

}  // namespace drom::file
