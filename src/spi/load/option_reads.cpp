#include "spi/load/option_reads.hpp"

#include <cctype>
#include <map>

#include "base/text.hpp"
#include "config/placeholders.hpp"
#include "config/resource.hpp"
#include "config/slow_ways.hpp"
#include "drom/config/language.hpp"
#include "expr/scan.hpp"
#include "expr/variables.hpp"
#include "spi/sandboxed_expression.hpp"

namespace drom {
namespace {

// By language, text and options.
struct KnownReads : std::map<std::tuple<std::string, std::string, ExpressionOptions>, Reads> {};

// Null if the text does not compile. It leaves no trace in the plan of the route that is being built.
const Reads* declared_reads(const ExpressionSpec& spec, std::string_view text,
                            BuildContext& context) {
  auto& known = context.shared<KnownReads>(std::make_shared<KnownReads>);
  const KnownReads::key_type key{spec.language, text, spec.options};
  if (const auto found = known.find(key); found != known.end()) return &found->second;
  Languages languages = context.registry().languages();
  languages.watcher = nullptr;
  const size_t scripts = scripts_loaded();
  const SlowWays unreported;
  ExpressionPtr compiled;
  for (const ExpressionUse use : {ExpressionUse::value, ExpressionUse::predicate}) {
    Diagnostics repeated;
    ExpressionError error;
    if (!compiled)
      compiled = languages.compile(spec, text, use, context.properties(), repeated, error);
  }
  scripts_loaded() = scripts;
  return compiled ? &known.emplace(key, compiled->reads()).first->second : nullptr;
}

// A log text such as "route: done" names none.
void add_shared_names(std::string_view text, Reads& out) {
  for (size_t at = 0; at < text.size(); ++at) {
    const bool in_word = at > 0 && is_letter_or_digit(text[at - 1]);
    if (in_word || !is_shared_variable(text.substr(at))) continue;
    if (text.substr(text.find(':', at) + 1).starts_with(' ')) continue;
    out.shared_variables = true;
    out.variables.known.emplace(text.substr(at, text.find_first_of("&} ", at) - at));
  }
}

}  // namespace

Reads text_reads(std::string_view text, const Location& where, BuildContext& context) {
  const ExpressionSpec simple{"simple", {}, where, nullptr};
  Reads out;
  add_shared_names(text, out);
  // The functions after such a block can call those that it defines.
  const bool is_whole = expr::Piece{text}.trimmed().text.starts_with("$init{");
  for (size_t at = 0; (at = text.find('$', at)) != kNone; ++at) {
    if (!is_whole && expr::function_start(text, at) == 0) continue;
    const size_t end = is_whole ? text.size() : expr::function_end(text, at);
    if (end == kNone) break;
    // What does not compile is a mistake, or belongs to another syntax, as ${HOME} in a command.
    if (const Reads* const one = declared_reads(simple, text.substr(at, end - at), context))
      out |= *one;
    at = end - 1;
  }
  return out;
}

Reads option_reads(const OptionText& option, BuildContext& context) {
  if (option.expression.native) return option.expression.native->reads();
  if (option.data && !option.is_expression) return {};
  const std::string text = resolved_text(option, context);
  if (!option.is_expression) return text_reads(text, option.where, context);
  const Reads* const declared = declared_reads(option.expression, text, context);
  return declared ? *declared : Reads::everything();
}

std::string resolved_text(const OptionText& option, BuildContext& context) {
  const std::string& written = option.is_expression ? option.expression.text : option.text;
  if (option.data) return written;
  Diagnostics repeated;
  std::optional<std::string> text =
      option.is_expression
          ? resolve_placeholders(written, context.properties(), option.where, repeated,
                                 syntax_of(option.expression.language))
          : resolve_placeholders(written, context.properties(), option.where, repeated);
  if (text && option.is_expression)
    text = read_resource(std::move(*text), option.expression.where, repeated);
  return text.value_or(written);
}

}  // namespace drom
