#include "admin/runtime_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "admin/api_json.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "rt/environment.hpp"
#include "rt/files/text_file.hpp"

namespace drom::admin {
namespace {

constexpr const char* kOfService = "/run/drom";  // made by packaging/drom.service

bool is_private_folder(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == ::geteuid() &&
         (info.st_mode & 077U) == 0;
}

// A service has no XDG_RUNTIME_DIR, and the user's shell must find it all the same.
std::string runtime_folder() {
  const std::string given = environment_variable("XDG_RUNTIME_DIR").value_or("");
  if (given.starts_with('/')) return given + "/drom";
  if (is_private_folder(kOfService)) return kOfService;
  const std::string user = std::to_string(::geteuid());
  return is_private_folder("/run/user/" + user) ? "/run/user/" + user + "/drom"
                                                : P_tmpdir "/drom-" + user;
}

Error cannot_write(const std::string& path, const std::string& why) {
  return {ErrorKind::config, "cannot write " + path + ": " + why,
          "set XDG_RUNTIME_DIR to a folder of this user"};
}

std::string last_error() { return std::generic_category().message(errno); }

struct flock whole_file() {
  struct flock lock{};
  lock.l_type = F_WRLCK;
  return lock;
}

bool is_locked(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (file < 0) return false;
  struct flock lock = whole_file();
  const bool locked = ::fcntl(file, F_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
  ::close(file);
  return locked;
}

std::optional<LocalEngine> read_runtime_file(const std::string& path) {
  const Result<Value> read = parse_json(file::read_text(path).value_or(""));
  if (!read || !read->is_object()) return std::nullopt;
  const auto field = [&](std::string_view name) {
    const Value* const value = read->as_object()->find(name);
    return value ? *value : Value();
  };
  return LocalEngine{field("pid").to_int().value_or(0),
                     field("name").to_text(),
                     field("url").to_text(),
                     field("token").to_text(),
                     field("folder").to_text(),
                     field("certificate").to_text(),
                     field("started").to_int().value_or(0),
                     field("tokenIsGiven") == Value(true)};
}

void sweep(const std::string& folder, const std::function<void(const std::string&)>& living) {
  const std::string own = std::to_string(::getpid()) + "-";  // closing it would release its lock
  std::error_code ec;
  for (std::filesystem::directory_iterator at(folder, ec), end; !ec && at != end;
       at.increment(ec)) {
    const std::filesystem::path& path = at->path();
    if (path.extension() != ".json" || path.filename().string().starts_with(own)) continue;
    is_locked(path) ? living(path) : static_cast<void>(::unlink(path.c_str()));
  }
}

}  // namespace

Result<std::shared_ptr<void>> write_runtime_file(const LocalEngine& engine) {
  const std::string folder = runtime_folder();
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
    return cannot_write(folder, last_error());
  if (!is_private_folder(folder))
    return cannot_write(folder, "it is not a folder of this user alone");
  sweep(folder, [](const std::string&) {});
  const std::string port = engine.url.substr(engine.url.rfind(':') + 1);
  const std::string path = folder + "/" + std::to_string(engine.pid) + "-" + port + ".json";
  const std::string draft = path + ".new";
  const int file = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return cannot_write(draft, last_error());
  std::shared_ptr<void> kept(nullptr, [file, path, draft](void*) {
    ::unlink(draft.c_str());
    ::unlink(path.c_str());
    ::close(file);
  });
  const std::string text = to_json(json({{"pid", engine.pid},
                                         {"name", valid_utf8(engine.name)},
                                         {"url", engine.url},
                                         {"token", engine.token},
                                         {"folder", valid_utf8(engine.folder)},
                                         {"certificate", valid_utf8(engine.certificate)},
                                         {"started", engine.started_ms},
                                         {"tokenIsGiven", engine.token_is_given}}));
  struct flock lock = whole_file();
  if (::fcntl(file, F_SETLK, &lock) != 0 ||
      ::write(file, text.data(), text.size()) != static_cast<ssize_t>(text.size()) ||
      ::rename(draft.c_str(), path.c_str()) != 0)
    return cannot_write(path, last_error());
  return kept;
}

std::vector<LocalEngine> local_engines() {
  std::vector<LocalEngine> out;
  const std::string folder = runtime_folder();
  if (!is_private_folder(folder)) return out;
  sweep(folder, [&](const std::string& path) {
    if (std::optional<LocalEngine> engine = read_runtime_file(path)) out.push_back(*engine);
  });
  std::ranges::sort(out, {}, &LocalEngine::pid);
  return out;
}

}  // namespace drom::admin
