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
  std::shared_ptr<OwnFile> own;
  std::string key;    // idempotent key
  Exchange identity;  // the owner of the key
};

ClaimJob plan_claim(const ConsumerOptions& options, const InFlight& file,
                    std::optional<Spot> move_first, WallTime now);

struct Ending {
  const Target* target = nullptr;  // null: the file is deleted or stays
  FolderPtr outside;               // of `target`
  bool ends_look = false;          // no other file of the last scan is left
};

// Sets the headers of the file on the exchange again. `problem` says why `target` cannot be used.
FinishJob plan_finish(const ConsumerOptions& options, const InFlight& file, Receipt& receipt,
                      const Ending& ending, const EvalScope& scope, std::string& problem);

Recovery plan_recovery(const ConsumerOptions& options, bool at_start);
// Between two recoveries; 0: only when the source opens.
milliseconds repair_interval(const ConsumerOptions& options);

}  // namespace drom::file
