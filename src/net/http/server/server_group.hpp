// What the HTTP servers of an engine's shards share. The home shard listens, and gives each
// connection to the member that has the fewest. Limits are those of the whole group. Any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <vector>

#include "net/stream/tls.hpp"
#include "rt/crew.hpp"

namespace drom::http {

class HttpServer;

struct ServerGroup {
  struct Member {
    Seat seat;
    std::weak_ptr<HttpServer> server;  // only its own shard locks it
    std::shared_ptr<std::atomic<size_t>> load;
  };

  std::atomic<size_t> requests = 0, held_bodies = 0, held_answers = 0;

  // Set by the home shard before any other member joins.
  std::weak_ptr<HttpServer> home;
  TlsContext tls;
  size_t routes = 0;

  std::mutex mutex;  // guards the following
  std::vector<Member> members;
  size_t next = 0;  // of members with equal loads, each has its turn
};

}  // namespace drom::http
