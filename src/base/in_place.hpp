// Builds the elements of lists and objects where they stay, for readers of documents. Any thread.
#pragma once

#include <tuple>

#include "base/short_text.hpp"
#include "drom/base/value.hpp"

namespace drom {

struct InPlace {
  // `place` is null. `text` is a part of a buffer that ends at `end`.
  [[gnu::always_inline]] static void text(Value& place, std::string_view text, const char* end) {
    if (is_short(text, end)) {
      new (&place.text_) std::string(short_text(text.data(), text.size()));
      place.tag_ = Value::Kind::text;
    } else {
      place = Value(text);
    }
  }

  static void decimal(Value& place, std::string_view digits, const char* end) {
    new (&place.decimal_) Decimal{std::string(Part{digits, end})};
    place.tag_ = Value::Kind::decimal;
  }

  // `place` is null, and becomes an empty list or object.
  static List& list(Value& place) {
    place.list_ = new Value::Shared<List>;
    place.tag_ = Value::Kind::list;
    return place.list_->content;
  }
  static Object& object(Value& place) {
    place.object_ = new Value::Shared<Object>;
    place.tag_ = Value::Kind::object;
    return place.object_->content;
  }

  // Appends a new key with a null value. The key is a part of a buffer that ends at `end`.
  [[gnu::always_inline]] static Value& append(Object& object, std::string_view key,
                                              const char* end) {
    Value& value = object.entries_
                       .emplace_back(std::piecewise_construct,
                                     std::forward_as_tuple(Part{key, end}), std::tuple<>())
                       .second;
    if (object.size() > kUnindexedKeysMax) object.index_.add_last(object);
    return value;
  }
  static Value& append(Object& object, const std::string& key) {
    return append(object, key, key.data() + key.capacity());
  }

  // Gives back the room of a guess that was much too large.
  template <class T>
  [[gnu::always_inline]] static void fit(std::vector<T>& items) {
    if (items.capacity() > 2 * items.size()) shrink(items);
  }
  static void fit(Object& object) { fit(object.entries_); }

  // A smaller object has no hash table.
  static constexpr size_t kUnindexedKeysMax = 32;

 private:
  template <class T>
  [[gnu::noinline]] static void shrink(std::vector<T>& items) {
    items.shrink_to_fit();
  }
  static bool is_short(std::string_view text, const char* end) {
    return text.size() <= kShortText && static_cast<size_t>(end - text.data()) >= kShortText;
  }

  struct Part {
    [[gnu::always_inline]] explicit operator std::string() const {
      return is_short(text, end) ? short_text(text.data(), text.size()) : std::string(text);
    }
    std::string_view text;
    const char* end;
  };
};

}  // namespace drom
