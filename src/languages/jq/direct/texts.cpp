// The built-in functions that read or write text, and those that read the exchange.
#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "expr/scan.hpp"
#include "languages/jq/direct/evaluation.hpp"
#include "languages/jq/direct/functions.hpp"
#include "languages/jq/originals.hpp"

namespace drom::jq::direct {
namespace {

constexpr std::string_view kHexDigits = "0123456789abcdef";

// For functions that go byte by byte.
std::string_view slow_text(Evaluation& run, const Value& value) {
  const std::string_view text = run.text(value);
  return run.spend(text.size() / 4) ? text : "";
}

void write_quoted(std::string_view text, std::string& out) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  out += '"';
  for (const char c : text) {
    const auto code = static_cast<unsigned char>(c);
    if (code >= ' ' && code != 0x7F && c != '"' && c != '\\')
      out += c;
    else if (const size_t at = kEscaped.find(c); at != std::string_view::npos)
      out.append({'\\', kLetters[at]});
    else
      out.append("\\u00").append({kHexDigits[code >> 4], kHexDigits[code & 15]});
  }
  out += '"';
}

void write_number(Evaluation& run, const Value& value, std::string& out) {
  const std::optional<double> number = plain_number(run.paid(value));
  std::optional<std::string> digits;
  if (!number || !run.has_spelling(*number))
    digits = value.is_int() ? value.to_text() : number ? number_text(*number) : std::nullopt;
  if (!digits) run.give_up();
  if (run.spend(2)) out += *digits;
}

void write_json(Evaluation& run, const Value& value, size_t depth, std::string& out) {
  if (!run.descend(depth)) return;
  if (value.is_null() || value.is_bool()) return append_json(out, value);
  if (value.is_text()) return write_quoted(slow_text(run, value), out);
  if (!value.is_list() && !value.is_object()) return write_number(run, value, out);
  out += value.is_list() ? '[' : '{';
  const size_t start = out.size();
  if (value.is_list()) {
    for (const Value& item : run.list(value))
      write_json(run, item, depth + 1, out.append(out.size() > start ? "," : ""));
  } else {
    for (const auto& [key, item] : run.object(value)) {
      write_quoted(slow_text(run, key), out.append(out.size() > start ? "," : ""));
      write_json(run, item, depth + 1, out += ':');
    }
  }
  out += value.is_list() ? ']' : '}';
}

Value json_text(Evaluation& run, const Value& input, const Value&) {
  std::string out;
  write_json(run, input, 0, out);
  return out;
}

Value as_text(Evaluation& run, const Value& input, const Value&) {
  if (input.is_null()) run.report(Doubt::null_written);
  return input.is_text() ? run.paid(input) : json_text(run, input, input);
}

Value as_number(Evaluation& run, const Value& input, const Value&) {
  if (run.type(input) == Type::number) return input;
  if (!input.is_text()) return run.mismatch(input);
  const std::string_view text = slow_text(run, input);
  // Some versions read nan and infinity.
  if (text.empty() || (is_ascii_letter(text[0]) && !std::strchr("nisNIS", text[0])))
    return run.fail();
  const std::string_view digits = text.substr(text[0] == '-' ? 1 : 0);
  const bool simple = !digits.empty() && is_digit(digits.front()) && is_digit(digits.back()) &&
                      digits.find_first_not_of("0123456789.") == std::string_view::npos;
  constexpr size_t kDigitsMax = 15;
  const std::optional<double> number =
      simple && digits.size() <= kDigitsMax ? input.to_double() : std::nullopt;
  if (!number) return run.give_up();
  if (number_text(*number) != text) run.note_spelling(*number);
  return run.number(*number);
}

bool note_numbers(Evaluation& run, const Value& value) {
  if (value.is_list() || value.is_object())
    return run.each_item(value, [&](const Value& item) { return note_numbers(run, item); });
  if (run.type(value) == Type::odd) run.give_up();
  const std::optional<double> number = plain_number(value);
  if (number && (*number == 0 || (!value.is_int() && number_text(*number) != value.to_text())))
    run.note_spelling(*number);
  return run.running();
}

Value from_json(Evaluation& run, const Value& input, const Value&) {
  const std::string_view text = slow_text(run, input);
  // The parsers differ in what they make of half a surrogate pair.
  if (text.starts_with(kByteOrderMark) || text.contains("\\ud") || text.contains("\\uD"))
    return run.give_up();
  Result<Value> out = parse_json(text);
  return out && note_numbers(run, *out) ? std::move(*out) : run.give_up();
}

template <char First>
Value other_case(Evaluation& run, const Value& input, const Value&) {
  std::string out(slow_text(run, input));
  for (char& c : out)
    if (c >= First && c <= First + ('z' - 'a')) c ^= ' ';
  return out;
}

template <bool AtStart>
Value has_affix(Evaluation& run, const Value& input, const Value& affix) {
  if (!input.is_text() || !affix.is_text()) return run.mismatch(input, affix);
  const std::string_view text = run.text(input), part = run.text(affix);
  return AtStart ? text.starts_with(part) : text.ends_with(part);
}

template <bool AtStart>
Value without_affix(Evaluation& run, const Value& input, const Value& affix) {
  const std::string_view text = run.text(input), part = run.text(affix);
  if (!(AtStart ? text.starts_with(part) : text.ends_with(part))) return text;
  return text.substr(AtStart ? part.size() : 0, text.size() - part.size());
}

Value byte_length(Evaluation& run, const Value& input, const Value&) {
  return std::ssize(run.text(input));
}

// Joins scalars; null is empty, and `write` appends a text.
template <class Write>
Value row(Evaluation& run, const Value& input, std::string_view separator, Write write) {
  std::string out;
  std::string_view before;
  for (const Value& item : run.list(input)) {
    if (item.is_list() || item.is_object() || !run.spend_bytes(before.size())) return run.give_up();
    out += std::exchange(before, separator);
    if (item.is_text())
      write(slow_text(run, item), out);
    else if (!item.is_null())
      write_json(run, item, 0, out);
  }
  return out;
}

Value joined(Evaluation& run, const Value& input, const Value& separator) {
  if (input.is_list() && std::ranges::any_of(*input.as_list(), &Value::is_null))
    run.report(Doubt::null_written);
  return row(run, input, run.text(separator),
             [](std::string_view text, std::string& out) { out += text; });
}

Value csv_row(Evaluation& run, const Value& input, const Value&) {
  return row(run, input, ",", [&](std::string_view text, std::string& out) {
    out += '"';
    for (const char c : text) {
      if (c == '\0') run.give_up();
      out.append(c == '"' ? 2 : 1, c);
    }
    out += '"';
  });
}

Value tsv_row(Evaluation& run, const Value& input, const Value&) {
  return row(run, input, "\t", [&](std::string_view text, std::string& out) {
    constexpr std::string_view kEscaped = "\\\n\r\t", kLetters = "\\nrt";
    for (const char c : text) {
      if (c == '\0') run.give_up();
      const size_t at = kEscaped.find(c);
      if (at != std::string_view::npos) out += '\\';
      out += at == std::string_view::npos ? c : kLetters[at];
    }
  });
}

Value base64_text(Evaluation& run, const Value& input, const Value&) {
  if (input.is_bytes() && !input.as_bytes()->encoded())
    return run.spend(input.raw().size() / 4) ? encode_base64(input.raw()) : "";
  return encode_base64(slow_text(run, as_text(run, input, input)));
}

// The versions of libjq differ in what they forgive.
Value from_base64(Evaluation& run, const Value& input, const Value&) {
  const std::string_view text = slow_text(run, input);
  const Value out = decode_base64(text).value_or("");
  return encode_base64(run.text(out)) == text ? out : run.give_up();
}

Value uri_text(Evaluation& run, const Value& input, const Value&) {
  const Value text = as_text(run, input, input);
  const std::string_view letters = slow_text(run, text);
  return letters.contains('\0') ? run.give_up() : percent_encode(letters, "-_.~");
}

Value asked_value(Evaluation& run, std::string_view subject, std::string_view name) {
  constexpr size_t kStepsToAsk = 16;
  return run.spend(kStepsToAsk) ? run.ask(subject, name) : Value();
}

Value asked(Evaluation& run, std::string_view subject, std::string_view name) {
  const Value answer = asked_value(run, subject, name);
  if (answer.is_null()) return {};
  if (differs_from_its_text(answer)) return run.give_up();
  if ((answer.is_list() || answer.is_object()) && subject != "body")
    run.report(Doubt::list_as_text);
  const Value text = answer.is_text() ? answer : Value(answer.to_text());
  return slow_text(run, text);
}

constexpr std::string_view kPlaces[] = {"header", "property", "variable"};

template <size_t Place, auto Read>
Value named_part(Evaluation& run, const Value&, const Value& name) {
  return Read(run, kPlaces[Place], run.text(name));
}

Value body_text(Evaluation& run, const Value&, const Value&) { return asked(run, "body", ""); }

Value seconds_now(Evaluation& run, const Value&, const Value&) {
  if (!run.now) run.now = run.number(asked(run, "now", "").to_double().value_or(NAN) / 1000);
  return *run.now;
}

}  // namespace

Value split_text(Evaluation& run, const Value& input, const Value& separator) {
  if (!input.is_text() || !separator.is_text()) return run.mismatch(input, separator);
  std::string_view rest = run.text(input);
  const std::string_view mark = run.text(separator);
  List out;
  if (mark.empty()) return run.give_up();
  if (rest.empty()) return out;
  while (run.spend(2)) {
    const void* const found = memmem(rest.data(), rest.size(), mark.data(), mark.size());
    const size_t size = found ? static_cast<const char*>(found) - rest.data() : rest.size();
    out.emplace_back(rest.substr(0, size));
    if (!found) break;
    rest.remove_prefix(size + mark.size());
  }
  return out;
}

std::span<const NamedFunction> text_functions() {
  static constexpr NamedFunction kFunctions[] = {
      {"tostring", 0, as_text},
      {"tojson", 0, json_text},
      {"tonumber", 0, as_number},
      {"fromjson", 0, from_json},
      {"ascii_downcase", 0, other_case<'A'>},
      {"ascii_upcase", 0, other_case<'a'>},
      {"startswith", 1, has_affix<true>},
      {"endswith", 1, has_affix<false>},
      {"ltrimstr", 1, without_affix<true>},
      {"rtrimstr", 1, without_affix<false>},
      {"utf8bytelength", 0, byte_length},
      {"split", 1, split_text},
      {"join", 1, joined},
      {"@text", 0, as_text},
      {"@json", 0, json_text},
      {"@csv", 0, csv_row},
      {"@tsv", 0, tsv_row},
      {"@base64", 0, base64_text},
      {"@base64d", 0, from_base64},
      {"@uri", 0, uri_text},
      {"header", 1, named_part<0, asked>, false},
      {"property", 1, named_part<1, asked>, false},
      {"variable", 1, named_part<2, asked>, false},
      {"headerValue", 1, named_part<0, asked_value>, false},
      {"propertyValue", 1, named_part<1, asked_value>, false},
      {"variableValue", 1, named_part<2, asked_value>, false},
      {"body", 0, body_text, false},
      {"now", 0, seconds_now, false}};
  return kFunctions;
}

}  // namespace drom::jq::direct
