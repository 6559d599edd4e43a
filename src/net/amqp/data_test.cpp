#include <gtest/gtest.h>

#include "drom/base/json.hpp"
#include "net/amqp/message.hpp"

namespace drom::amqp {
namespace {

using namespace std::string_view_literals;

std::string read(std::string_view bytes) {
  const Result<Data> data = decode(bytes);
  return data ? to_json(to_value(*data)) : data.error().what;
}

TEST(AmqpData, ReadsSignsWidthsAndShortForms) {
  EXPECT_EQ(read("\xc0\x0b\x06\x54\xff\x52\xff\x43\x41\x61\x80\x00\x45"sv),
            "[-1,255,0,true,-32768,[]]");
  EXPECT_EQ(read("\x80\xff\xff\xff\xff\xff\xff\xff\xff"), "18446744073709551615");
  EXPECT_EQ(read("\x72\x3d\xcc\xcc\xcd"), "0.1");
  EXPECT_EQ(read("\xe0\x04\x02\x55\x01\xfe"), "[1,-2]");
}

TEST(AmqpData, RefusesSizesThatTheBytesDoNotHave) {
  EXPECT_EQ(read("\xb1\xff\xff\xff\xff"), "invalid AMQP data: a value is cut off");
  EXPECT_EQ(read("\xf0\0\0\0\5\x7f\xff\xff\xff\x40"sv), "invalid AMQP data: items are missing");
  EXPECT_EQ(read(std::string(100, '\0')), "invalid AMQP data: values are nested deeper than 64");
}

TEST(AmqpData, NeverRoundsADecimal) {
  EXPECT_EQ(to_value(from_value(Decimal{"1.10"})), Value(1.1));
  EXPECT_EQ(from_value(Decimal{"12345678901234567891"}), Data::string("12345678901234567891"));
}

TEST(AmqpMessage, JoinsDataSectionsAndRefusesAMixedBody) {
  Result<WireMessage> two = decode_message("\0\x53\x75\xa0\1x\0\x53\x75\xa0\1y"sv);
  ASSERT_TRUE(two);
  EXPECT_EQ(take_body(*two).raw(), "xy");
  EXPECT_FALSE(decode_message("\0\x53\x75\xa0\1x\0\x53\x77\x40"sv));
}

}  // namespace
}  // namespace drom::amqp
