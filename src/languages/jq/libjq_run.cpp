#include "languages/jq/libjq_run.hpp"

#include <algorithm>
#include <cmath>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "expr/value_functions.hpp"
#include "languages/jq/doubts.hpp"
#include "languages/jq/long_numbers.hpp"
#include "languages/jq/originals.hpp"
#include "model/json_scalars.hpp"

namespace drom::jq {
namespace {

constexpr int kRepeatsMax = 3;

jv to_string(std::string_view text) {
  return jv_string_sized(text.data(), static_cast<int>(text.size()));
}

// Removes the marks from digits, and the quotes that were written because they were a text.
std::string unmarked(std::string_view text, std::string_view quote) {
  std::string out;
  for (size_t begin = 0; (begin = text.find(kMark)) != kNone;) {
    const size_t digits = begin + kMark.size();
    const size_t end = text.find(kMark, digits);
    if (end == kNone) break;
    const bool quoted = text.substr(0, begin).ends_with(quote) &&
                        text.substr(end + kMark.size()).starts_with(quote);
    const size_t skip = quoted ? quote.size() : 0;
    out.append(text.substr(0, begin - skip)).append(text.substr(digits, end - digits));
    text.remove_prefix(end + kMark.size() + skip);
  }
  return out.append(text);
}

// In characters. The finds can overlap.
List positions_in(std::string_view text, std::string_view part) {
  List out;
  size_t counted = 0, characters = 0;
  for (size_t at = 0; !part.empty() && (at = text.find(part, at)) != kNone; counted = at++) {
    characters += count_characters(text.substr(counted, at - counted));
    out.emplace_back(static_cast<int64_t>(characters));
  }
  return out;
}

// For the tests of doubts, which read only kinds, scalars and the first `levels` of lists.
Value take_sample(jv value, int levels) {
  const jv_kind kind = jv_get_kind(value);
  if (kind == JV_KIND_STRING) return take_text(value);
  Value out;
  if (kind == JV_KIND_TRUE || kind == JV_KIND_FALSE) out = kind == JV_KIND_TRUE;
  if (kind == JV_KIND_NUMBER) out = jv_number_value(value);
  if (kind == JV_KIND_OBJECT) out = Object();
  if (kind == JV_KIND_ARRAY) {
    out = List();
    for (int i = 0, size = levels > 0 ? jv_array_length(jv_copy(value)) : 0; i < size; ++i)
      out.list().push_back(take_sample(jv_array_get(jv_copy(value), i), levels - 1));
  }
  jv_free(value);
  return out;
}

// [result, left, right, whether it orders]
std::optional<Doubt> take_comparison(jv question) {
  const auto part = [&](int at) { return take_sample(jv_array_get(jv_copy(question), at), 0); };
  const std::optional<Doubt> out = part(3) == Value(true)
                                       ? doubt_of_order(part(1), part(2), part(0) == Value(true))
                                       : doubt_of_equality(part(1), part(2));
  jv_free(question);
  return out;
}

// [test, operands...]
std::optional<Doubt> take_examination(jv question) {
  const Value sample = take_sample(question, 4);
  const List* const parts = sample.as_list();
  if (!parts || parts->size() < 2) return std::nullopt;
  const std::string_view test = parts->front().raw();
  const Value &first = (*parts)[1], &last = parts->back();
  if (test == "sorting") return doubt_of_sorting(first);
  if (test == "least") return doubt_of_least(first);
  if (test == "sum") return doubt_of_sum(first);
  if (test == "product") return doubt_of_product(first, last);
  return doubt_of_parsing(first.to_text(), last.to_text());
}

// One pass of a program over an input.
class Run {
 public:
  // `calls` gets the results of the functions for dates and money.
  Run(const Sandbox::Ask& ask, LongNumbers& numbers, Pass pass, List& calls)
      : ask_(ask), numbers_(numbers), pass_(pass), calls_(calls) {
    numbers.begin(pass);
  }
  Run(const Run&) = delete;
  ~Run() {
    jv_free(answer_);
    jv_free(known_strings_);
    jv_free(values_);
  }

  Result<Value> outputs(jq_state* state, const Value& input) {
    jq_set_debug_cb(
        state, [](void* self, jv question) { static_cast<Run*>(self)->hear(question); }, this);
    jq_set_input_cb(
        state,
        [](jq_state*, void* self) {
          return std::exchange(static_cast<Run*>(self)->answer_, jv_null());
        },
        this);
    jq_start(state, to_jv(input), 0);
    List out;
    jv next = jq_next(state);
    for (; jv_is_valid(next); next = jq_next(state)) out.push_back(take_value(next, 0));
    if (mixes_nulls_) report(Doubt::json_scalar);
    std::optional<std::string> problem;
    if (jv_invalid_has_msg(jv_copy(next))) problem = take_text(jv_invalid_get_msg(next));
    if (jq_halted(state))
      if (const jv message = jq_get_error_message(state); jv_is_valid(message))
        problem = take_text(message);
    if (too_deep_) problem = "the result nests deeper than 64 levels";
    jq_start(state, jv_null(), 0);  // frees what the program still holds
    if (replaces_bytes_) report(Doubt::no_text);
    if (problem)
      return Error(ErrorKind::data, "jq: " + take_text(to_string(problem->substr(0, 500))));
    if (rounds_ || (sees_marks_ && !numbers_.empty())) return would_round();
    return Value(std::move(out));
  }

 private:
  void hear(jv question) {
    jv_free(std::exchange(answer_, jv_null()));
    if (jv_get_kind(question) != JV_KIND_ARRAY) {
      jv_free(question);
      answer_ = jv_bool(!numbers_.empty());
      return;
    }
    if (jv_array_length(jv_copy(question)) == 4) return report(take_comparison(question));
    const std::string subject = take_text(jv_array_get(jv_copy(question), 0));
    const jv argument = jv_array_get(question, 1);
    if (subject == "examine") return report(take_examination(argument));
    if (subject == "guess") return report(doubt_named(take_text(argument)));
    if (subject == "base64")
      answer_ = take_bytes_as_base64(argument);
    else if (subject == "mark")
      answer_ = take_marked(argument, 0);
    else
      answer_ = answer(subject, take_value(argument, 0));
  }

  const Value* original_of(jv value) const {
    return jv_get_kind(value) == JV_KIND_STRING ? originals_.original_of(jv_string_value(value))
                                                : nullptr;
  }

  // Null unless `value` stands for bytes.
  jv take_bytes_as_base64(jv value) {
    const Value* const bytes = original_of(value);
    jv_free(value);
    if (!bytes || !bytes->is_bytes()) return jv_null();
    replaces_bytes_ = false;
    return to_string(encode_base64(bytes->raw()));
  }

  // It is converted once, also if a loop asks for it.
  jv named_value(std::string_view place, const std::string& name) {
    const jv key = to_string(std::string(place) + name);
    const jv known = jv_object_get(jv_copy(values_), jv_copy(key));
    if (jv_is_valid(known)) return jv_free(key), known;
    const Value value = ask_(place, name);
    numbers_.collect(value);
    const jv out = to_jv(value);
    values_ = jv_object_set(values_, key, jv_copy(out));
    return out;
  }

  // The second pass has texts in place of large numbers.
  void report(std::optional<Doubt> doubt) {
    if (doubt && pass_ != Pass::second) ask_("guess", info_of(*doubt).name);
  }

  // A list with the result, or the text of an error.
  jv call(std::string_view name, std::span<const Value> arguments) {
    const expr::ValueFunction* const function = expr::value_function_named(name);
    if (!function) return jv_null();
    const Result<Value> out = function->call(arguments);
    calls_.push_back(out ? *out : Value());
    if (!out) {
      const Error& error = out.error();
      return to_string(error.what + (error.hint.empty() ? "" : "; " + error.hint));
    }
    if (function->claims_false_utc(arguments)) report(Doubt::false_utc);
    numbers_.collect(*out);
    if (!out->is_number()) return to_jv(List{out->to_text()});
    return jv_array_append(jv_array(), number_to_jv(*out));
  }

  jv answer(const std::string& subject, const Value& argument) {
    if (const List* const parts = argument.as_list(); parts && parts->size() >= 2) {
      const std::string_view first = parts->front().raw(), last = parts->back().raw();
      if (subject == "unmark") return to_string(unmarked(first, last));
      if (subject == "indices") return to_jv(positions_in(first, last));
      if (subject == "value") return named_value(first, parts->back().to_text());
      if (subject == "call") return call(first, std::span(*parts).subspan(1));
    }
    if (subject == "read") {
      const Result<Value> read = read_json(argument.raw());
      return read && numbers_.collect(*read) ? to_jv(*read) : jv_null();
    }
    const Value value = ask_(subject, argument.to_text());
    if ((value.is_list() || value.is_object()) && subject != "body") report(Doubt::list_as_text);
    if (!differs_from_its_text(value)) return value.is_null() ? jv_null() : to_jv(value.to_text());
    replaces_bytes_ |= find_invalid_utf8(value.raw()) != kNone;
    return in_place_of(value, take_text(to_string(value.letters())));
  }

  // The long number for which `value` stands, or null.
  const Value* behind(jv value) {
    if (jv_get_kind(value) == JV_KIND_STRING) {
      const std::string_view text = jv_string_value(value);
      return text.starts_with(kMark) ? numbers_.behind(text) : nullptr;
    }
    if (jv_get_kind(value) != JV_KIND_NUMBER || std::isnan(jv_number_value(value))) return nullptr;
    const Value* const number = numbers_.behind(jv_number_value(value));
    rounds_ |= !number && is_large(jv_number_value(value));
    return number;
  }

  // Replaces each stand-in by the marked digits of its number.
  jv take_marked(jv value, size_t depth) {
    too_deep_ |= depth > kJsonDepthMax;
    if (too_deep_) return value;
    if (const Value* const number = behind(value)) {
      jv_free(value);
      return to_string(std::string(kMark).append(number->to_text()).append(kMark));
    }
    jv out = jv_copy(value);
    if (jv_get_kind(value) == JV_KIND_ARRAY)
      for (int i = 0, size = jv_array_length(jv_copy(value)); i < size; ++i)
        out = jv_array_set(out, i, take_marked(jv_array_get(jv_copy(value), i), depth + 1));
    if (jv_get_kind(value) == JV_KIND_OBJECT)
      for (int i = jv_object_iter(value); jv_object_iter_valid(value, i);
           i = jv_object_iter_next(value, i))
        out = jv_object_set(out, jv_object_iter_key(value, i),
                            take_marked(jv_object_iter_value(value, i), depth + 1));
    jv_free(value);
    return out;
  }

  jv text_to_jv(std::string_view text) {
    sees_marks_ |= text.find(kMark) != kNone;
    return to_string(text);
  }

  jv in_place_of(const Value& original, const Value& text) {
    const jv out = text_to_jv(text.raw());
    originals_.add(jv_string_value(out), original, text);
    known_strings_ = jv_array_append(known_strings_, jv_copy(out));
    return out;
  }

  jv number_to_jv(const Value& number) {
    const Value stand_in = numbers_.stand_in(number);
    return stand_in.is_text() ? to_string(stand_in.raw()) : jv_number(*stand_in.as_real());
  }

  jv to_jv(const Value& value) {
    if (value.is_null() || value.is_bool()) json_scalars_.enter(value);
    if (value.is_null()) return jv_null();
    if (value.is_bool()) return jv_bool(*value.as_bool());
    if (value.is_text())
      return value.former() == Value::Former::same ? text_to_jv(value.raw())
                                                   : in_place_of(value, value);
    if (const List* list = value.as_list()) {
      jv out = jv_array_sized(static_cast<int>(list->size()));
      for (const Value& item : *list) out = jv_array_append(out, to_jv(item));
      return out;
    }
    if (const Object* object = value.as_object()) {
      jv out = jv_object();
      for (const auto& [key, item] : *object)
        out = jv_object_set(out, text_to_jv(key), to_jv(item));
      return out;
    }
    if (value.is_bytes()) return in_place_of(value, text_for_bytes(value));
    if (value.as_time()) return in_place_of(value, value.to_text());
    if (const std::optional<double> near = value.to_double(); near && !is_long_fraction(value))
      originals_.add(*near, value);
    return number_to_jv(value);
  }

  Value take_value(jv value, size_t depth) {
    too_deep_ |= depth > kJsonDepthMax;
    const jv_kind kind = too_deep_ ? JV_KIND_NULL : jv_get_kind(value);
    const Value* copied = behind(value);
    if (!copied && kind == JV_KIND_STRING) copied = originals_.output_for(jv_string_value(value));
    if (!copied && kind == JV_KIND_NUMBER && !std::isnan(jv_number_value(value)))
      copied = originals_.output_for(jv_number_value(value));
    if (copied) {
      jv_free(value);
      return *copied;
    }
    if (kind == JV_KIND_STRING) return take_text(value);
    Value out;
    if (kind == JV_KIND_TRUE || kind == JV_KIND_FALSE) {
      out = kind == JV_KIND_TRUE;
    } else if (kind == JV_KIND_NUMBER && !std::isnan(jv_number_value(value))) {
      const double number = jv_number_value(value);
      const bool whole = !is_large(number) && number == std::trunc(number);
      out = whole ? Value(static_cast<int64_t>(number)) : Value(number);
    } else if (kind == JV_KIND_ARRAY) {
      out = List();
      for (int i = 0, size = jv_array_length(jv_copy(value)); i < size; ++i)
        out.list().push_back(take_value(jv_array_get(jv_copy(value), i), depth + 1));
    } else if (kind == JV_KIND_OBJECT) {
      out = Object();
      for (int i = jv_object_iter(value); jv_object_iter_valid(value, i);
           i = jv_object_iter_next(value, i))
        out.object().append(take_text(jv_object_iter_key(value, i)),
                            take_value(jv_object_iter_value(value, i), depth + 1));
    }
    if (out.is_null() || out.is_bool()) mixes_nulls_ |= !json_scalars_.leave(out);
    jv_free(value);
    return out;
  }

  const Sandbox::Ask& ask_;
  LongNumbers& numbers_;
  Pass pass_;
  List& calls_;
  bool too_deep_ = false;
  bool rounds_ = false;          // a large number was computed
  bool sees_marks_ = false;      // the data has a text that could pass for a stand-in
  bool replaces_bytes_ = false;  // a part of the exchange was read as a text, and is none
  JsonScalars json_scalars_;
  bool mixes_nulls_ = false;
  jv answer_ = jv_null();
  Originals originals_;
  jv known_strings_ = jv_array();  // keeps those of `originals_` alive
  jv values_ = jv_object();        // of named_value()
};

}  // namespace

Error would_round() {
  return Error(
      ErrorKind::data, "jq would round a number of 2^53 or more, or the digits of a long fraction",
      "such numbers can be copied, sorted and turned into text; decimalAdd and its like are exact");
}

std::string take_text(jv value) {
  if (jv_get_kind(value) != JV_KIND_STRING) value = jv_dump_string(value, 0);
  std::string out(jv_string_value(value), jv_string_length_bytes(jv_copy(value)));
  jv_free(value);
  return out;
}

Result<Value> run_in_libjq(jq_state* state, const Value& input, const Sandbox::Ask& ask) {
  LongNumbers numbers;
  numbers.collect(input);
  const auto run = [&](Pass pass, List& calls) {
    calls.clear();
    return Run(ask, numbers, pass, calls).outputs(state, input);
  };
  List calls, second_calls;
  size_t large = numbers.large_count();
  Result<Value> first = run(Pass::first, calls);
  // The program has read large numbers from a text or from the exchange, which had no stand-ins.
  for (int left = kRepeatsMax; calls.empty() && large != numbers.large_count(); --left) {
    if (left == 0) return would_round();
    large = numbers.large_count();
    first = run(Pass::first, calls);
  }
  if (!calls.empty() && !numbers.empty()) {
    numbers.prepare_exact(input);
    first = run(Pass::distinct, calls);
  }
  if (!first || numbers.empty()) return first;
  const Result<Value> second = run(Pass::second, second_calls);
  if (calls != second_calls) return would_round();
  std::optional<Value> exact = second ? numbers.reconcile(*first, *second) : std::nullopt;
  if (exact) return std::move(*exact);
  return calls.empty() && numbers.are_printed_doubles() ? first : would_round();
}

}  // namespace drom::jq
