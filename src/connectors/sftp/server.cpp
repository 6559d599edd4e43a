#include "connectors/sftp/server.hpp"

#include <condition_variable>
#include <csignal>
#include <thread>

#include "connectors/sftp/remote_folder.hpp"

namespace drom::sftp {
namespace {

// libssh takes a signal that interrupts its wait for a broken connection.
void block_signals() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
}

// The threads of a connection.
class Worker {
 public:
  Worker(const Settings& settings, boost::asio::io_context& io)
      : connection_(std::make_shared<Connection>(settings)),
        lane_(io, "sftp"),
        ticker_(std::bind_front(&Worker::tick, this, settings.lease / Markers::kTicksPerLease)) {
    lane_.push(block_signals);
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker() {
    lane_.push([closing = connection_] { closing->close(); });
  }

  const ConnectionPtr& connection() const { return connection_; }
  Lane& lane() { return lane_; }

 private:
  // Not a PeriodicTask: other processes count a lease in real time, and it must last until the
  // routes have stopped.
  void tick(milliseconds interval, const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any stopped;
    std::unique_lock lock(mutex);
    while (!stopped.wait_for(lock, stop, interval, [&] { return stop.stop_requested(); })) {
      connection_->tick();
      if (maintaining_.exchange(true)) continue;
      lane_.push([this] {
        connection_->maintain();
        maintaining_ = false;
      });
    }
  }

  const ConnectionPtr connection_;
  std::atomic<bool> maintaining_{false};
  Lane lane_;
  std::jthread ticker_;  // lint: allow(thread) see tick()
};

class Server final : public file::FileSystem {
 public:
  Server(Settings settings, credentials::Login login, boost::asio::io_context& io)
      : settings_(std::move(settings)), login_(std::move(login)), io_(io) {}

  bool is(const Settings& settings, const credentials::Login& login) const {
    return settings == settings_ && login.id() == login_.id();
  }

  Lane& lane() override { return worker().lane(); }

  async<Result<file::FolderPtr>> open(std::string path, file::FolderRules rules) override {
    for (bool again = false;; again = true) {
      const Result<credentials::Credential> who = co_await login_.get();
      if (!who) co_return who.error();
      auto connect = [&, connection = worker().connection()] { return connection->open(*who); };
      const Result<void> connected = co_await lane().call(std::move(connect));
      if (connected) break;
      if (again || connected.error().kind != ErrorKind::denied) co_return connected.error();
      const bool replaced = co_await login_.replace(*who);
      if (!replaced) co_return connected.error();
    }
    auto work = [&, connection = worker().connection()] {
      return open_folder(connection, path, rules);
    };
    co_return co_await lane().call(std::move(work));
  }

 private:
  Worker& worker() { return worker_ ? *worker_ : worker_.emplace(settings_, io_); }

  Settings settings_;
  credentials::Login login_;
  boost::asio::io_context& io_;
  std::optional<Worker> worker_;
};

using Servers = std::vector<std::weak_ptr<Server>>;

}  // namespace

std::shared_ptr<file::FileSystem> server_of(const Settings& settings,
                                            const credentials::Login& login,
                                            BuildContext& context) {
  Servers& all = context.shared<Servers>([] { return std::make_shared<Servers>(); });
  std::erase_if(all, [](const auto& server) { return server.expired(); });
  for (const std::weak_ptr<Server>& known : all)
    if (auto server = known.lock(); server->is(settings, login)) return server;
  auto made = std::make_shared<Server>(settings, login, context.io());
  all.push_back(made);
  return made;
}

}  // namespace drom::sftp
