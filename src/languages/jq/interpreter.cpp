#include "languages/jq/interpreter.hpp"

#include <algorithm>
#include <map>

#include "base/text.hpp"
#include "expr/scan.hpp"
#include "languages/jq/direct/program.hpp"
#include "languages/jq/doubts.hpp"
#include "languages/jq/libjq_run.hpp"
#include "languages/jq/long_numbers.hpp"
#include "languages/jq/old_syntax.hpp"
#include "languages/jq/outline.hpp"
#include "languages/jq/prelude.hpp"

namespace drom::jq {
namespace {

constexpr size_t kProgramsMax = 1000;

// The program without its comments and the literal parts of its strings.
std::string bare_code(std::string_view text) {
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
  for (const char c : bare_code(text) + " ") {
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

// From "jq: error: WHAT at <top-level>, line N:\nSOURCE".
Error syntax_error(std::string message, std::string hint) {
  constexpr std::string_view kPlace = " at <top-level>, line ";
  for (const std::string_view noise : {"jq: error: ", " (Unix shell quoting issues?)"})
    if (const size_t at = message.find(noise); at != kNone) message.erase(at, noise.size());
  if (const size_t at = message.find(kPlace); at != kNone) {
    const long line = std::strtol(&message[at + kPlace.size()], nullptr, 10);
    message.replace(at, kNone, " in line " + std::to_string(line));
  }
  return Error(ErrorKind::data, "jq: " + message, std::move(hint));
}

class Interpreter {
 public:
  Result<Value> operator()(const List& request, const Sandbox::Ask& ask) {
    const std::string& text = *request[0].as_text();
    const int64_t settings = request[1].to_int().value_or(0);
    if (request.size() < 3) {
      const Result<jq_state*> state = compiled(text, true);
      return state ? Result<Value>(Value()) : state.error();
    }
    // All runs must see the same time, and a loop should not ask for each element.
    std::map<std::string, Value> answers;
    const Sandbox::Ask once = [&](std::string_view subject, std::string_view name) {
      const auto [at, added] = answers.try_emplace(std::string(subject).append(name));
      if (added) at->second = ask(subject, name);
      return at->second;
    };
    std::string field;
    if ((settings & kDirectFirst) != 0)
      if (std::optional<List> outputs = directly(text, request[2], once, field))
        return Value(std::move(*outputs));
    const Result<jq_state*> state = compiled(text, (settings & kUnchecked) == 0);
    Result<Value> out = state ? run_in_libjq(*state, request[2], once) : state.error();
    if (!out && !field.empty() && out.error().hint.empty())
      out.error().hint = "the last field that the program has read is ." + field;
    return out;
  }

 private:
  // Here it has time for an input that was too large for the engine's thread. Several functions of
  // libjq take quadratic time.
  std::optional<List> directly(const std::string& text, const Value& input, const Sandbox::Ask& ask,
                               std::string& failed_at) {
    if (direct_.size() >= kProgramsMax) direct_.clear();
    const auto [at, added] = direct_.try_emplace(text);
    if (added) at->second = direct::Program::compile(text);
    if (!at->second) return std::nullopt;
    const auto has_time = [] { return Sandbox::share_of_time_left() > 0.5; };
    return at->second->outputs(input, ask, 0, {has_time, &failed_at});
  }

  Result<jq_state*> compiled(const std::string& text, bool checks) {
    if (const auto found = programs_.find({text, checks}); found != programs_.end())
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
    const std::string prelude = prelude_for(text, is_old_library(), checks);
    const auto compiles = [&](const std::string& program) {
      problems.clear();
      return jq_compile(state.get(), (prelude + program).c_str()) != 0;
    };
    if (!compiles(outline_of(text, is_old_library()).marked) && !compiles(text) &&
        !compiles(in_old_syntax(text)))
      return syntax_error(problems, version_hint(state.get()));
    jq_set_error_cb(state.get(), nullptr, nullptr);
    if (programs_.size() >= kProgramsMax) programs_.erase(programs_.begin());
    return (programs_[{text, checks}] = state).get();
  }

  std::map<std::pair<std::string, bool>, std::shared_ptr<jq_state>> programs_;
  std::map<std::string, std::optional<direct::Program>> direct_;
};

}  // namespace

Sandbox::Serve make_interpreter() { return Interpreter(); }

// Later versions count finds that overlap. Compiling a program to find out would take 40 ms.
bool is_old_library() {
  return jv_array_length(jv_string_indexes(jv_string("aaa"), jv_string("aa"))) == 1;
}

}  // namespace drom::jq
