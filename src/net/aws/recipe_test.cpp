// A recipe only names addresses, so these tests can look at the defaults.
#include "net/aws/recipe.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace drom::aws {
namespace {

class AwsRecipe : public ::testing::Test {
 protected:
  AwsRecipe() {
    std::filesystem::create_directories(home + "/.aws");
    variables["HOME"] = home;
  }
  ~AwsRecipe() override { std::filesystem::remove_all(home); }

  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(home + "/.aws/" + name) << text;
    return home + "/.aws/" + name;
  }
  std::string found() const {
    const Result<Recipe> recipe = default_recipe({variables});
    if (!recipe) return recipe.error().what;
    std::string out = recipe->keys.user + recipe->keys.secret + recipe->token;
    if (!recipe->url.target.host.empty()) out += "@" + recipe->url.target.host + recipe->url.path;
    for (const Role& role : recipe->roles) out += " > " + role.arn;
    return out;
  }

  std::string home = ::testing::TempDir() + "drom_aws_" + std::to_string(getpid());
  std::map<std::string, std::string, std::less<>> variables;
};

TEST_F(AwsRecipe, EachSourceWinsOverTheOnesBehindIt) {
  EXPECT_EQ(found(), "@169.254.169.254/");
  variables["AWS_EC2_METADATA_DISABLED"] = "True";
  EXPECT_EQ(found(), "none are found, and AWS_EC2_METADATA_DISABLED is true");
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/id";
  write("config", "[default]\nregion = eu-west-1\n");
  EXPECT_EQ(found(), "@169.254.170.2/v2/id");
  write("credentials",
        "# note\r\n[default]\r\naws_access_key_id=A\r\n aws_secret_access_key = b/=+#\r\n");
  EXPECT_EQ(found(), "Ab/=+#");
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = write("token", "jwt\n");
  variables["AWS_ROLE_ARN"] = "role";
  EXPECT_EQ(found(), "jwt > role");
  variables["AWS_ACCESS_KEY_ID"] = "V";
  variables["AWS_SECRET_ACCESS_KEY"] = "w";
  EXPECT_EQ(found(), "Vw");
}

TEST_F(AwsRecipe, ABrokenSourceDoesNotLeadToAnotherIdentity) {
  variables["AWS_PROFILE"] = "typo";
  EXPECT_EQ(found(), "profile 'typo': it does not exist");
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = home + "/none";
  variables["AWS_ROLE_ARN"] = "role";
  EXPECT_EQ(found(), "the token file " + home + "/none is empty or cannot be read");
  variables["AWS_ACCESS_KEY_ID"] = "V";
  EXPECT_EQ(found(), "AWS_SECRET_ACCESS_KEY is not set");
}

TEST_F(AwsRecipe, TheContainerTokenGoesOnlyToAllowedHosts) {
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = "old";
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = write("token", "t\n");
  for (const char* const url : {"http://127.0.0.2:1/", "http://169.254.170.23/", "http://[::1]/",
                                "http://[fd00:ec2::23]/", "https://agent.test/"}) {
    variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url;
    EXPECT_TRUE(found().starts_with("t@")) << url << ": " << found();
  }
  for (const char* const url :
       {"http://agent.test/", "http://127.0.0.1.test/", "http://10.0.0.1"}) {
    variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url;
    EXPECT_TRUE(found().ends_with("without TLS")) << url;
  }
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = ".agent.test/";
  EXPECT_TRUE(found().ends_with("does not start with a slash"));
}

TEST_F(AwsRecipe, FollowsTheRolesAndProcessesOfProfiles) {
  write("config", R"([profile a]
role_arn = A
source_profile = b
[profile   b]
role_arn = B
source_profile = process
[profile process]
credential_process = echo '{"Version": 1, "AccessKeyId": "P",' '"SecretAccessKey": "q"}'
[profile self]
role_arn = S
source_profile = self
aws_access_key_id = K
aws_secret_access_key = l
[profile circle]
role_arn = C
source_profile = circle
[profile noisy]
credential_process = echo S3CRET
[profile sso]
sso_session = work
)");
  const std::pair<const char*, const char*> cases[] = {
      {"a", "Pq > B > A"},
      {"self", "Kl > S"},
      {"circle", "profile 'circle': source_profile leads in a circle"},
      {"noisy", "profile 'noisy': credential_process gave no JSON object"},
      {"sso", "profile 'sso': it signs in through a browser (SSO), which is not supported"}};
  for (const auto& [profile, expected] : cases) {
    variables["AWS_PROFILE"] = profile;
    EXPECT_EQ(found(), expected);
  }
}

TEST_F(AwsRecipe, TheMostSpecificEndpointWins) {
  write("config",
        "[default]\nendpoint_url = all\nservices = local\n"
        "[services local]\nsqs =\n  endpoint_url = queues\n");
  const Table profile = read_profile({variables}, "default").value_or(Table());
  EXPECT_EQ(configured_endpoint({variables}, profile, "s3"), "all");
  EXPECT_EQ(configured_endpoint({variables}, profile, "sqs"), "queues");
  variables["AWS_ENDPOINT_URL"] = "variable";
  variables["AWS_ENDPOINT_URL_S3"] = "buckets";
  EXPECT_EQ(configured_endpoint({variables}, profile, "sqs"), "variable");
  EXPECT_EQ(configured_endpoint({variables}, profile, "s3"), "buckets");
}

}  // namespace
}  // namespace drom::aws
