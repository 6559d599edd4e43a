#include "connectors/smtp/sessions.hpp"

#include <sys/eventfd.h>

#include "base/at_exit.hpp"
#include "rt/fd_watcher.hpp"
#include "rt/files/posix.hpp"

namespace drom::smtp {
namespace {

Submitted unsent(Error error) { return {std::move(error), {}}; }

}  // namespace

Sessions::Sessions(Server server, credentials::Login login, size_t count_max, Shard shard)
    : server_(std::move(server)),
      login_(std::move(login)),
      shard_(shard),
      places_(std::make_shared<Gate>(shard.clock, count_max)) {}

std::shared_ptr<Sessions> Sessions::shared(const Server& server, const credentials::Login& login,
                                           size_t count_max, BuildContext& context) {
  using Table = std::map<std::string, std::weak_ptr<Sessions>>;
  auto& table = context.shared<Table>([] { return std::make_shared<Table>(); });
  std::erase_if(table, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<Sessions>& known = table[server.id() + login.id() + std::to_string(count_max)];
  std::shared_ptr<Sessions> out = known.lock();
  if (!out) known = out = std::make_shared<Sessions>(server, login, count_max, context.shard());
  return out;
}

async<Submitted> Sessions::submit(std::shared_ptr<Submission> submission) {
  const Gate::Permit place = co_await places_->acquire(server_.timeout);
  if (!place)
    co_return unsent(Error(ErrorKind::not_connected,
                           "no connection to " + server_.url() + " was free within the timeout",
                           "raise maxConnections"));
  const auto idle =
      std::ranges::find_if(slots_, [](const auto& one) { return one.use_count() == 1; });
  const std::shared_ptr<Slot> slot =
      idle != slots_.end() ? *idle : slots_.emplace_back(std::make_shared<Slot>(server_, shard_));
  Submitted out;
  for (bool renewed = false;; renewed = true) {
    const Result<credentials::Credential> login = co_await login_.get();
    if (!login) co_return unsent(login.error());
    submission->login = *login;
    out = co_await run_on(*slot, submission);
    if (out.result || out.result.error().kind != ErrorKind::denied || renewed) break;
    const bool replaced = co_await login_.replace(*login);
    if (!replaced) break;
  }
  co_return out;
}

// Lane::call() cannot be cancelled, and a shutdown must not wait for a silent server.
async<Submitted> Sessions::run_on(Slot& slot, std::shared_ptr<Submission> submission) {
  struct Job {
    const file::Fd wake{::eventfd(0, EFD_CLOEXEC)};
    Submitted out;
    std::atomic<bool> done = false;
  };
  const auto job = std::make_shared<Job>();
  if (!job->wake) co_return unsent(file::io_error(errno, "connect to", server_.url()));
  FdWatcher watcher(shard_.io);
  watcher.assign(job->wake.get());
  const Counted awaited(watcher.outside().answers);
  slot.lane.push([&session = slot.session, job, submission] {
    job->out = session.submit(*submission);
    job->done = true;
    ::eventfd_write(job->wake.get(), 1);
  });
  const AtExit abandon([&] { submission->abandoned = !job->done; });
  while (!job->done) co_await watcher.wait(FdWatcher::Interest::read, server_.timeout);
  co_return std::move(job->out);
}

}  // namespace drom::smtp
