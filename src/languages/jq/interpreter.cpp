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
    "def _tonumber: tonumber; def tonumber: _tonumber | _exact;"
    "def _fromjson: fromjson; def fromjson: _fromjson | _exact;"
    "def _no: error(\"the environment, modules and further inputs are not available\");"
    "def env: _no; def modulemeta: _no; def input: _no; def inputs: _no;"
    "def input_filename: _no; def input_line_number: _no; def debug: .;\n";

// libjq computes with doubles, which lose digits from here on. An input with such numbers runs
// twice: with doubles, and with their digits as marked strings. If both runs agree, the program has
// only moved these numbers, and the result gets the digits back.
bool is_large(double number) { return std::abs(number) >= 0x1p53; }
constexpr std::string_view kMark = "\xEF\xB7\x90";  // U+FDD0, a noncharacter

Error would_round() {
  return Error(ErrorKind::data, "jq would round a number of 2^53 or more",
               "such numbers can only be copied or turned into text; compute with them in lua");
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

// One pass of a program over an input.
class Run {
 public:
  Run(const Sandbox::Ask& ask, bool marks) : ask_(ask), marks_(marks) {}

  Result<Value> outputs(jq_state* state, const Value& input) {
    jq_set_debug_cb(
        state, [](void* self, jv question) { static_cast<Run*>(self)->hear(question); }, this);
    jq_set_input_cb(
        state,
        [](jq_state*, void* self) {
          const Value& answer = static_cast<Run*>(self)->answer_;
          return answer.is_null() ? jv_null() : to_string(answer.to_text());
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
    return Value(std::move(out));
  }

  bool large_input = false;
  bool large_output = false;

 private:
  void hear(jv question) {
    const Value heard = take_value(question, 0);
    const List* const pair = heard.as_list();
    if (pair && pair->size() == 2) answer_ = ask_(pair->front().raw(), pair->back().to_text());
  }

  jv to_jv(const Value& value) {
    if (value.is_null()) return jv_null();
    if (value.is_bool()) return jv_bool(*value.as_bool());
    if (value.is_text()) return to_string(value.raw());
    if (const List* list = value.as_list()) {
      jv out = jv_array_sized(static_cast<int>(list->size()));
      for (const Value& item : *list) out = jv_array_append(out, to_jv(item));
      return out;
    }
    if (const Object* object = value.as_object()) {
      jv out = jv_object();
      for (const auto& [key, item] : *object) out = jv_object_set(out, to_string(key), to_jv(item));
      return out;
    }
    if (value.is_bytes() && !value.is_readable()) return to_string(encode_base64(value.raw()));
    if (!value.is_number()) return to_string(value.to_text());
    const double number = value.to_double().value_or(HUGE_VAL);
    large_input |= is_large(number);
    if (!marks_ || !is_large(number)) return jv_number(number);
    return to_string(std::string(kMark).append(value.to_text()).append(kMark));
  }

  Value take_value(jv value, size_t depth) {
    too_deep_ |= depth > kJsonDepthMax;
    const jv_kind kind = too_deep_ ? JV_KIND_NULL : jv_get_kind(value);
    if (kind == JV_KIND_STRING) return take_text(value);
    Value out;
    if (kind == JV_KIND_TRUE || kind == JV_KIND_FALSE) {
      out = kind == JV_KIND_TRUE;
    } else if (kind == JV_KIND_NUMBER && !std::isnan(jv_number_value(value))) {
      const double number = jv_number_value(value);
      large_output |= is_large(number);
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
  bool marks_;
  bool too_deep_ = false;
  Value answer_;
};

// Removes the marks. False if the text of the run with doubles differs in more than their rounding.
bool restore_text(std::string& marked, std::string_view rounded) {
  if (marked == rounded) return true;
  std::string exact, expected;
  bool digits = false;
  for (size_t at = 0; at <= marked.size(); digits = !digits) {
    const std::string part = marked.substr(at, marked.find(kMark, at) - at);
    exact += part;
    expected += digits ? take_text(jv_number(Value(part).to_double().value_or(HUGE_VAL))) : part;
    at += part.size() + kMark.size();
  }
  marked = std::move(exact);
  return expected == rounded;
}

bool restore(Value& marked, const Value& rounded) {
  if (marked.is_text() && rounded.as_real() && marked.raw().starts_with(kMark)) {
    if (!restore_text(marked.text(), take_text(jv_number(*rounded.as_real())))) return false;
    Result<Value> number = parse_json(marked.raw());
    if (number) marked = std::move(*number);
    return number.ok();
  }
  if (marked.kind() != rounded.kind()) return false;
  if (marked.is_text()) return restore_text(marked.text(), rounded.raw());
  if (marked.is_list()) return std::ranges::equal(marked.list(), *rounded.as_list(), restore);
  if (!marked.is_object()) return marked == rounded;
  return std::ranges::equal(marked.object(), *rounded.as_object(),
                            [](Object::Entry& a, const Object::Entry& b) {
                              return restore_text(a.first, b.first) && restore(a.second, b.second);
                            });
}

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
    if (std::ranges::all_of(word, expr::is_digit) && is_large(Value(word).to_double().value_or(0)))
      return would_round();
    word.clear();
  }
  return {};
}

// From "jq: error: WHAT at <top-level>, line N:\nSOURCE". The prelude is line 1.
Error syntax_error(std::string message) {
  constexpr std::string_view kPlace = " at <top-level>, line ";
  for (const std::string_view noise : {"jq: error: ", " (Unix shell quoting issues?)"})
    if (const size_t at = message.find(noise); at != kNone) message.erase(at, noise.size());
  if (const size_t at = message.find(kPlace); at != kNone) {
    const long line = std::strtol(&message[at + kPlace.size()], nullptr, 10);
    message.replace(at, kNone, " in line " + std::to_string(std::max(line - 1, 1L)));
  }
  return Error(ErrorKind::data, "jq: " + message);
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
    Run plain(once, false), marked(once, true);
    Result<Value> rounded = plain.outputs(*state, request[2]);
    if (!rounded || (!plain.large_input && !plain.large_output)) return rounded;
    Result<Value> exact = marked.outputs(*state, request[2]);
    if (!exact || marked.large_output || !restore(*exact, *rounded)) return would_round();
    return exact;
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
    if (!jq_compile(state.get(), (std::string(kPrelude) + text).c_str()))
      return syntax_error(problems);
    jq_set_error_cb(state.get(), nullptr, nullptr);
    if (programs_.size() >= kProgramsMax) programs_.erase(programs_.begin());
    return (programs_[text] = state).get();
  }

  std::map<std::string, std::shared_ptr<jq_state>> programs_;
};

}  // namespace

Sandbox::Serve make_interpreter() { return Interpreter(); }

}  // namespace drom::jq
