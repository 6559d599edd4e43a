#include "base/utf8.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

TEST(Utf8, KnowsGoodFromBad) {
  for (const char* good : {"", "plain", "\xC3\xA9 \xE2\x82\xAC \xF0\x9F\x90\xAA"})
    EXPECT_EQ(find_invalid_utf8(good), std::string_view::npos);
  for (const char* bad : {"\x80", "\xC3", "\xC0\x80", "\xE0\x80\x80", "\xED\xA0\x80",
                          "\xF4\x90\x80\x80", "\xFF", "\xE2\x82"})
    EXPECT_EQ(find_invalid_utf8(bad), 0U);
}

}  // namespace
}  // namespace drom
