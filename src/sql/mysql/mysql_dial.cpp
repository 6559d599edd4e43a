#include "sql/mysql/mysql_dial.hpp"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <optional>

namespace drom::sql {
namespace {

struct Dialling {
  ServerPtr server;
  std::string host;
  std::optional<Server::Tie> tie{};
};

// The library passes no context to its callback.
Dialling*& dialling() {
  thread_local Dialling* current = nullptr;
  return current;
}

// The first wait is that for the TCP connection. The library has read the host to find the address
// by then, and reads it again later for the certificate.
int wait_while_dialling(my_socket socket, my_bool reads, int timeout_ms) {
  Dialling& dial = *dialling();
  if (!dial.tie) {
    dial.tie.emplace(dial.server, socket);
    *std::ranges::copy(dial.server->address.host, dial.host.begin()).out = '\0';
  }
  pollfd wanted{socket, static_cast<short>(reads ? POLLIN : POLLOUT), 0};
  while (true) {
    const int ready = ::poll(&wanted, 1, timeout_ms > 0 ? timeout_ms : -1);
    if (ready == 0) errno = ETIMEDOUT;
    if (ready >= 0 || errno != EINTR) return ready;
  }
}

}  // namespace

bool dial_server(MYSQL* mysql, const ServerPtr& server,
                 const std::function<bool(const char* host)>& connect) {
  const ServerAddress& address = server->address;
  Dialling dial{server, address.ip.empty() ? address.host : address.ip};
  dial.host.resize(std::max(address.host.size(), address.ip.size()) + 1);
  dialling() = &dial;
  mysql_options(mysql, MARIADB_OPT_IO_WAIT, reinterpret_cast<void*>(&wait_while_dialling));
  const bool connected = connect(dial.host.c_str());
  if (connected) mysql_options(mysql, MARIADB_OPT_IO_WAIT, nullptr);
  dialling() = nullptr;
  return connected;
}

}  // namespace drom::sql
