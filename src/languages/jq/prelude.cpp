#include "languages/jq/prelude.hpp"

#include <algorithm>

#include "expr/value_functions.hpp"

namespace drom::jq {
namespace {

// libjq cannot call functions of its host, so `debug` carries a question and `input` the answer.
// Definitions before a program also make `import` and `include` syntax errors.
constexpr std::string_view kExchangeAndNumbers =
    "def _ask($subject; $name): [$subject, $name] | debug | input;"
    "def header($n): _ask(\"header\"; $n); def header($n; $d): header($n) // ($d | tostring);"
    "def property($n): _ask(\"property\"; $n); def property($n; $d): property($n) // ($d | tostring);"
    "def variable($n): _ask(\"variable\"; $n); def variable($n; $d): variable($n) // ($d | tostring);"
    "def headerValue($n): _ask(\"value\"; [\"header\", $n]);"
    "def propertyValue($n): _ask(\"value\"; [\"property\", $n]);"
    "def variableValue($n): _ask(\"value\"; [\"variable\", $n]);"
    "def body: _ask(\"body\"; 0); def now: _ask(\"now\"; 0) | tonumber / 1000;"
    "def _exact: if [.. | numbers | select(fabs >= 9007199254740992)] == [] then . "
    "else error(\"a number of 2^53 or more would be rounded\") end;"
    // A shorter text holds no long integer or fraction.
    "def _read(f): f as $plain"
    " | (strings | select(length > 15) | _ask(\"read\"; .)) // ($plain | _exact);"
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
    " elif $f == \"base64\" then _ask(\"base64\"; .) // (tostring | _format($f))"
    " elif $f == \"sh\" then _written(_format($f); \"'\")"
    " elif $f == \"tsv\" then _written(_format($f); \"\") else tostring | _format($f) end;"
    // As in jq 1.6, so that every version agrees with the engine's own evaluator.
    "def paths(f): . as $all | paths | select(. as $p | $all | getpath($p) | f);"
    "def leaf_paths: paths(scalars);"
    // jq 1.6 lacks these two.
    "def abs: if . < 0 then -. else . end;"
    "def pick(f): . as $all | reduce path(f) as $p (null; setpath($p; $all | getpath($p)));";

// Up to version 1.7, libjq counts bytes here, but characters in a slice.
constexpr std::string_view kPositions = R"jq(
def _indices($part): indices($part);
def indices($part):
  if type == "string" and ($part | type) == "string" then _ask("indices"; [., $part])
  else _indices($part) end;
def index($part): indices($part)[0];
def rindex($part): indices($part)[-1:][0];
)jq";

// These pass their input on, also as a path.
constexpr std::string_view kReports = R"jq(
def _doubt($name): _ask("guess"; $name) as $_ | .;
def _examine($test; $operands): _ask("examine"; [$test] + $operands) as $_ | .;
)jq";

// In libjq 1.6, a `try` also catches what the takers of its outputs raise. That includes the break,
// an object with `__jq`, by which `|=`, `first`, `limit` and `any` stop. The inner `try .` sees
// only those later errors. libjq calls `_modify` for `|=`.
constexpr std::string_view kCorrections = R"jq(
def _is_break: type == "object" and has("__jq");
def _drom_try(body; handler):
  try (body | try . catch (if _is_break then . else _doubt("later_error") end | error))
  catch (if _is_break then error else handler end);
def _drom_try(body): _drom_try(body; empty);
def _modify(targets; change):
  reduce path(targets) as $at ([., []];
    [first(.[0] | getpath($at) | change)] as $new
    | if $new == [] then [.[0], .[1] + [$at]] else [(.[0] | setpath($at; $new[0])), .[1]] end)
  | .[1] as $gone | .[0] | delpaths($gone);
def map_values(f): .[] |= f;
def walk(f):
  if type == "array" then map(walk(f))
  elif type == "object" then . as $all | [{}, (keys_unsorted[] | {(.): ($all[.] | walk(f))})] | add
  else . end | f;
def _limit($n; f): limit($n; f);
def limit($n; f): if $n == 0 then empty else _limit($n; f) end;
def _nth($n; f): nth($n; f);
def nth($n; f): if $n < 0 then _nth($n; f) else [limit($n + 1; f)][$n | ceil:][] end;
def _old_format($f): format($f);
def format($f): _old_format($f)
  | if $f != "uri" then . else
      reduce (["!", "%21"], ["'", "%27"], ["(", "%28"], [")", "%29"], ["*", "%2A"]) as [$c, $code]
        (.; split($c) | _join($code))
    end;
def _error($what): error($what);
def error($what): if $what == null then _doubt("null_error") else . end | _error($what);
def error: error(.);
)jq";

// These keep the results of libjq 1.7, which calls `_less` for `<`, and so on. Comparisons are
// frequent, so they take a short way: `debug` gets [result, left, right, whether it orders].
// `isnormal` is the cheapest test for most numbers, and `< ""` that for a scalar that is no text.
constexpr std::string_view kExaminations = R"jq(
def _drom_field(f; name): f | if . == false then _doubt(name) else . end;
def _sorting(f): map([f]) | _examine("sorting"; [.]);
def sort_by(f): _sort_by_impl(_sorting(f));
def min_by(f): _min_by_impl(map([f]) | _examine("least"; [.]));
def max_by(f): _max_by_impl(_sorting(f));
def _sort: sort; def sort: _examine("sorting"; [.]) | _sort;
def _min: min; def min: _examine("least"; [.]) | _min;
def _max: max; def max: _examine("sorting"; [.]) | _max;
def _add: add;
def add: . as $all | _add | if type == "string" then _examine("sum"; [[$all[]]]) else . end;
def _part: if . == null then _doubt("null_written") else . end;
def _plain_format($f): format($f);
def format($f): _part | _plain_format($f)
  | if $f == "base64d" and index("\ufffd") then _doubt("bytes_replaced") else . end;
def _plain_tostring: tostring; def tostring: _part | _plain_tostring;
def _plain_join($s): join($s);
def join($s):
  if type == "array" and contains([null]) then _doubt("null_written") else . end | _plain_join($s);
def _strptime($f): strptime($f);
def strptime($f): . as $text | _strptime($f) | _examine("parsing"; [$text, $f]);
def fromdate: strptime("%Y-%m-%dT%H:%M:%SZ") | mktime; def fromdateiso8601: fromdate;
def _seconds: if type == "number" and . > 253402300800 then _doubt("milliseconds") else . end;
def _gmtime: gmtime; def gmtime: _seconds | _gmtime;
def _localtime: localtime; def localtime: _seconds | _localtime;
def _strftime($f): strftime($f); def strftime($f): _seconds | _strftime($f);
def _strflocaltime($f): strflocaltime($f); def strflocaltime($f): _seconds | _strflocaltime($f);
def todate: _seconds | todateiso8601; def todateiso8601: todate;
def select(f): if f | . and (. != "false" or _doubt("false_text")) then . else empty end;
def _times(a; b): b as $b | a as $a | $a * $b
  | if isnormal or ($a | type) == ($b | type) then .
    else _examine("product"; [$a, $b]) | if ($a, $b | numbers | floor) == 0 then "" else . end end;
def _multiply(a; b): _times(a; b);
def _lt(a; b): b as $b | a as $a | $a < $b
  | if ($a | isnormal) and ($b | isnormal) then . else [., $a, $b, true] | debug[0] end;
def _le(a; b): b as $b | a as $a | $a <= $b
  | if ($a | isnormal) and ($b | isnormal) then . else [., $a, $b, true] | debug[0] end;
def _gt(a; b): b as $b | a as $a | $a > $b
  | if ($a | isnormal) and ($b | isnormal) then . else [., $a, $b, true] | debug[0] end;
def _ge(a; b): b as $b | a as $a | $a >= $b
  | if ($a | isnormal) and ($b | isnormal) then . else [., $a, $b, true] | debug[0] end;
def _eq(a; b): b as $b | a as $a
  | $a == $b or (($a < "") != ($b < "") and ([false, $a, $b, false] | debug[0]));
def _less(a; b): _lt(a; b); def _lesseq(a; b): _le(a; b);
def _greater(a; b): _gt(a; b); def _greatereq(a; b): _ge(a; b);
def _equal(a; b): _eq(a; b); def _notequal(a; b): _eq(a; b) | not;
def IN(s): first((. == s or empty), false);
)jq";

constexpr std::string_view kUnavailable =
    "def _no: error(\"the environment, modules and further inputs are not available\");"
    "def env: _no; def modulemeta: _no; def input: _no; def inputs: _no;"
    "def input_filename: _no; def input_line_number: _no; def debug: .;";

std::string definitions_of(const expr::ValueFunction& function) {
  const std::string name(function.name);
  std::string out, parameters, arguments;
  for (size_t count = 1; count <= function.arguments_max; ++count) {
    const std::string variable = "$a" + std::to_string(count);
    parameters += (count > 1 ? ";" : "") + variable;
    arguments += "," + variable;
    if (count >= function.arguments_min)
      out += "def " + name + "(" + parameters + "): _ask(\"call\"; [\"" + name + '"' + arguments +
             "]) | if type == \"array\" then .[0] else error end;";
  }
  return out;
}

}  // namespace

std::string prelude_for(std::string_view program, bool old_library, bool checks) {
  std::string out = std::string(kExchangeAndNumbers).append(kPositions).append(kReports);
  for (const expr::ValueFunction& function : expr::value_functions())
    if (program.contains(function.name)) out += definitions_of(function);
  out.append(old_library ? kCorrections : "")
      .append(checks ? kExaminations : "def _drom_field(f; name): f;")
      .append(kUnavailable);
  std::ranges::replace(out, '\n', ' ');
  return out;
}

}  // namespace drom::jq
