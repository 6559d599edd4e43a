// Lets a worker thread, which connects and reconnects by itself, ask for the current login.
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <future>

#include "connectors/rabbitmq/connection.hpp"
#include "rt/task_failures.hpp"

namespace drom::rabbitmq {
namespace {

using credentials::Credential;
using Promise = std::promise<Result<Credential>>;

constexpr milliseconds kCutLook{20};

async<> answer(credentials::Login login, std::weak_ptr<Promise> asker) {
  if (asker.expired()) co_return;
  Result<Credential> given = co_await login.get();
  if (const auto promise = asker.lock()) promise->set_value(std::move(given));
}

}  // namespace

Result<Credential> ask_login(const Broker& broker, const Cut& cut) {
  const credentials::Login& login = broker.secrets.login();
  if (!login.changes()) return Credential{broker.username, broker.password};
  const auto promise = std::make_shared<Promise>();
  std::future<Result<Credential>> future = promise->get_future();
  boost::asio::post(*broker.io, [io = broker.io, login, asker = std::weak_ptr(promise)] {
    spawn_detached(*io, "rabbitmq login", answer(login, asker));
  });
  while (future.wait_for(kCutLook) != std::future_status::ready)
    if (cut.stopped()) return Error(ErrorKind::cancelled, "stopped while connecting");
  Result<Credential> out = future.get();
  if (out && out->user.empty()) out->user = broker.username;
  return out;
}

void report_refusal(const Broker& broker, Credential credential) {
  if (!broker.secrets.login().changes()) return;
  boost::asio::post(*broker.io, [login = broker.secrets.login(), old = std::move(credential)] {
    login.refused(old);
  });
}

}  // namespace drom::rabbitmq
