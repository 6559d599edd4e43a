// Precompiled for the tests.
#include "pch_asio.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::precompiled {

template <class... T>
void compare(const T&... values) {
  const auto same = [](const auto& value) { EXPECT_EQ(value, value) << value; };
  (same(values), ...);
}

// Each length of a literal is a type of its own.
template <size_t... Length>
void compare_with_literals(const std::string& text, std::index_sequence<Length...>) {
  const auto same = [&](const auto& literal) { EXPECT_EQ(text, literal) << literal; };
  (same(std::type_identity_t<const char[Length + 1]>{}), ...);
}

inline void instantiate(const std::string& text, const Value& value, ErrorKind kind) {
  compare(text, 0, int64_t{}, size_t{}, true);
  compare_with_literals(text, std::make_index_sequence<24>());
  EXPECT_EQ(value, value);
  EXPECT_EQ(kind, kind);
  EXPECT_EQ(std::vector{text}, std::vector{text});
  EXPECT_EQ(text.size(), 0U);
  EXPECT_EQ(int64_t{}, 0);
  EXPECT_NE(text.find(text), std::string::npos);
  EXPECT_NE(&text, nullptr);
  testing::Harness harness;
  harness.run(async<>());
  EXPECT_TRUE(harness.run(async<Result<void>>()).ok());
  EXPECT_TRUE(harness.run(async<Result<sql::Rows>>()).ok());
  EXPECT_TRUE(harness.run(async<Result<Batch>>()).ok());
}

}  // namespace drom::precompiled
