#include <gtest/gtest.h>

#include "drom/base/json.hpp"
#include "net/amqp/message.hpp"
#include "net/amqp/type_names.hpp"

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

Data date_time_offset(int64_t ticks) {
  return Data::described(Data::symbol(std::string(kDateTimeOffset)), Data::of(Type::int64, ticks));
}

TEST(AmqpTypes, ADateTimeOffsetIsATimeAndKeepsItsLastTick) {
  const Data ticks = date_time_offset(621'355'968'010'000'007);
  EXPECT_EQ(to_value(ticks), Value(WallTime(std::chrono::seconds(1))));
  EXPECT_EQ(in_type(to_value(ticks), type_name(ticks)), ticks);
  EXPECT_EQ(to_value(date_time_offset(-1)), Value(-1));
}

TEST(AmqpTypes, EachSimpleValueIsWrittenAsItWasRead) {
  for (std::string_view bytes : {"\x51\x80"sv,
                                 "\x50\xff"sv,
                                 "\x61\x80\0"sv,
                                 "\x60\xff\xff"sv,
                                 "\x54\x01"sv,
                                 "\x52\x01"sv,
                                 "\x55\x01"sv,
                                 "\x53\x01"sv,
                                 "\x80\xff\xff\xff\xff\xff\xff\xff\xff"sv,
                                 "\x72\x3d\xcc\xcc\xcd"sv,
                                 "\x72\x7f\x7f\xff\xff"sv,
                                 "\x72\xff\x80\0\0"sv,
                                 "\x82\x40\0\0\0\0\0\0\0"sv,
                                 "\x73\0\0\0a"sv,
                                 "\x73\0\x01\xf4\x2a"sv,
                                 "\x83\0\0\0\0\0\0\0\x07"sv,
                                 "\x83\x7f\0\0\0\0\0\0\0"sv,
                                 "\x74\xb2\0\0\1"sv,
                                 "\x84zyxwvuts"sv,
                                 "\x94zyxwvutszyxwvuts"sv,
                                 "\x98zyxwvutszyxwvuts"sv,
                                 "\xa3\1s"sv,
                                 "\0\xa3\21com.microsoft:uri\xa1\1u"sv,
                                 "\0\xa3\26com.microsoft:timespan\x55\x09"sv}) {
    const Result<Data> data = decode(bytes);
    ASSERT_TRUE(data);
    EXPECT_EQ(in_type(to_value(*data), type_name(*data)), *data) << type_name(*data);
  }
}

TEST(AmqpTypes, AValueIsNeverBentToFitItsType) {
  EXPECT_FALSE(in_type(128, "byte"));
  EXPECT_FALSE(in_type(-1, "ulong"));
  EXPECT_FALSE(in_type("7", "int"));
  EXPECT_FALSE(in_type(0.123456789012, "float"));
  EXPECT_FALSE(in_type(1e300, "float"));
  EXPECT_FALSE(in_type(int64_t{9'007'199'254'740'993}, "double"));
  EXPECT_FALSE(in_type("ab", "char"));
  EXPECT_FALSE(in_type("no uuid", "uuid"));
  EXPECT_FALSE(in_type("grün", "symbol"));
  EXPECT_FALSE(in_type(1, "unknown"));
}

TEST(AmqpMessage, JoinsDataSectionsAndRefusesAMixedBody) {
  Result<WireMessage> two = decode_message("\0\x53\x75\xa0\1x\0\x53\x75\xa0\1y"sv);
  ASSERT_TRUE(two);
  EXPECT_EQ(take_body(*two).raw(), "xy");
  EXPECT_FALSE(decode_message("\0\x53\x75\xa0\1x\0\x53\x77\x40"sv));
}

}  // namespace
}  // namespace drom::amqp
