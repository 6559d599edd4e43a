#include "net/stream/connection.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"
#include "support/scripted_server.hpp"

namespace drom::net {
namespace {

struct RecordingListener final : Connection::Listener {
  void on_read(std::string_view bytes) override { read += bytes; }
  void on_written(bool whole) override { ++(whole ? writes : parts); }
  void on_lost(const boost::system::error_code&) override { ++losses; }

  std::string read;
  int writes = 0;
  int parts = 0;
  int losses = 0;
};

class StreamConnection : public ::testing::Test {
 protected:
  ~StreamConnection() override {
    connection->close();
    server.stop();
    harness.settle();
  }
  Result<void> open(TlsContext tls = nullptr) {
    const ConnectPlan plan{.target = {false, "127.0.0.1", server.port()},
                           .tls = std::move(tls),
                           .end = harness.clock().steady() + std::chrono::seconds(10),
                           .unreachable = [](const boost::system::error_code&) {
                             return Error(ErrorKind::not_connected, "unreachable");
                           }};
    Result<void> out = harness.run(connection->open(harness.clock(), plan, listener));
    harness.settle();
    return out;
  }
  void run_until(const std::function<bool()>& done) {
    harness.io().restart();
    while (!done()) ASSERT_GT(harness.io().run_one_for(std::chrono::minutes(1)), 0U);
  }

  testing::Harness harness;
  testing::ScriptedServer server{harness, {"answer"}};
  std::shared_ptr<RecordingListener> listener = std::make_shared<RecordingListener>();
  std::shared_ptr<Connection> connection = std::make_shared<Connection>(harness.io(), 64);
};

TEST_F(StreamConnection, WritesOfOneTurnLeaveTogether) {
  ASSERT_TRUE(open());
  for (const char* const piece : {"a", "b", "\r\n\r\n"}) connection->write(piece);
  connection->read();
  run_until([&] { return !listener->read.empty(); });
  EXPECT_EQ(listener->writes, 1);
  EXPECT_EQ(server.requests, std::vector<std::string>{"ab\r\n\r\n"});
  EXPECT_EQ(listener->read, "answer");
}

TEST_F(StreamConnection, BytesWaitBehindALargeWriteThatReportsProgress) {
  ASSERT_TRUE(open());
  const std::string large = "Content-Length: 8000003\r\n\r\n" + std::string(8'000'000, 'x');
  connection->unsent() = large;
  connection->flush();
  connection->write("end");
  EXPECT_EQ(connection->unsent(), "end");
  run_until([&] { return !server.requests.empty() && listener->writes == 2; });
  EXPECT_TRUE(server.requests.at(0) == large + "end");
  EXPECT_GT(listener->parts, 0);
}

TEST_F(StreamConnection, ReportsTheEndOfThePeer) {
  ASSERT_TRUE(open());
  connection->read();
  run_until([&] { return !server.connections.empty(); });
  server.close_connections();
  run_until([&] { return listener->losses > 0; });
}

TEST_F(StreamConnection, ReportsNothingAfterItIsClosed) {
  ASSERT_TRUE(open());
  connection->read();
  connection->write("a");
  connection->close();
  harness.settle();
  EXPECT_EQ(listener->losses + listener->writes, 0);
}

TEST_F(StreamConnection, DoesNotConnectAfterItIsClosed) {
  connection->close();
  EXPECT_FALSE(open());
  EXPECT_TRUE(server.connections.empty());
}

TEST_F(StreamConnection, TheTimeoutCoversAHandshakeThatGetsNoAnswer) {
  const Result<TlsContext> tls = http::make_client_tls({});
  ASSERT_TRUE(tls);
  const Result<void> opened = open(*tls);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().kind, ErrorKind::not_connected);
  EXPECT_TRUE(opened.error().what.starts_with("no TLS connection to 127.0.0.1:"));
}

}  // namespace
}  // namespace drom::net
