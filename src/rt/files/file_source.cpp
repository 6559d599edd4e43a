#include "rt/files/file_source.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "rt/files/file_name.hpp"

namespace drom::file {
namespace {

constexpr uint64_t kReadBytes = 256 * 1024;
// Reproducible builds date all files to the first day of 1970 or 1980; such dates are ignored.
constexpr std::chrono::sys_days kFirstDate = std::chrono::year(1980) / 1 / 3;

}  // namespace

Result<OpenFile> open_file(const Directory& directory, const std::string& name) {
  Result<Place> place = directory.existing(name);
  if (!place) return std::move(place.error());
  OpenFile out;
  out.shown = place->shown;
  // O_NONBLOCK: a pipe must not block the lane.
  out.fd = Fd(::openat(place->folder.get(), place->base.c_str(),
                       O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!out.fd) return io_error(errno, "read", out.shown);
  struct stat status{};
  if (::fstat(out.fd.get(), &status) != 0) return io_error(errno, "read", out.shown);
  if (!S_ISREG(status.st_mode)) {
    Error other(ErrorKind::rejected, "'" + out.shown + "' is no regular file");
    other.type = "EISDIR";
    return other;
  }
  out.info = info_of(name, status);
  return out;
}

FileSource::FileSource(std::shared_ptr<Lane> lane, OpenFile file)
    : lane_(std::move(lane)),
      file_(std::make_shared<const OpenFile>(std::move(file))),
      end_(static_cast<uint64_t>(file_->info.size)) {}

async<Result<std::unique_ptr<FileSource>>> FileSource::open(std::shared_ptr<Lane> lane,
                                                            std::string directory,
                                                            std::string name) {
  auto job = [directory, name]() -> Result<OpenFile> {
    const Result<std::string> safe = safe_name(name);
    if (!safe) return safe.error();
    const Result<DirectoryPtr> opened = Directory::open(directory, FolderRules{false});
    if (!opened) return opened.error();
    return open_file(**opened, *safe);
  };
  Result<OpenFile> file = co_await lane->call(std::move(job));
  if (!file) co_return std::move(file.error());
  co_return std::make_unique<FileSource>(std::move(lane), std::move(*file));
}

void FileSource::cut(uint64_t begin, uint64_t end) {
  begin_ = offset_ = begin;
  end_ = end;
  ++rounds_;
}

std::optional<WallTime> FileSource::modified() const {
  const WallTime out{milliseconds(file_->info.modified_ms)};
  return out < kFirstDate ? std::nullopt : std::optional(out);
}

async<Result<std::string>> FileSource::next() {
  const uint64_t offset = offset_;
  const uint64_t bytes = std::min(kReadBytes, end_ - offset_);
  const int round = rounds_;
  const std::shared_ptr<const OpenFile> file = file_;
  if (bytes == 0) co_return std::string();
  auto job = [file, offset, bytes]() -> Result<std::string> {
    std::string out(bytes, '\0');
    const ssize_t got = ::pread(file->fd.get(), out.data(), out.size(), static_cast<off_t>(offset));
    if (got < 0) return io_error(errno, "read", file->shown);
    out.resize(static_cast<size_t>(got));
    return out;
  };
  Result<std::string> piece = co_await lane_->call(std::move(job));
  // Ignore a late read by an abandoned attempt.
  if (piece && round == rounds_) offset_ += piece->size();
  co_return piece;
}

}  // namespace drom::file
