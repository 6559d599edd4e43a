#include "app/summary.hpp"

#include <algorithm>
#include <array>

namespace drom {
namespace {

constexpr size_t kNeedsPerFile = 4;
constexpr size_t kNeedsInTotal = 15;

bool is_unsupported(const Diagnostic& problem) {
  return problem.cause == LoadCause::unsupported || problem.cause == LoadCause::replaceable ||
         problem.code == "E0104" || problem.code == "E0105";  // anchors and tags of YAML
}

// The text without its framing words: "component 'nats'" of "the component 'nats' is known in Camel, not supported yet".
std::string need_of(const Diagnostic& problem) {
  std::string what = problem.excused;
  if (what.empty() && !is_unsupported(problem)) return "a correction (" + problem.code + ")";
  if (what.empty()) what = problem.what;
  for (const std::string_view start : {"there is no ", "unknown ", "the "})
    // lint: allow(error-wording) only shortens what is printed
    if (what.starts_with(start)) what.erase(0, start.size());
  for (const char* const end : {" is known", " is not", " has no value"})
    // lint: allow(error-wording) the same
    what.resize(std::min(what.find(end), what.size()));
  std::ranges::replace_if(what, [](unsigned char c) { return c < ' '; }, '?');
  return what;
}

}  // namespace

void Summary::add(const std::vector<std::string>& files, const Diagnostics& problems) {
  for (const std::string& file : files) rows_[file];
  for (const Diagnostic& problem : problems.items()) {
    const bool error = problem.severity == Severity::error;
    if (!error && problem.excused.empty()) continue;
    const std::string place = problem.where.file ? *problem.where.file : "(properties)";
    Row& row = rows_[files.size() == 1 ? files.front() : place];
    const Verdict verdict = error ? Verdict::does_not_load : Verdict::runs_with_stubs;
    if (verdict > row.verdict) row = {verdict, {}};
    if (verdict == row.verdict) row.needs.insert(need_of(problem));
  }
}

size_t Summary::count(Verdict verdict) const {
  return static_cast<size_t>(
      std::ranges::count_if(rows_, [&](const auto& row) { return row.second.verdict == verdict; }));
}

bool Summary::all_run() const { return count(Verdict::runs) == rows_.size(); }
bool Summary::all_load() const { return count(Verdict::does_not_load) == 0; }

std::string Summary::render() const {
  constexpr std::array kWords = {"runs             ", "runs with stubs  ", "does not load    "};
  std::string out;
  std::map<std::string, size_t> files_by_need;
  for (const auto& [file, row] : rows_) {
    out += kWords.at(static_cast<size_t>(row.verdict)) + file;
    size_t shown = 0;
    for (const std::string& need : row.needs) {
      ++files_by_need[need];
      if (++shown <= kNeedsPerFile) out += (shown == 1 ? "  needs " : ", ") + need;
    }
    out += shown > kNeedsPerFile ? ", ...\n" : "\n";
  }
  out += "\nfiles: " + std::to_string(count(Verdict::runs)) + " run, " +
         std::to_string(count(Verdict::runs_with_stubs)) + " run with stubs, " +
         std::to_string(count(Verdict::does_not_load)) + " do not load\n";
  std::multimap<size_t, std::string, std::greater<>> commonest;
  for (const auto& [need, files] : files_by_need) commonest.emplace(files, need);
  size_t shown = 0;
  for (const auto& [files, need] : commonest)
    if (files > 1 && ++shown <= kNeedsInTotal)
      out += "  " + std::to_string(files) + " need " + need + "\n";
  return out;
}

}  // namespace drom
