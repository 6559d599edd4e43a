// Parts of a session that know nothing of it: its buffers, its share of the memory for bodies, and
// its eye on a client that reads slowly. Shard thread only.
#pragma once

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <memory>
#include <string>
#include <string_view>

#include "drom/base/assert.hpp"
#include "net/http/server/peer.hpp"
#include "net/http/server/server.hpp"

namespace drom::http {

// What has been read and is not yet understood.
class InputBuffer {
 public:
  explicit InputBuffer(size_t capacity)
      : capacity_(capacity), bytes_(std::make_unique<char[]>(capacity)) {}
  std::string_view unread() const { return {bytes_.get() + begin_, end_ - begin_}; }
  bool empty() const { return begin_ == end_; }
  void took(size_t n) { begin_ += n; }
  void read(size_t n) { end_ += n; }
  void clear() { begin_ = end_ = 0; }
  // Room for at least one byte. The capacity exceeds what a reader leaves unread.
  boost::asio::mutable_buffer room() {
    if (empty()) {
      clear();
    } else if (end_ == capacity_) {
      DROM_ASSERT(begin_ > 0);
      std::copy(bytes_.get() + begin_, bytes_.get() + end_, bytes_.get());
      end_ -= begin_;
      begin_ = 0;
    }
    return boost::asio::buffer(bytes_.get() + end_, capacity_ - end_);
  }

 private:
  size_t capacity_;
  std::unique_ptr<char[]> bytes_;
  size_t begin_ = 0;
  size_t end_ = 0;
};

// What is on its way to the client: a head, and a body that is too large to be copied behind it.
class OutputBuffer {
 public:
  std::string& start() {
    head_.clear();
    body_ = Value();
    sent_ = 0;
    return head_;
  }
  std::string& head() { return head_; }
  // True: it is large, and stays in memory until it is sent.
  bool add(Value body) {
    const bool large = body.raw().size() > kInlineBytesMax;
    if (large)
      body_ = std::move(body);  // long text does not move with its owner
    else
      head_ += body.raw();
    return large;
  }
  void forget_body() { body_ = Value(); }
  void sent(size_t n) { sent_ += n; }
  bool done() const { return sent_ == head_.size() + body_.raw().size(); }
  std::array<boost::asio::const_buffer, 2> rest() const {
    const std::string_view body = body_.raw();
    if (sent_ >= head_.size()) {
      const std::string_view left = body.substr(sent_ - head_.size());
      return {boost::asio::buffer(left.data(), left.size()), boost::asio::const_buffer()};
    }
    return {boost::asio::buffer(head_.data() + sent_, head_.size() - sent_),
            boost::asio::buffer(body.data(), body.size())};
  }

 private:
  // Up to here a body is copied behind its head, which makes one write out of two buffers.
  static constexpr size_t kInlineBytesMax = 16 * 1024;

  std::string head_;  // its memory is used again
  Value body_;
  size_t sent_ = 0;
};

// What is long may take longer than one timeout as long as it keeps moving: as much as the least
// rate lets through in one timeout buys another one.
inline bool is_enough(uint64_t bytes, const ServerSettings& settings, milliseconds timeout) {
  return settings.rate_min > 0 &&
         bytes * 1000 >= settings.rate_min * static_cast<uint64_t>(timeout.count());
}

// What has come of a body since it has bought time.
class BodyPace {
 public:
  void begin() { received_ = 0; }
  bool buys_time(size_t bytes, const ServerSettings& settings) {
    received_ += bytes;
    if (!is_enough(received_, settings, settings.body_timeout)) return false;
    received_ = 0;
    return true;
  }

 private:
  uint64_t received_ = 0;
};

// Whether a client takes its answer fast enough, by what it has acknowledged: what is written only
// sits in the system's buffer, megabytes of it, and no write ends before a good part has gone. Who
// takes much at once may rest for long: an answer is under way no longer than at the least rate.
class ReaderWatch {
 public:
  void wrote(size_t bytes) { written_ += static_cast<int64_t>(bytes); }
  void begin(int socket) {
    begin_ = taken(socket);
    waited_ = milliseconds(0);
  }
  // Asked whenever a write has waited for the write timeout. False: says so in the log.
  bool is_fast_enough(int socket, HttpServer& server) {
    const ServerSettings& settings = server.settings();
    waited_ += settings.write_timeout;
    const auto bytes = static_cast<uint64_t>(std::max<int64_t>(0, taken(socket) - begin_));
    if (is_enough(bytes, settings, waited_)) return true;
    server.log().warn(settings.name, "an answer was cut off: its client has taken only " +
                                         std::to_string(bytes) + " bytes of it in " +
                                         std::to_string(waited_.count() / 1000) + " s");
    return false;
  }

 private:
  // Of all that was written to the connection. TLS adds to what waits: never exact, rarely less
  // than nothing.
  int64_t taken(int socket) const {
    int waiting = 0;
    if (::ioctl(socket, SIOCOUTQ, &waiting) != 0) waiting = 0;  // gone: the next write fails
    return written_ - waiting;
  }

  int64_t written_ = 0;
  int64_t begin_ = 0;
  milliseconds waited_{0};
};

// What no route hears of, for whoever looks why a client gets no farther.
inline void tell(HttpServer& server, const Peer& peer, RequestReader& reader,
                 std::string_view what) {
  if (!server.log().enabled(LogLevel::debug)) return;
  std::string text = peer.address + ": ";
  const Request& request = reader.request();
  if (reader.state() != ReadState::refused && !request.path.empty())
    text.append(to_string(request.method)).append(" ").append(request.path).append(": ");
  server.log().debug(server.settings().name, text.append(what));
}

// The bytes of one body among those of all requests without an answer.
class HeldBody {
 public:
  explicit HeldBody(HttpServer& server) : server_(server) {}
  HeldBody(const HeldBody&) = delete;
  HeldBody& operator=(const HeldBody&) = delete;
  ~HeldBody() { release(); }
  // False: together they fill the memory that they may have. One alone may be as large as its route
  // allows.
  bool hold(size_t bytes) {
    release();
    server_.hold_body(bytes);
    held_ = bytes;
    return server_.held_bodies() <= server_.settings().body_memory_max ||
           server_.held_bodies() == held_;
  }
  void release() {
    server_.release_body(held_);
    held_ = 0;
  }

 private:
  HttpServer& server_;
  size_t held_ = 0;
};

}  // namespace drom::http
