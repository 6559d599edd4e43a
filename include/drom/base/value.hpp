// The dynamic type of the engine: header values, properties, JSON documents, SQL parameters and
// rows, message bodies. Numbers are exact: a parsed number that is not an int64 keeps its digits
// (`Decimal`). Lists, objects and long texts are copy-on-write, so copying a Value is cheap. Not
// synchronised; copies can be passed to other threads.
#pragma once

#include <cstdint>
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
  // Must match the order of the alternatives in `data_`.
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

  Value() = default;
  Value(std::nullptr_t) {}                                // NOLINT: implicit
  Value(bool v) : data_(v) {}                             // NOLINT: implicit
  Value(int v) : data_(int64_t{v}) {}                     // NOLINT: implicit
  Value(int64_t v) : data_(v) {}                          // NOLINT: implicit
  Value(long long v) : data_(static_cast<int64_t>(v)) {}  // NOLINT: implicit
  Value(double v) : data_(v) {}                           // NOLINT: implicit
  Value(Decimal v) : data_(std::move(v)) {}               // NOLINT: implicit
  Value(std::string v) : data_(held(std::move(v))) {}     // NOLINT: implicit
  Value(std::string_view v) : data_(held(v)) {}           // NOLINT: implicit
  Value(const char* v) : Value(std::string_view(v)) {}    // NOLINT: implicit
  Value(Bytes v) : data_(std::move(v)) {}                 // NOLINT: implicit
  Value(WallTime v) : data_(v) {}                         // NOLINT: implicit
  Value(List v);                                          // NOLINT: implicit
  Value(Object v);                                        // NOLINT: implicit

  Kind kind() const {
    return std::holds_alternative<LongText>(data_) ? Kind::text : static_cast<Kind>(data_.index());
  }
  bool is_null() const { return holds(Kind::null); }
  bool is_bool() const { return holds(Kind::boolean); }
  bool is_int() const { return holds(Kind::integer); }
  bool is_text() const { return kind() == Kind::text; }
  bool is_bytes() const { return holds(Kind::bytes); }
  bool is_list() const { return holds(Kind::list); }
  bool is_object() const { return holds(Kind::object); }
  bool is_number() const {
    return holds(Kind::integer) || holds(Kind::real) || holds(Kind::decimal);
  }

  // Typed access without conversion: nullptr when the kind differs.
  const bool* as_bool() const { return std::get_if<bool>(&data_); }
  const int64_t* as_int() const { return std::get_if<int64_t>(&data_); }
  const double* as_real() const { return std::get_if<double>(&data_); }
  const Decimal* as_decimal() const { return std::get_if<Decimal>(&data_); }
  const std::string* as_text() const {
    if (const auto* p = std::get_if<std::string>(&data_)) return p;
    const auto* p = std::get_if<LongText>(&data_);
    return p ? &p->get() : nullptr;
  }
  const Bytes* as_bytes() const { return std::get_if<Bytes>(&data_); }
  const WallTime* as_time() const { return std::get_if<WallTime>(&data_); }
  const List* as_list() const {
    const auto* p = std::get_if<std::shared_ptr<List>>(&data_);
    return p ? p->get() : nullptr;
  }
  const Object* as_object() const {
    const auto* p = std::get_if<std::shared_ptr<Object>>(&data_);
    return p ? p->get() : nullptr;
  }
  // Mutable access; copies shared data first. The kind must match.
  List& list();
  Object& object();
  std::string& text();

  // Text or bytes, as they are; empty view for other kinds.
  std::string_view raw() const;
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

  // Equal kind and value; numbers of different kinds compare by value.
  friend bool operator==(const Value& a, const Value& b);

 private:
  struct LongText {
    explicit LongText(std::string own);
    LongText(const LongText& other);
    LongText(LongText&&) noexcept = default;
    LongText& operator=(const LongText& other) { return *this = LongText(other); }
    LongText& operator=(LongText&&) noexcept = default;
    friend bool operator==(const LongText& a, const LongText& b) {
      return a.text == b.text || a.get() == b.get();
    }
    const std::string& get() const { return text ? *text : none(); }
    static const std::string& none();

    std::shared_ptr<std::string> text;  // null after a move
    bool lent = false;  // text() has given out a reference, which must not change a later copy
  };
  using Data = std::variant<std::monostate, bool, int64_t, double, Decimal, std::string, Bytes,
                            WallTime, std::shared_ptr<List>, std::shared_ptr<Object>, LongText>;
  static constexpr size_t kLongTextBytes = 256;

  template <class Text>
  static Data held(Text&& text) {
    if (text.size() >= kLongTextBytes) return shared(std::string(std::forward<Text>(text)));
    return Data(std::in_place_type<std::string>, std::forward<Text>(text));
  }
  static Data shared(std::string text);
  bool holds(Kind kind) const { return data_.index() == static_cast<size_t>(kind); }

  Data data_;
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

inline Value::Value(List v) : data_(std::make_shared<List>(std::move(v))) {}
inline Value::Value(Object v) : data_(std::make_shared<Object>(std::move(v))) {}

std::string_view to_string(Value::Kind kind);

}  // namespace drom
