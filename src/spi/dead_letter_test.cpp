#include "spi/dead_letter.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

TEST(DeadLetterNote, HasTheAnswerOfTheReceiverAndNoOtherHint) {
  const auto reason = [](const char* hint) {
    return DeadLetterNote(Error(ErrorKind::rejected, "answered 422", hint), "", "", "").reason();
  };
  EXPECT_EQ(reason("it said: no stock"), "answered 422 (it said: no stock)");
  EXPECT_EQ(reason("raise the limit"), "answered 422");
}

}  // namespace
}  // namespace drom
