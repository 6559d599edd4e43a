#include "connectors/stream/line_reader.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace drom::stream {

Result<LineReader::Read> LineReader::read() {
  const bool standard = rules_.path.empty();
  const std::string_view shown = standard ? "standard input" : std::string_view(rules_.path);
  Read out;
  if (!fd_) {
    const int fd = standard ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                            : ::open(rules_.path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) {
      if (rules_.follow) return out;
      return Error(ErrorKind::transient, "there is no file '" + rules_.path + "'",
                   "correct fileName, or wait for it with scanStream=true");
    }
    if (fd < 0) return file::io_error(errno, "read", shown);
    fd_ = file::Fd(fd);
  }
  // Standard input is shared with the shell, so it must stay in blocking mode.
  pollfd ready{.fd = fd_.get(), .events = POLLIN, .revents = 0};
  if (::poll(&ready, 1, 0) <= 0) return out;
  const bool last = !rules_.follow || replaced();  // before the read, so that no line slips between
  char block[64 * 1024];
  const ssize_t got = ::read(fd_.get(), block, sizeof block);
  if (got < 0 && errno != EAGAIN && errno != EINTR) return file::io_error(errno, "read", shown);
  if (got > 0) {
    cut({block, static_cast<size_t>(got)}, out.lines);
    out.input = Input::more;
  } else if (got == 0 && last) {
    if (!line_.empty()) end_line(out.lines);
    fd_.reset();
    out.input = rules_.follow ? Input::more : Input::ended;
  }
  return out;
}

void LineReader::cut(std::string_view block, Lines& out) {
  while (!block.empty()) {
    const size_t end = rules_.lines ? block.find('\n') : std::string_view::npos;
    if (!too_long_) line_ += block.substr(0, end);
    too_long_ = line_.size() > rules_.line_bytes_max;
    if (end == std::string_view::npos) return;
    if (line_.ends_with('\r')) line_.pop_back();
    end_line(out);
    block.remove_prefix(end + 1);
  }
}

void LineReader::end_line(Lines& out) {
  std::string line = std::exchange(line_, {});
  if (std::exchange(too_long_, false))
    out.emplace_back(Error(ErrorKind::data,
                           "it is longer than " + std::to_string(rules_.line_bytes_max) + " bytes",
                           "raise maxLineSize"));
  else
    out.emplace_back(std::move(line));
}

// Log rotation renames or truncates the file. The writer of a renamed file goes on there until it
// has opened the new one.
bool LineReader::replaced() const {
  struct stat opened{}, named{};
  if (::fstat(fd_.get(), &opened) != 0 || ::stat(rules_.path.c_str(), &named) != 0) return false;
  if (opened.st_ino != named.st_ino || opened.st_dev != named.st_dev) return named.st_size > 0;
  return S_ISREG(named.st_mode) && named.st_size < ::lseek(fd_.get(), 0, SEEK_CUR);
}

}  // namespace drom::stream
