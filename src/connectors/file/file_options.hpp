// The options of file: endpoints, declared and read.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "connectors/file/scan.hpp"
#include "connectors/file/target.hpp"
#include "drom/config/config.hpp"
#include "drom/spi/idempotent_repository.hpp"
#include "spi/poll_schedule.hpp"
#include "spi/route_graph.hpp"

namespace drom {
class BuildContext;
}

namespace drom::file {

struct CommonOptions {
  std::string path;
  bool auto_create = true;
  std::string uri;      // for logs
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
  bool remove = false;
  Target move;
  std::optional<Target> move_failed;
  std::optional<Target> pre_move;
  ReadLock lock = ReadLock::marker_file;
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
};

enum class FileExist : uint8_t { override, append, fail, ignore, move };

struct ProducerOptions : CommonOptions {
  bool reads = false;       // instead of writing
  bool hidden = false;      // reads files whose name starts with a dot, too
  ExpressionPtr file_name;  // null: CamelFileName
  FileExist exist = FileExist::override;
  std::optional<Target> move_existing;
  std::string temp_prefix;
  ExpressionPtr temp_name;
  bool keep_modified = false;
  DoneName done;
  std::optional<mode_t> mode;
  mode_t folder_mode = 0777;
  bool allow_null_body = false;
  std::string append_chars;  // in `charset`
  bool sync = true;
  bool transacted = true;
};

ConfigSpec file_spec();
Result<ConsumerOptions> consumer_options(const Config& config, BuildContext& context);
Result<ProducerOptions> producer_options(const Config& config);
// Removes the files that a filter refuses or fails on. Returns the first such failure.
Result<void> apply_filters(const ConsumerOptions& options, const Directory& directory,
                           const EvalScope& scope, std::vector<FileInfo>& files);

}  // namespace drom::file
