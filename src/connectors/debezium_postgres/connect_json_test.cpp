#include <gtest/gtest.h>

#include "connectors/debezium_postgres/values.hpp"

namespace drom::capture {
namespace {

TEST(ConnectJson, AConverterWritesRealsAsJavaDoes) {
  std::string out;
  append_connect_json(out, "{9999999,10000000,0.001,-0.00012,1.50,-0,1e+300,NaN}",
                      {kFloat8, -1, true}, {.java_reals = true});
  EXPECT_EQ(out, R"([9999999.0,1.0E7,0.001,-1.2E-4,1.5,-0.0,1.0E300,"NaN"])");
}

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
