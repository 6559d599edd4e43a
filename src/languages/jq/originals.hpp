// jq has no bytes, times or spellings of numbers. These functions say what it sees in their place, and
// `Originals` finds such a value again if a program in libjq has only copied it. One thread.
#pragma once

#include <map>

#include "drom/base/value.hpp"

namespace drom::jq {

// The text of readable bytes, else base64.
Value text_for_bytes(const Value& bytes);
// True for bytes that are not UTF-8, or that begin with a byte order mark.
bool differs_from_its_text(const Value& value);

// A string of libjq is known by its address, which its copies share. The caller keeps it alive.
class Originals {
 public:
  // `seen` is the text of the string.
  void add(const char* string, const Value& original, const Value& seen);
  void add(double number, const Value& original);

  // These are null for what the program has made.
  const Value* original_of(const char* string) const;
  const Value* output_for(const char* string) const;
  const Value* output_for(double number) const;

 private:
  struct Entry {
    Value original, output;
  };

  std::map<const char*, Entry> strings_;
  std::map<double, Value> decimals_;  // null: the input has that number in several spellings
};

}  // namespace drom::jq
