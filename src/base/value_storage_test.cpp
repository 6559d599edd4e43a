#include <gtest/gtest.h>

#include <thread>

#include "drom/base/json.hpp"

namespace drom {
namespace {

List one_of_each_kind() {
  Object object;
  object.set("key", List{1, "two"});
  Value lent = std::string(300, 'l');
  lent.text() += '!';
  List out{nullptr,
           true,
           7,
           2.5,
           Decimal{"1.10"},
           Decimal{std::string(40, '9')},
           "",
           std::string(15, 's'),
           std::string(16, 'm'),
           std::string(256, 'x'),
           Bytes(std::string("bytes")),
           WallTime(milliseconds(5)),
           List{1, "a"},
           object};
  out.push_back(std::move(lent));
  return out;
}

TEST(ValueStorage, AnyKindReplacesAnyOther) {
  const List models = one_of_each_kind();
  for (size_t to = 0; to < models.size(); ++to)
    for (size_t from = 0; from < models.size(); ++from) {
      List targets = one_of_each_kind();
      List sources = one_of_each_kind();
      Value copied = targets[to];
      copied = sources[from];
      targets[to] = std::move(sources[from]);
      for (const Value* one : {&copied, &targets[to]}) {
        EXPECT_EQ(one->kind(), models[from].kind());
        EXPECT_EQ(to_json(*one), to_json(models[from]));
      }
      EXPECT_EQ(models[to] == models[from], to == from);
    }
}

TEST(ValueStorage, APartReplacesItsWhole) {
  for (const Value& part : one_of_each_kind()) {
    Value copied = List{part};
    copied = copied.as_list()->front();
    EXPECT_EQ(copied, part);
    Value moved = List{part};
    moved = std::move(moved.list().front());
    EXPECT_EQ(moved, part);
  }
}

// ThreadSanitizer checks that the last owner writes only after the others have read.
TEST(ValueStorage, ThreadsChangeOnlyTheirOwnCopies) {
  for (int round = 0; round < 50; ++round) {
    List copies(3, List{std::string(300, 'x')});
    std::vector<std::thread> threads;
    for (Value& copy : copies) threads.emplace_back([&copy] { copy.list()[0].text() += 'y'; });
    for (std::thread& thread : threads) thread.join();
    EXPECT_EQ(copies, List(3, List{std::string(300, 'x') + "y"}));
  }
}

}  // namespace
}  // namespace drom
