#include "base/base64.hpp"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <random>

namespace drom {
namespace {

std::optional<std::string> by_openssl(decltype(EVP_EncodeBlock) convert, const std::string& text) {
  std::string out(2 * text.size() + 5, '\0');
  const int size =
      convert(reinterpret_cast<unsigned char*>(out.data()),
              reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  if (size <= 0) return std::nullopt;
  return out.substr(0, static_cast<size_t>(size));
}

TEST(Base64, EncodesAsOpenSslDoesAndDecodesItAgain) {
  EXPECT_EQ(encode_base64(""), "");
  std::string bytes;
  for (int i = 0; i < 3 * 256; ++i) {
    bytes += static_cast<char>(i);
    ASSERT_EQ(encode_base64(bytes), by_openssl(EVP_EncodeBlock, bytes));
    ASSERT_EQ(decode_base64(encode_base64(bytes)), bytes);
  }
}

TEST(Base64, TreatsAMalformedKeyAsOpenSslDoes) {
  constexpr std::string_view kSome = "Az9/Qb+= \t\n-_\xff";
  std::mt19937 random(1);
  for (int i = 0; i < 100'000; ++i) {
    std::string text(random() % 9, ' ');
    for (char& c : text) c = kSome[random() % kSome.size()];
    auto expected = text.size() % 4 == 0 ? by_openssl(EVP_DecodeBlock, text) : std::nullopt;
    if (expected) expected->resize(expected->size() - text.ends_with('=') - text.ends_with("=="));
    ASSERT_EQ(decode_base64_key(text), expected) << text;
    const bool pads_inside =
        text.substr(0, text.find_last_not_of('=') + 1).contains('=') || text.ends_with("===");
    ASSERT_EQ(decode_base64(text), pads_inside ? std::nullopt : expected) << text;
  }
}

}  // namespace
}  // namespace drom
