// A service with its own flags, signals, logger, threads and connections, and with Dromedary inside it.
//   embedded_service --database=URL [--admin-port=9090] ITEM...
//   embedded_service prove proof/ --scratch-url URL

// Debian 13's fmt 10 fails the compile-time check of spdlog's own format strings under clang 21 and later.
#ifdef __clang__
#define FMT_CONSTEVAL  // lint: allow(macro) the switch of a third-party header
#endif

#include <spdlog/spdlog.h>

#include <csignal>
#include <drom/embedded.hpp>
#include <drom/proof.hpp>
#include <thread>

#include "orders.hpp"

namespace {

void to_spdlog(drom::LogLevel level, std::string_view category, std::string_view message) {
  spdlog::log(static_cast<spdlog::level::level_enum>(level), "[{}] {}", category, message);
}

// Stands for a thread that serves a customer: it takes the order, and asks a route until it is shipped.
void serve(drom::Embedded& engine, const std::string& url, const std::string& item) {
  const std::unique_ptr<PGconn, decltype(&PQfinish)> connection(PQconnectdb(url.c_str()), PQfinish);
  try {
    const int64_t id = shop::place_order(connection.get(), item).value();
    std::optional<std::string> carrier;
    while (!carrier) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      carrier = engine.send("direct:carrier", id).get().reply<std::optional<std::string>>();
    }
    spdlog::info("{} comes by {}", item, *carrier);
  } catch (const std::exception& failure) {
    spdlog::warn("{}: {}", item, failure.what());
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (!words.empty() && words[0] == "prove") return drom::prove_main(argc, argv, shop::add_routes);

  std::string url = "postgresql:///shop", port = "9090";
  std::vector<std::string> items;
  for (const std::string& word : words) {
    const std::string value = word.substr(word.find('=') + 1);
    if (word.starts_with("--database="))
      url = value;
    else if (word.starts_with("--admin-port="))
      port = value;
    else
      items.push_back(word);
  }

  drom::Embedded engine({.properties = {{"database", url},
                                        {"drom.management.host", "127.0.0.1"},
                                        {"drom.management.port", port}},
                         .log = to_spdlog});
  shop::add_routes(engine.app());
  if (const drom::Result<void> started = engine.start(); !started) {
    spdlog::critical("{}", started.error().message());
    return 1;
  }

  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::vector<std::jthread> customers;
  customers.reserve(items.size());
  for (const std::string& item : items) customers.emplace_back(serve, std::ref(engine), url, item);

  const timespec second{1, 0};
  while (engine.running() && sigtimedwait(&signals, nullptr, &second) < 0) continue;
  return engine.stop() ? 0 : 1;
}
