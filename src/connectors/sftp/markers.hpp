// Marker files as leases. SFTP has no locks that end with their process, so the holder writes its
// marker again at each tick, and a marker whose time stands still for a whole lease is free. No two
// clocks are compared. Owned by a Connection; all calls block and belong on its lane.
#pragma once

#include <unordered_map>

#include "files/folder.hpp"

namespace drom::sftp {

class Connection;

class Markers {
 public:
  static constexpr uint64_t kTicksPerLease = 4;

  explicit Markers(Connection& connection) : connection_(connection) {}

  // As in file::Folder, with absolute paths.
  Result<std::shared_ptr<file::Marker>> lock(const std::string& path, const std::string& file);
  void drop_orphan(const std::string& path);
  // A failure is not reported: the next tick tries again, until the lease lapses.
  void renew();

 private:
  class Lease;
  struct Sighting {
    int64_t modified_ms = 0;
    uint64_t since = 0;  // in ticks
  };
  enum class State : uint8_t { absent, held, lapsed };
  Result<State> state_of(const std::string& path);

  Connection& connection_;
  std::vector<std::weak_ptr<Lease>> held_;
  std::unordered_map<std::string, Sighting> seen_;  // the markers of others
};

}  // namespace drom::sftp
