#include "drom/config/language.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "config/language_specs.hpp"
#include "config/resource.hpp"
#include "config/simple_text.hpp"
#include "config/slow_ways.hpp"
#include "expr/guess.hpp"
#include "expr/host.hpp"
#include "expr/scan.hpp"
#include "generated/header_names.hpp"

namespace drom {
namespace {

class NoProperties final : public PropertySource {
 public:
  std::optional<std::string> property(std::string_view) const override { return std::nullopt; }
  std::optional<std::string> environment(std::string_view) const override { return std::nullopt; }
};

class TableHost final : public expr::Host {
 public:
  TableHost(const Languages& languages, const Location& where, const PropertySource& properties,
            Diagnostics& diagnostics)
      : languages_(languages), where_(where), properties_(properties), diagnostics_(diagnostics) {}

  ExpressionPtr compile(std::string_view language, std::string_view text,
                        ExpressionError& error) override {
    return languages_.compile({std::string(language), {}, where_, nullptr}, text,
                              ExpressionUse::value, properties_, diagnostics_, error);
  }
  Result<std::string> load(std::string_view file) override {
    Diagnostics problems;
    std::string name = file.starts_with("classpath:") ? "resource:" : "resource:classpath:";
    if (auto text = read_resource(name.append(file), where_, problems)) return std::move(*text);
    return Error(ErrorKind::config, problems.items().front().what, problems.items().front().hint);
  }
  void uses_original_body() override {
    if (expr::allows_original_message(properties_)) return;
    diagnostics_.warning("E0207", where_,
                         "${originalBody} is null unless the original message is kept",
                         "set the property camel.main.allowUseOriginalMessage=true");
  }

 private:
  const Languages& languages_;
  const Location& where_;
  const PropertySource& properties_;
  Diagnostics& diagnostics_;
};

// Only a warning: a sender can set a header of such a name.
void warn_of_renamed_headers(std::string_view text, const Location& where, Diagnostics& out) {
  for (const auto& [theirs, ours] : kRenamedPrefixes) {
    const size_t at = text.find(theirs);
    if (at == std::string_view::npos) continue;
    std::string found(theirs);
    std::string name(ours);
    for (const unsigned char c : text.substr(at + theirs.size())) {
      if (std::isalpha(c) == 0 && c != '.') break;
      found += static_cast<char>(c);
      name += static_cast<char>(name.ends_with('.') ? small_letter(c) : c);
    }
    out.warning("E0207", where, "no connector sets the header " + found, "write " + name);
  }
}

// "$body" and "$header.id"
void warn_of_missing_braces(std::string_view text, const Location& where, Diagnostics& out) {
  if (text.contains("$init{")) return;
  for (size_t at = 0; (at = text.find('$', at)) != std::string_view::npos;) {
    const std::string_view rest = text.substr(++at);
    const std::string_view word =
        rest.substr(0, std::ranges::find_if_not(rest, expr::is_name_char) - rest.begin());
    const bool has_member = rest.substr(word.size()).starts_with('.');
    if (word == "body" ||
        (has_member && is_among(word, {"header", "headers", "variable", "exchangeProperty"})))
      return out.warning(
          code_of({Guess::literal_text, "missing-braces"}), out.inside(where, text, at - 1),
          "$" + std::string(word) + " is not filled in", "write it in braces, as in ${body}");
  }
}

// An option of the type list is written once for each of its values.
std::vector<OptionText> option_texts(const ExpressionSpec& written, const ConfigSpec& spec) {
  std::vector<OptionText> out;
  for (const auto& [name, value] : written.options) {
    const auto known = std::ranges::find(spec.options, name, &OptionSpec::name);
    const bool list = known != spec.options.end() && known->type == OptionType::list;
    if (!list || out.empty() || out.back().name != name) out.emplace_back();
    OptionText& option = out.back();
    option.name = name;
    option.where = written.where;
    option.is_list = list;
    (list ? option.values.emplace_back() : option.text) = value;
  }
  return out;
}

void report_warnings(ExpressionError& error, const Location& where, std::string_view text,
                     Diagnostics& out) {
  for (ExpressionError::Warning& one : std::exchange(error.warnings, {}))
    out.warning(std::move(one.code), out.inside(where, text, one.offset), std::move(one.what),
                std::move(one.hint));
}

// A registered expression that several routes share has no location of its own.
ExpressionPtr located(ExpressionPtr expression, const Location& where) {
  if (expression.use_count() == 1 && where.file)
    expression->written_as.where = std::make_shared<const Location>(where);
  return expression;
}

}  // namespace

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

bool Languages::has(std::string_view name) const {
  return name == "csimple" || name == "file" || std::ranges::count(names_, name) > 0;
}

std::string Languages::suggest(std::string_view wrong) const {
  std::string out = did_you_mean(wrong, names_);
  if (!out.empty()) return out;
  for (const std::string& name : names_) out += (out.empty() ? "known: " : ", ") + name;
  return out;
}

ConfigSpec Languages::spec(std::string_view name) const {
  const LanguageInfo* const info = plugin(name);
  return info ? info->spec() : builtin_language_spec(name);
}

ConfigSpec Languages::options(std::string_view name) const {
  ConfigSpec out = spec(name);
  std::erase_if(out.options, [&](const OptionSpec& option) { return option.name == out.scalar; });
  return out;
}

ExpressionPtr Languages::compile(const ExpressionSpec& written, std::string_view text,
                                 ExpressionUse use, const PropertySource& properties,
                                 Diagnostics& diagnostics, ExpressionError& error) const {
  const std::string& language = written.language;
  if (!has(language) && language != "exchange-property") {
    error = {"there is no expression language '" + language + "'", suggest(language)};
    return nullptr;
  }
  if (language == "simple") warn_of_missing_braces(text, written.where, diagnostics);
  if (language != "constant") warn_of_renamed_headers(text, written.where, diagnostics);
  const ConfigSpec known = options(language);
  const size_t before = diagnostics.items().size();
  const Config config = Config::validate(known, option_texts(written, known), written.where,
                                         properties, diagnostics, *this);
  for (size_t i = before; i < diagnostics.items().size(); ++i)
    if (diagnostics.items()[i].severity == Severity::error) return nullptr;
  if (const LanguageInfo* const info = plugin(language)) {
    SlowWays::compiling(written.where);
    ExpressionPtr out = info->compile(text, use, config, error);
    report_warnings(error, written.where, text, diagnostics);
    if (!out && error.what.empty()) error.what = "the text is no expression of " + language;
    if (out && watcher) watcher(language, text, out->reads());
    return located(std::move(out), written.where);
  }
  ExpressionOptions resolved;
  for (const OptionSpec& option : known.options) {
    if (!config.given(option.name)) continue;
    const bool flag = option.type == OptionType::boolean;
    resolved.emplace_back(
        option.name, flag ? Value(config.flag(option.name)).to_text() : config.text(option.name));
  }
  TableHost host(*this, written.where, properties, diagnostics);
  ExpressionPtr out = expr::compile_builtin(language, text, use, resolved, &host, error);
  report_warnings(error, written.where, text, diagnostics);
  if (out && watcher) watcher(language, text, out->reads());
  return located(std::move(out), written.where);
}

ExpressionPtr compile_simple(std::string_view text, const Languages& languages,
                             const Location& where, ExpressionError& error) {
  const NoProperties properties;
  Diagnostics ignored;  // only options of a language are reported there, and the text has none
  TableHost host(languages, where, properties, ignored);
  ExpressionPtr out = expr::compile_builtin("simple", text, ExpressionUse::value, {}, &host, error);
  if (out && languages.watcher) languages.watcher("simple", text, out->reads());
  return located(std::move(out), where);
}

}  // namespace drom
