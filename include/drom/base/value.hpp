// The dynamic type of the engine: header values, properties, JSON documents, SQL parameters and
// rows, message bodies. Numbers are exact: a parsed number that is not an int64 keeps its digits
// (`Decimal`). Lists, objects and long texts are copy-on-write, so copying a Value is cheap. Not
// synchronised; copies can be passed to other threads.
#pragma once

#include <atomic>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "drom/base/bytes.hpp"
#include "drom/base/error.hpp"
#include "drom/base/time.hpp"

namespace drom {

class Value;

// Compares ignoring ASCII case, as wire protocols and column names require.
inline bool iequals(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i) {
    if (a[i] == b[i]) continue;
    const int small = a[i] | ' ';
    if (small != (b[i] | ' ') || small < 'a' || small > 'z') return false;
  }
  return true;
}

// A non-int64 number with its original digits ("1.10", "12345678901234567890").
struct Decimal {
  std::string digits;
  friend bool operator==(const Decimal&, const Decimal&) = default;
};

using List = std::vector<Value>;

class Object;

class Value {
 public:
  enum class Kind : uint8_t {
    null,
    boolean,
    integer,
    real,
    decimal,
    text,
    bytes,
    time,
    list,
    object
  };

  constexpr Value() noexcept : int_(0) {}
  Value(std::nullptr_t) : Value() {}                                          // NOLINT: implicit
  Value(bool v) : int_(0), tag_(Kind::boolean) { bool_ = v; }                 // NOLINT: implicit
  Value(int v) : int_(v), tag_(Kind::integer) {}                              // NOLINT: implicit
  Value(int64_t v) : int_(v), tag_(Kind::integer) {}                          // NOLINT: implicit
  Value(long long v) : int_(static_cast<int64_t>(v)), tag_(Kind::integer) {}  // NOLINT: implicit
  Value(double v) : real_(v), tag_(Kind::real) {}                             // NOLINT: implicit
  Value(Decimal v) : decimal_(std::move(v)), tag_(Kind::decimal) {}           // NOLINT: implicit
  Value(std::string v);                                                       // NOLINT: implicit
  Value(std::string_view v);                                                  // NOLINT: implicit
  Value(const char* v) : Value(v ? Value(std::string_view(v)) : Value()) {}   // NOLINT: implicit
  Value(Bytes v) : bytes_(std::move(v)), tag_(Kind::bytes) {}                 // NOLINT: implicit
  Value(WallTime v) : time_(v), tag_(Kind::time) {}                           // NOLINT: implicit
  Value(List v);                                                              // NOLINT: implicit
  Value(Object v);                                                            // NOLINT: implicit
  // Templates, so that they add no conversions. Without them a pointer would become a bool.
  // NOLINTBEGIN(google-explicit-constructor)
  template <std::unsigned_integral N>
    requires(sizeof(N) >= sizeof(int))
  Value(N v) : Value(static_cast<int64_t>(v)) {
    if (int_ < 0) *this = Decimal{std::to_string(v)};
  }
  // What find() has found, or null.
  template <class T>
    requires std::same_as<const T, const Value>
  Value(T* v) : Value(v ? *v : Value()) {}
  template <class T>
    requires(!std::same_as<const T, const Value> && !std::same_as<const T, const char>)
  Value(T*) = delete;  // a pointer becomes a Boolean: write *pointer, or pointer != nullptr
  template <std::same_as<char> C>
  Value(C) = delete;  // a char becomes its number: write a string, or an int
  // NOLINTEND(google-explicit-constructor)
  // A time that a database holds more exactly. Only that driver reads `detail`, to find the row again.
  Value(WallTime v, uint8_t detail) : time_(v), tag_(Kind::time), detail_(detail) {}

  Value(const Value& other) : int_(0) {
    if (other.is_one_of(kPlain))
      copy_word(other);
    else
      copy_owned(other);
  }
  Value(Value&& other) noexcept : int_(0) { take(other); }
  // `other` may be a part of what it replaces.
  Value& operator=(const Value& other) {
    if (is_one_of(kPlain) && other.is_one_of(kPlain))
      copy_word(other);
    else
      assign(other);
    return *this;
  }
  Value& operator=(Value&& other) noexcept {
    if (is_one_of(kPlain))
      take(other);
    else
      replace(other);
    return *this;
  }
  ~Value() {
    if (!is_one_of(kPlain)) destroy();
  }

  Kind kind() const { return tag_ >= kLongText ? Kind::text : tag_; }
  bool is_null() const { return tag_ == Kind::null; }
  bool is_bool() const { return tag_ == Kind::boolean; }
  bool is_int() const { return tag_ == Kind::integer; }
  bool is_text() const { return tag_ == Kind::text || tag_ >= kLongText; }
  bool is_bytes() const { return tag_ == Kind::bytes; }
  bool is_list() const { return tag_ == Kind::list; }
  bool is_object() const { return tag_ == Kind::object; }
  bool is_number() const { return tag_ >= Kind::integer && tag_ <= Kind::decimal; }

  // Typed access without conversion: nullptr when the kind differs.
  const bool* as_bool() const { return is_bool() ? &bool_ : nullptr; }
  const int64_t* as_int() const { return is_int() ? &int_ : nullptr; }
  const double* as_real() const { return tag_ == Kind::real ? &real_ : nullptr; }
  const Decimal* as_decimal() const { return tag_ == Kind::decimal ? &decimal_ : nullptr; }
  const std::string* as_text() const {
    if (tag_ == Kind::text) return &text_;
    return tag_ >= kLongText ? &long_text_->content : nullptr;
  }
  const Bytes* as_bytes() const { return is_bytes() ? &bytes_ : nullptr; }
  const WallTime* as_time() const { return tag_ == Kind::time ? &time_ : nullptr; }
  uint8_t time_detail() const { return tag_ == Kind::time ? detail_ : 0; }
  const List* as_list() const;
  const Object* as_object() const;
  // What a text, a Boolean or null was before it got this kind. Copies and stored forms keep it, so
  // that a database can be given the original, or the change can be reported.
  enum class Former : uint8_t { same = 0, json_value = 2, bytes = 3 };
  Former former() const {
    return detail_ > 1 && tag_ != Kind::time ? Former{detail_} : Former::same;
  }
  void set_former(Former was) {
    if (is_text() || is_bool() || is_null()) detail_ = static_cast<uint8_t>(was);
  }
  // Mutable access; copies shared data first. Another kind raises an error of the kind data.
  List& list();
  Object& object();
  std::string& text();

  // Text or bytes, as they are; empty view for other kinds.
  std::string_view raw() const {
    if (const std::string* const own = as_text()) return *own;
    return is_bytes() ? bytes_.view() : std::string_view();
  }
  // Like raw(), but bytes are decoded from their charset and lose a leading byte order mark.
  std::string_view letters() const;
  // True if the value is written as text where the target allows it (JSON, a header, a text
  // column): text, and received bytes that are UTF-8 without control characters.
  bool is_readable() const;

  // Conversions. They fail rather than round or guess.
  std::string to_text() const;              // JSON for lists and objects; "" for null
  std::optional<int64_t> to_int() const;    // from integers, whole decimals, digits in text
  std::optional<double> to_double() const;  // from any number or numeric text
  std::optional<bool> to_bool() const;      // from bool or the texts true/false (any case)

  // From and to the types of base/converter.hpp. What is missing or has another type raises an error
  // of the kind data, which names `what`. A std::optional is empty for what is missing or null.
  template <class T>
  static Value of(T&& value);
  template <class T>
  T get(std::string_view what = "the value") const;
  template <class T>
  T field(std::string_view name) const;  // of an object, or of its JSON text

  // Equal kind and value; numbers of different kinds compare by value.
  friend bool operator==(const Value& a, const Value& b);

 private:
  friend struct InPlace;

  template <class T>
  struct Shared {
    T content;
    std::atomic<size_t> owners{1};
  };

  static constexpr size_t kLongTextBytes = 256;
  // Further tags of texts. Of a lent one, text() has given out a reference, which must not change a
  // later copy.
  static constexpr Kind kLongText{10};
  static constexpr Kind kLentText{11};
  // Sets of tags, as bits.
  static constexpr unsigned kPlain = 0b0010001111;  // null, boolean, integer, real, time
  static constexpr unsigned kTrees = 0b1100000000;  // list, object

  bool is_one_of(unsigned tags) const { return ((tags >> static_cast<unsigned>(tag_)) & 1U) != 0; }
  // These four need a value that owns nothing.
  void copy_word(const Value& other) {
    std::memmove(&int_, &other.int_, sizeof int_);
    tag_ = other.tag_;
    detail_ = other.detail_;
  }
  void take(Value& other) noexcept {
    if (!other.is_one_of(kPlain | kTrees)) return take_owned(other);
    copy_word(other);
    if (is_one_of(kTrees)) other.tag_ = Kind::null;
  }
  void copy_owned(const Value& other);
  void take_owned(Value& other) noexcept;

  void assign(const Value& other);
  void replace(Value& other) noexcept;
  void destroy() noexcept;

  // A std::variant would copy, move and destroy through a table of jumps.
  union {
    bool bool_;
    int64_t int_;
    double real_;
    Decimal decimal_;
    std::string text_;
    Bytes bytes_;
    WallTime time_;
    Shared<List>* list_;
    Shared<Object>* object_;
    Shared<std::string>* long_text_;
  };
  Kind tag_ = Kind::null;
  uint8_t detail_ = 0;
};

// Keeps insertion order. Lookup is linear at typical message sizes, where that is fastest, and uses
// a hash table in a large object.
class Object {
 public:
  using Entry = std::pair<std::string, Value>;

  const Value* find(std::string_view key) const;
  Value* find(std::string_view key);
  void set(std::string_view key, Value value);  // replaces or appends
  void append(std::string key, Value value);    // the caller knows that the key is new
  bool erase(std::string_view key);
  // Makes lookups fall back to a case-insensitive match: `id` finds `ID`.
  void ignore_case() {
    ignores_case_ = true;
    index_.reset();
  }
  size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  void reserve(size_t n) { entries_.reserve(n); }
  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }
  // These iterators can change keys, so lookups are linear until the object grows or is moved.
  auto begin() {
    index_.suspend();
    return entries_.begin();
  }
  auto end() {
    index_.suspend();
    return entries_.end();
  }
  friend bool operator==(const Object& a, const Object& b);

 private:
  friend struct InPlace;

  // The hash table of a large object, made after a few lookups. Threads that share the object can
  // look up at the same time. A copy starts without a table.
  class Index {
   public:
    Index() = default;
    Index(const Index&) {}
    Index(Index&& other) noexcept : table_(other.release()) {}
    Index& operator=(const Index&) {
      reset();
      return *this;
    }
    Index& operator=(Index&& other) noexcept {
      reset(other.release());
      return *this;
    }
    ~Index() {
      if (table_) destroy();
    }

    class Table;
    // Null: the caller searches the entries.
    const Table* table_for(const Object& object) const;
    void add_last(const Object& object);
    void reset(Table* table = nullptr) {
      if (table_) destroy();
      table_ = table;
      searches_ = 0;
      suspended_ = false;
    }
    void suspend() {
      reset();
      suspended_ = true;
    }

   private:
    Table* release() { return std::exchange(table_, nullptr); }
    void destroy();

    mutable Table* table_ = nullptr;  // owned; const functions access these two atomically
    mutable uint8_t searches_ = 0;
    bool suspended_ = false;
  };

  std::vector<Entry> entries_;
  [[no_unique_address]] Index index_;  // lends its padding to the flag
  bool ignores_case_ = false;
};

inline const List* Value::as_list() const { return is_list() ? &list_->content : nullptr; }
inline const Object* Value::as_object() const { return is_object() ? &object_->content : nullptr; }

std::string_view to_string(Value::Kind kind);
// Equal values have the same hash.
size_t hash_of(const Value& value);

}  // namespace drom
