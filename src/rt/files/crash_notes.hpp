// What a process leaves for its successor on the same machine: whether it has ended in order, and
// which messages of a source it was working on. A small file in a folder of this user, which
// survives the end of the process and needs no right at the source. One thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "rt/files/posix.hpp"

namespace drom::file {

class CrashNotes {
 public:
  using Counts = std::map<uint64_t, int64_t>;  // crashes by message

  // Takes over the notes of ended processes, and reads those of living ones. The folder is
  // $DROM_STATE_DIR, else one below $TMPDIR or /tmp.
  static Result<CrashNotes> open(uint64_t source);

  const std::string& path() const { return path_; }
  // How many processes in a row have not ended in order. nullopt: their notes can be lost.
  std::optional<int64_t> crashes() const { return crashes_; }
  Counts take_counts() { return std::move(counts_); }
  // Failures are ignored: the work goes on without notes.
  void write(const Counts& counts, bool ended_in_order = false) const;

 private:
  void read(const Fd& file, bool ended);

  Fd file_;
  std::string path_;
  std::optional<int64_t> crashes_;
  Counts counts_;
};

}  // namespace drom::file
