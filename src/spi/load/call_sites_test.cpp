#include "spi/load/call_sites.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

// Receivers have stored ids with these values.
TEST(CallDigest, NeverChanges) {
  EXPECT_EQ(call_hash(7, "orders"), 0xa362d2e62c2a7b8aU);
  EXPECT_EQ(call_digest(""), "ca74a130dbeeecb102bcb64e461a04a4");
  EXPECT_EQ(call_digest("route\nid", "\xff body"), "36097f7ee8600c56f57e4a37d4d6e783");
}

}  // namespace
}  // namespace drom
