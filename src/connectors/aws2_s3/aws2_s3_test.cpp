#include <gtest/gtest.h>

#include "connectors/aws2_s3/metadata.hpp"

namespace drom::s3 {
namespace {

TEST(S3Names, ABucketGoesBeforeTheHostOnlyWhereThatCanWork) {
  EXPECT_TRUE(fits_before_host("orders-1", "s3.eu-west-1.amazonaws.com"));
  for (const char* const bucket : {"my.orders", "Orders", "my_orders"})
    EXPECT_FALSE(fits_before_host(bucket, "s3.eu-west-1.amazonaws.com")) << bucket;
  for (const char* const host : {"127.0.0.1", "::1", "localhost"})
    EXPECT_FALSE(fits_before_host("orders", host)) << host;
}

TEST(S3Names, ABucketCannotNameAnotherHostOrPath) {
  EXPECT_EQ(*bucket_name("arn:aws:s3:::orders"), "orders");
  for (const char* const name : {"", "..", "a/b", "a.test#", "a@b", "a:1", "arn:aws:sqs:::orders",
                                 "arn:aws:s3:eu-west-1:1:accesspoint/orders"})
    EXPECT_FALSE(bucket_name(name)) << name;
}

TEST(S3Names, AKeyStaysInsideItsBucket) {
  for (const char* const key : {"a", "/a", "a/", "a/../b", "..a", "a/./b"})
    EXPECT_TRUE(check_key(key)) << key;
  for (const char* const key : {"", "/", ".", "..", "/../a", "a/../../b/c", "a/..", "\xff"})
    EXPECT_FALSE(check_key(key)) << key;
  EXPECT_TRUE(check_key(std::string(1024, 'k')));
  EXPECT_FALSE(check_key(std::string(1025, 'k')));
}

Result<Page> page_of(const std::string& content) {
  return read_page(*aws::parse_xml("<ListBucketResult>" + content + "</ListBucketResult>"));
}

TEST(S3Listing, DecodesKeysOnlyIfTheServerHasEncodedThem) {
  const std::string entry = "<Contents><Key>a+b%2B</Key><Size>1</Size></Contents>";
  EXPECT_EQ(page_of(entry)->objects.at(0).key, "a+b%2B");
  EXPECT_EQ(page_of(entry + "<EncodingType>url</EncodingType>")->objects.at(0).key, "a b+");
}

TEST(S3Listing, APageThatCannotGoOnIsAnError) {
  EXPECT_FALSE(page_of("<IsTruncated>true</IsTruncated><NextMarker>a</NextMarker>"));
}

TEST(S3Metadata, ReadsBothKindsOfEncodedWords) {
  EXPECT_EQ(decode_words("=?UTF-8?B?w6Q=?= =?utf-8?Q?_=C3=BC?="), "ä ü");
  for (const char* const text : {"plain", "=?UTF-8?Q?=C?=", "=?UTF-8?B?w6Q=?= tail", "=?UTF-8?"})
    EXPECT_EQ(decode_words(text), text);
}

TEST(S3Metadata, RefusesWhatS3CannotStore) {
  aws::Pairs fields;
  EXPECT_TRUE(append_metadata({{"a", std::string(2047, 'x')}}, fields));
  EXPECT_FALSE(append_metadata({{"a", std::string(2048, 'x')}}, fields));
  EXPECT_FALSE(append_metadata({{"a b", "x"}}, fields));
}

}  // namespace
}  // namespace drom::s3
