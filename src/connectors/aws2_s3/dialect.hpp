// The names in which Camel's components aws2-s3 and minio differ. The protocol is the same.
#pragma once

#include <string>
#include <string_view>

namespace drom::s3 {

struct Dialect {
  bool minio;
  const char* scheme;
  // Options.
  const char* bucket;
  const char* destination_bucket;
  const char* only_key;
  // Headers.
  const char* prefix;
  const char* key_header;
  const char* destination_key_header;
  const char* lifetime_header;

  std::string header(std::string_view suffix) const { return prefix + std::string(suffix); }
};

inline constexpr Dialect kAws{.minio = false,
                              .scheme = "aws2-s3",
                              .bucket = "bucketNameOrArn",
                              .destination_bucket = "destinationBucket",
                              .only_key = "fileName",
                              .prefix = "CamelAwsS3",
                              .key_header = "CamelAwsS3Key",
                              .destination_key_header = "CamelAwsS3DestinationKey",
                              // Camel spells it so.
                              .lifetime_header = "CamelAwsS3DowloadLinkExpirationTime"};

inline constexpr Dialect kMinio{.minio = true,
                                .scheme = "minio",
                                .bucket = "bucketName",
                                .destination_bucket = "destinationBucketName",
                                .only_key = "objectName",
                                .prefix = "CamelMinio",
                                .key_header = "CamelMinioObjectName",
                                .destination_key_header = "CamelMinioDestinationObjectName",
                                .lifetime_header = "CamelMinioPresignedURLExpirationTime"};

}  // namespace drom::s3
