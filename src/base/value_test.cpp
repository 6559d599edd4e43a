#include "drom/base/value.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <thread>

#include "drom/base/json.hpp"

namespace drom {
namespace {

TEST(Value, CopiesShareListsUntilOneChanges) {
  Value a(List{1, 2});
  Value b = a;
  EXPECT_EQ(a.as_list(), b.as_list());
  b.list().emplace_back(3);
  EXPECT_EQ(a.as_list()->size(), 2U);
  EXPECT_EQ(b.as_list()->size(), 3U);
}

TEST(Value, CopiesShareALongTextUntilOneChanges) {
  const std::string text(1000, 'a');
  Value a(text);
  Value b = a;
  EXPECT_EQ(b.kind(), Value::Kind::text);
  EXPECT_EQ(a.as_text(), b.as_text());
  std::string& edited = b.text();
  const Value before = b;
  edited += 'b';
  EXPECT_EQ(a.raw(), text);
  EXPECT_EQ(before.raw(), text);
  EXPECT_EQ(b.raw(), text + 'b');
  EXPECT_EQ(Value(before).as_text(), before.as_text());
}

TEST(Value, TextsAreEqualHoweverTheyWereMade) {
  Value grown("");
  grown.text().assign(1000, 'a');
  EXPECT_EQ(grown, Value(std::string(1000, 'a')));
  EXPECT_NE(grown, Value(std::string(1000, 'b')));
}

TEST(Value, ComparesNumbersOfDifferentKindsByValue) {
  EXPECT_EQ(Value(2), Value(2.0));
  EXPECT_EQ(Value(Decimal{"2.50"}), Value(2.5));
  EXPECT_EQ(Value(Decimal{"1e3"}), Value(1000));
  EXPECT_EQ(Value(Decimal{"0.00"}), Value(0));
  EXPECT_EQ(Value(Decimal{"-0.010"}), Value(Decimal{"-1e-2"}));
  EXPECT_FALSE(Value(Decimal{"12345678901234567890"}) == Value(Decimal{"12345678901234567891"}));
  EXPECT_FALSE(Value(int64_t{9007199254740993}) == Value(9007199254740992.0));
  EXPECT_FALSE(Value("2") == Value(2));
}

TEST(Value, ConvertsToIntegersOnlyWithoutLoss) {
  EXPECT_EQ(Value("42").to_int(), 42);
  EXPECT_EQ(Value(" +7 ").to_int(), 7);
  EXPECT_EQ(Value(Decimal{"5.00"}).to_int(), 5);
  EXPECT_EQ(Value(3.0).to_int(), 3);
  EXPECT_EQ(Value(INT64_MIN).to_int(), INT64_MIN);
  EXPECT_EQ(Value("").to_int(), std::nullopt);
  EXPECT_EQ(Value("4x").to_int(), std::nullopt);
  EXPECT_EQ(Value(3.5).to_int(), std::nullopt);
  EXPECT_EQ(Value(0x1p63).to_int(), std::nullopt);
  EXPECT_EQ(Value("9223372036854775808").to_int(), std::nullopt);
  EXPECT_EQ(Value(true).to_int(), std::nullopt);
}

TEST(Value, ConvertsTextsToBooleansByTheTwoWordsOnly) {
  EXPECT_EQ(Value("TRUE").to_bool(), true);
  EXPECT_EQ(Value(" false ").to_bool(), false);
  EXPECT_EQ(Value("1").to_bool(), std::nullopt);
  EXPECT_EQ(Value(1).to_bool(), std::nullopt);
}

TEST(Value, WritesRealsSoThatTheyStayReals) {
  EXPECT_EQ(Value(2.0).to_text(), "2.0");
  EXPECT_EQ(Value(0.1).to_text(), "0.1");
  EXPECT_EQ(Value(1e100).to_text(), "1e+100");
}

TEST(Object, KeepsInsertionOrderAndComparesWithoutIt) {
  Object a;
  a.set("x", 1);
  a.set("y", 2);
  a.set("x", 3);
  EXPECT_EQ(a.begin()->first, "x");
  EXPECT_EQ(*a.find("x"), Value(3));
  Object b;
  b.set("y", 2);
  b.set("x", 3);
  EXPECT_EQ(a, b);
  EXPECT_TRUE(a.erase("x"));
  EXPECT_FALSE(a.erase("x"));
  EXPECT_EQ(a.find("x"), nullptr);
}

TEST(Object, FindsOtherLettersWhereTheyDoNotMatter) {
  Object row;
  row.set("ID", 1);
  row.set("id", 2);
  row.set("Name", "ada");
  EXPECT_EQ(row.find("name"), nullptr);
  row.ignore_case();
  EXPECT_EQ(*row.find("id"), Value(2));  // the exact name comes first
  EXPECT_EQ(*row.find("Id"), Value(1));
  row.set("NAME", "bob");
  EXPECT_EQ(to_json(row), R"({"ID":1,"id":2,"Name":"bob"})");
  EXPECT_TRUE(row.erase("nAME"));
  EXPECT_EQ(row.size(), 2U);
}

Object numbered(int size) {
  Object out;
  for (int i = 0; i < size; ++i) out.set("key" + std::to_string(i), i);
  return out;
}

bool finds_all(const Object& object) {
  return std::ranges::all_of(object, [&](const Object::Entry& entry) {
    return object.find(entry.first) == &entry.second;
  });
}

// Searching the entries would take minutes.
TEST(Object, BuildsAndComparesManyKeys) {
  const Object large = numbered(100'000);
  EXPECT_EQ(large.size(), 100'000U);
  EXPECT_EQ(large.find("key100000"), nullptr);
  Object copy = large;
  EXPECT_TRUE(large == copy);
  copy.set("key99999", 0);
  EXPECT_FALSE(large == copy);
}

TEST(Object, FindsManyKeysAfterEveryKindOfChange) {
  Object object = numbered(200);
  EXPECT_TRUE(object.erase("key3"));
  EXPECT_TRUE(finds_all(object));
  std::ranges::reverse(object);
  EXPECT_TRUE(finds_all(object));
  for (auto& [key, value] : object)
    if (object.find(key)) key += "x";
  EXPECT_TRUE(finds_all(object));
  object.append("last", 1);
  EXPECT_TRUE(finds_all(object));
  const Object other = numbered(70);
  object = other;
  EXPECT_TRUE(finds_all(object));
  object = numbered(300);
  EXPECT_TRUE(finds_all(object));
}

TEST(Object, FindsOtherLettersAmongManyKeys) {
  Object row = numbered(200);
  row.set("KEY7", "capital");
  row.ignore_case();
  EXPECT_TRUE(finds_all(row));
  EXPECT_EQ(*row.find("Key7"), Value(7));
  EXPECT_EQ(*row.find("KEY199"), Value(199));
}

TEST(Object, ThreadsCanLookUpInASharedOne) {
  const Object original = numbered(2000);
  const Value shared = original;
  const std::jthread other([shared] { EXPECT_TRUE(finds_all(*shared.as_object())); });
  EXPECT_TRUE(finds_all(*shared.as_object()));
}

TEST(Bytes, ViewOutlivesTheCopyItCameFrom) {
  Bytes copy;
  {
    const Bytes original(std::string("abc"));
    copy = original;
  }
  EXPECT_EQ(copy.view(), "abc");
}

TEST(Value, ReceivedBytesAreReadableWhenTheirLettersAreAText) {
  const auto received = [](std::string_view text) {
    return Value(Bytes::received(Bytes(std::string(text))));
  };
  EXPECT_TRUE(received("M\u00FCller\r\n\tx").is_readable());
  EXPECT_TRUE(received("").is_readable());
  EXPECT_FALSE(received("M\xFCller").is_readable());
  EXPECT_FALSE(received("\x01\x02").is_readable());
  EXPECT_FALSE(received(std::string_view("a\0b", 3)).is_readable());
  EXPECT_TRUE(Value("a\x01").is_readable());
  EXPECT_FALSE(Value(Bytes("a BLOB")).is_readable());
  EXPECT_FALSE(Value(5).is_readable());
}

TEST(Value, AByteOrderMarkIsPartOfNoText) {
  const Value value(
      Bytes::received(Bytes("\xEF\xBB\xBF"
                            "12")));
  EXPECT_EQ(value.to_text(), "12");
  EXPECT_EQ(value.to_int(), 12);
  EXPECT_EQ(value.letters(), "12");
  EXPECT_EQ(value.raw().size(), 5U);
}

}  // namespace
}  // namespace drom
