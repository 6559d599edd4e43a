// What the conformance suite needs to know of a connector: how its routes name a queue, what it can
// do, and how its server is disturbed. Each connector describes itself in its
// test/conformance.cpp.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/app.hpp"

namespace drom::conformance {

// What not every connector promises: its tests are made for those that do.
struct Features {
  bool keeps = false;  // messages outlive the engine: stop and start, and nothing is missing
  bool again = false;  // a message whose route failed comes again, or its sender learns of it
  bool again_in_order = false;  // and later ones with its header `key` wait for it
  bool unicode_headers = true;
  bool bytes = false;       // headers of raw bytes travel as they are
  bool holds_up = false;    // a busy route makes senders wait
  bool cuttable = false;    // cut() and heal() work
  bool restarts = false;    // kill_server() works
  bool carries = true;      // its target hands whole messages to its source
  bool retries = false;     // its source or server keeps a failed message and decides when it runs
  bool gives_up = false;    // and can set it aside
  bool in_order = true;     // the messages of one sender and key
  bool spreads = false;     // the source is tested on kThreads threads
  bool rebalances = false;  // and its messages move to each of them as it joins
  bool empty_bodies = true;
  bool slow_server = false;               // an emulator: the cases with many messages send fewer
  bool drops_repeats = false;             // its server drops a message with the id of a recent one
  size_t body_bytes = size_t{10} << 20U;  // of the largest body that is tried
};

inline constexpr size_t kThreads = 4;

// The source of such a queue retries after a millisecond or two. If it can, it gives a message up
// at the second failure that counts.
inline constexpr std::string_view kLimited = "limited";
inline bool is_limited(const std::string& queue) { return queue.starts_with(kLimited); }

class Connector {
 public:
  virtual ~Connector() = default;
  virtual std::string name() const = 0;
  virtual Features features() const = 0;
  // Why it cannot be tested here: "DROM_TEST_KAFKA is not set".
  virtual std::optional<std::string> missing() const { return std::nullopt; }
  // Makes the queue, where the connector does not do so by itself.
  virtual void create(const std::string& queue) { static_cast<void>(queue); }
  // Beans for both routes, and properties.
  virtual void prepare(Routes& routes, const std::string& queue) {
    static_cast<void>(routes);
    static_cast<void>(queue);
  }
  virtual std::vector<std::pair<std::string, std::string>> properties() const { return {}; }
  virtual std::string source(const std::string& queue) const = 0;
  virtual std::string sink(const std::string& queue) const = 0;
  // A source of the messages that a limited queue has given up. Empty: there is none, and the next
  // message with the same header `key` shows it.
  virtual std::string given_up(const std::string& /*queue*/) const { return {}; }
  // The network between the engine and its server. cut() ends open connections.
  virtual void cut() {}
  virtual void heal() {}
  // The server comes again by itself, after a while in which it does not answer.
  virtual void kill_server() {}
  virtual bool server_answers() const { return true; }
};

class Connectors : public std::map<std::string, std::function<std::unique_ptr<Connector>()>> {
 public:
  template <class T>
  void add(const std::string& name) {
    emplace(name, [] { return std::make_unique<T>(); });
  }
};

void register_connectors(Connectors& all);  // written by the build

inline Connectors connectors() {
  Connectors all;
  register_connectors(all);
  return all;
}

}  // namespace drom::conformance
