#include "files/scan.hpp"

#include <algorithm>
#include <unordered_set>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/model/headers.hpp"

namespace drom::file {
namespace {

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
  Walk(const Folder& directory, const ScanRules& rules, const std::string& only, Scan& out)
      : directory_(directory), rules_(rules), only_(only), out_(out) {}

  Result<void> folder(const std::string& name, int64_t depth) {
    Result<Listing> listing = directory_.list(name);
    if (!listing) return listing.error();
    if (depth >= rules_.min_depth) take_files(name, listing->files);
    if (!rules_.recursive) return {};
    if (depth >= std::min(rules_.max_depth, kFolderDepthMax)) {
      if (depth >= kUsualFolderDepth && !listing->folders.empty())
        out_.unreadable.emplace_back(ErrorKind::data,
                                     "'" + name + "' is " + std::to_string(depth) + " folders deep",
                                     "maxDepth raises that limit up to 256");
      return {};
    }
    for (const std::string& sub : listing->folders) {
      const std::string full = joined(name, sub);
      if (is_skipped(full, sub)) continue;
      Result<void> walked = folder(full, depth + 1);
      // Skip a folder that has vanished or is unreadable.
      if (!walked && walked.error().retryable()) return walked;
      if (!walked && walked.error().kind == ErrorKind::denied)
        out_.unreadable.push_back(walked.error());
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
      const Result<bool> wanted = rules_.filter.accepts(found.name);
      if (!wanted) out_.unreadable.push_back(wanted.error());
      if (wanted && *wanted) out_.files.push_back(std::move(found));
    }
  }

  const Folder& directory_;
  const ScanRules& rules_;
  const std::string& only_;
  Scan& out_;
};

int compare_texts(std::string_view a, std::string_view b, bool ignore_case) {
  return ignore_case ? ascii_lower(a).compare(ascii_lower(b)) : a.compare(b);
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

Result<bool> Filter::accepts(std::string_view name) const {
  const std::string base(base_of(name));
  // A name need not be UTF-8. Each other byte of it matches what any character matches.
  for (const std::optional<expr::Regex>* const pattern : {&exclude, &include}) {
    if (!*pattern) continue;
    Result<bool> found = (*pattern)->matches_all(valid_utf8(base));
    if (!found) found.error().what.insert(0, "'" + valid_utf8(name) + "': ");
    if (!found) return found;
    if (*found == (pattern == &exclude)) return false;
  }
  if (!excluded_extensions.empty() && has_extension(base, excluded_extensions)) return false;
  if (any_ant(ant_exclude, name, ant_case_sensitive)) return false;
  if (!extensions.empty() && !has_extension(base, extensions)) return false;
  return ant_include.empty() || any_ant(ant_include, name, ant_case_sensitive);
}

Result<Scan> scan(const Folder& directory, const ScanRules& rules, const std::string& only) {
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
