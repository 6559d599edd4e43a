#include "connectors/kafka/kafka_sockets.hpp"

#include <unistd.h>

#include <cerrno>

namespace drom::kafka {

int Sockets::connect(int fd, const sockaddr* address, socklen_t size, const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (barred_.contains(name)) {
    refused_ = true;
    return EHOSTDOWN;
  }
  names_[fd] = name;
  return ::connect(fd, address, size) == 0 || errno == EINPROGRESS ? 0 : errno;
}

int Sockets::close(int fd) {
  const std::lock_guard lock(mutex_);
  names_.erase(fd);
  return ::close(fd);
}

void Sockets::note_request(int fd, int32_t broker) {
  const std::lock_guard lock(mutex_);
  if (const auto at = names_.find(fd); broker >= 0 && at != names_.end()) ids_[at->second] = broker;
}

bool Sockets::knows_a_broker() const {
  const std::lock_guard lock(mutex_);
  return !ids_.empty();
}

std::set<std::string> Sockets::follow(const Brokers& roster) {
  const std::lock_guard lock(mutex_);
  for (const auto& [id, name] : roster) ids_[name] = id;
  barred_.clear();
  for (const auto& [name, id] : ids_)
    if (!roster.empty() && !roster.contains(id)) barred_.insert(name);
  std::set<std::string> ended;
  for (const auto& [fd, name] : names_) {
    if (barred_.contains(name)) ended.insert(name);
    // A client that keeps trying a barred broker can be asking that one under a bootstrap address.
    if (barred_.contains(name) || (refused_ && !ids_.contains(name))) ::shutdown(fd, SHUT_RDWR);
  }
  refused_ = false;
  return ended;
}

}  // namespace drom::kafka
