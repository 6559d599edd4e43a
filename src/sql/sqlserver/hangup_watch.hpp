// FreeTDS 1.3 takes the server's end of TLS for "no data yet". It reads on at full speed, past all
// timeouts, until the socket has an error. This watch causes that error. Owned by the session.
#pragma once

#include <thread>

namespace drom::sql {

// Ends the connection at once, so that each wait for it fails. Any thread.
void reset_connection(int socket);

class HangupWatch {
 public:
  // `socket` outlives this object, whose end shuts it down.
  explicit HangupWatch(int socket);
  ~HangupWatch();
  HangupWatch(const HangupWatch&) = delete;
  HangupWatch& operator=(const HangupWatch&) = delete;

 private:
  int socket_;
  std::jthread thread_;  // lint: allow(thread) the event loop cannot wait for a hangup alone
};

}  // namespace drom::sql
