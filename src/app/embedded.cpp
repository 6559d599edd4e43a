#include "drom/embedded.hpp"

#include <unistd.h>

#include <csignal>
#include <thread>

#include "app/embedded_sends.hpp"
#include "base/thrown.hpp"
#include "engine/inside.hpp"
#include "observe/stderr_log.hpp"
#include "rt/worker_pool.hpp"

namespace drom {
namespace {

class ProgramLog final : public Log {
 public:
  explicit ProgramLog(const EmbeddedOptions& options)
      : level_(options.log_level), write_(options.log) {}
  bool enabled(LogLevel level) const override { return level >= level_ && level != LogLevel::off; }
  void write(LogLevel level, std::string_view category, std::string_view message) override {
    try {
      if (enabled(level)) write_(level, escape_controls(category), escape_controls(message));
    } catch (...) {
      make_log(level_, LogFormat::text)->write(level, category, message);
    }
  }

 private:
  LogLevel level_;
  decltype(EmbeddedOptions::log) write_;
};

App embedded_app(const EmbeddedOptions& options) {
  Diagnostics problems;
  EngineOptions engine;
  engine.properties = load_properties(options.properties, options.property_folders, problems);
  engine.masks_log = true;
  engine.log = options.log ? std::shared_ptr<Log>(std::make_shared<ProgramLog>(options))
                           : make_log(options.log_level, LogFormat::text);
  engine.threads = options.threads;
  engine.shutdown_timeout = options.shutdown_timeout;
  engine.blocking_limit = options.blocking_limit;
  App app(std::move(engine));
  for (const Diagnostic& problem : problems.items()) app.engine().diagnostics().add(problem);
  return app;
}

// The threads that it starts inherit the mask, so signals reach only the program's own threads, and a write to a
// closed socket ends no process.
std::thread thread_without_signals(std::function<void()> work) {
  sigset_t blocked, before;
  sigfillset(&blocked);
  for (const int own : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPROF, SIGSEGV, SIGSYS, SIGTRAP})
    sigdelset(&blocked, own);
  pthread_sigmask(SIG_BLOCK, &blocked, &before);
  const auto restore = [](const sigset_t* mask) { pthread_sigmask(SIG_SETMASK, mask, nullptr); };
  const std::unique_ptr<sigset_t, decltype(restore)> guard(&before, restore);
  return std::thread(std::move(work));
}

Error forked_error() {
  return {ErrorKind::bug, "the engine was started before fork(), and does not run in the child",
          "call start() after fork()"};
}

}  // namespace

class Embedded::Impl {
 public:
  explicit Impl(const EmbeddedOptions& options)
      : app(embedded_app(options)), sends(app.engine(), options.sends_max) {}
  ~Impl() {
    if (thread_.joinable()) thread_.join();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  // True in a child of the process that has started it, where its threads do not exist.
  bool is_forked() const { return process_ != 0 && process_ != ::getpid(); }

  Result<void> start(milliseconds timeout) {
    if (is_forked()) return forked_error();
    std::unique_lock lock(mutex_);
    process_ = ::getpid();
    if (!thread_.joinable() && !stopping_) thread_ = thread_without_signals([this] { live(); });
    const bool in_time =
        changed_.wait_for(lock, std::min<milliseconds>(timeout, std::chrono::years(1)),
                          [this] { return started_ || ended_; });
    if (started_ && !stopping_ && !ended_) return {};
    lock.unlock();
    Result<void> ended = stop();
    if (!in_time)
      return Error(ErrorKind::timeout, "the routes have not started within " + to_string(timeout) +
                                           (ended ? "" : ": " + ended.error().message()));
    return ended ? Error(ErrorKind::cancelled, "the engine has been stopped", "make a new one")
                 : ended;
  }

  Result<void> stop() {
    if (is_forked()) return forked_error();
    std::unique_lock lock(mutex_);
    sends.enter(thread_.joinable() ? EmbeddedSends::Phase::draining : EmbeddedSends::Phase::closed);
    if (!thread_.joinable()) ended_.emplace();
    if (!std::exchange(stopping_, true) && !ended_) app.engine().request_stop();
    if (thread_role() == ThreadRole::event_loop || thread_owner() == this) return {};
    changed_.wait(lock, [this] { return ended_.has_value(); });
    return *ended_;
  }

  bool running() const {
    if (is_forked()) return false;
    const std::lock_guard lock(mutex_);
    return started_ && !stopping_ && !ended_;
  }

  App app;
  EmbeddedSends sends;

 private:
  void live() {
    pthread_setname_np(pthread_self(), "drom");
    thread_role() = ThreadRole::event_loop;
    thread_owner() = this;
    Result<void> ended;
    try {
      ended = serve();
    } catch (...) {
      ended = caught_error("the engine has ended by an exception");
      app.engine().log().error("drom", ended.error().message());
      app.engine().stop_now();
    }
    sends.close();
    const std::lock_guard lock(mutex_);
    ended_ = std::move(ended);
    changed_.notify_all();
  }

  Result<void> serve() {
    Engine& engine = app.engine();
    if (!app.build()) return Error(ErrorKind::config, engine.diagnostics().render());
    for (const Diagnostic& problem : engine.diagnostics().items())
      engine.log().warn("drom", (problem.where.file ? problem.where.text() + ": [" : "[") +
                                    problem.code + "] " +
                                    Error(ErrorKind::config, problem.what, problem.hint).message());
    if (Result<void> opened = app.open_management(); !opened) return opened;
    return EngineInside{engine}.serve([this] {
      sends.enter(EmbeddedSends::Phase::open);
      const std::lock_guard lock(mutex_);
      started_ = true;
      changed_.notify_all();
    });
  }

  std::atomic<pid_t> process_ = 0;
  mutable std::mutex mutex_;  // guards the following
  std::condition_variable changed_;
  std::thread thread_;
  bool started_ = false, stopping_ = false;
  std::optional<Result<void>> ended_;
};

Embedded::Embedded(const EmbeddedOptions& options) : impl_(std::make_unique<Impl>(options)) {}
Embedded::~Embedded() {
  static_cast<void>(stop());  // the log has its error
  // Its connections are the parent's, and a thread that is gone can hold its locks.
  if (impl_->is_forked()) std::ignore = impl_.release();
}

void Embedded::Input::refuse() {
  refusal = caught_error("its conversion threw");
  if (refusal->kind == ErrorKind::bug) refusal->kind = ErrorKind::data;
}

App& Embedded::app() { return impl_->app; }
Result<void> Embedded::start(milliseconds timeout) { return impl_->start(timeout); }
Result<void> Embedded::stop() { return impl_->stop(); }
bool Embedded::running() const { return impl_->running(); }

void Embedded::send(std::string uri, Input input, Done done) {
  if (impl_->is_forked()) input.refusal = forked_error();
  if (!input.refusal)
    return impl_->sends.add(std::move(uri), std::move(input.exchange), std::move(done));
  input.exchange.fail(std::move(*input.refusal));
  impl_->sends.answer(done, std::move(input.exchange));
}

std::future<Exchange> Embedded::send(std::string uri, Input input) {
  const auto promise = std::make_shared<std::promise<Exchange>>();
  std::future<Exchange> out = promise->get_future();
  if (thread_role() == ThreadRole::event_loop) {
    input.exchange.fail(Error(ErrorKind::bug,
                              "a future would block the event loop, so the message is not sent",
                              "use a step `to`, async_send(), a callback or drom::blocking()"));
    app().engine().log().error("send", input.exchange.error->message());
    promise->set_value(std::move(input.exchange));
  } else {
    send(std::move(uri), std::move(input),
         [promise](Exchange ended) { promise->set_value(std::move(ended)); });
  }
  return out;
}

}  // namespace drom
