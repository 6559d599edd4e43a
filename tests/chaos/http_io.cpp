#include "chaos/http_io.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <mutex>
#include <vector>

namespace drom::chaos {
namespace {

sockaddr_in loopback(uint16_t port) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  out.sin_port = htons(port);
  out.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return out;
}

// Invalid when the port is taken.
Socket bound(int port) {
  Socket out(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address = loopback(static_cast<uint16_t>(port));
  if (::bind(out.file(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    out.close();
  return out;
}

}  // namespace

Socket& Socket::operator=(Socket&& other) noexcept {
  close();
  file_ = other.file_;
  input_ = std::move(other.input_);
  other.file_ = -1;
  return *this;
}

Socket Socket::connect(uint16_t port, milliseconds timeout) {
  Socket out(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  out.timeout(timeout);
  const sockaddr_in address = loopback(port);
  if (::connect(out.file_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    out.close();
  return out;
}

Socket Socket::listen(uint16_t& port) {
  port = free_port();
  Socket out = bound(port);
  if (!out.valid() || ::listen(out.file_, 512) != 0) std::abort();
  return out;
}

void Socket::close() {
  if (file_ >= 0) ::close(file_);
  file_ = -1;
}

void Socket::reset() {
  const linger hard{1, 0};
  if (file_ >= 0) ::setsockopt(file_, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
  close();
}

void Socket::timeout(milliseconds time) const {
  timeval limit{};
  limit.tv_sec = time.count() / 1000;
  limit.tv_usec = (time.count() % 1000) * 1000;
  ::setsockopt(file_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ::setsockopt(file_, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  const int on = 1;
  ::setsockopt(file_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

bool Socket::send(const std::string& text) const {
  size_t at = 0;
  while (at < text.size()) {
    const auto sent = ::send(file_, text.data() + at, text.size() - at, MSG_NOSIGNAL);
    if (sent <= 0) return false;
    at += static_cast<size_t>(sent);
  }
  return true;
}

bool Socket::more() {
  char data[8192];
  const auto got = ::recv(file_, data, sizeof data, 0);
  if (got <= 0) return false;
  input_.append(data, static_cast<size_t>(got));
  return true;
}

std::optional<Socket::Message> Socket::receive() {
  size_t end = 0;
  while ((end = input_.find("\r\n\r\n")) == std::string::npos)
    if (!more()) return std::nullopt;
  Message out;
  size_t at = input_.find("\r\n");
  out.first = input_.substr(0, at);
  while (at < end) {
    const size_t begin = at + 2;
    at = input_.find("\r\n", begin);
    const std::string line = input_.substr(begin, at - begin);
    const size_t colon = line.find(':');
    if (colon == std::string::npos) continue;
    std::string name = line.substr(0, colon);
    std::transform(name.begin(), name.end(), name.begin(),
                   [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    const size_t value = line.find_first_not_of(' ', colon + 1);
    out.headers[name] = value == std::string::npos ? "" : line.substr(value);
  }
  const auto length = out.headers.find("content-length");
  const size_t size =
      length == out.headers.end() ? 0 : std::strtoul(length->second.c_str(), nullptr, 10);
  input_.erase(0, end + 4);
  while (input_.size() < size)
    if (!more()) return std::nullopt;
  out.body = input_.substr(0, size);
  input_.erase(0, size);
  return out;
}

int http_post(uint16_t port, const std::string& path, const std::string& body,
              milliseconds timeout) {
  Socket socket = Socket::connect(port, timeout);
  if (!socket.valid()) return 0;
  const std::string request = "POST " + path +
                              " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n"
                              "Content-Type: application/json\r\nContent-Length: " +
                              std::to_string(body.size()) + "\r\n\r\n" + body;
  if (!socket.send(request)) return -1;
  const auto answer = socket.receive();
  if (!answer || answer->first.size() < 12) return -1;
  return std::atoi(answer->first.c_str() + 9);
}

// The ranges and their locks are those of tests/system/ports.py.
uint16_t free_port() {
  constexpr int kFirst = 10'000, kRangeSize = 20, kRanges = 500;
  static std::mutex mutex;
  static std::vector<Socket> owners;
  static std::vector<uint16_t> unused;
  const std::lock_guard lock(mutex);
  for (int tried = 0; unused.empty(); ++tried) {
    if (tried == kRanges) std::abort();
    const int first = kFirst + (::getpid() + tried) % kRanges * kRangeSize;
    Socket owner = bound(first);
    if (!owner.valid()) continue;
    owners.push_back(std::move(owner));
    for (int port = first + 1; port < first + kRangeSize; ++port)
      if (bound(port).valid()) unused.push_back(static_cast<uint16_t>(port));
  }
  const uint16_t port = unused.back();
  unused.pop_back();
  return port;
}

}  // namespace drom::chaos
