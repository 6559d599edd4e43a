#include "rt/process_stats.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "base/host_name.hpp"

namespace drom {

uint64_t resident_memory_bytes() {
  std::ifstream in("/proc/self/statm");
  uint64_t all_pages = 0;
  uint64_t pages = 0;
  if (!(in >> all_pages >> pages)) return 0;
  return pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

std::string process_name() {
  std::string out = (std::to_string(getpid()) + "@" + host_name()).substr(0, 80);
  std::ranges::replace_if(out, [](char c) { return c <= ' ' || c > '~'; }, '?');
  return out;
}

}  // namespace drom
