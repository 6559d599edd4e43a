#include "sql/failover/server.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace drom::sql {

std::string ServerAddress::text() const {
  return host + ":" + std::to_string(port) + (ip.empty() || ip == host ? "" : " (" + ip + ")");
}

Server::Tie::Tie(ServerPtr server, int socket, Use use)
    : server_(std::move(server)), socket_(::fcntl(socket, F_DUPFD_CLOEXEC, 0)), use_(use) {
  const std::lock_guard lock(server_->mutex_);
  server_->ties_.insert(this);
  enforce();
}

Server::Tie::~Tie() {
  const std::lock_guard lock(server_->mutex_);
  server_->ties_.erase(this);
  if (socket_ >= 0) ::close(socket_);
}

void Server::Tie::enforce() const {
  if (server_->state_ >= (use_ == Use::stream ? State::left : State::cut))
    ::shutdown(socket_, SHUT_RDWR);
}

void Server::enter(State state) {
  const std::lock_guard lock(mutex_);
  state_ = state;
  for (const Tie* const tie : ties_) tie->enforce();
}

}  // namespace drom::sql
