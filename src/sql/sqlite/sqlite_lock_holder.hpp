// Finds the process that writes to a database file, from Linux's /proc/locks. Never opens the file:
// closing it would drop this process's locks on it. Any thread.
#pragma once

#include <string>

namespace drom::sql {

// "process 4711 (python3)". Empty if there is no other writer or it is unknown.
std::string sqlite_lock_holder(const std::string& file);

// The same out of the text of /proc/locks: the pid that has a write lock on a byte of one of the
// files, given as "device:inode" in its notation; 0: none. Pure.
struct LockedByte {
  std::string file;
  long long at = 0;
};
int find_writer(const std::string& locks, const LockedByte& wanted);

}  // namespace drom::sql
