#include "connectors/file/scan.hpp"

#include <dirent.h>
#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <unordered_set>

#include "drom/model/headers.hpp"

namespace drom::file {
namespace {

constexpr int64_t kDepthMax = 64;  // deeper folder trees are assumed to be a mistake

struct CloseDir {
  void operator()(DIR* dir) const { ::closedir(dir); }
};

bool has_extension(std::string_view name, const std::vector<std::string>& extensions) {
  const std::string_view extension = extension_of(name);
  return std::any_of(extensions.begin(), extensions.end(),
                     [&](const std::string& e) { return iequals(e, extension); });
}

bool any_ant(const std::vector<std::string>& patterns, std::string_view name, bool case_sensitive) {
  return std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
    return ant_matches(pattern, name, case_sensitive);
  });
}

class Walk {
 public:
  Walk(const Directory& directory, const ScanRules& rules, const std::string& only, Scan& out)
      : directory_(directory), rules_(rules), only_(only), out_(out) {}

  Result<void> folder(const std::string& name, int64_t depth) {
    Result<Listing> listing = list_folder(directory_, name);
    if (!listing) return listing.error();
    if (depth >= rules_.min_depth) take_files(name, listing->files);
    if (!rules_.recursive || depth >= std::min(rules_.max_depth, kDepthMax)) return {};
    for (const std::string& sub : listing->folders) {
      const std::string full = joined(name, sub);
      if (is_skipped(full, sub)) continue;
      Result<void> walked = folder(full, depth + 1);
      // Skip a folder that has vanished or is unreadable.
      if (!walked && walked.error().retryable()) return walked;
    }
    return {};
  }

 private:
  bool is_skipped(const std::string& full, std::string_view base) const {
    if (!rules_.hidden_folders && base.starts_with('.')) return true;
    for (const std::string& skipped : rules_.skipped_folders)
      if (full == skipped || full.ends_with("/" + skipped)) return true;
    return false;
  }

  void take_files(const std::string& folder, std::vector<FileInfo>& files) {
    std::unordered_set<std::string_view> names;
    if (rules_.done.used())
      for (const FileInfo& file : files) names.insert(file.name);
    for (const FileInfo& file : files) {
      const std::string_view base = file.name;
      if (!rules_.hidden && base.starts_with('.')) continue;
      if (is_our_own(base)) continue;
      if (rules_.done.used() &&
          (rules_.done.is_done_file(base) || !names.contains(rules_.done.of(base))))
        continue;
      FileInfo found = file;
      found.name = joined(folder, base);
      if (!only_.empty() && found.name != only_) continue;
      if (rules_.filter.accepts(found.name)) out_.files.push_back(std::move(found));
    }
  }

  const Directory& directory_;
  const ScanRules& rules_;
  const std::string& only_;
  Scan& out_;
};

int compare_texts(std::string_view a, std::string_view b, bool ignore_case) {
  if (!ignore_case) return a.compare(b);
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  const auto before = [&](char x, char y) { return lower(x) < lower(y); };
  if (std::ranges::lexicographical_compare(a, b, before)) return -1;
  return std::ranges::lexicographical_compare(b, a, before) ? 1 : 0;
}

// Below zero: `a` comes first.
int compare(const FileInfo& a, const FileInfo& b, const SortRule& rule) {
  const auto numbers = [](int64_t x, int64_t y) { return x < y ? -1 : x > y ? 1 : 0; };
  const auto texts = [&](auto part) {
    return compare_texts(part(a.name), part(b.name), rule.ignore_case);
  };
  switch (rule.key) {
    case SortRule::Key::name:
      return texts([](const std::string& name) { return std::string_view(name); });
    case SortRule::Key::only_name: return texts(base_of);
    case SortRule::Key::extension:
      return texts([](const std::string& name) { return extension_of(base_of(name)); });
    case SortRule::Key::modified: return numbers(a.modified_ms, b.modified_ms);
    case SortRule::Key::length: return numbers(a.size, b.size);
  }
  return 0;
}

}  // namespace

bool is_our_own(std::string_view base) {
  return base.ends_with(kMarkerSuffix) || base.ends_with(kProbeSuffix) ||
         base.starts_with(".drom-");
}

bool Filter::accepts(std::string_view name) const {
  const std::string base(base_of(name));
  if (exclude && std::regex_match(base, *exclude)) return false;
  if (!excluded_extensions.empty() && has_extension(base, excluded_extensions)) return false;
  if (any_ant(ant_exclude, name, ant_case_sensitive)) return false;
  if (include && !std::regex_match(base, *include)) return false;
  if (!extensions.empty() && !has_extension(base, extensions)) return false;
  return ant_include.empty() || any_ant(ant_include, name, ant_case_sensitive);
}

Result<Listing> list_folder(const Directory& directory, std::string_view folder) {
  // Resolving a dummy name inside the folder opens it without following links.
  Result<Place> place = directory.existing(joined(folder, "x"));
  if (!place) return place.error();
  const std::string shown = joined(directory.path(), folder);
  // Open a new descriptor: a duplicate would share the read position.
  const int fd = ::openat(place->folder.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return io_error(errno, "list", shown);
  const std::unique_ptr<DIR, CloseDir> dir(::fdopendir(fd));
  if (!dir) return io_error(errno, "list", shown);
  Listing out;
  while (true) {
    errno = 0;
    const dirent* entry = ::readdir(dir.get());
    if (!entry) break;
    place->base = entry->d_name;
    if (place->base == "." || place->base == "..") continue;
    if (entry->d_type == DT_DIR) {
      out.folders.push_back(place->base);
      continue;
    }
    if (entry->d_type == DT_UNKNOWN) {
      struct stat info{};
      if (::fstatat(place->folder.get(), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
          S_ISDIR(info.st_mode)) {
        out.folders.push_back(place->base);
        continue;
      }
    } else if (entry->d_type != DT_REG) {
      continue;
    }
    Result<std::optional<FileInfo>> info = look(*place);
    if (info && *info) out.files.push_back(std::move(**info));
  }
  if (errno != 0) return io_error(errno, "list", shown);
  std::sort(out.folders.begin(), out.folders.end());
  return out;
}

Result<Scan> scan(const Directory& directory, const ScanRules& rules, const std::string& only) {
  Scan out;
  Walk walk(directory, rules, only, out);
  Result<void> walked = walk.folder("", 1);
  if (!walked) return walked.error();
  std::sort(out.files.begin(), out.files.end(), [&](const FileInfo& a, const FileInfo& b) {
    for (const SortRule& rule : rules.sort) {
      const int order = compare(a, b, rule);
      if (order != 0) return rule.descending ? order > 0 : order < 0;
    }
    return a.name < b.name;
  });
  return out;
}

}  // namespace drom::file
