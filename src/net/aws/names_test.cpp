#include "net/aws/names.hpp"

#include <gtest/gtest.h>

namespace drom::aws {
namespace {

TEST(AwsNames, ARegionCannotLeaveItsPlaceInTheHostName) {
  EXPECT_EQ(*parse_region("EU_WEST_1"), "eu-west-1");
  for (const char* const text : {"", "a.example.com/", "eu west", "a@b"})
    EXPECT_FALSE(parse_region(text)) << text;
  EXPECT_FALSE(parse_arn("arn:aws:sqs:a.example.com/:1:q", "sqs"));
}

TEST(AwsNames, APartitionHasItsDomain) {
  EXPECT_EQ(default_host("sqs", "cn-north-1"), "sqs.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(default_host("s3", "eu-west-1"), "s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(partition_of("us-gov-west-1"), "aws-us-gov");
  EXPECT_EQ(partition_of("us-isob-east-1"), "aws-iso-b");
}

TEST(AwsNames, FindsTheRegionOfAHost) {
  EXPECT_EQ(region_in_host("db-a-1.c9akciq32.eu-west-1.rds.amazonaws.com"), "eu-west-1");
  EXPECT_EQ(region_in_host("db.c9akciq32.rds.cn-north-1.amazonaws.com.cn"), "cn-north-1");
  EXPECT_EQ(region_in_host("boot-a.c2.kafka-serverless.us-east-2.amazonaws.com"), "us-east-2");
  EXPECT_EQ(region_in_host("db.eu-west-1.example.com"), "");
  EXPECT_EQ(region_in_host("..amazonaws.com"), "");
}

TEST(AwsNames, ReadsAnArn) {
  const Arn arn = *parse_arn("arn:aws-cn:sns:cn-north-1:123:orders:7", "sns");
  EXPECT_EQ(arn.partition + " " + arn.region + " " + arn.account + " " + arn.resource,
            "aws-cn cn-north-1 123 orders:7");
  EXPECT_EQ(parse_arn("arn:aws:s3:::bucket", "s3")->resource, "bucket");
  for (const char* const text : {"arn:aws:sqs:r:1", "arn:aws:sqs:r:1:", "arn:aws:sns:r:1:q"})
    EXPECT_FALSE(parse_arn(text, "sqs")) << text;
}

}  // namespace
}  // namespace drom::aws
