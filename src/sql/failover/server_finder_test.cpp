#include "sql/failover/server_finder.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

#include "support/harness.hpp"

namespace drom::sql {
namespace {

// Servers are the ports 1 and 2. One without a role is silent.
class ServerFinderTest : public ::testing::Test {
 protected:
  ServerFinderTest() {
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, sockets.data()), 0);
    finder.open({{{"127.0.0.1", 1}, {"127.0.0.1", 2}},
                 std::nullopt,
                 [this](ServerPtr one) { return probe(std::move(one)); }},
                {});
  }
  ~ServerFinderTest() override {
    finder.close();
    pass(3);
    for (const int socket : sockets) ::close(socket);
  }

  async<ServerProbe> probe(ServerPtr one) {
    const std::optional<ServerRole>& role = roles.at(one->address.port);
    for (int i = 0; i < 10 && !role && !one->is_left(); ++i)
      co_await harness.clock().sleep(std::chrono::seconds(1));
    if (role) co_return ServerProbe{*role};
    co_return ServerProbe{Error(ErrorKind::not_connected, "silent"), false};
  }
  async<> choose_into(ServerPtr& out) {
    const Result<ServerPtr> chosen = co_await finder.choose();
    if (chosen) out = *chosen;
  }
  // The port that a new session has after so long; 0: none.
  int port_after(int seconds) {
    server = nullptr;
    harness.spawn(choose_into(server));
    pass(seconds);
    return server ? server->address.port : 0;
  }
  void pass(int seconds) {
    harness.settle();
    for (int i = 0; i < seconds * 4; ++i) harness.advance(milliseconds(250));
  }
  bool is_cut() {
    char byte = 0;
    return ::recv(sockets[0], &byte, 1, MSG_DONTWAIT) == 0;
  }

  testing::Harness harness;
  ServerFinder finder{"db", milliseconds(1000), harness.io(), harness.clock(), harness.log()};
  std::array<std::optional<ServerRole>, 3> roles = {std::nullopt, ServerRole::writable,
                                                    ServerRole::read_only};
  std::array<int, 2> sockets{};
  ServerPtr server;
};

TEST_F(ServerFinderTest, PaysOnceForASilentHost) {
  roles[1].reset();
  EXPECT_EQ(port_after(4), 2);
  pass(30);
  EXPECT_EQ(port_after(0), 2);
}

TEST_F(ServerFinderTest, EndsTheCallsOnAFrozenServerOnlyAfterAPromotion) {
  ASSERT_EQ(port_after(0), 1);
  const Server::Tie tie(server, sockets[0]);
  const ServerFinder::Waiting waiting(finder);
  roles[1].reset();
  pass(40);
  EXPECT_FALSE(is_cut());
  roles[2] = ServerRole::writable;
  pass(6);
  EXPECT_TRUE(is_cut());
  EXPECT_EQ(port_after(0), 2);
}

TEST_F(ServerFinderTest, StaysWithABusyServerWhoseSessionsWork) {
  ASSERT_EQ(port_after(0), 1);
  roles = {std::nullopt, std::nullopt, ServerRole::writable};
  for (int i = 0; i < 30; ++i) {
    server->answered = true;
    pass(1);
  }
  EXPECT_FALSE(server->is_left());
}

TEST_F(ServerFinderTest, StaysOnAReplicaUntilItRefusesAWriteAndLetsItsCallsFinish) {
  std::swap(roles[1], roles[2]);
  ASSERT_EQ(port_after(30), 1);
  const Server::Tie tie(server, sockets[0]);
  EXPECT_FALSE(server->is_left());
  server->refused_write = true;
  EXPECT_EQ(port_after(0), 2);
  EXPECT_FALSE(is_cut());
}

}  // namespace
}  // namespace drom::sql
