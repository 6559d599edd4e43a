#include "drom/base/error.hpp"

#include <gtest/gtest.h>

#include <memory>

namespace drom {
namespace {

static_assert(std::is_copy_assignable_v<Result<std::string>>);
static_assert(std::is_nothrow_move_constructible_v<Result<std::string>>);
static_assert(std::is_nothrow_move_assignable_v<Result<std::unique_ptr<int>>>);
static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(!std::is_copy_assignable_v<Result<std::unique_ptr<int>>>);

TEST(Result, OwnsItsValueThroughCopiesAndAssignments) {
  const auto shared = std::make_shared<int>(7);
  {
    Result<std::shared_ptr<int>> first = shared;
    Result<std::shared_ptr<int>> second = first;
    EXPECT_EQ(shared.use_count(), 3);
    first = Error(ErrorKind::data, "a text that is too long for the buffer of a string");
    EXPECT_EQ(shared.use_count(), 2);
    std::swap(first, second);
    ASSERT_TRUE(first.ok());
    EXPECT_EQ(*first, shared);
    ASSERT_FALSE(second.ok());
    const Result<std::shared_ptr<int>> failed = second;
    EXPECT_EQ(failed.error().what, second.error().what);
    second = first;
    EXPECT_EQ(shared.use_count(), 3);
    EXPECT_EQ(failed.error().kind, ErrorKind::data);
  }
  EXPECT_EQ(shared.use_count(), 1);
}

TEST(Result, CanBeAssignedAPartOfItself) {
  struct Nested {
    int number;
    std::shared_ptr<Result<Nested>> inner;
  };
  Result<Nested> outer = Nested{1, std::make_shared<Result<Nested>>(Nested{2, nullptr})};
  outer = *outer->inner;
  EXPECT_EQ(outer->number, 2);
  EXPECT_EQ(outer->inner, nullptr);
}

}  // namespace
}  // namespace drom
