// Client connections. The connect sequence resolves the host, tries each address and starts TLS.
// Connection adds reads and writes; HTTP has its own. Event loop thread only.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <functional>

#include "drom/rt/clock.hpp"
#include "net/stream/target.hpp"
#include "net/stream/tls.hpp"

namespace drom::net {

// A client's socket, plain or TLS. Pending operations keep it alive.
struct Wire {
  explicit Wire(boost::asio::io_context& context) : io(context), socket(context) {}
  // Also ends the connect sequence.
  void close();

  boost::asio::io_context& io;
  boost::asio::ip::tcp::socket socket;
  std::unique_ptr<boost::asio::ssl::stream<boost::asio::ip::tcp::socket&>> tls;  // null: plain
  bool closed = false;
};

struct ConnectPlan {
  http::Target target;
  TlsContext tls;  // null: plain
  SteadyTime end;  // of the whole sequence
  // Words the failure of the last address; `timed_out` if that did not answer in time.
  std::function<Error(const boost::system::error_code&)> unreachable;
  // The addresses share the time equally, but each gets this much while time is left.
  milliseconds address_time_min{2000};
  bool verify_host = true;
  bool keep_alive = false;
  bool guards_password = false;  // see http::allow_plain_password()
};

// Errors: plan.unreachable, not_connected (name), denied (the kind of address).
async<Result<void>> connect_socket(std::shared_ptr<Wire> wire, Clock& clock, ConnectPlan plan);
// The second half, which can follow a proxy's tunnel. Errors: those of handshake_error().
async<Result<void>> start_tls(std::shared_ptr<Wire> wire, Clock& clock, ConnectPlan plan);

// Applies the public address check to an IP literal before anything is sent.
Result<void> check_written_address(const http::Target& target);

// For protocols that read and write at the same time. It is opened once, and reports to its
// listener until it is closed.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  struct Listener {
    virtual ~Listener() = default;
    virtual void on_read(std::string_view bytes) = 0;
    // `whole` is false while a write has only made progress.
    virtual void on_written(bool whole) = 0;
    // The result of a read, also after a failed write: the peer's last bytes can have its reason.
    virtual void on_lost(const boost::system::error_code& ec) = 0;
  };

  // A write buffer that has grown beyond `kept_bytes_max` is freed after its write.
  Connection(boost::asio::io_context& io, size_t read_bytes, size_t kept_bytes_max = SIZE_MAX)
      : wire_(io), input_(read_bytes, '\0'), kept_bytes_max_(kept_bytes_max) {}

  // The caller keeps the connection alive meanwhile. Pending operations do not keep the listener.
  async<Result<void>> open(Clock& clock, ConnectPlan plan, std::weak_ptr<Listener> listener);
  // Reads once.
  void read();
  // Writes of one turn of the event loop share a system call.
  void write(std::string_view bytes);
  // The bytes that wait for the running write. A caller that appends to them calls flush().
  std::string& unsent() { return unsent_; }
  void flush();
  void close() { wire_.close(); }

 private:
  void send();
  void sent(const boost::system::error_code& ec, size_t size);

  Wire wire_;
  std::weak_ptr<Listener> listener_;
  std::string input_;
  std::string unsent_;
  std::string output_;  // being written
  size_t written_ = 0;  // of output_
  size_t kept_bytes_max_;
  bool writing_ = false;
};

}  // namespace drom::net
