// Random programs over random documents, through the own evaluator and through libjq.
// DROM_JQ_SEED and DROM_JQ_BATCHES choose another or a longer campaign.
#include <gtest/gtest.h>

#include <cstdlib>
#include <random>

#include "base/lazy_library.hpp"
#include "base/value_wire.hpp"
#include "drom/base/json.hpp"
#include "languages/jq/direct/differential_forms.hpp"
#include "languages/jq/direct/program.hpp"
#include "languages/jq/interpreter.hpp"

namespace drom::jq::direct {
namespace {

Value reply(std::string_view subject, std::string_view name) {
  if (subject == "now") return int64_t{1'700'000'000'250};
  if (name == "a") return 5;
  return name == "b" || subject == "body" ? Value(subject) : Value();
}

std::optional<List> own_outputs(const Program& program, const Value& input) {
  const auto ask = [](std::string_view subject, std::string_view name) {
    return reply(subject, name);
  };
  return program.outputs(input, ask, 20'000);
}

// Writes programs that mostly fit a sample of their input, so that few end in an error.
class Generator {
 public:
  explicit Generator(uint64_t seed) : random_(seed) {}

  Value document(int depth) {
    if (depth == 0 || (depth < 3 && one_in(3))) return scalar(below(4));
    if (one_in(3)) {
      const Value first = document(depth - 1);
      List out;
      for (size_t left = below(5); left > 0; --left) out.push_back(varied(first));
      return out;
    }
    Object out;
    if (one_in(8)) out.ignore_case();
    for (size_t left = 1 + below(4); left > 0; --left)
      out.set(pick({"a", "b", "c", "d", "B", "é", "key", "value"}), document(depth - 1));
    return out;
  }

  // Of nearly the same shape.
  Value varied(const Value& value) {
    if (one_in(25)) return document(static_cast<int>(below(2)));
    if (const List* const list = value.as_list()) {
      List out;
      for (const Value& item : *list)
        for (size_t left = one_in(4) ? below(3) : 1; left > 0; --left) out.push_back(varied(item));
      return out;
    }
    if (!value.is_object()) return scalar(value.is_number() ? 0 : value.is_text() ? 2 : 3);
    Object out;
    for (const auto& [key, item] : *value.as_object())
      if (!one_in(12)) out.append(key, varied(item));
    return out;
  }

  std::string program(const Value& sample) {
    std::string out = expression(sample, 2 + static_cast<int>(below(3)));
    if (!one_in(5)) return out;
    // Without a pair of parentheses, precedence decides; other slips test the syntax.
    const size_t open = out.find('(', below(out.size())), at = below(out.size());
    if (one_in(3) || open == std::string::npos)
      return out.replace(at, below(2),
                         pick({"", "", "?", "-", ".", " ", "[]", "0", ",", "e", "/"}));
    size_t close = open;
    for (int level = 0; close < out.size(); ++close)
      if (level += (out[close] == '(') - (out[close] == ')'); level == 0) break;
    return out.erase(close, 1).erase(open, 1);
  }

 private:
  size_t below(size_t end) { return random_() % end; }
  bool one_in(size_t count) { return below(count) == 0; }
  std::string_view pick(Choices choices) { return choices.begin()[below(choices.size())]; }

  Value scalar(size_t kind) {
    if (one_in(60)) {
      const List odd = {Bytes("\x01\x02"),
                        Bytes::received(Bytes("ab")),
                        WallTime(milliseconds(1500)),
                        "a\xFF",
                        std::string("a\0b", 3),
                        2.0,
                        -0.0,
                        1e300};
      return odd[below(odd.size())];
    }
    if (kind == 3) return one_in(2) ? Value() : Value(one_in(2));
    if (kind == 2)
      return pick({"",
                   "a",
                   "b",
                   "ab",
                   "a,b,",
                   "Zoë 😀",
                   "12",
                   "1.50",
                   "-3",
                   "007",
                   "[1,{\"a\":2.0}]",
                   "x\"\\\n\t\b\x7F",
                   "it's",
                   "A-b c\n",
                   "aB  1.5 é",
                   "nan",
                   " 1",
                   "key",
                   "2024-02-29T13:05:09Z",
                   "1969-12-31T23:59:59Z",
                   "2023-02-30T00:00:00Z",
                   "2031-07-04",
                   "YWI=",
                   " aб_1 b ",
                   "a\r\n"});
    if (!one_in(4)) return static_cast<int>(below(9)) - 2;
    return *read_json(one_in(4) ? pick({"9007199254740993", "-9007199254740993", "1e-7", "1e22",
                                        "1.123456789012345678", "9007199254740991", "-0.0"})
                                : pick({"1.50", "2.0", "0.1", "-2.5", "1e3", "0.30000000000000004",
                                        "1700000000", "0.0001", "19.99"}));
  }

  // The first output, or the input if there is none.
  static Value result(const std::string& text, const Value& input) {
    const std::optional<Program> program = Program::compile(text);
    const std::optional<List> out = program ? own_outputs(*program, input) : std::nullopt;
    return out && !out->empty() ? out->front() : input;
  }

  std::string path(const Value& in) {
    std::string out = ".";
    for (const Value* at = &in; at && (out == "." || !one_in(3));) {
      if (const Object* const object = at->as_object(); object && !object->empty()) {
        const auto& [key, item] = object->begin()[static_cast<ptrdiff_t>(below(object->size()))];
        if (key == "é" || one_in(8))
          out += one_in(6) ? "[]" : "[\"" + key + "\"]";
        else
          out += (out == "." ? "" : ".") + (one_in(12) ? std::string(pick({"a", "b", "A"})) : key);
        at = &item;
      } else if (const List* const list = at->as_list()) {
        out += pick({"[]", "[]", "[]", "[0]", "[1]", "[-1]", "[-2]", "[5]", "[0,1]"});
        at = list->empty() ? nullptr : &list->front();
      } else {
        return one_in(15) ? "(" + out + " | " + std::string(pick({".a?", ".[]?", ".[0]?"})) + ")"
                          : out;
      }
      if (one_in(10)) out += '?';
    }
    return out;
  }

  std::string pattern() { return to_json((one_in(20) ? "(?i)" : "") + sequence(2)); }

  std::string sequence(int depth) {
    std::string out(one_in(5) ? pick({"^", "^", "\\b", "\\A"}) : "");
    for (size_t left = 1 + below(3); left > 0; --left) {
      if (depth > 0 && one_in(4))
        out += std::string(pick({"(", "(?:", "(?<a>", "(?<b>"})) + sequence(depth - 1) +
               (one_in(3) ? "|" + sequence(0) : "") + ")";
      else
        out += pick({"a",           "b",
                     "B",           ",",
                     " ",           "ë",
                     "1",           ".",
                     ".",           "\\.",
                     "\\d",         "\\w",
                     "\\s",         "\\W",
                     "\\S",         "\\n",
                     "[a-z]",       "[^a-c,]",
                     "[\\d_-]",     "[A-Z0-9.]",
                     "[^\\s]",      "(a|b)",
                     "(1|)",        "a|b",
                     "[[:space:]]", "[-,[:alpha:]]",
                     "[{-}é]",      "\\D"});
      if (one_in(3)) out += pick({"+", "+", "*", "?", "{2}", "{0,2}", "{1,}", "+?", "*?"});
    }
    return out += one_in(5) ? pick({"$", "$", "\\b", "\\z"}) : "";
  }

  std::string_view form_for(const Value& in) {
    if (in.is_number()) return pick(kNumberForms);
    if (in.is_text()) return one_in(3) ? pick(kSearchForms) : pick(kTextForms);
    if (in.is_list()) return pick(kListForms);
    return in.is_object() ? pick(kObjectForms) : pick(kConstantForms);
  }

  std::string expression(const Value& in, int depth) {
    if (depth <= 0 && (in.is_list() || in.is_object() || one_in(2))) return path(in);
    if (depth > 0 && one_in(2)) {
      const std::string left = one_in(2) ? path(in) : expression(in, depth - 1);
      return left + " | " + expression(result(left, in), depth - 1);
    }
    const bool general = depth > 0 && one_in(2);
    std::string out;
    for (const char c : general ? pick(kGeneralForms) : form_for(one_in(30) ? document(1) : in)) {
      if (c == 'E') {
        out += expression(in, depth - 1);
      } else if (c == '~') {
        out += "IN";
      } else if (c == 'I') {
        out += expression(result(".[]", in), depth - 1);
      } else if (c == 'P') {
        out += path(in);
      } else if (c == 'U') {
        const std::string target = path(in);
        out += target + " |= (" + expression(result(target, in), depth - 1) + ")";
      } else if (c == 'N') {
        out += pick({"0", "1", "1", "2", "2", "3", "(-1)", "10", "0.5", "1.50", "100"});
      } else if (c == 'T') {
        out +=
            pick({R"("a")", R"("a")", R"("b")", R"(",")", R"("")", R"("\u00e9\n")", R"("number")"});
      } else if (c == 'R') {
        out += pattern();
      } else if (c == 'O') {
        out += pick({"+", "+", "-", "*", "/", "%", "==", "==", "!=", "<", "<=", ">", ">=", "//"});
      } else {
        out += c;
      }
    }
    return out;
  }

  std::mt19937_64 random_;
};

uint64_t setting(const char* name, uint64_t fallback) {
  const char* const text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : fallback;
}

// libjq finds the spelling of a number by its value, so only the digits of long numbers are compared.
// NOLINTNEXTLINE(misc-no-recursion): as deep as a generated document
Value without_spellings(Value value) {
  constexpr size_t kDigitsOfDouble = 15;
  if (value.is_list())
    for (Value& item : value.list()) item = without_spellings(std::move(item));
  if (value.is_object())
    for (auto& [name, member] : value.object()) member = without_spellings(std::move(member));
  if (!value.is_number()) return value;
  const bool is_long = value.to_text().size() > kDigitsOfDouble;
  return is_long ? Value("#" + value.to_text()) : Value(*value.to_double() + 0.0);
}

// Also tells apart texts, bytes and times, and objects that ignore case.
std::string exact_form(const Value& value) {
  std::string out;
  append_exact(out, without_spellings(value), 0);
  return out;
}

TEST(JqDifferential, GivesTheOutputsOfLibjqOrNone) {
  ASSERT_TRUE(load_libraries("jq").ok());
  Sandbox libjq("jq", make_interpreter);
  const Sandbox::Limits limits{milliseconds(60'000), int64_t{1} << 30};
  // libjq 1.6 does not end on some inputs that the own evaluator gives up.
  const Sandbox::Limits brief{milliseconds(500), limits.memory_bytes};
  constexpr size_t kPrograms = 50, kDocuments = 6;
  size_t written = 0, compiled = 0, succeeded = 0, direct = 0;
  const uint64_t first = setting("DROM_JQ_SEED", 1), end = first + setting("DROM_JQ_BATCHES", 8);
  for (uint64_t seed = first; seed < end; ++seed) {
    SCOPED_TRACE("DROM_JQ_BATCHES=1 DROM_JQ_SEED=" + std::to_string(seed));
    Generator generator(seed);
    // libjq compiles slowly, so one program holds the whole batch.
    std::vector<std::pair<std::string, Value>> cases;
    std::string all = ".[0] as $case | .[1] | if false then .";
    for (; cases.size() < kPrograms; ++written) {
      Value sample = generator.document(3);
      std::string text = generator.program(sample);
      if (!Program::compile(text)) continue;
      all += " elif $case == " + std::to_string(cases.size()) + " then " + text + "\n";
      cases.emplace_back(std::move(text), std::move(sample));
    }
    all += " else . end";
    compiled += cases.size();
    const Result<Value> checked = libjq.call({all, Value()}, limits, reply);
    ASSERT_TRUE(checked.ok()) << checked.error().what << "\n" << all;
    for (int64_t number = 0; number < std::ssize(cases); ++number) {
      const auto& [text, sample] = cases[number];
      const Program program = *Program::compile(text);
      for (size_t round = 0; round < kDocuments; ++round) {
        const Value input = round == 0 ? sample : generator.varied(sample);
        const std::optional<List> own = own_outputs(program, input);
        const Result<Value> theirs =
            libjq.call({all, Value(), List{number, input}}, own ? limits : brief, reply);
        succeeded += theirs.ok();
        if (!own) continue;
        ++direct;
        EXPECT_TRUE(theirs && exact_form(*own) == exact_form(*theirs))
            << "program: " << text << "\ninput:   " << to_json(input)
            << "\nown:     " << to_json(*own)
            << "\nlibjq:   " << (theirs ? to_json(*theirs) : theirs.error().what);
      }
    }
  }
  std::printf("%zu of %zu programs compiled; of %zu runs, libjq finished %zu and the engine %zu\n",
              compiled, written, compiled * kDocuments, succeeded, direct);
  EXPECT_GT(compiled, written * 3 / 4);
  EXPECT_GT(direct, succeeded * 8 / 10);
  EXPECT_GT(direct, compiled * kDocuments / 2);
}

}  // namespace
}  // namespace drom::jq::direct
