// One declaration per option: parsing, validation, did-you-mean, `drom doc`, the reference pages
// and the JSON Schema all come from it. A ConfigSpec describes a step, a clause of a step, or the
// endpoint of a component. Plain data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace drom {

enum class OptionType : uint8_t {
  text,
  integer,
  number,
  boolean,
  duration,     // "500ms", "1m30s", or a bare number of milliseconds
  size,         // bytes: "512", "64KB", "10MB"
  enumeration,  // one of `values`
  list,         // texts: a YAML list or a comma separated text
  expression,   // {language: text}; evaluated per exchange
  predicate,    // an expression used as a condition
  reference,    // the name of a bean
};

// Where an option of an endpoint has an effect: in `from`, in `to`, or in both.
enum class OptionSide : uint8_t { undeclared, source, target, both };

struct OptionSpec {
  std::string name = {};  // Camel's name
  OptionType type = OptionType::text;
  std::string doc = {};       // one sentence, ends with a full stop
  std::string fallback = {};  // default as text; empty = none
  std::string example = {};
  std::vector<std::string> values = {};  // enumeration only
  bool required = false;
  bool secret = false;          // never printed
  bool path = false;            // endpoints: comes from the URI path, in declaration order
  int64_t minimum = INT64_MIN;  // integer, size, duration (ms)
  int64_t maximum = INT64_MAX;
  OptionSide side = OptionSide::undeclared;  // endpoints only
};

// An unsupported option of the Camel component, and its replacement.
struct ForeignOption {
  std::string name;  // a trailing dot makes it a prefix
  std::string instead;
};

enum class StepsRule : uint8_t { none, optional, required };

struct ConfigSpec {
  std::string name;   // "setHeader", "kafka"
  std::string title;  // "Set Header"
  std::string doc;    // what it is for and when to use it; a paragraph
  std::vector<OptionSpec> options;
  std::string scalar;  // the option that takes a scalar (`to: "uri"`); empty = none
  std::string
      inline_expression;  // the option whose languages can appear inline (`setBody: {simple}`)
  StepsRule steps = StepsRule::none;
  bool parameters = false;          // takes a `parameters` map (to, toD, from)
  std::vector<ConfigSpec> clauses;  // when/otherwise, doCatch/doFinally, headers ...
  bool repeat = false;              // as a clause: can be repeated (a YAML list)
  std::string example;              // YAML, runnable
  // Endpoints only.
  std::string syntax;     // "file:directory"
  bool consumes = false;  // usable in `from`
  bool produces = false;  // usable in `to`
  // Endpoints only: accepts undeclared options (forwarded HTTP query parameters).
  bool free_parameters = false;
  std::vector<std::string> free_prefixes = {};  // or only those that begin with one of these
  std::vector<ForeignOption> foreign = {};      // rejected even with free_parameters
};

}  // namespace drom
