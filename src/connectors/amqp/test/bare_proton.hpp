// A blocking client of Proton alone, for the chaos judge and the benchmark. Throws
// std::runtime_error when the connection ends.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <proton/connection_driver.h>
#include <proton/engine.h>
#include <proton/message.h>
#include <proton/sasl.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>

namespace drom::testing {

inline uint16_t artemis_port() {
  const char* const variable = std::getenv("DROM_TEST_AMQP");
  if (!variable) throw std::runtime_error("DROM_TEST_AMQP is not set; run me by with_servers.sh");
  const std::string url = variable;
  return static_cast<uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
}

class BareProton {
 public:
  BareProton() {
    const sockaddr_in address{AF_INET, htons(artemis_port()), {htonl(INADDR_LOOPBACK)}, {}};
    connected_ = ::connect(file_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    const int on = 1;
    ::setsockopt(file_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    pn_connection_driver_init(&driver_, nullptr, nullptr);
    pn_sasl_allowed_mechs(pn_sasl(driver_.transport), "ANONYMOUS");
    pn_connection_set_container(driver_.connection, "bare");
    pn_connection_open(driver_.connection);
    session_ = pn_session(driver_.connection);
    pn_session_open(session_);
  }
  BareProton(const BareProton&) = delete;
  BareProton& operator=(const BareProton&) = delete;
  ~BareProton() {
    pn_connection_driver_destroy(&driver_);
    pn_message_free(message_);
    ::close(file_);
  }

  pn_link_t* receiver(const std::string& address, const std::string& kind = "queue") {
    pn_link_t* const link = pn_receiver(session_, ("from " + address).c_str());
    return open(link, pn_link_source(link), address, kind);
  }
  pn_link_t* sender(const std::string& address) {
    pn_link_t* const link = pn_sender(session_, ("to " + address).c_str());
    return open(link, pn_link_target(link), address, "queue");
  }

  // The message that read() fills and send() sends.
  pn_message_t* message() const { return message_; }

  // Null if no whole message has arrived.
  pn_delivery_t* read(pn_link_t* link) {
    pn_delivery_t* const delivery = pn_link_current(link);
    if (!delivery || pn_delivery_partial(delivery)) return nullptr;
    const ssize_t size = pn_link_recv(link, buffer_.data(), buffer_.size());
    pn_link_advance(link);
    if (size < 0 || pn_message_decode(message_, buffer_.data(), static_cast<size_t>(size)) != 0)
      throw std::runtime_error("Proton cannot read a message");
    return delivery;
  }

  pn_delivery_t* send(pn_link_t* link) {
    const std::string tag = std::to_string(++sent_);
    pn_delivery_t* const delivery = pn_delivery(link, pn_dtag(tag.data(), tag.size()));
    size_t size = buffer_.size();
    pn_message_encode(message_, buffer_.data(), &size);
    pn_link_send(link, buffer_.data(), size);
    pn_link_advance(link);
    return delivery;
  }

  static void accept(pn_delivery_t* delivery) {
    pn_delivery_update(delivery, PN_ACCEPTED);
    pn_delivery_settle(delivery);
  }

  // Takes all that the queue has.
  void drain(pn_link_t* link, const std::function<void()>& each) {
    for (bool more = true; std::exchange(more, false);) {
      pn_link_drain(link, 1000);
      run([&] {
        while (pn_delivery_t* const delivery = read(link)) {
          each();
          accept(delivery);
          more = true;
        }
        return pn_link_credit(link) <= 0;
      });
    }
  }

  // Calls `done` after each transfer on the socket.
  void run(const std::function<bool()>& done) {
    while (!done()) {
      while (pn_connection_driver_next_event(&driver_)) {
      }
      const pn_bytes_t out = pn_connection_driver_write_buffer(&driver_);
      pollfd wait{file_, static_cast<short>(out.size > 0 ? POLLIN | POLLOUT : POLLIN), 0};
      if (!connected_ || ::poll(&wait, 1, 60'000) == 0)
        throw std::runtime_error("Artemis is silent");
      if (wait.revents & POLLOUT)
        pn_connection_driver_write_done(
            &driver_, moved(::send(file_, out.start, out.size, MSG_NOSIGNAL | MSG_DONTWAIT)));
      if (wait.revents & ~POLLOUT) {
        const pn_rwbytes_t in = pn_connection_driver_read_buffer(&driver_);
        pn_connection_driver_read_done(&driver_, moved(::recv(file_, in.start, in.size, 0)));
      }
    }
  }

  void close() {
    run([this] { return (pn_session_state(session_) & PN_REMOTE_ACTIVE) != 0; });
    pn_connection_close(driver_.connection);
    run([this] { return (pn_connection_state(driver_.connection) & PN_REMOTE_CLOSED) != 0; });
  }

 private:
  static size_t moved(ssize_t size) {
    if (size <= 0) throw std::runtime_error("the connection to Artemis has ended");
    return static_cast<size_t>(size);
  }

  pn_link_t* open(pn_link_t* link, pn_terminus_t* node, const std::string& address,
                  const std::string& kind) {
    pn_terminus_set_address(node, address.c_str());
    pn_data_put_symbol(pn_terminus_capabilities(node), pn_bytes(kind.size(), kind.data()));
    pn_link_open(link);
    run([link] { return (pn_link_state(link) & PN_REMOTE_ACTIVE) != 0; });
    return link;
  }

  int file_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  bool connected_ = false;
  pn_connection_driver_t driver_{};
  pn_session_t* session_ = nullptr;
  pn_message_t* message_ = pn_message();
  std::string buffer_ = std::string(size_t{1} << 20, '\0');
  uint64_t sent_ = 0;
};

}  // namespace drom::testing
