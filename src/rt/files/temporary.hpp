// Files are written under a temporary name until complete. The writer holds a lock, which
// distinguishes a file in progress from the leftover of a killed process. All calls block: use them
// on a worker thread (Lane).
#pragma once

#include <string>
#include <string_view>

#include "drom/rt/clock.hpp"
#include "rt/files/directory.hpp"

namespace drom::file {

// `unique` must differ between all writers to the directory.
std::string temporary_name(std::string_view unique);
bool is_temporary_name(std::string_view base);

// Creates and locks the file. Replaces an existing file unless it is locked.
Result<Fd> create_temporary(const Place& place);

// $TMPDIR, else /tmp.
std::string temporary_folder();
// For reading and writing. Its space is freed with the descriptor, also after a kill.
Result<Fd> nameless_file(const std::string& folder);
// Fails where the write would pass the process's limit for a file, since SIGXFSZ would kill it.
Result<void> append_nameless(const Fd& file, uint64_t size, std::string_view data,
                             std::string_view folder);

// Deletes leftovers of killed processes: unlocked temporary files that have not changed for a
// minute. Not recursive. Returns the number deleted.
Result<size_t> drop_leftovers(const Directory& directory, WallTime now);

}  // namespace drom::file
