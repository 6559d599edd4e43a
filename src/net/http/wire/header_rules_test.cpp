#include "net/http/wire/header_rules.hpp"

#include <gtest/gtest.h>

namespace drom::http {
namespace {

TEST(HeaderRules, AnotherAnswerTakesAwayWhatDescribedTheLast) {
  Headers headers;
  headers.set("ETag", "theirs", HeaderOrigin::answer);
  headers.set("Vary", "theirs", HeaderOrigin::answer);
  headers.set("Set-Cookie", "s=1", HeaderOrigin::answer);
  headers.set("Content-Disposition", "of the request", HeaderOrigin::request);
  headers.set("Digest", "ours");
  headers.set("Content-Type", "ours");
  headers.set("Range", "bytes=0-1", HeaderOrigin::request);  // a later step may pass it on
  forget_answered(headers);
  std::string left;
  for (const auto& [name, value] : headers) left += name + " ";
  EXPECT_EQ(left, "Set-Cookie Digest Range ");
  EXPECT_TRUE(is_local_header(*headers.begin())) << "to be read, and no more";
}

TEST(HeaderRules, APackedBodyIsDescribedOtherwise) {
  Headers headers;
  for (const char* name : {"Content-Encoding", "Content-MD5", "Repr-Digest", "ETag"})
    headers.set(name, "x", HeaderOrigin::answer);
  forget_coding(headers);
  EXPECT_EQ(headers.size(), 1U);
}

}  // namespace
}  // namespace drom::http
