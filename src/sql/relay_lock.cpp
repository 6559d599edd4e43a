#include "sql/relay_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace drom::sql {

Result<bool> RelayLock::try_acquire() {
  if (held()) return true;
  const int file = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0)
    return Error(ErrorKind::transient,
                 "cannot open the relay's lock file " + path_ + ": " +
                     std::generic_category().message(errno),
                 "the process needs write access to the folder of the database");
  if (::flock(file, LOCK_EX | LOCK_NB) == 0) {
    file_ = file;
    return true;
  }
  const int failure = errno;
  ::close(file);
  if (failure == EWOULDBLOCK) return false;
  return Error(ErrorKind::transient,
               "cannot lock " + path_ + ": " + std::generic_category().message(failure));
}

void RelayLock::release() {
  if (file_ >= 0) ::close(file_);
  file_ = -1;
}

async<Result<std::string>> sqlite_file(Database& database) {
  List none;
  Result<Rows> rows = co_await database.execute(
      "SELECT file FROM pragma_database_list WHERE name = 'main'", std::move(none));
  if (!rows) co_return std::move(rows.error());
  co_return rows->rows.empty() ? std::string() : rows->rows[0][0].to_text();
}

}  // namespace drom::sql
