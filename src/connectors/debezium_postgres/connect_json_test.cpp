#include <gtest/gtest.h>

#include "connectors/debezium_postgres/values.hpp"

namespace drom::capture {
namespace {

TEST(ConnectJson, MoneyKeepsItsAmountUnderEachLocale) {
  const auto written = [](const char* text, int32_t decimals) {
    std::string out;
    append_connect_json(out, text, {kMoney, decimals}, {.decimals = Encoding::Decimals::text});
    return out;
  };
  EXPECT_EQ(written("-1.234,50 €", 2), R"("-1234.50")");
  EXPECT_EQ(written("($0.07)", 2), R"("-0.07")");
  EXPECT_EQ(written("￥1,234", 0), R"("1234.00")");
  EXPECT_EQ(written("KD 9.995", 3), R"("10.00")");
}

}  // namespace
}  // namespace drom::capture
