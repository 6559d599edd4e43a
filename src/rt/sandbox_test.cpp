#include "rt/sandbox.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "base/value_wire.hpp"

namespace drom {
namespace {

Result<Value> serve(const List& request, const Sandbox::Ask& ask) {
  if (request[0] == "pid") return Value(getpid());
  if (request[0] == "raise") return Value(raise(static_cast<int>(*request[1].as_int())));
  if (request[0] == "open")
    return Value(fcntl(static_cast<int>(*request[1].as_int()), F_GETFD) >= 0);
  return ask("echo", "");
}

struct SandboxTest : ::testing::Test {
  Result<Value> call(const char* verb, const Value& argument = {}) {
    return sandbox.call({verb, argument}, {milliseconds(60'000), 1 << 30},
                        [&](auto, auto) { return argument; });
  }
  Sandbox sandbox{"test", serve};
};

TEST_F(SandboxTest, CarriesEveryKindAndLargeValues) {
  Object object;
  object.set("a", List{Value(), true, -1, 0.5, Decimal{"1.10"}, Bytes("\xFF"),
                       WallTime(microseconds(-5))});
  std::string bytes;
  append_wire(bytes, object);
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(read_wire(bytes.substr(0, size)));
  object.set("b", std::string(3'000'000, 'x'));
  EXPECT_TRUE(*call("echo", object) == Value(object));
}

TEST_F(SandboxTest, BlamesTheDataForACrashButNotForAKill) {
  EXPECT_EQ(call("raise", SIGABRT).error().kind, ErrorKind::data);
  EXPECT_EQ(call("raise", SIGKILL).error().kind, ErrorKind::transient);
  EXPECT_TRUE(call("raise", SIGTERM).ok());
}

TEST_F(SandboxTest, ReplacesAChildThatDiedBetweenCalls) {
  const auto first = static_cast<int>(*call("pid")->as_int());
  kill(first, SIGKILL);
  siginfo_t info{};
  waitid(P_PID, first, &info, WEXITED | WNOWAIT);
  EXPECT_NE(*call("pid")->as_int(), first);
}

TEST_F(SandboxTest, HoldsNoDescriptorOfTheEngine) {
  const int file = fcntl(STDERR_FILENO, F_DUPFD, 50);
  EXPECT_EQ(*call("open", file), Value(false));
  close(file);
}

}  // namespace
}  // namespace drom
