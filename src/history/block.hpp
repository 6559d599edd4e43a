// Moments packed into the bytes of one row. The form is stored, so it can only be extended; the
// guide describes it. Not synchronised.
#pragma once

#include <array>

#include "history/moment.hpp"

namespace drom::history {

inline constexpr size_t kKeyMax = 1000;  // of a longer key or id, the beginning counts

// A moment whose texts lie elsewhere.
struct Entry {
  int64_t at = 0, took = 0;  // microseconds
  uint64_t span = 0, parent = 0;
  SpanLevel level = SpanLevel::step;
  SpanEnd outcome = SpanEnd::ok;
  int64_t attempt = 1;
  int64_t repeats = 0;  // the moments like it that were left out before it
  std::string_view route{}, step{}, what{}, error{};
  // These find it. `trace` is 16 bytes; an alias is a further key, a saga's id or a linked trace.
  std::string_view trace{}, key{}, event_id{};
  std::vector<std::string_view> aliases{};
  std::string_view body{}, headers{};  // `headers` is from append_wire(); empty: no message
};

// What the index holds of a text. It is stored, so it cannot change.
int32_t term_of(std::string_view text);

struct Block {
  std::string bytes;
  std::vector<int32_t> terms;  // can repeat
  int64_t moments = 0;
  int64_t first_at = INT64_MAX, last_at = 0;  // microseconds
};

class BlockBuilder {
 public:
  explicit BlockBuilder(std::string service) : service_(std::move(service)) {}
  void add(const Entry& entry);
  size_t size() const { return block_.bytes.size(); }
  Block take();

 private:
  // A text that the block has already. A collision only makes it appear twice.
  struct Known {
    uint32_t at = 0, size = 0, number = 0;
    bool indexed = false;
  };

  void number(uint64_t value);
  Known* text(std::string_view value);
  void term(std::string_view value);

  std::string service_;
  Block block_;
  std::array<Known, 1024> known_{};
  uint32_t texts_ = 0;
  int64_t previous_at_ = 0;
};

class BlockReader {
 public:
  explicit BlockReader(std::string_view bytes);
  // False at the end, and where the bytes are damaged or of a later version.
  bool next(Entry& entry);
  // The entry that next() has just given.
  Moment moment(const Entry& entry) const;

 private:
  uint64_t number();
  uint64_t word();
  std::string_view bytes(uint64_t size);
  std::string_view text();

  std::string_view rest_, service_;
  std::vector<std::string_view> texts_{std::string_view()};
  uint64_t at_ = 0;
  bool damaged_ = false;
};

}  // namespace drom::history
