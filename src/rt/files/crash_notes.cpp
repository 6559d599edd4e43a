#include "rt/files/crash_notes.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <vector>

#include "rt/environment.hpp"
#include "rt/files/temporary.hpp"

namespace drom::file {
namespace {

// A file is a list of pairs. The first has the crashes in a row, and the number of the others.
using Pair = std::array<int64_t, 2>;
constexpr int kProcessesMax = 64;  // of one source
constexpr int64_t kPairsMax = 1 << 20;
constexpr std::chrono::hours kNotesLife{24 * 30};

Result<std::string> own_folder(const std::string& given) {
  const std::string base = given.empty() ? temporary_folder() : given;
  const std::string path = base + "/drom-crashes-" + std::to_string(geteuid());
  struct stat info{};
  if ((mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) || lstat(path.c_str(), &info) != 0)
    return io_error(errno, "create", path);
  if (!S_ISDIR(info.st_mode) || info.st_uid != geteuid()) return io_error(EACCES, "use", path);
  return path;
}

Fd open_notes(const std::string& path, int flags) {
  return Fd(::open(path.c_str(), flags | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600));
}

// Sources come and go with their names.
void remove_old(const std::string& folder) {
  namespace fs = std::filesystem;
  std::error_code failed, ignored;
  for (fs::directory_iterator at(folder, failed), end; !failed && at != end; at.increment(failed)) {
    if (at->last_write_time(ignored) > fs::file_time_type::clock::now() - kNotesLife) continue;
    const Fd file = open_notes(at->path(), 0);
    if (file && flock(file.get(), LOCK_EX | LOCK_NB) == 0) unlink(at->path().c_str());
  }
}

}  // namespace

Result<CrashNotes> CrashNotes::open(uint64_t source) {
  const std::string given = environment_variable("DROM_STATE_DIR").value_or("");
  const Result<std::string> folder = own_folder(given);
  if (!folder) return folder.error();
  CrashNotes out;
  if (!given.empty()) out.crashes_ = 0;  // whoever names a folder keeps it through crashes
  for (int number = 0; number < kProcessesMax; ++number) {
    const std::string path = *folder + "/" + std::to_string(source) + "." + std::to_string(number);
    Fd file = open_notes(path, out.file_ ? 0 : O_CREAT);
    if (!file && !out.file_) return io_error(errno, "write", path);
    if (!file) continue;
    const bool ended = flock(file.get(), LOCK_EX | LOCK_NB) == 0;
    out.read(file, ended);
    if (ended && out.file_) unlink(path.c_str());
    if (!ended || out.file_) continue;
    out.file_ = std::move(file);
    out.path_ = path;
  }
  if (!out.file_) return io_error(EBUSY, "write", *folder);
  out.write(out.counts_);
  if (!out.crashes_ && source % 16 == 0) remove_old(*folder);
  return out;
}

void CrashNotes::read(const Fd& file, bool ended) {
  Pair head{};
  if (pread(file.get(), head.data(), sizeof head, 0) != sizeof head) return;
  if (head[1] < 0 || head[1] > kPairsMax) return;
  if (ended) crashes_ = std::max(crashes_.value_or(0), std::min(head[0], kPairsMax));
  std::vector<Pair> pairs(static_cast<size_t>(head[1]));
  const auto bytes = static_cast<ssize_t>(pairs.size() * sizeof(Pair));
  if (pread(file.get(), pairs.data(), static_cast<size_t>(bytes), sizeof head) != bytes) return;
  for (const auto& [message, crashes] : pairs) {
    int64_t& known = counts_[static_cast<uint64_t>(message)];
    known = std::max(known, std::min(crashes, kPairsMax));
  }
}

void CrashNotes::write(const Counts& counts, bool ended_in_order) const {
  std::vector<Pair> pairs{{ended_in_order ? 0 : crashes_.value_or(0) + 1, std::ssize(counts)}};
  for (const auto& [message, crashes] : counts)
    pairs.push_back({static_cast<int64_t>(message), crashes});
  [[maybe_unused]] const ssize_t written =
      pwrite(file_.get(), pairs.data(), pairs.size() * sizeof(Pair), 0);
}

}  // namespace drom::file
