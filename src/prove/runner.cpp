#include "prove/runner.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <filesystem>

#include "base/lazy_library.hpp"
#include "prove/scratch_server.hpp"
#include "prove/trial.hpp"

namespace drom::prove {
namespace {

constexpr unsigned kLifeSecondsMax = 300;

// lint: allow(global) set by a signal handler
volatile std::sig_atomic_t stop_signal = 0;

struct Child {
  enum class Phase : uint8_t { first, restarted, second, cleaning };
  size_t index = 0;
  Phase phase = Phase::first;
  TrialResult result = {};
  pid_t frozen = 0;  // the first process, while the second runs
};

pid_t spawn(Trial trial, Child::Phase phase) {
  trial.is_second = phase == Child::Phase::second;
  std::fflush(nullptr);
  const pid_t pid = ::fork();
  if (pid != 0) return pid;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (const int number : {SIGINT, SIGTERM})
    std::signal(number, phase == Child::Phase::cleaning ? SIG_IGN : SIG_DFL);
  ::alarm(kLifeSecondsMax);
  if (phase != Child::Phase::cleaning) live(trial);
  if (const Result<void> dropped = drop_scratch_databases(trial); !dropped)
    std::fprintf(stderr, "warning: %s\n", dropped.error().message().c_str());
  ::_exit(0);
}

bool has(const std::vector<Event>& events, Event::Kind kind) {
  return std::ranges::count(events, kind, &Event::kind) > 0;
}

std::string trouble_of(const std::vector<Event>& events, int status) {
  for (const Event& event : events)
    if (event.kind == Event::Kind::trouble) return event.what;
  if (has(events, Event::Kind::end)) return {};
  if (!WIFSIGNALED(status))
    return "a trial has ended with the code " + std::to_string(WEXITSTATUS(status));
  if (WTERMSIG(status) == SIGALRM)
    return "a trial takes more than " + std::to_string(kLifeSecondsMax) + " s";
  return std::string("a trial has ended by a signal: ") + ::strsignal(WTERMSIG(status));
}

// A user can stop a process too.
bool is_frozen(const Child& child, const Trial& trial) {
  return trial.fault.kind == FaultKind::freeze && child.phase == Child::Phase::first &&
         has(read_journal(trial.journal()), Event::Kind::fault);
}

// False if no further process is to start.
bool advance(Child& child, const Trial& trial, int status) {
  if (child.phase == Child::Phase::cleaning) return false;
  child.result.events = read_journal(trial.journal());
  const std::vector<Event>& events = child.result.events;
  if (child.phase == Child::Phase::first && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL &&
      kills(trial.fault.kind) && has(events, Event::Kind::fault) && stop_signal == 0) {
    child.phase = Child::Phase::restarted;
    return true;
  }
  if (!events.empty() && events.back().kind == Event::Kind::start_failed && stop_signal == 0)
    return true;
  if (child.phase == Child::Phase::second) return false;
  child.result.trouble = trouble_of(events, status);
  child.phase = Child::Phase::cleaning;
  return has(events, Event::Kind::database);
}

}  // namespace

Runner::Runner(size_t jobs) : jobs_(jobs) {
  struct sigaction action = {};  // without SA_RESTART
  action.sa_handler = [](int number) { stop_signal = number; };
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &action, nullptr);
  [[maybe_unused]] const Result<void> once = load_libraries("sqlite");  // else each child does it
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, wait() has no status
}

int Runner::interrupted_by() { return stop_signal; }

void Runner::run(std::vector<Trial> trials, const Ended& ended) {
  std::map<pid_t, Child> children;
  bool goes_on = true;
  const auto start = [&](Child child) {
    const pid_t pid = spawn(trials[child.index], child.phase);
    if (pid > 0) return void(children.emplace(pid, std::move(child)));
    goes_on = ended(child.index, {{}, std::string("cannot fork: ") + std::strerror(errno)});
    if (child.frozen == 0) return;
    ::kill(child.frozen, SIGKILL);
    ::waitpid(child.frozen, nullptr, 0);
  };
  for (size_t next = 0;;) {
    if (goes_on && stop_signal == 0 && next < trials.size() && children.size() < jobs_) {
      Trial& trial = trials[next];
      trial.seed = ++count_;
      trial.folder = folder_.path() + "/" + std::to_string(count_);
      std::error_code error;
      if (folder_.path().empty() || !std::filesystem::create_directory(trial.folder, error))
        goes_on = ended(next++, {{}, "cannot make a scratch folder; TMPDIR names the place"});
      else
        start({next++});
      continue;
    }
    if (children.empty()) return;
    for (const auto& [pid, child] : children)
      if (stop_signal != 0 && child.phase != Child::Phase::cleaning) ::kill(pid, SIGKILL);
    int status = 0;
    const pid_t pid = ::waitpid(-1, &status, WUNTRACED);
    if (!children.contains(pid) ||
        (WIFSTOPPED(status) && !is_frozen(children[pid], trials[children[pid].index])))
      continue;
    Child child = std::move(children.extract(pid).mapped());
    if (WIFSTOPPED(status))
      child = {.index = child.index, .phase = Child::Phase::second, .frozen = pid};
    if (WIFSTOPPED(status) || advance(child, trials[child.index], status)) {
      start(std::move(child));
      continue;
    }
    if (child.frozen != 0) {
      children[child.frozen] = {child.index, Child::Phase::restarted};
      ::kill(child.frozen, SIGCONT);
      continue;
    }
    std::error_code ignored;
    std::filesystem::remove_all(trials[child.index].folder, ignored);
    if (stop_signal == 0) goes_on = ended(child.index, std::move(child.result)) && goes_on;
  }
}

}  // namespace drom::prove
