// Finds the files that a consumer may take: walks the directory, filters, sorts. Blocks: use a
// Lane.
#pragma once

#include <string>
#include <vector>

#include "expr/regex.hpp"
#include "files/folder.hpp"
#include "rt/files/file_name.hpp"

namespace drom::file {

inline constexpr std::string_view kMarkerSuffix = ".camelLock";
inline constexpr std::string_view kProbeSuffix = ".camelExclusiveReadLock";
// Locks of consumers, and files that a producer is still writing.
bool is_our_own(std::string_view base);

struct Filter {
  std::optional<expr::Regex> include;  // the whole file name without folders
  std::optional<expr::Regex> exclude;
  std::vector<std::string> ant_include;  // the name with folders
  std::vector<std::string> ant_exclude;
  bool ant_case_sensitive = true;
  std::vector<std::string> extensions;  // without dot; empty: all
  std::vector<std::string> excluded_extensions;

  // Fails for a name that exhausts a pattern.
  Result<bool> accepts(std::string_view name) const;
};

struct SortRule {
  enum class Key : uint8_t { name, only_name, extension, modified, length };
  Key key = Key::name;
  bool descending = false;
  bool ignore_case = false;
};

// Whoever sets a lower limit than the first means to leave folders out.
inline constexpr int64_t kUsualFolderDepth = 64, kFolderDepthMax = 256;

struct ScanRules {
  bool recursive = false;
  int64_t min_depth = 0;  // the directory itself is depth 1
  int64_t max_depth = INT64_MAX;
  bool hidden = false;  // files whose name starts with a dot
  bool hidden_folders = false;
  Filter filter;
  DoneName done;
  std::vector<std::string> skipped_folders;  // where handled files go: "done", "a/b"
  std::vector<SortRule> sort;                // later rules break ties
};

// Has no limit: any number of files can stay in place, and a new one can be behind them.
struct Scan {
  std::vector<FileInfo> files;
  std::vector<Error> unreadable;  // subfolders and files that are left out
};

// `only`: when not empty, the one name that is wanted.
Result<Scan> scan(const Folder& directory, const ScanRules& rules, const std::string& only);

}  // namespace drom::file
