#include <algorithm>
#include <set>

#include "config/first_mistakes.hpp"
#include "config/identifiers.hpp"
#include "config/option_value.hpp"
#include "config/placeholders.hpp"
#include "config/properties.hpp"
#include "config/renewal.hpp"
#include "config/resource.hpp"
#include "config/secrets.hpp"
#include "config/suggest.hpp"
#include "config/uri_text.hpp"
#include "drom/base/assert.hpp"
#include "drom/config/language.hpp"
#include "expr/date_pattern.hpp"
#include "expr/json_template.hpp"

namespace drom {
namespace {

// Maps an offset in the resolved text back to the written text. Exact outside placeholders.
size_t offset_as_written(std::string_view written, std::string_view resolved, size_t offset) {
  const auto [a, b] =
      std::mismatch(written.begin(), written.end(), resolved.begin(), resolved.end());
  const size_t same_start = static_cast<size_t>(a - written.begin());
  if (offset <= same_start) return offset;
  const size_t from_end = resolved.size() - std::min(offset, resolved.size());
  const auto [c, d] =
      std::mismatch(written.rbegin(), written.rend(), resolved.rbegin(), resolved.rend());
  const size_t same_end = static_cast<size_t>(c - written.rbegin());
  return from_end <= same_end ? written.size() - from_end : same_start;
}

// "#bean:name", "#name" and "name" all mean the bean `name`.
std::string bean_name(std::string_view text) {
  text = trimmed(text);
  if (text.starts_with("#bean:")) text.remove_prefix(6);
  if (text.starts_with("#")) text.remove_prefix(1);
  return std::string(text);
}

// Options whose value is the address of an endpoint.
bool is_uri(std::string_view name) {
  return name == "uri" || name == "deadLetterUri" || name == "httpUri";
}

// Text options in which a step looks for ${...}.
Syntax syntax_of_text(std::string_view name) {
  if (name == "message") return Syntax::simple;
  return name == "action" || name == "compensation" ? Syntax::uri : Syntax::none;
}

bool is_expression_type(OptionType type) {
  return type == OptionType::expression || type == OptionType::predicate;
}

}  // namespace

class ConfigBuilder {
 public:
  ConfigBuilder(const ConfigSpec& spec, const Location& where, const PropertySource& properties,
                Diagnostics& diagnostics, const Languages& languages)
      : spec_(spec), properties_(properties), diagnostics_(diagnostics), languages_(languages) {
    config_.where_ = where;
    for (const OptionSpec& option : spec.options) config_.entries_[option.name].type = option.type;
  }

  Config build(const std::vector<OptionText>& options) {
    for (const OptionText& written : options) take(written);
    for (const OptionSpec& option : spec_.options) {
      if (config_.entries_[option.name].present || written_.contains(option.name)) continue;
      if (option.required) {
        missing(option);
      } else if (!option.fallback.empty()) {
        use_default(option, option.fallback);
      }
    }
    return std::move(config_);
  }

 private:
  using Entry = Config::Entry;

  void take(const OptionText& written) {
    if (written.reported) {
      written_.insert(written.name);
      return;
    }
    const OptionSpec* const option = find(written.name);
    if (!option) {
      const OptionSpec* const meant = find_by_other_spelling(written.name);
      if (!meant) return unknown(written);
      OptionText modern = written;
      modern.name = meant->name;
      return take(modern);
    }
    if (!written_.insert(written.name).second) {
      const Location first = config_.entries_[written.name].where;
      report("E0206", written, "option '" + written.name + "' of " + spec_.name + " is given twice",
             first.line > 0 ? "the first is at " + first.text() : "");
      return;
    }
    Entry& entry = config_.entries_[written.name];
    entry.where = written.where;
    entry.data = written.data;
    if (!written.data) check_dates(written);
    const size_t before = diagnostics_.items().size();
    entry.given = read(*option, written, entry);
    entry.present = entry.given;
    if (entry.given && written.is_expression && written.expression.language == "simple")
      check_json(written.expression);
    if (entry.given && written.is_expression && !written.data &&
        option->type == OptionType::expression)
      check_value_expression(written.expression, diagnostics_);
    if (entry.given && !written.data && option->type == OptionType::expression)
      prepare_guesses(written, entry);
    if (entry.given && written.is_expression && option->type == OptionType::predicate)
      check_compared_secret(written.expression, diagnostics_);
    // An unset {{?optional}} counts as not given, so the default applies.
    if (!entry.given && diagnostics_.items().size() == before) written_.erase(written.name);
  }

  void prepare_guesses(const OptionText& written, Entry& entry) {
    const std::string& name = written.name;
    const char* const noun = identifier_named(name);
    if (!noun) return check_unevaluated(written.expression, diagnostics_);
    // An endpoint goes on without a value. A step knows whether it does.
    entry.expression = spec_.consumes || spec_.produces
                           ? expecting_value(std::move(entry.expression), entry.text, noun)
                           : identifying(std::move(entry.expression), noun);
    const bool unique = name.starts_with("idempoten") || name == "messageId" || name == "eventId";
    if (!name.ends_with("Name"))
      check_constant_key(written, unique ? KeyUse::deduplicates : KeyUse::groups, diagnostics_);
  }

  void check_dates(const OptionText& written) {
    const bool expression = written.is_expression;
    const std::string& text = expression ? written.expression.text : written.text;
    const size_t year = expr::find_week_year(text);
    if (year == std::string::npos) return;
    const Location where =
        diagnostics_.inside(expression ? written.expression.where : written.where, text, year);
    // Warn once: an endpoint's option also appears in its step's URI.
    for (const Diagnostic& item : diagnostics_.items())
      if (item.code == "E0214" && item.where.text() == where.text()) return;
    diagnostics_.warning("E0214", where,
                         "YYYY is the year of the week: in the last days of "
                         "December it is the next one",
                         "write yyyy");
  }

  void check_json(const ExpressionSpec& written) {
    const size_t glued = expr::find_glued_json(written.text);
    if (glued == std::string::npos) return;
    diagnostics_.warning("E0216", diagnostics_.inside(written.where, written.text, glued),
                         "a quote in this value breaks the JSON, or adds fields to it",
                         "write `json:` with the fields below it: values are escaped then");
  }

  const OptionSpec* find(std::string_view name) const {
    for (const OptionSpec& option : spec_.options)
      if (option.name == name) return &option;
    return nullptr;
  }

  // Options of endpoints have Camel's other spellings: show-all, showall.
  const OptionSpec* find_by_other_spelling(std::string_view name) const {
    if (!spec_.consumes && !spec_.produces) return nullptr;
    for (const OptionSpec& option : spec_.options)
      if (same_option(option.name, name)) return &option;
    return nullptr;
  }

  // False: reported, or an optional placeholder is unset.
  bool read(const OptionSpec& option, const OptionText& written, Entry& entry) {
    if (is_expression_type(option.type)) return read_expression(option, written, entry);
    if (written.is_expression) {
      report("E0203", written,
             "'" + option.name + "' of " + spec_.name + " takes " +
                 std::string(type_phrase(option.type)) + ", not an expression",
             "write the value itself");
      return false;
    }
    if (written.is_list && option.type != OptionType::list) {
      report("E0203", written,
             "'" + option.name + "' of " + spec_.name + " takes one value, not a list", "");
      return false;
    }
    if (written.is_list) return read_list(option, written, entry);
    const size_t before = diagnostics_.items().size();
    const bool uri = is_uri(option.name) && !written.data;
    std::optional<std::string> text =
        uri ? resolve_uri(written.text, properties_, written.where, diagnostics_)
            : resolved(written);
    if (!text) {
      if (option.required && diagnostics_.items().size() == before)
        report("E0202", written,
               spec_.name + " needs '" + option.name + "', and its placeholder is not set",
               "define the property, or give it a default");
      return false;
    }
    if (option.required && trimmed(*text).empty()) {
      report("E0202", written, "'" + option.name + "' of " + spec_.name + " is empty", option.doc);
      return false;
    }
    if (const Renewable* const known = Renewable::of(properties_);
        known && option.secret && !written.data)
      known->note_secret_option(*text);
    // For origin_of(). A text has no other use for the list.
    if (option.type == OptionType::text && !written.data && reads_vault(written.text, properties_))
      entry.list = {written.text};
    return convert(option, written, std::move(*text), entry);
  }

  bool read_list(const OptionSpec& option, const OptionText& written, Entry& entry) {
    for (const std::string& item : written.values) {
      std::optional<std::string> text = resolve(item, written.where);
      if (text) entry.list.push_back(std::move(*text));
    }
    if (!option.required || !entry.list.empty()) return true;
    report("E0202", written, "'" + option.name + "' of " + spec_.name + " is empty", option.doc);
    return false;
  }

  bool convert(const OptionSpec& option, const OptionText& written, std::string text,
               Entry& entry) {
    switch (option.type) {
      case OptionType::text: break;
      case OptionType::reference: text = bean_name(text); break;
      case OptionType::integer: return whole(option, written, text, parse_integer(text), entry);
      case OptionType::size: return whole(option, written, text, parse_size(text), entry);
      case OptionType::duration:
        return whole(option, written, text, parse_milliseconds(text, option), entry);
      case OptionType::number: {
        const std::optional<double> number = parse_number(text);
        if (!number) return wrong_type("E0203", option, written, text);
        entry.number = *number;
        break;
      }
      case OptionType::boolean: {
        const std::optional<bool> flag = parse_boolean(text);
        if (!flag) return wrong_type("E0203", option, written, text);
        entry.flag = *flag;
        break;
      }
      case OptionType::enumeration: {
        const std::string* const value = find_enum_value(option, text);
        if (!value) return wrong_value(option, written, text);
        text = *value;
        break;
      }
      case OptionType::list: entry.list = split_list(text); break;
      case OptionType::expression:
      case OptionType::predicate: DROM_ASSERT(false); break;
    }
    entry.text = std::move(text);
    return true;
  }

  bool whole(const OptionSpec& option, const OptionText& written, const std::string& text,
             std::optional<int64_t> number, Entry& entry) {
    if (!number) return wrong_type("E0203", option, written, text);
    const bool below = *number < option.minimum;
    if (below || *number > option.maximum) {
      const int64_t limit = below ? option.minimum : option.maximum;
      report("E0204", written,
             "'" + option.name + "' of " + spec_.name + " must be at " +
                 (below ? "least " : "most ") + show_number(option.type, limit) +
                 shown_wrong(option, written, text),
             "");
      return false;
    }
    entry.integer = *number;
    entry.number = static_cast<double>(*number);
    entry.text = text;
    return true;
  }

  bool read_expression(const OptionSpec& option, const OptionText& written, Entry& entry) {
    ExpressionSpec spec = written.expression;
    if (written.is_list) {
      report("E0203", written,
             "'" + option.name + "' of " + spec_.name + " must be " +
                 std::string(type_phrase(option.type)) + ", not a list",
             std::string(type_hint(option.type)));
      return false;
    }
    // A bare text is simple: `handled: true`, `key=${header.id}`.
    if (!written.is_expression)
      spec = {written.data ? "constant" : "simple", written.text, written.where, nullptr};
    if (spec.native) {
      entry.expression = spec.native;
      return true;
    }
    const size_t before = diagnostics_.items().size();
    std::optional<std::string> text =
        written.data ? spec.text
                     : resolve_placeholders(spec.text, properties_, spec.where, diagnostics_,
                                            syntax_of(spec.language));
    // An unset {{?name}} that must have a value is null, as in Camel.
    if (!text && option.required && diagnostics_.items().size() == before) {
      if (spec.language != "simple")
        std::erase_if(spec.options, [](const auto& other) { return other.first != "resultType"; });
      spec.language = "simple";
      text = "${null}";
    }
    if (text && !written.data) text = read_resource(std::move(*text), spec.where, diagnostics_);
    if (text) entry.expression = compile(option, spec, *text);
    entry.text = std::move(text).value_or("");
    return entry.expression != nullptr;
  }

  ExpressionPtr compile(const OptionSpec& option, const ExpressionSpec& spec,
                        const std::string& text) {
    const ExpressionUse use =
        option.type == OptionType::predicate ? ExpressionUse::predicate : ExpressionUse::value;
    ExpressionError error;
    ExpressionPtr out = languages_.compile(spec, text, use, properties_, diagnostics_, error);
    if (out || error.what.empty()) return out;
    const bool elsewhere = spec.text.starts_with("resource:");
    if (elsewhere) error.what = spec.text + ": " + error.what;
    const size_t offset = elsewhere ? 0 : offset_as_written(spec.text, text, error.offset);
    // A stand-in can replace the step that has such an expression.
    if (error.cause == LoadCause::unsupported) error.cause = LoadCause::replaceable;
    diagnostics_.add({Severity::error, "E0207", diagnostics_.inside(spec.where, spec.text, offset),
                      std::move(error.what), std::move(error.hint), option.secret, error.cause});
    return nullptr;
  }

  std::optional<std::string> resolved(const OptionText& written) {
    if (written.data) return written.text;
    const Syntax syntax =
        spec_.consumes || spec_.produces ? Syntax::none : syntax_of_text(written.name);
    auto out = resolve_placeholders(written.text, properties_, written.where, diagnostics_, syntax);
    return out && syntax == Syntax::uri ? without_marks(std::move(*out), true) : out;
  }
  std::optional<std::string> resolve(std::string_view text, const Location& where) {
    return resolve_placeholders(text, properties_, where, diagnostics_);
  }

  void use_default(const OptionSpec& option, std::string_view value) {
    OptionText written;
    written.name = option.name;
    written.where = config_.where_;
    if (is_expression_type(option.type)) {
      written.is_expression = true;
      written.expression = {"constant", std::string(value), config_.where_, nullptr};
    }
    written.text = value;
    Entry& entry = config_.entries_[option.name];
    entry.present = read(option, written, entry);
    DROM_ASSERT(entry.present);  // the spec's default is invalid for its type
  }

  void missing(const OptionSpec& option) {
    std::string hint = option.doc;
    if (is_expression_type(option.type))
      hint += " Write the language first, such as `simple: \"${body}\"`.";
    if (!option.example.empty()) hint += " Example: " + option.name + ": " + option.example;
    diagnostics_.error("E0202", config_.where_, spec_.name + " needs '" + option.name + "'",
                       std::move(hint));
  }

  bool is_free(std::string_view name) const {
    return spec_.free_parameters ||
           std::ranges::any_of(spec_.free_prefixes, [&](const std::string& prefix) {
             return name.size() > prefix.size() && iequals(name.substr(0, prefix.size()), prefix);
           });
  }

  void unknown(const OptionText& written) {
    if (is_unset(written, properties_)) return;
    for (const ForeignOption& foreign : spec_.foreign) {
      const bool meant = foreign.name.ends_with('.') ? written.name.starts_with(foreign.name)
                                                     : written.name == foreign.name;
      if (!meant) continue;
      diagnostics_.error(
          "E0201", place_of_name(written),
          "the option '" + written.name + "' of Camel's " + spec_.name + " is not supported",
          foreign.instead, LoadCause::unsupported);
      return;
    }
    if (is_free(written.name)) {
      warn_of_typo(written);
      std::optional<std::string> text = resolved(written);
      if (text) config_.extra_.emplace_back(written.name, std::move(*text));
      return;
    }
    std::vector<std::string> names;
    for (const OptionSpec& option : spec_.options) names.push_back(option.name);
    std::string hint = hint_for_option(spec_.name, written.name);
    if (hint.empty())
      hint = names.empty() ? spec_.name + " has no options" : did_you_mean(written.name, names);
    diagnostics_.error("E0201", place_of_name(written),
                       "unknown option '" + written.name + "' for " + spec_.name, std::move(hint));
  }

  // With free parameters, a misspelt option would be accepted and silently have no effect.
  void warn_of_typo(const OptionText& written) {
    constexpr size_t kTelling = 8;  // shorter names are near to each other by chance
    if (!spec_.free_parameters || written.name.size() < kTelling) return;
    std::vector<std::string> names;
    for (const OptionSpec& option : spec_.options) names.push_back(option.name);
    if (near_candidate(written.name, names))
      diagnostics_.warning(
          "E0215", place_of_name(written),
          "'" + written.name + "' is no option of " + spec_.name + ": it is sent as a parameter",
          did_you_mean(written.name, names));
  }

  bool wrong_type(std::string code, const OptionSpec& option, const OptionText& written,
                  const std::string& text) {
    report(std::move(code), written,
           "'" + option.name + "' of " + spec_.name + " must be " +
               std::string(type_phrase(option.type)) + shown_wrong(option, written, text),
           std::string(type_hint(option.type)));
    return false;
  }

  bool wrong_value(const OptionSpec& option, const OptionText& written, const std::string& text) {
    std::string all;
    for (const std::string& value : option.values) all += (all.empty() ? "" : ", ") + value;
    const bool near = !option.secret && near_candidate(text, option.values);
    report("E0205", written,
           "'" + option.name + "' of " + spec_.name + " must be one of " + all +
               shown_wrong(option, written, text),
           near ? did_you_mean(text, option.values) : "");
    return false;
  }

  // Points into the URI if the option is in its query.
  Location place_of(const OptionText& written) const {
    return diagnostics_.inside(written.where, written.name + "=" + written.text,
                               written.name.size() + 1);
  }
  Location place_of_name(const OptionText& written) const {
    if (written.name_where.line > 0) return written.name_where;
    return diagnostics_.inside(written.where, written.name + "=", 0);
  }

  // ", not 'text'", unless the value is a secret, or may come from one.
  std::string shown_wrong(const OptionSpec& option, const OptionText& written,
                          const std::string& text) const {
    if (option.secret) return "";
    if (written.text == text) return ", not " + in_quotes(text);
    if (is_secret_name(written.text))
      return ", not what " + in_quotes(written.text) + " stands for";
    return ", not " + in_quotes(text) + " (from " + in_quotes(written.text) + ")";
  }

  void report(std::string code, const OptionText& written, std::string what, std::string hint) {
    const OptionSpec* const option = find(written.name);
    diagnostics_.add({Severity::error, std::move(code), place_of(written), std::move(what),
                      std::move(hint), option && option->secret});
  }

  const ConfigSpec& spec_;
  const PropertySource& properties_;
  Diagnostics& diagnostics_;
  const Languages& languages_;
  Config config_;
  std::set<std::string, std::less<>> written_;
};

Config Config::validate(const ConfigSpec& spec, const std::vector<OptionText>& options,
                        const Location& where, const PropertySource& properties,
                        Diagnostics& diagnostics) {
  return validate(spec, options, where, properties, diagnostics, Languages::builtin());
}

Config Config::validate(const ConfigSpec& spec, const std::vector<OptionText>& options,
                        const Location& where, const PropertySource& properties,
                        Diagnostics& diagnostics, const Languages& languages) {
  return ConfigBuilder(spec, where, properties, diagnostics, languages).build(options);
}

}  // namespace drom
