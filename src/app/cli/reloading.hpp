// What `drom run --dev` needs between two engines: it sees saved files, and stop signals.
// One thread.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <functional>
#include <set>
#include <thread>

#include "base/read_files.hpp"

namespace drom::cli {

// Watches the files that a load has read, and the folders for route files that come or go. So a
// database, a log or another output in the project's folder is no saved file.
class SavedFiles {
 public:
  // `names` are the files and folders of the command line.
  explicit SavedFiles(std::vector<std::string> names) : names_(std::move(names)) {}

  // `load` returns whether it has succeeded. If not, the files of the running routes stay watched.
  void note_load(const std::function<bool()>& load);
  // True from a save until the next load.
  bool changed();

 private:
  std::set<std::filesystem::path> all_files() const;
  ReadFiles::Stamps yaml_files() const;
  std::set<std::filesystem::path> mentioned_files() const;
  std::vector<std::string> route_files() const;

  std::vector<std::string> names_;
  ReadFiles::Stamps read_;
  ReadFiles::Stamps yaml_;  // only after a change of these can the folders have other route files
  std::vector<std::string> routes_;
  // The text of routes that did not load. A file that they mention can be what was missing.
  std::string wrong_routes_;
  std::set<std::filesystem::path> mentioned_;
};

// Remembers the first SIGINT or SIGTERM, also while no engine waits for one. A second one ends the
// process. Asio tells each signal to all its sets, so a running engine gets it too.
class StopSignal {
 public:
  StopSignal();
  StopSignal(const StopSignal&) = delete;
  StopSignal& operator=(const StopSignal&) = delete;
  ~StopSignal();

  bool came() const { return came_; }

 private:
  std::atomic<bool> came_ = false;
  boost::asio::io_context io_;
  boost::asio::signal_set signals_;
  std::thread thread_;
};

}  // namespace drom::cli
