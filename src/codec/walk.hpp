// The state of one recursive conversion: the path to the current value, the limits on depth and
// memory, and the first error. After an error a conversion returns any value and ends its loops.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/value.hpp"

namespace drom::codec {

inline constexpr size_t kDepthMax = 256;

class Walk {
 public:
  // A level of the path, for as long as it lives. It counts as one value against the limit.
  class Level {
   public:
    Level(Walk& walk, std::string_view name) : walk_(walk) { walk.enter(name, SIZE_MAX); }
    Level(Walk& walk, size_t index) : walk_(walk) { walk.enter({}, index); }
    Level(const Level&) = delete;
    ~Level() { walk_.path_.pop_back(); }

   private:
    Walk& walk_;
  };

  // `subject` begins each error: "cannot write Avro".
  Walk(const char* subject, size_t bytes_max) : subject_(subject), bytes_max_(bytes_max) {}

  bool ok() const { return !error_; }
  void fail(const std::string& what, std::string hint = {});
  void expected(std::string_view what, const Value& found);
  bool spend(size_t bytes);  // returns ok()
  // Forgets the error, to try an alternative. False if a limit was reached.
  bool retry();
  std::string path() const;  // $.items[2].sku
  Result<Value> result(Value value) const {
    return error_ ? *error_ : Result<Value>(std::move(value));
  }

  // Conversions that fail the walk. Texts of digits count as numbers, as CSV and XML give them.
  int64_t integer(const Value& value, int64_t least, int64_t most);
  double real(const Value& value);
  float single(const Value& value);
  bool boolean(const Value& value);
  std::string text(const Value& value);    // of any scalar; valid UTF-8
  std::string binary(const Value& value);  // of bytes, or of base64 as JSON gives them

 private:
  void enter(std::string_view name, size_t index);

  const char* subject_;
  size_t bytes_max_;
  size_t bytes_ = 0;
  std::vector<std::pair<std::string_view, size_t>> path_;
  std::optional<Error> error_;
};

// Builds an object whose keys can come again.
class ObjectBuilder {
 public:
  // The value of `key`, valid until the next call, and whether it is new.
  std::pair<Value&, bool> slot(std::string_view key);
  bool empty() const { return object_.empty(); }
  Value take() { return std::move(object_); }

 private:
  Object object_;
};

}  // namespace drom::codec
