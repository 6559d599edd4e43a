#include "languages/jq/interpreter.hpp"

#include <algorithm>
#include <cmath>
#include <map>

extern "C" {
#include <jq.h>
}

#include "base/base64.hpp"
#include "drom/base/json.hpp"
#include "expr/scan.hpp"
#include "languages/jq/long_numbers.hpp"
#include "languages/jq/old_syntax.hpp"

namespace drom::jq {
namespace {

constexpr size_t kProgramsMax = 1000;
constexpr size_t kNone = std::string_view::npos;

// libjq cannot call functions of its host, so `debug` carries a question and `input` the answer.
// Definitions before a program also make `import` and `include` syntax errors.
constexpr std::string_view kPrelude =
    "def _ask($subject; $name): [$subject, $name] | debug | input;"
    "def header($n): _ask(\"header\"; $n); def header($n; $d): header($n) // ($d | tostring);"
    "def property($n): _ask(\"property\"; $n); def property($n; $d): property($n) // ($d | tostring);"
    "def variable($n): _ask(\"variable\"; $n); def variable($n; $d): variable($n) // ($d | tostring);"
    "def body: _ask(\"body\"; 0); def now: _ask(\"now\"; 0) | tonumber / 1000;"
    "def _exact: if [.. | numbers | select(fabs >= 9007199254740992)] == [] then . "
    "else error(\"a number of 2^53 or more would be rounded\") end;"
    // A shorter text holds no long fraction.
    "def _read(f): (f | _exact) as $plain"
    " | (strings | select(length > 16) | _ask(\"read\"; .)) // $plain;"
    "def _tonumber: tonumber; def tonumber: _read(_tonumber);"
    "def _fromjson: fromjson; def fromjson: _read(_fromjson);"
    // Whatever writes numbers gets the digits of long ones as marked texts.
    "def _written(f; $quote): if null | debug | input"
    " then _ask(\"unmark\"; [(_ask(\"mark\"; .) | f), $quote]) else f end;"
    "def _tostring: tostring; def tostring: _written(_tostring; \"\\\"\");"
    "def _tojson: tojson; def tojson: _written(_tojson; \"\\\"\");"
    "def _join($s): join($s); def join($s): _written(_join($s); \"\");"
    "def _format($f): format($f); def format($f): if $f == \"text\" then tostring"
    " elif $f == \"json\" or $f == \"csv\" then _written(_format($f); \"\\\"\")"
    " elif $f == \"sh\" then _written(_format($f); \"'\")"
    " elif $f == \"tsv\" then _written(_format($f); \"\") else tostring | _format($f) end;"
    // jq 1.6 lacks these two.
    "def abs: if . < 0 then -. else . end;"
    "def pick(f): . as $all | reduce path(f) as $p (null; setpath($p; $all | getpath($p)));"
    "def _no: error(\"the environment, modules and further inputs are not available\");"
    "def env: _no; def modulemeta: _no; def input: _no; def inputs: _no;"
    "def input_filename: _no; def input_line_number: _no; def debug: .;\n";

Error would_round() {
  return Error(ErrorKind::data,
               "jq would round a number of 2^53 or more, or the digits of a long fraction",
               "such numbers can be copied, sorted and turned into text; lua has 64-bit integers");
}

jv to_string(std::string_view text) {
  return jv_string_sized(text.data(), static_cast<int>(text.size()));
}

// Like the functions of libjq, those named take_ free their argument.
std::string take_text(jv value) {
  if (jv_get_kind(value) != JV_KIND_STRING) value = jv_dump_string(value, 0);
  std::string out(jv_string_value(value), jv_string_length_bytes(jv_copy(value)));
  jv_free(value);
  return out;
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

// One pass of a program over an input.
class Run {
 public:
  Run(const Sandbox::Ask& ask, LongNumbers& numbers, Pass pass) : ask_(ask), numbers_(numbers) {
    numbers.begin(pass);
  }
  Run(const Run&) = delete;
  ~Run() { jv_free(answer_); }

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
    std::optional<std::string> problem;
    if (jv_invalid_has_msg(jv_copy(next))) problem = take_text(jv_invalid_get_msg(next));
    if (jq_halted(state))
      if (const jv message = jq_get_error_message(state); jv_is_valid(message))
        problem = take_text(message);
    if (too_deep_) problem = "the result nests deeper than 64 levels";
    jq_start(state, jv_null(), 0);  // frees what the program still holds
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
    const std::string subject = take_text(jv_array_get(jv_copy(question), 0));
    const jv argument = jv_array_get(question, 1);
    answer_ =
        subject == "mark" ? take_marked(argument, 0) : answer(subject, take_value(argument, 0));
  }

  jv answer(const std::string& subject, const Value& argument) {
    if (const List* const pair = argument.as_list();
        pair && pair->size() == 2 && subject == "unmark")
      return to_string(unmarked(pair->front().raw(), pair->back().raw()));
    if (subject == "read") {
      const Result<Value> read = read_json(argument.raw());
      return read && numbers_.collect(*read) ? to_jv(*read) : jv_null();
    }
    const Value value = ask_(subject, argument.to_text());
    return value.is_null() ? jv_null() : to_jv(value.to_text());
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

  jv to_jv(const Value& value) {
    if (value.is_null()) return jv_null();
    if (value.is_bool()) return jv_bool(*value.as_bool());
    if (value.is_text()) return text_to_jv(value.raw());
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
    if (value.is_bytes() && !value.is_readable()) return to_string(encode_base64(value.raw()));
    if (!value.is_number()) return text_to_jv(value.to_text());
    const Value stand_in = numbers_.stand_in(value);
    return stand_in.is_text() ? to_string(stand_in.raw()) : jv_number(*stand_in.as_real());
  }

  Value take_value(jv value, size_t depth) {
    too_deep_ |= depth > kJsonDepthMax;
    const jv_kind kind = too_deep_ ? JV_KIND_NULL : jv_get_kind(value);
    if (const Value* const number = behind(value)) {
      jv_free(value);
      return *number;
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
    jv_free(value);
    return out;
  }

  const Sandbox::Ask& ask_;
  LongNumbers& numbers_;
  bool too_deep_ = false;
  bool rounds_ = false;      // a large number was computed
  bool sees_marks_ = false;  // the data has a text that could pass for a stand-in
  jv answer_ = jv_null();
};

// The program without its comments and the literal parts of its strings.
std::string code_of(std::string_view text) {
  std::string out, open;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (open.ends_with('"')) {
      if (c == '"') open.pop_back();
      if (c == '\\' && text.substr(++at).starts_with('(')) open += '(';
      continue;
    }
    if (c == '#') at = std::min(text.find('\n', at), text.size());
    if (c == '"' || c == '(') open += c;
    if (c == ')' && !open.empty()) open.pop_back();
    out += c;
  }
  return out;
}

// Refuses what libjq would accept with a wrong result.
Result<void> check_words(std::string_view text) {
  std::string word;
  for (const char c : code_of(text) + " ") {
    if (word == "$ENV" && !expr::is_name_char(c))
      return Error(ErrorKind::data, "jq cannot read the environment",
                   "use a placeholder: {{env:NAME}}");
    if (c != '-' && (expr::is_name_char(c) || c == '$' || c == '.')) {
      word += c;
      continue;
    }
    if (std::ranges::all_of(word, is_digit) && is_large(Value(word).to_double().value_or(0)))
      return would_round();
    word.clear();
  }
  return {};
}

// libjq does not tell its version, so the functions that it knows must.
std::string version_hint(jq_state* state) {
  jq_set_error_cb(state, [](void*, jv problem) { jv_free(problem); }, nullptr);
  if (!jq_compile(state, "pick(.a)")) return "this is jq 1.6";
  return jq_compile(state, "trim") ? "this is jq 1.8 or later" : "this is jq 1.7";
}

// From "jq: error: WHAT at <top-level>, line N:\nSOURCE". The prelude is line 1.
Error syntax_error(std::string message, std::string hint) {
  constexpr std::string_view kPlace = " at <top-level>, line ";
  for (const std::string_view noise : {"jq: error: ", " (Unix shell quoting issues?)"})
    if (const size_t at = message.find(noise); at != kNone) message.erase(at, noise.size());
  if (const size_t at = message.find(kPlace); at != kNone) {
    const long line = std::strtol(&message[at + kPlace.size()], nullptr, 10);
    message.replace(at, kNone, " in line " + std::to_string(std::max(line - 1, 1L)));
  }
  return Error(ErrorKind::data, "jq: " + message, std::move(hint));
}

class Interpreter {
 public:
  Result<Value> operator()(const List& request, const Sandbox::Ask& ask) {
    const Result<jq_state*> state = compiled(*request[0].as_text());
    if (!state) return state.error();
    if (request.size() < 3) return Value();
    // Both runs must see the same time, and a loop should not ask for each element.
    std::map<std::string, Value> answers;
    const Sandbox::Ask once = [&](std::string_view subject, std::string_view name) {
      const auto [at, added] = answers.try_emplace(std::string(subject).append(name));
      if (added) at->second = ask(subject, name);
      return at->second;
    };
    LongNumbers numbers;
    numbers.collect(request[2]);
    Result<Value> first = Run(once, numbers, Pass::first).outputs(*state, request[2]);
    if (!first || numbers.empty()) return first;
    const Result<Value> second = Run(once, numbers, Pass::second).outputs(*state, request[2]);
    std::optional<Value> exact = second ? numbers.reconcile(*first, *second) : std::nullopt;
    if (exact) return std::move(*exact);
    return numbers.are_printed_doubles() ? first : would_round();
  }

 private:
  Result<jq_state*> compiled(const std::string& text) {
    if (const auto found = programs_.find(text); found != programs_.end())
      return found->second.get();
    if (const Result<void> checked = check_words(text); !checked) return checked.error();
    const auto no_memory = [](void*) { Sandbox::exceed(Sandbox::Budget::memory); };
    const std::shared_ptr<jq_state> state(jq_init(), [](jq_state* one) { jq_teardown(&one); });
    if (!state) no_memory(nullptr);
    jq_set_nomem_handler(state.get(), no_memory, nullptr);
    jq_set_attr(state.get(), jv_string("JQ_LIBRARY_PATH"), jv_array());
    std::string problems;
    jq_set_error_cb(
        state.get(), [](void* all, jv one) { *static_cast<std::string*>(all) += take_text(one); },
        &problems);
    const auto compiles = [&](const std::string& program) {
      problems.clear();
      return jq_compile(state.get(), (std::string(kPrelude) + program).c_str()) != 0;
    };
    if (!compiles(text) && !compiles(in_old_syntax(text)))
      return syntax_error(problems, version_hint(state.get()));
    jq_set_error_cb(state.get(), nullptr, nullptr);
    if (programs_.size() >= kProgramsMax) programs_.erase(programs_.begin());
    return (programs_[text] = state).get();
  }

  std::map<std::string, std::shared_ptr<jq_state>> programs_;
};

}  // namespace

Sandbox::Serve make_interpreter() { return Interpreter(); }

}  // namespace drom::jq
