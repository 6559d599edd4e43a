// While it lives, collects the files that this thread reads or looks for, so that `drom run --dev`
// knows what its routes were made of. Each file has the stamp from before it was read.
#pragma once

#include <filesystem>
#include <map>

namespace drom {

class ReadFiles {
 public:
  using Stamp = std::pair<std::filesystem::file_time_type, uintmax_t>;
  using Stamps = std::map<std::filesystem::path, Stamp>;

  explicit ReadFiles(Stamps& out) { current() = &out; }
  ReadFiles(const ReadFiles&) = delete;
  ReadFiles& operator=(const ReadFiles&) = delete;
  ~ReadFiles() { current() = nullptr; }

  // All that is no regular file has the same stamp.
  static Stamp stamp_of(const std::filesystem::path& file) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(file, ignored)) return {{}, UINTMAX_MAX};
    return {std::filesystem::last_write_time(file, ignored),
            std::filesystem::file_size(file, ignored)};
  }
  // The kernel's files change their times without being saved.
  static void note(const std::filesystem::path& file) {
    if (current() && !file.native().starts_with("/proc/") && !file.native().starts_with("/sys/"))
      current()->try_emplace(file, stamp_of(file));
  }

 private:
  static Stamps*& current() {
    thread_local Stamps* one = nullptr;
    return one;
  }
};

}  // namespace drom
