#include "credentials/login.hpp"

#include <gtest/gtest.h>

#include "support/endpoints.hpp"

namespace drom::credentials {
namespace {

using drom::testing::Options;

class CredentialLogin : public ::testing::Test {
 protected:
  CredentialLogin() { register_credentials(harness.registry()); }
  ~CredentialLogin() override { harness.stop(); }

  Config config_of(const ConfigSpec& spec, const Options& options) {
    std::vector<OptionText> texts(options.size());
    for (size_t i = 0; i < options.size(); ++i) std::tie(texts[i].name, texts[i].text) = options[i];
    return Config::validate(spec, texts, {}, harness, harness.problems);
  }
  // The error, or nothing.
  std::string bean(const std::string& type, const Options& options) {
    const BeanInfo& info = *harness.registry().bean_type(type);
    const Result<void> made = info.make("b", config_of(info.spec(), options), harness);
    return made ? "" : made.error().what;
  }
  Result<Login> login(Target target = {}, Options options = {{"user", "app"}}) {
    ConfigSpec spec;
    spec.options = {{.name = "user"}, {.name = "password"}};
    add_option(spec.options);
    options.emplace_back(kOption, "#b");
    return read_login(config_of(spec, options), harness, {.user = "user"}, std::move(target));
  }
  Result<Credential> output_of(const std::string& command, Target target = {}) {
    EXPECT_EQ(bean("drom.commandCredentials", {{"command", command}}), "");
    return harness.run(login(std::move(target))->get());
  }
  Result<Credential> printed(std::string text) {
    for (size_t at = 0; (at = text.find('"', at)) != std::string::npos; at += 2)
      text.insert(at, "\\");
    return output_of("printf %s \"" + text + "\"");
  }

  drom::testing::Harness harness;
};

TEST_F(CredentialLogin, ACommandIsToldTheTargetAndHasNoShell) {
  const Result<Credential> got = output_of("echo {user}@{host}:{port} $HOME", {"db", 5432, true});
  EXPECT_EQ(got->secret, "app@db:5432 $HOME");
  EXPECT_EQ(got->user, "app");
}

TEST_F(CredentialLogin, ReadsTheJsonOfCommonTools) {
  const Result<Credential> azure = printed(R"({"accessToken":"a","expires_on":1900000000})");
  EXPECT_EQ(azure->secret, "a");
  EXPECT_EQ(azure->expires, WallTime(std::chrono::seconds(1'900'000'000)));
  const Result<Credential> vault =
      printed(R"({"lease_duration":60,"data":{"username":"v-1","password":"p"}})");
  EXPECT_EQ(vault->user + ":" + vault->secret, "v-1:p");
  EXPECT_EQ(vault->expires, harness.clock().wall() + std::chrono::seconds(60));
  EXPECT_EQ(printed("{not json")->secret, "{not json");
}

TEST_F(CredentialLogin, AWrongOutputIsNotQuoted) {
  for (const char* text : {"", "S3CRET\nS3CRET", R"({"other":"S3CRET"})",
                           R"({"token":"S3CRET","expires_at":"S3CRET"})"}) {
    const Result<Credential> got = printed(text);
    ASSERT_FALSE(got) << text;
    EXPECT_EQ(got.error().kind, ErrorKind::denied);
    EXPECT_EQ(got.error().message().find("S3CRET"), std::string::npos);
  }
  EXPECT_EQ(output_of("false").error().kind, ErrorKind::not_connected);
}

TEST_F(CredentialLogin, ATokenLeavesThisMachineOnlyOverTls) {
  ASSERT_EQ(bean("drom.commandCredentials", {{"command", "echo t"}}), "");
  for (const char* host : {"localhost", "127.0.0.2", "::1", "/run/db"}) EXPECT_TRUE(login({host}));
  for (const char* host : {"db", "127.0.0.1.example", "10.0.0.1"}) EXPECT_FALSE(login({host}));
  EXPECT_TRUE(login({"db", 1, true}));
  EXPECT_EQ(harness.run(login({"localhost"})->at("db", 1).get()).error().kind, ErrorKind::denied);
  ASSERT_EQ(bean("drom.commandCredentials", {{"command", "echo t"}, {"allowWithoutTls", "true"}}),
            "");
  EXPECT_TRUE(login({"db"}));
}

TEST_F(CredentialLogin, RefusesSettingsThatCannotBeMeant) {
  EXPECT_EQ(login().error().what, "credentialsProvider: no bean 'b' gives credentials");
  EXPECT_EQ(bean("drom.entra", {}), "Entra ID needs a tenant");
  EXPECT_EQ(bean("drom.oauth2", {{"tokenEndpoint", "http://login.invalid/t"}, {"clientId", "c"}}),
            "the client's secret would go to http://login.invalid/t without TLS");
  ASSERT_EQ(bean("drom.entra", {{"authorityHost", "http://127.0.0.1:1"},
                                {"tenantId", "t"},
                                {"clientId", "c"},
                                {"clientSecret", "s"}}),
            "");
  EXPECT_EQ(login().error().what, "credentials 'b': no scope is known for this kind of server");
  EXPECT_TRUE(login({.azure_scope = "s"}));
  EXPECT_FALSE(login({.azure_scope = "s"}, {{"password", "p"}}));
}

}  // namespace
}  // namespace drom::credentials
