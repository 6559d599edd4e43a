#include "drom/config/language.hpp"

#include <algorithm>

namespace drom {

const Languages& Languages::builtin() {
  static const Languages languages;
  return languages;
}

void Languages::add(LanguageInfo info) {
  DROM_ASSERT(info.spec && info.compile);
  if (!has(info.name)) names_.insert(std::ranges::lower_bound(names_, info.name), info.name);
  plugins_[info.name] = std::move(info);
}

const LanguageInfo* Languages::plugin(std::string_view name) const {
  const auto found = plugins_.find(name);
  return found == plugins_.end() ? nullptr : &found->second;
}

bool Languages::has(std::string_view name) const { return std::ranges::count(names_, name) > 0; }

ConfigSpec Languages::options(std::string_view name) const {
  ConfigSpec out;
  if (const LanguageInfo* const info = plugin(name)) {
    out = info->spec();
    std::erase_if(out.options, [&](const OptionSpec& option) { return option.name == out.scalar; });
    return out;
  }
  out.name = name;
  for (const std::string& option : expression_options(name))
    out.options.push_back({.name = option});
  return out;
}

ExpressionPtr Languages::compile(const ExpressionSpec& written, std::string_view text,
                                 ExpressionUse use, const PropertySource& properties,
                                 Diagnostics& diagnostics, ExpressionError& error) const {
  const std::string& language = written.language;
  if (!has(language) && language != "csimple" && language != "exchange-property") {
    error = {"there is no expression language '" + language + "'", did_you_mean(language, names_)};
    return nullptr;
  }
  std::vector<OptionText> texts;
  for (const auto& [name, value] : written.options) {
    OptionText& option = texts.emplace_back();
    option.name = name;
    option.text = value;
    option.where = written.where;
  }
  const size_t before = diagnostics.items().size();
  const Config config =
      Config::validate(options(language), texts, written.where, properties, diagnostics, *this);
  for (size_t i = before; i < diagnostics.items().size(); ++i)
    if (diagnostics.items()[i].severity == Severity::error) return nullptr;
  if (const LanguageInfo* const info = plugin(language)) {
    ExpressionPtr out = info->compile(text, use, config, error);
    if (!out && error.what.empty()) error.what = "the text is no expression of " + language;
    return out;
  }
  ExpressionOptions resolved;
  for (const OptionText& option : texts)
    if (config.given(option.name)) resolved.emplace_back(option.name, config.text(option.name));
  return compile_expression(language, text, use, resolved, error);
}

}  // namespace drom
