// Precompiled for the tests.
#include "pch_asio.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::precompiled {

inline void instantiate(testing::Harness& harness, const std::string& text) {
  EXPECT_EQ(text, text);
  EXPECT_EQ(text.size(), 0U);
  EXPECT_NE(text.find(text), std::string::npos);
  EXPECT_TRUE(harness.run(async<Result<sql::Rows>>()).ok()) << text;
}

}  // namespace drom::precompiled
