// A route that posts to an HTTP server, against a bare Beast client with as many keep-alive
// connections, in the same run: one client thread each, the same lean server on another thread,
// which counts. web.py asks for the rounds.
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <cstdio>
#include <thread>

#include "bare/paced_source.hpp"
#include "bare/turns.hpp"
#include "drom/drom.hpp"
#include "observe/stderr_log.hpp"

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;

constexpr int kConnections = 16;
constexpr auto kWarm = std::chrono::milliseconds(100);
constexpr auto kRound = std::chrono::milliseconds(400);
const std::string kBody = R"({"customer":"ada","item":"tea"})";
const std::string kAnswer =
    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 16\r\n\r\n"
    "{\"status\": \"ok\"}";

std::atomic<uint64_t> served{0};

// As little as possible: the clients shall be what is measured.
asio::awaitable<void> serve(tcp::socket socket) {
  socket.set_option(tcp::no_delay(true));
  std::string input;
  char buffer[8192];
  try {
    while (true) {
      const size_t n = co_await socket.async_read_some(asio::buffer(buffer), asio::use_awaitable);
      input.append(buffer, n);
      const size_t end = input.find("\r\n\r\n");
      if (end == std::string::npos || input.size() < end + 4 + kBody.size()) continue;
      input.clear();
      served.fetch_add(1, std::memory_order_relaxed);
      co_await asio::async_write(socket, asio::buffer(kAnswer), asio::use_awaitable);
    }
  } catch (const boost::system::system_error&) {
    co_return;  // the client has closed
  }
}

asio::awaitable<void> accept(tcp::acceptor& acceptor) {
  while (true) {
    tcp::socket socket = co_await acceptor.async_accept(asio::use_awaitable);
    asio::co_spawn(acceptor.get_executor(), serve(std::move(socket)), asio::detached);
  }
}

// The bare limit: a request built and an answer parsed by Beast, one after another.
asio::awaitable<void> bare_client(unsigned short port, const bool& stop) {
  tcp::socket socket(co_await asio::this_coro::executor);
  const tcp::endpoint server(asio::ip::make_address("127.0.0.1"), port);
  co_await socket.async_connect(server, asio::use_awaitable);
  socket.set_option(tcp::no_delay(true));
  beast::flat_buffer buffer;
  while (!stop) {
    http::request<http::string_body> request(http::verb::post, "/orders", 11);
    request.set(http::field::host, "127.0.0.1");
    request.set(http::field::user_agent, "bare");
    request.set(http::field::content_type, "application/json");
    request.body() = kBody;
    request.prepare_payload();
    co_await http::async_write(socket, request, asio::use_awaitable);
    http::response<http::string_body> response;
    co_await http::async_read(socket, buffer, response, asio::use_awaitable);
  }
}

// Counts what the server has served while the clients run on a thread of their own.
template <class Run>
double measure(Run run, const std::function<void()>& stop) {
  std::thread thread(run);
  std::this_thread::sleep_for(kWarm);
  const uint64_t before = served;
  const auto start = std::chrono::steady_clock::now();
  std::this_thread::sleep_for(kRound);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  const auto count = static_cast<double>(served - before);
  stop();
  thread.join();
  return count / took.count();
}

double bare(unsigned short port) {
  asio::io_context io(1);
  bool stop = false;
  for (int i = 0; i < kConnections; ++i)
    asio::co_spawn(io, bare_client(port, stop), asio::detached);
  return measure([&] { io.run(); }, [&] { asio::post(io, [&] { stop = true; }); });
}

double ours(unsigned short port) {
  drom::EngineOptions options;
  options.log = drom::make_log(drom::LogLevel::warn, drom::LogFormat::text);
  drom::App app(options);
  drom::bench::register_paced(app.registry());
  app.routes()
      .from("paced:orders", {{"perSecond", "1000000000"},
                             {"together", "0"},
                             {"count", "1000000000"},
                             {"writers", std::to_string(kConnections)}})
      .set_header("Content-Type", drom::constant("application/json"))
      .set_body(drom::constant(kBody))
      .to("http://127.0.0.1:" + std::to_string(port) + "/orders",
          {{"connectionsPerRoute", std::to_string(kConnections)}});
  if (!app.build()) {
    std::fputs(app.engine().diagnostics().render().c_str(), stderr);
    std::exit(1);
  }
  return measure([&] { app.engine().run(); }, [&] { app.engine().request_stop(); });
}

}  // namespace

int main() {
  asio::io_context io(1);
  tcp::acceptor acceptor(io, tcp::endpoint(asio::ip::make_address("127.0.0.1"), 0));
  asio::co_spawn(io, accept(acceptor), asio::detached);
  std::thread server([&] { io.run(); });
  const unsigned short port = acceptor.local_endpoint().port();

  drom::bench::take_turns([port] { return ours(port); }, [port] { return bare(port); });
  io.stop();
  server.join();
}
