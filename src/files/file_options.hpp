// The options of a folder as a source and as a target, declared and read.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "drom/config/config.hpp"
#include "drom/spi/idempotent_repository.hpp"
#include "files/scan.hpp"
#include "files/target.hpp"
#include "spi/poll_schedule.hpp"
#include "spi/route_graph.hpp"

namespace drom {
class BuildContext;
}

namespace drom::file {

// Where the files are.
struct Site {
  std::string path;
  std::string uri;  // for logs, and the scope of idempotent keys
  // Empty for the disks of this machine. A server tells less about a file, and can go away.
  std::string server{};
  std::string host{};
};

struct CommonOptions : Site {
  bool auto_create = true;
  std::string charset;  // of the files; "": not named
  bool flatten = false;
};

// Keys that the built-in repository keeps in addition to those of the files in the folder.
inline constexpr size_t kRememberedFiles = 100'000;

struct ConsumerOptions : CommonOptions {
  PollOptions polling;
  size_t max_messages_per_poll = SIZE_MAX;
  ExpressionPtr file_filter, folder_filter;
  ScanRules scan;
  ExpressionPtr file_name;  // only this file
  size_t body_max = 0;
  const Downstream* route = nullptr;  // what the route leads to; known after the build
  bool noop = false;
  bool keyed_by_version = false;  // size and time are part of the default idempotent key
  bool remove = false;
  Target move;
  std::optional<Target> move_failed;
  std::optional<Target> pre_move;
  ReadLock lock = ReadLock::marker_file;
  bool marks = true;                // holds NAME.camelLock
  milliseconds repair_interval{0};  // between two recoveries; 0: only when the source opens
  milliseconds check_interval{1000};
  milliseconds min_age{0};
  int64_t min_length = 1;
  bool orphan_markers = true;
  ExpressionPtr idempotent_key;
  IdempotentRepository* repository = nullptr;  // null: not idempotent
  std::shared_ptr<IdempotentRepository> own_repository;
  std::shared_ptr<size_t> remembered = std::make_shared<size_t>(kRememberedFiles);  // its size
  milliseconds retry_delay{1000};
  milliseconds retry_delay_max{60000};
  std::string local_folder;  // for the copies of downloads; "": the default
  milliseconds delete_delay{0};
  Location where;

  bool awaits_standstill() const { return lock == ReadLock::changed || lock == ReadLock::stable; }
  bool only_reads() const { return noop && !repository && !move_failed && !pre_move; }
};

enum class FileExist : uint8_t { override, append, fail, ignore, move };

struct ProducerOptions : CommonOptions {
  ExpressionPtr file_name;   // null: CamelFileName
  bool named_by_id = false;  // without either the name comes from the message id
  FileExist exist = FileExist::override;
  std::optional<Target> move_existing;
  std::string temp_prefix;
  ExpressionPtr temp_name;
  bool in_place = false;  // no temporary name
  bool keep_modified = false;
  DoneName done;
  std::optional<mode_t> mode;
  mode_t folder_mode = 0777;
  bool allow_null_body = false;
  bool may_empty = false;    // an empty body replaces a file that has content
  std::string append_chars;  // in `charset`
  bool sync = true;
  bool transacted = true;
};

// As `file:` has them. Another connector can drop those that the next two do not read.
std::vector<OptionSpec> folder_options();
Result<ConsumerOptions> consumer_options(const Config& config, const Site& site,
                                         BuildContext& context);
Result<ProducerOptions> producer_options(const Config& config, const Site& site);
// Removes the files that a filter refuses or fails on. Returns the first such failure.
Result<void> apply_filters(const ConsumerOptions& options, const Folder& directory,
                           const EvalScope& scope, std::vector<FileInfo>& files);

}  // namespace drom::file
