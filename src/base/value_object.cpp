// Object: the entries of a map, and the hash table of a large one.
#include <algorithm>
#include <atomic>
#include <bit>
#include <cstring>

#include "base/in_place.hpp"

namespace drom {
namespace {

// Making a table costs about as much as this many searches through the entries.
constexpr uint8_t kSearchesBeforeIndex = 16;

}  // namespace

// Open addressing over the positions of the entries. Keys that match are met in insertion order.
class Object::Index::Table {
 public:
  explicit Table(const Object& object) { fill(object); }

  void add_last(const Object& object) {
    if (2 * object.size() > slots_.size()) return fill(object);
    add(object, object.size() - 1);
  }

  const Value* find(const Object& object, std::string_view key) const {
    const Value* other_case = nullptr;
    for (size_t at = start(object, key); slots_[at] != 0; at = after(at)) {
      const Entry& entry = object.entries_[slots_[at] - 1];
      if (entry.first == key) return &entry.second;
      if (object.ignores_case_ && !other_case && iequals(entry.first, key))
        other_case = &entry.second;
    }
    return other_case;
  }

 private:
  void fill(const Object& object) {
    DROM_ASSERT(object.size() < UINT32_MAX / 2);
    slots_.assign(std::bit_ceil(2 * object.size() + 1), 0);
    for (size_t i = 0; i < object.size(); ++i) add(object, i);
  }

  void add(const Object& object, size_t position) {
    size_t at = start(object, object.entries_[position].first);
    while (slots_[at] != 0) at = after(at);
    slots_[at] = static_cast<uint32_t>(position + 1);
  }

  // The table's address is the seed, so that a sender cannot prepare keys that collide.
  size_t start(const Object& object, std::string_view key) const {
    const auto mix = [](uint64_t bits) {
      const __uint128_t product = static_cast<__uint128_t>(bits) * 0x9E3779B97F4A7C15U;
      return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
    };
    const uint64_t small_letters = object.ignores_case_ ? 0x2020202020202020U : 0;
    uint64_t hash = mix(reinterpret_cast<uintptr_t>(this) + key.size());
    for (size_t at = 0; at < key.size(); at += sizeof hash) {
      uint64_t word = 0;
      std::memcpy(&word, key.data() + at, std::min(sizeof word, key.size() - at));
      hash = mix(hash ^ (word | small_letters));
    }
    return mix(hash) & (slots_.size() - 1);
  }

  size_t after(size_t at) const { return (at + 1) & (slots_.size() - 1); }

  std::vector<uint32_t> slots_;  // position + 1; 0 is free
};

const Object::Index::Table* Object::Index::table_for(const Object& object) const {
  const std::atomic_ref<Table*> published(table_);
  Table* table = published.load(std::memory_order_acquire);
  if (table || suspended_) return table;
  const std::atomic_ref<uint8_t> searches(searches_);
  if (searches.fetch_add(1, std::memory_order_relaxed) < kSearchesBeforeIndex) return nullptr;
  auto made = std::make_unique<Table>(object);
  return published.compare_exchange_strong(table, made.get()) ? made.release() : table;
}

void Object::Index::add_last(const Object& object) {
  suspended_ = false;
  if (table_) table_->add_last(object);
}

void Object::Index::destroy() { delete table_; }

const Value* Object::find(std::string_view key) const {
  if (entries_.size() > InPlace::kUnindexedKeysMax) [[unlikely]]
    if (const Index::Table* const table = index_.table_for(*this)) return table->find(*this, key);
  for (const Entry& entry : entries_)
    if (same_text(entry.first, key)) return &entry.second;
  if (ignores_case_)
    for (const Entry& entry : entries_)
      if (iequals(entry.first, key)) return &entry.second;
  return nullptr;
}

Value* Object::find(std::string_view key) {
  return const_cast<Value*>(static_cast<const Object*>(this)->find(key));
}

void Object::set(std::string_view key, Value value) {
  if (Value* found = find(key)) {
    *found = std::move(value);
  } else {
    append(std::string(key), std::move(value));
  }
}

void Object::append(std::string key, Value value) {
  entries_.emplace_back(std::move(key), std::move(value));
  index_.add_last(*this);
}

bool Object::erase(std::string_view key) {
  const Value* const found = find(key);
  if (!found) return false;
  entries_.erase(
      std::ranges::find(entries_, found, [](const Entry& entry) { return &entry.second; }));
  index_.reset();
  return true;
}

bool operator==(const Object& a, const Object& b) {
  if (a.size() != b.size()) return false;
  for (const auto& [key, value] : a) {
    const Value* other = b.find(key);
    if (!other || !(*other == value)) return false;
  }
  return true;
}

}  // namespace drom
