#include "rt/sandbox.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <csignal>

#include "base/value_wire.hpp"

namespace drom {
namespace {

Result<Value> serve(const List& request, const Sandbox::Ask& ask) {
  if (request[0] == "pid") return Value(getpid());
  if (request[0] == "parent") return Value(getppid());
  if (request[0] == "pause") return Value(pause());
  if (request[0] == "raise") return Value(raise(static_cast<int>(*request[1].as_int())));
  if (request[0] == "open")
    return Value(fcntl(static_cast<int>(*request[1].as_int()), F_GETFD) >= 0);
  return ask("echo", "");
}

void kill_and_wait(int killed, int awaited) {
  pollfd ended{static_cast<int>(syscall(SYS_pidfd_open, awaited, 0)), POLLIN, 0};
  kill(killed, SIGKILL);
  EXPECT_EQ(poll(&ended, 1, 60'000), 1);
  close(ended.fd);
}

struct SandboxTest : ::testing::Test {
  Result<Value> call(const char* verb, const Value& argument = {}) {
    return sandbox.call({verb, argument}, {milliseconds(60'000), 1 << 30},
                        [&](auto, auto) { return argument; });
  }
  Sandbox sandbox{"test", [] { return Sandbox::Serve(serve); }};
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
  kill_and_wait(first, first);
  EXPECT_NE(*call("pid")->as_int(), first);
}

TEST_F(SandboxTest, ReplacesAChildThatDiesBeforeItHasReadTheCall) {
  const auto first = static_cast<int>(*call("pid")->as_int());
  kill(first, SIGSTOP);
  Sandbox::Call next{{"pid", Value()}, {milliseconds(60'000), 1 << 30}, {}};
  next.wanted = [&, looks = 0]() mutable { return ++looks != 3 || kill(first, SIGKILL) == 0; };
  const std::array all{&next};
  boost::asio::io_context io;
  boost::asio::co_spawn(io, sandbox.call_all(all), boost::asio::detached);
  io.run();
  const Result<Value> result = next.result.value_or(Value(first));
  ASSERT_TRUE(result.ok());
  EXPECT_NE(*result->as_int(), first);
}

TEST_F(SandboxTest, ForksFromAParentOfItsOwnAndReplacesThat) {
  const auto parent = static_cast<int>(*call("parent")->as_int());
  ASSERT_NE(parent, getpid());
  kill_and_wait(parent, static_cast<int>(*call("pid")->as_int()));
  kill_and_wait(parent, parent);  // a sanitizer's thread can keep its socket open a little longer
  EXPECT_NE(*call("parent")->as_int(), parent);
}

TEST_F(SandboxTest, GivesEachCallOfABatchItsOwnResult) {
  std::vector<Sandbox::Call> calls;
  for (const char* const verb : {"echo", "echo", "raise", "pause", "echo"})
    calls.push_back({{verb, SIGSEGV}, {milliseconds(60'000), 1 << 30}, [](auto, auto) {
                       return Value("asked");
                     }});
  calls[1].known.emplace_back(List{"echo", "", "known"});
  calls[3].wanted = [looks = 0]() mutable { return ++looks < 4; };
  std::vector<Sandbox::Call*> all;
  all.reserve(calls.size());
  for (Sandbox::Call& one : calls) all.push_back(&one);
  boost::asio::io_context io;
  boost::asio::co_spawn(io, sandbox.call_all(all), boost::asio::detached);
  io.run();
  std::string results;
  for (const Sandbox::Call& one : calls) {
    const Result<Value> result = one.result.value_or(Value("none"));
    results.append(result ? result->raw() : to_string(result.error().kind)).append(" ");
  }
  EXPECT_EQ(results, "asked known data cancelled asked ");
}

TEST_F(SandboxTest, HoldsNoDescriptorOfTheEngine) {
  const int file = fcntl(STDERR_FILENO, F_DUPFD, 50);
  EXPECT_EQ(*call("open", file), Value(false));
  close(file);
}

}  // namespace
}  // namespace drom
