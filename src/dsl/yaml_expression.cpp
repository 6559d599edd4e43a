#include "dsl/yaml_expression.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "drom/config/language.hpp"
#include "expr/guess.hpp"

namespace drom {
namespace {

bool is_ours(std::string_view name, const YamlContext& context) {
  return context.registry.languages().has(name);
}

bool trims(std::string_view language, const YamlContext& context) {
  const LanguageInfo* const info = context.registry.languages().plugin(language);
  return !info || info->trims;
}

// A block scalar ends in a line break by itself, and a script does not need one.
void check_line_end(const std::string& language, const YamlNode& text, YamlContext& context) {
  if (!text.in_double_quotes || !text.text.ends_with('\n') ||
      context.registry.languages().plugin(language))
    return;
  context.diagnostics.warning(code_of({Guess::no_effect, "dropped-line-end"}), text.where,
                              "the line end of this text is dropped, because the text is trimmed",
                              "write `" + language + ": {expression: TEXT, trim: false}`");
}

// Keys that every node allows and that have no effect here.
bool is_remark(std::string_view name) {
  return name == "id" || name == "description" || name == "note";
}

void unknown_language(const std::string& name, const Location& where, YamlContext& context) {
  catalog::Report report = catalog::unknown(context.registry, catalog::Kind::language, name);
  context.error(report.code, where, std::move(report.what), std::move(report.hint), report.cause);
}

std::vector<std::string> option_names(const ConfigSpec& spec) {
  std::vector<std::string> out;
  for (const OptionSpec& option : spec.options) out.push_back(option.name);
  out.insert(out.end(), {spec.scalar.empty() ? "expression" : spec.scalar, "trim", "id"});
  return out;
}

// Texts, a list of {key, value}, or a map. A pair becomes the text "key=value".
void read_list_option(const YamlEntry& entry, ExpressionSpec& out, YamlContext& context) {
  for (const YamlEntry& pair : entry.value.entries)
    out.options.emplace_back(entry.name, pair.name + "=" + pair.value.text);
  for (const YamlNode& item : entry.value.items) {
    const YamlNode* const key = item.find("key");
    const YamlNode* const value = item.find("value");
    if (item.is_scalar() || (key && value))
      out.options.emplace_back(entry.name,
                               key && value ? key->text + "=" + value->text : item.text);
    else
      context.wrong_kind(item, "an item of '" + entry.name + "'", "{key: ..., value: ...}");
  }
}

// The map form: the text and the options of the language.
std::optional<ExpressionSpec> read_map(const std::string& language, const YamlNode& map,
                                       YamlContext& context) {
  ExpressionSpec out;
  out.language = language;
  const ConfigSpec spec = context.registry.languages().options(language);
  bool trim = trims(language, context);
  bool complete = false;
  for (YamlEntry entry : map.entries) {
    entry.name = context.modern_name(entry, [&](const std::string& name) {
      return std::ranges::count(spec.options, name, &OptionSpec::name) > 0;
    });
    if (entry.name == "expression" || (!spec.scalar.empty() && entry.name == spec.scalar)) {
      if (complete) {
        context.error("E0307", entry.name_where, language + " takes one text",
                      "remove '" + entry.name + "'");
        return std::nullopt;
      }
      if (entry.value.is_list() || entry.value.is_map()) {
        context.wrong_kind(entry.value, "'" + entry.name + "' of " + language, "a text");
        return std::nullopt;
      }
      if (!map.find("trim")) check_line_end(language, entry.value, context);
      out.text = entry.value.text;
      out.where = entry.value.where;
      complete = true;
    } else if (entry.name == "trim") {
      trim = entry.value.text != "false";
    } else if (entry.name == "language" || is_remark(entry.name)) {
      continue;
    } else if (const auto option = std::ranges::find(spec.options, entry.name, &OptionSpec::name);
               option != spec.options.end()) {
      if (option->type == OptionType::list && !entry.value.is_scalar()) {
        read_list_option(entry, out, context);
        continue;
      }
      if (entry.value.is_list() || entry.value.is_map()) {
        context.wrong_kind(entry.value, "'" + entry.name + "' of " + language, "a text");
        return std::nullopt;
      }
      if (!entry.value.is_null()) out.options.emplace_back(entry.name, entry.value.text);
    } else if (const auto known =
                   catalog::find_option(catalog::Kind::option, "expression", entry.name)) {
      context.not_supported(entry.name_where, "the option", entry.name, known);
    } else {
      context.error("E0201", entry.name_where,
                    "unknown option '" + entry.name + "' for " + language,
                    did_you_mean(entry.name, option_names(spec)));
    }
  }
  if (!complete) {
    context.error("E0307", map.where, language + " has no text", "write `" + language + ": text`");
    return std::nullopt;
  }
  if (trim) out.text = trimmed(out.text);
  return out;
}

}  // namespace

bool names_language(std::string_view name, const YamlContext& context) {
  return is_ours(name, context) || catalog::find(catalog::Kind::language, name);
}

std::optional<ExpressionSpec> read_language(const YamlEntry& entry, YamlContext& context) {
  const YamlNode& node = entry.value;
  if (entry.name == "language" && node.is_map()) {
    const YamlNode* const name = node.find("language");
    if (!name || !name->is_scalar()) {
      context.error("E0307", entry.name_where, "'language' names no language",
                    "write `language: {language: simple, expression: text}`");
      return std::nullopt;
    }
    if (is_ours(name->text, context)) return read_map(name->text, node, context);
    unknown_language(name->text, name->where, context);
    return std::nullopt;
  }
  if (!is_ours(entry.name, context)) {
    unknown_language(entry.name, entry.name_where, context);
    return std::nullopt;
  }
  if (entry.name == "json" && (node.is_map() || node.is_list())) {
    ExpressionSpec document;
    document.language = entry.name;
    document.text = to_json(to_value(node));
    document.where = node.where;
    return document;
  }
  if (node.is_map()) return read_map(entry.name, node, context);
  if (node.is_list()) {
    context.wrong_kind(node, entry.name, "a text");
    return std::nullopt;
  }
  check_line_end(entry.name, node, context);
  ExpressionSpec out;
  out.language = entry.name;
  out.text = trims(entry.name, context) ? trimmed(node.text) : std::string_view(node.text);
  out.where = node.where;
  return out;
}

std::optional<ExpressionSpec> read_expression(const YamlNode& node, const std::string& owner,
                                              YamlContext& context) {
  const char* const kHint =
      "write the language first, such as `simple: \"${body}\"` or `constant: text`";
  if (!node.is_map()) {
    context.error("E0307", node.where, owner + " must be an expression, not " + kind_phrase(node),
                  kHint);
    return std::nullopt;
  }
  std::vector<const YamlEntry*> expressions;
  for (const YamlEntry& entry : node.entries)
    if (!is_remark(entry.name)) expressions.push_back(&entry);
  if (expressions.size() > 1) {
    context.error("E0307", expressions[1]->name_where, owner + " takes one expression",
                  "remove '" + expressions[1]->name + "'");
    return std::nullopt;
  }
  if (expressions.empty()) {
    context.error("E0307", node.where, owner + " has no expression", kHint);
    return std::nullopt;
  }
  YamlEntry entry = *expressions.front();
  entry.name =
      context.modern_name(entry, [&](const auto& name) { return names_language(name, context); });
  if (entry.name == "expression" && entry.value.is_map())
    return read_expression(entry.value, owner, context);
  if (names_language(entry.name, context)) return read_language(entry, context);
  unknown_language(entry.name, entry.name_where, context);
  return std::nullopt;
}

}  // namespace drom
