#include "rt/files/descriptors.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdint>

namespace drom::file {

void raise_descriptor_limit() {
  // Children inherit the limit, and some close every possible descriptor when they start.
  constexpr rlim_t kEnough = 65'536;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= kEnough) return;
  limit.rlim_cur = std::min(limit.rlim_max, kEnough);
  ::setrlimit(RLIMIT_NOFILE, &limit);  // after a refusal, the servers fit the limit that stays
}

void close_on_exec(int descriptor) { ::fcntl(descriptor, F_SETFD, FD_CLOEXEC); }

size_t free_descriptors() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return SIZE_MAX;
  size_t left = limit.rlim_cur;
  if (DIR* const open = ::opendir("/proc/self/fd")) {
    while (const dirent* const entry = ::readdir(open))
      if (entry->d_name[0] != '.' && left > 0) --left;
    ::closedir(open);
  }
  return left;
}

}  // namespace drom::file
