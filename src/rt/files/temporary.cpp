#include "rt/files/temporary.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <memory>

#include "rt/environment.hpp"

namespace drom::file {
namespace {

constexpr std::string_view kPrefix = ".drom-";
constexpr std::string_view kSuffix = ".tmp";
// Protects files that are not yet locked, and files whose lock is invisible to other machines.
constexpr std::chrono::minutes kLeftoverAge{1};

struct CloseDir {
  void operator()(DIR* dir) const { ::closedir(dir); }
};

bool lock(const Fd& fd) { return ::flock(fd.get(), LOCK_EX | LOCK_NB) == 0; }

bool drop_if_left(int folder, const char* name, int64_t before_ms) {
  const Fd fd(::openat(folder, name, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat info{};
  if (!fd || ::fstat(fd.get(), &info) != 0 || !S_ISREG(info.st_mode)) return false;
  const int64_t changed_ms = int64_t{info.st_mtim.tv_sec} * 1000 + info.st_mtim.tv_nsec / 1'000'000;
  return changed_ms < before_ms && lock(fd) && ::unlinkat(folder, name, 0) == 0;
}

}  // namespace

std::string temporary_name(std::string_view unique) {
  std::string out(kPrefix);
  out += unique;
  out += kSuffix;
  return out;
}

bool is_temporary_name(std::string_view base) {
  return base.starts_with(kPrefix) && base.ends_with(kSuffix);
}

Result<Fd> create_temporary(const Place& place) {
  for (int attempt = 1; attempt <= 2; ++attempt) {
    Fd fd(::openat(place.folder.get(), place.base.c_str(),
                   O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0666));
    if (fd) {
      (void)lock(fd);  // without lock support, the file's age protects it
      return fd;
    }
    if (errno != EEXIST) return io_error(errno, "write", place.shown);
    const Fd old(::openat(place.folder.get(), place.base.c_str(),
                          O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!old || !lock(old)) break;
    ::unlinkat(place.folder.get(), place.base.c_str(), 0);
  }
  return io_error(EBUSY, "write", place.shown);
}

std::string temporary_folder() {
  const std::string given = environment_variable("TMPDIR").value_or("");
  return given.empty() ? "/tmp" : given;
}

Result<Fd> nameless_file(const std::string& folder) {
  Fd fd(::open(folder.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600));
  if (!fd) return io_error(errno, "write", folder);
  return fd;
}

Result<void> append_nameless(const Fd& file, uint64_t size, std::string_view data,
                             std::string_view folder) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_FSIZE, &limit) == 0 && size + data.size() > limit.rlim_cur)
    return io_error(EFBIG, "write", folder);
  return write_all(file.get(), data, folder);
}

Result<size_t> drop_leftovers(const Directory& directory, WallTime now) {
  const int64_t before_ms =
      std::chrono::floor<std::chrono::milliseconds>((now - kLeftoverAge).time_since_epoch())
          .count();
  // Open a new descriptor: a duplicate would share the read position.
  const int fd = ::openat(directory.fd(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return io_error(errno, "list", directory.path());
  const std::unique_ptr<DIR, CloseDir> dir(::fdopendir(fd));
  if (!dir) return io_error(errno, "list", directory.path());
  size_t dropped = 0;
  while (const dirent* entry = ::readdir(dir.get())) {
    if (!is_temporary_name(entry->d_name)) continue;
    if (drop_if_left(fd, entry->d_name, before_ms)) ++dropped;
  }
  return dropped;
}

}  // namespace drom::file
