#include "connectors/nats/message.hpp"

#include <gtest/gtest.h>

namespace drom::nats {
namespace {

TEST(NatsMetadata, IsReadFromBothFormsOfTheReplySubject) {
  for (const char* const reply : {"$JS.ACK.in.g.2.41.7.1700.5", "$JS.ACK._.hash.in.g.2.41.7.1700.5",
                                  "$JS.ACK.hub.hash.in.g.2.41.7.1700.5.more.tokens"}) {
    const Metadata read = parse_metadata(reply).value_or(Metadata());
    EXPECT_EQ(read.deliveries, 2) << reply;
    EXPECT_EQ(read.sequence, 41) << reply;
    EXPECT_EQ(read.stored_ns, 1700) << reply;
  }
  for (const char* const reply : {"", "$JS.ACK.", "_INBOX.a.in.g.2.41.7.1700.5",
                                  "$JS.ACK.in.g.2.x.7.1700.5", "$JS.ACK.in.g.2.41.7.1700.5.6"})
    EXPECT_FALSE(parse_metadata(reply)) << reply;
}

TEST(NatsSubjects, OverlapIfOneSubjectMatchesBoth) {
  EXPECT_TRUE(subjects_overlap("a.b", "a.b"));
  EXPECT_TRUE(subjects_overlap("a.b.c", "a.>"));
  EXPECT_TRUE(subjects_overlap("*.b", "a.*"));
  EXPECT_FALSE(subjects_overlap("a", "a.>"));
  EXPECT_FALSE(subjects_overlap("a.b.c", "a.*"));
  EXPECT_FALSE(subjects_overlap("a.b", "a.c"));
}

TEST(NatsMessage, AHeaderNameThatWouldBreakItsLineIsBadData) {
  Message message;
  message.headers.set("a: b", "c");
  Outbound out;
  const Result<void> written = write_message(message, out);
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().kind, ErrorKind::data);
}

}  // namespace
}  // namespace drom::nats
