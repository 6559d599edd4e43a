#include "rt/command_output.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <system_error>

namespace drom {
namespace {

constexpr int kPollMs = 5;

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));
  out.push_back(nullptr);
  return out;
}

// Returns what went wrong; empty on success.
std::string collect(pid_t child, int input, milliseconds timeout, size_t bytes_max,
                    std::string& out) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  pollfd watched{input, POLLIN, 0};
  std::array<char, 4096> block{};
  int status = 0;
  while (out.size() <= bytes_max && std::chrono::steady_clock::now() < deadline) {
    if (watched.fd < 0 && waitpid(child, &status, WNOHANG) == child) {
      if (!WIFEXITED(status)) return "was ended by a signal";
      return status == 0 ? "" : "ended with exit code " + std::to_string(WEXITSTATUS(status));
    }
    if (poll(&watched, 1, kPollMs) <= 0) continue;
    const ssize_t size = read(input, block.data(), block.size());
    if (size > 0) out.append(block.data(), static_cast<size_t>(size));
    if (size == 0) watched.fd = -1;
  }
  kill(-child, SIGKILL);
  waitpid(child, &status, 0);
  return out.size() > bytes_max ? "wrote more than " + std::to_string(bytes_max) + " bytes"
                                : "did not end within " + to_string(timeout);
}

}  // namespace

int spawn(pid_t& child, const std::vector<std::string>& words, std::array<int, 3> streams,
          const std::vector<std::string>* environment, const std::string& folder) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  int code = 0, target = STDIN_FILENO;
  for (const int fd : streams)
    if (code == 0)
      code = fd < 0 ? posix_spawn_file_actions_addopen(&files, target++, "/dev/null", O_RDWR, 0)
                    : posix_spawn_file_actions_adddup2(&files, fd, target++);
  if (code == 0) code = posix_spawn_file_actions_addclosefrom_np(&files, target);
  if (code == 0 && !folder.empty())
    code = posix_spawn_file_actions_addchdir_np(&files, folder.c_str());
  posix_spawnattr_t settings;
  posix_spawnattr_init(&settings);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&settings, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&settings, &signals);
  posix_spawnattr_setflags(&settings,
                           POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  if (code == 0)
    code = posix_spawnp(&child, words[0].c_str(), &files, &settings, pointers_to(words).data(),
                        environment ? pointers_to(*environment).data() : environ);
  posix_spawnattr_destroy(&settings);
  posix_spawn_file_actions_destroy(&files);
  return code;
}

Result<std::string> command_output(std::vector<std::string> words, milliseconds timeout,
                                   size_t bytes_max) {
  if (words.empty()) return Error(ErrorKind::config, "the command is empty");
  std::array<int, 2> ends{-1, -1};
  pid_t child = 0;
  const int error =
      pipe2(ends.data(), O_CLOEXEC) == 0 ? spawn(child, words, {-1, ends[1], -1}) : errno;
  close(ends[1]);
  std::string out;
  const std::string problem = error == 0
                                  ? collect(child, ends[0], timeout, bytes_max, out)
                                  : "cannot be started: " + std::generic_category().message(error);
  close(ends[0]);
  if (problem.empty()) return out;
  return Error(ErrorKind::config, "the command '" + words[0] + "' " + problem,
               "run it by hand to see its messages");
}

}  // namespace drom
