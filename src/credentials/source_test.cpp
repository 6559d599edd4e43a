#include "credentials/source.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::credentials {
namespace {

using std::chrono::seconds;

// Gives t1, t2 and so on.
struct Counter final : Provider {
  explicit Counter(Clock& c) : clock(c) {}
  async<Result<Credential>> fetch(Target) override {
    const int number = ++fetches;
    co_await clock.sleep(delay);
    co_await clock.sleep(milliseconds(0));  // a cancelled coroutine unwinds here
    if (failure) co_return *failure;
    Credential out;
    out.secret = "t" + std::to_string(number);
    out.expires = clock.wall() + seconds(1000);
    co_return out;
  }
  std::string cache_key(const Target& target) const override { return target.host; }

  Clock& clock;
  int fetches = 0;
  milliseconds delay{1};
  std::optional<Error> failure;
};

class CredentialSource : public ::testing::Test {
 protected:
  ~CredentialSource() override { harness.stop(); }
  static std::string shown(const Result<Credential>& got) {
    return got ? got->secret : std::string(to_string(got.error().kind));
  }
  std::string get(const std::string& host = "") { return shown(harness.run(source->get({host}))); }
  bool refuse(const std::string& secret) { return source->refused({}, {.secret = secret}); }

  drom::testing::Harness harness;
  std::shared_ptr<Counter> provider = std::make_shared<Counter>(harness.clock());
  std::shared_ptr<Source> source = std::make_shared<Source>("login", provider, harness);
};

async<> collect(Source& source, std::vector<std::string>& out) {
  const Target target;
  const Result<Credential> got = co_await source.get(target);
  out.push_back(got ? got->secret : got.error().what);
}

TEST_F(CredentialSource, FetchesOnceForAllWhoWaitAndOnceForEachKey) {
  std::vector<std::string> got;
  for (int i = 0; i < 5; ++i) harness.spawn(collect(*source, got));
  harness.advance(seconds(1));
  EXPECT_EQ(got, std::vector<std::string>(5, "t1"));
  EXPECT_EQ(get("other"), "t2");
  EXPECT_EQ(get(), "t1");
}

TEST_F(CredentialSource, ASlowRefreshDelaysNobody) {
  EXPECT_EQ(get(), "t1");
  provider->delay = seconds(100);
  harness.advance(seconds(800));
  const SteadyTime before = harness.clock().steady();
  EXPECT_EQ(get(), "t1");
  EXPECT_EQ(get(), "t1");
  EXPECT_EQ(harness.clock().steady(), before);
  harness.advance(seconds(100));
  EXPECT_EQ(get(), "t2");
  EXPECT_EQ(provider->fetches, 2);
}

TEST_F(CredentialSource, AFailingProviderShowsOnlyAfterTheExpiry) {
  EXPECT_EQ(get(), "t1");
  provider->failure = Error(ErrorKind::transient, "down");
  harness.advance(seconds(990));
  for (int i = 0; i < 5; ++i) EXPECT_EQ(get(), "t1");
  EXPECT_EQ(provider->fetches, 2);
  EXPECT_TRUE(harness.captured.contains("login: down"));
  harness.advance(seconds(10));
  EXPECT_EQ(get(), "not_connected");
  provider->failure.reset();
  harness.advance(seconds(1));
  EXPECT_EQ(get(), "t4");
}

TEST_F(CredentialSource, RenewWaitsForTheSuccessorAndReportsItsFailure) {
  const Result<Credential> first = harness.run(source->get({}));
  ASSERT_LT(first->renew_at.value(), first->expires.value());
  EXPECT_EQ(shown(harness.run(source->renew({}))), "t1");
  harness.advance(std::chrono::ceil<milliseconds>(*first->renew_at - harness.clock().wall()));
  provider->failure = Error(ErrorKind::denied, "wrong secret");
  EXPECT_EQ(shown(harness.run(source->renew({}))), "denied");
  provider->failure.reset();
  harness.advance(seconds(1));
  EXPECT_EQ(shown(harness.run(source->renew({}))), "t3");
}

TEST_F(CredentialSource, ARefusalFetchesAnewWithoutFlooding) {
  EXPECT_TRUE(refuse(get()));
  EXPECT_EQ(get(), "t2");
  EXPECT_TRUE(refuse("t1")) << "a late report of the old one";
  EXPECT_EQ(get(), "t2");
  for (int i = 0; i < 600; ++i) {
    refuse(get());
    harness.advance(milliseconds(100));
  }
  EXPECT_GE(provider->fetches, 8);
  EXPECT_LE(provider->fetches, 11);
}

TEST_F(CredentialSource, ACallerThatGivesUpDoesNotEndTheFetch) {
  provider->delay = seconds(5);
  EXPECT_EQ(shown(harness.run(source->get({}, seconds(1)))), "not_connected");
  EXPECT_EQ(get(), "t1");
}

TEST_F(CredentialSource, StopEndsAFetchThatHasOutlivedItsOwner) {
  provider->delay = seconds(20);
  std::vector<std::string> got;
  harness.spawn(collect(*source, got));
  harness.settle();
  source.reset();
  harness.stop();
  harness.settle();
  EXPECT_EQ(got, std::vector<std::string>{"login: the fetch was stopped"});
}

}  // namespace
}  // namespace drom::credentials
