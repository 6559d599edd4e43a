#include "languages/jq/originals.hpp"

#include "base/base64.hpp"
#include "base/utf8.hpp"

namespace drom::jq {

Value text_for_bytes(const Value& bytes) {
  if (bytes.is_readable()) return bytes.letters();
  Value out = encode_base64(bytes.raw());
  out.set_former(Value::Former::bytes);
  return out;
}

bool differs_from_its_text(const Value& value) {
  return value.is_bytes() && !value.as_bytes()->encoded() &&
         (value.raw().starts_with(kByteOrderMark) ||
          find_invalid_utf8(value.raw()) != std::string_view::npos);
}

void Originals::add(const char* string, const Value& original, const Value& seen) {
  const Value& output = original.is_text() ? seen : original;
  strings_[string] = {original, output};
}

void Originals::add(double number, const Value& original) {
  const auto [known, added] = decimals_.emplace(number, original.as_decimal() ? original : Value());
  if (!added && known->second.to_text() != original.to_text()) known->second = Value();
}

const Value* Originals::original_of(const char* string) const {
  const auto found = strings_.find(string);
  return found == strings_.end() ? nullptr : &found->second.original;
}

const Value* Originals::output_for(const char* string) const {
  const auto found = strings_.find(string);
  return found == strings_.end() ? nullptr : &found->second.output;
}

const Value* Originals::output_for(double number) const {
  const auto found = decimals_.find(number);
  return found == decimals_.end() || found->second.is_null() ? nullptr : &found->second;
}

}  // namespace drom::jq
