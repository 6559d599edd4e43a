// Reading settings connects to nothing.
#include "net/aws/options.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::aws {
namespace {

class AwsOptions : public ::testing::Test {
 protected:
  AwsOptions() {
    harness.environment_map = {{"AWS_EC2_METADATA_DISABLED", "true"}, {"AWS_REGION", "eu-west-1"}};
  }
  ~AwsOptions() override { harness.stop(); }

  // The URL, or the error.
  std::string read(const Pairs& written, const Given& given = {}) {
    ConfigSpec spec;
    add_options(spec);
    std::vector<OptionText> texts;
    for (const Pairs& some : {keys, written})
      for (const auto& [name, text] : some) {
        texts.emplace_back().name = name;
        texts.back().text = text;
      }
    const Config config = Config::validate(spec, texts, {}, harness, harness.problems);
    EXPECT_FALSE(harness.problems.has_errors());
    const Result<Settings> settings = read_settings(config, harness, "sqs", given);
    return settings ? settings->url() : settings.error().what;
  }

  drom::testing::Harness harness;
  Pairs keys{{"accessKey", "a"}, {"secretKey", "b"}};
};

TEST_F(AwsOptions, TheRegionComesFromTheArnTheOptionOrAVariable) {
  EXPECT_EQ(read({}), "https://sqs.eu-west-1.amazonaws.com");
  EXPECT_EQ(read({{"region", "CN_NORTH_1"}}), "https://sqs.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(read({}, {.region = "us-east-2"}), "https://sqs.us-east-2.amazonaws.com");
  EXPECT_EQ(read({{"region", "eu-west-3"}}, {.region = "us-east-2"}),
            "region is eu-west-3, but the ARN has us-east-2");
  harness.environment_map.erase("AWS_REGION");
  EXPECT_EQ(read({}), "no AWS region is named");
}

TEST_F(AwsOptions, HalfAnOverrideNeverLeadsToAws) {
  const std::pair<std::string, std::string> url{"uriEndpointOverride", "http://127.0.0.1:1/base/"};
  EXPECT_EQ(read({url, {"overrideEndpoint", "true"}}), "http://127.0.0.1:1/base");
  EXPECT_EQ(read({url}), "uriEndpointOverride is given, but overrideEndpoint is false");
  EXPECT_EQ(read({{"overrideEndpoint", "true"}}),
            "overrideEndpoint is true, but uriEndpointOverride is missing");
  harness.environment_map["AWS_USE_FIPS_ENDPOINT"] = "true";
  EXPECT_TRUE(read({}).starts_with("a FIPS"));
  harness.environment_map["AWS_ENDPOINT_URL"] = "localhost:4566";
  EXPECT_TRUE(read({}).starts_with("the endpoint of sqs is invalid"));
  harness.environment_map["AWS_ENDPOINT_URL_SQS"] = "http://127.0.0.1:2";
  EXPECT_EQ(read({}), "http://127.0.0.1:2");
}

TEST_F(AwsOptions, NeedsExactlyOneSourceOfKeys) {
  EXPECT_EQ(read({{"useDefaultCredentialsProvider", "true"}}), "AWS credentials are named twice");
  EXPECT_TRUE(read({{"useSessionCredentials", "true"}}).ends_with("sessionToken is missing"));
  keys.clear();
  EXPECT_EQ(read({}), "no AWS credentials are named");
  EXPECT_EQ(read({{"accessKey", "a"}}), "secretKey is missing");
  EXPECT_TRUE(read({{"profileCredentialsName", "a"}}).ends_with("no profile is used"));
}

}  // namespace
}  // namespace drom::aws
