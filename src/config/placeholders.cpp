#include "config/placeholders.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "config/placeholder_functions.hpp"
#include "config/secret_signs.hpp"
#include "drom/base/json.hpp"
#include "expr/doubts.hpp"

namespace drom {
namespace {

constexpr size_t kDepthMax = 20;
constexpr size_t kTextMax = size_t{1} << 20;
constexpr size_t kNestingMax = 64;
constexpr size_t kLookupsMax = 200'000;

// The end of the placeholder that starts with the `{{` at `at`: the matching `}}`.
size_t closing(std::string_view text, size_t at) {
  size_t depth = 0;
  for (size_t i = at; i + 1 < text.size(); ++i) {
    if (text[i] == '{' && text[i + 1] == '{') {
      ++depth;
      ++i;
    } else if (text[i] == '}' && text[i + 1] == '}') {
      if (--depth == 0) return i;
      ++i;
    }
  }
  return std::string_view::npos;
}

// The first `c` outside of nested placeholders.
size_t find_outside(std::string_view text, char c) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("{{")) {
      const size_t end = closing(text, i);
      if (end == std::string_view::npos) return end;
      i = end + 1;
    } else if (text[i] == c) {
      return i;
    }
  }
  return std::string_view::npos;
}

// The colon before the default. {{hashicorp:engine:name}} has one in its argument.
size_t default_sign(std::string_view function, std::string_view argument) {
  const size_t first = find_outside(argument, ':');
  if (function != "hashicorp" || first == std::string_view::npos) return first;
  const size_t second = find_outside(argument.substr(first + 1), ':');
  return second == std::string_view::npos ? second : first + 1 + second;
}

// `spell` gets each marked sign, and gives its replacement.
template <class Spell>
std::string replace_marks(std::string text, Spell spell) {
  for (size_t at = 0; (at = text.find(kSignMark, at)) != kNone; ++at)
    if (const auto sign = from_hex(text.substr(at + 1, 2)); sign && sign->size() == 1)
      text.replace(at, 3, spell(sign->front()));
  return text;
}

// Whether a person has written the name of this placeholder, rather than a generator of passwords.
bool is_written_name(const ValueOrigin& inner, const ValueOrigin& holder) {
  const auto only = [&](std::string_view signs) {
    return std::ranges::all_of(ascii_lower(inner.key), [&](char c) {
      return (c >= 'a' && c <= 'z') || signs.find(c) != kNone;
    });
  };
  return !inner.function.empty() || (inner.key.find('.') != kNone && only("._-0123456789")) ||
         (holder.function != "env" && !holder.may_be_secret() && only("_-"));
}

class Resolver {
 public:
  Resolver(std::string_view whole, const PropertySource& source, const Location& where,
           Diagnostics& diagnostics, Syntax syntax)
      : whole_(whole), source_(source), where_(where), diagnostics_(diagnostics), syntax_(syntax) {}

  // nullopt: failed, or an optional placeholder is unset.
  std::optional<std::string> resolve(std::string_view text) {
    std::string out;
    for (size_t at = 0; at < text.size();) {
      if (text.substr(at).starts_with("\\{{") || text.substr(at).starts_with("\\}}")) {
        out += text.substr(at + 1, 2);
        follow(text.substr(at + 1, 2));
        at += 3;
      } else if (text.substr(at).starts_with("{{")) {
        const size_t end = closing(text, at);
        if (end == std::string_view::npos && !open_.empty()) return refuse_value("E0210");
        if (end == std::string_view::npos)
          return fail(text, at, "'{{' is never closed",
                      "add the missing '}}', or write \\{{ for the signs themselves");
        if (++nesting_ > kNestingMax || ++lookups_ > kLookupsMax)
          return fail(text, at, "placeholders are nested too deeply, or are too many",
                      "give some of the properties a value of their own");
        std::optional<std::string> value = placeholder(text, at, text.substr(at + 2, end - at - 2));
        --nesting_;
        // An unset {{?name}} is empty inside other text, and no value at all when alone.
        const bool alone = at == 0 && end + 2 == text.size();
        if (failed_ || (!value && alone)) return std::nullopt;
        out += value.value_or("");
        at = end + 2;
      } else {
        follow(text.substr(at, 1));
        out += text[at++];
      }
      if (out.size() > kTextMax)
        return fail(text, 0, "placeholders make a text of more than 1 MiB",
                    "look for a property that holds itself");
    }
    return out;
  }

 private:
  // Follows the strings of a JSON text.
  void follow(std::string_view text) {
    if (syntax_ != Syntax::json) return;
    for (const char c : text) {
      if (c == '"' && !after_backslash_) in_string_ = !in_string_;
      after_backslash_ = c == '\\' && !after_backslash_;
    }
  }

  std::optional<std::string> resolve_as(Syntax syntax, std::string_view text) {
    const Syntax outer = std::exchange(syntax_, syntax);
    std::optional<std::string> out = resolve(text);
    syntax_ = outer;
    return out;
  }

  // The innermost value is at fault, and any part of it can be a password.
  std::nullopt_t refuse_value(std::string code) {
    const ValueOrigin& holder = open_.back();
    const std::string key(holder.key);
    const bool variable = holder.function == "env";
    const std::string prefix = holder.function.empty() ? "" : std::string(holder.function) + ":";
    failed_ = true;
    diagnostics_.error(std::move(code), where_,
                       std::string("the value of the ") +
                           (variable ? "environment variable '" : "property '") + key +
                           "' has a '{{' that begins no known placeholder",
                       "write {{" + prefix + key + "?nested=false}} to take the value as it is");
    return std::nullopt;
  }

  std::nullopt_t fail(std::string_view text, size_t offset, std::string what, std::string hint,
                      std::string code = "E0210", LoadCause cause = LoadCause::mistake) {
    failed_ = true;
    diagnostics_.error(std::move(code), locate(text, offset), std::move(what), std::move(hint),
                       cause);
    return std::nullopt;
  }
  // Only text from the file has a location; a property's value does not.
  Location locate(std::string_view text, size_t offset) const {
    const bool inside =
        text.data() >= whole_.data() && text.data() <= whole_.data() + whole_.size();
    if (!inside) return where_;
    return diagnostics_.inside(where_, whole_,
                               static_cast<size_t>(text.data() - whole_.data()) + offset);
  }

  // `inner` is the text between the braces at text[at].
  std::optional<std::string> placeholder(std::string_view text, size_t at, std::string_view inner) {
    const std::string written = "{{" + std::string(inner) + "}}";
    bool optional = false;
    bool negated = false;
    if (inner.starts_with("?")) {
      optional = true;
      inner.remove_prefix(1);
    } else if (inner.starts_with("!")) {
      negated = true;
      inner.remove_prefix(1);
    }
    bool nested = true;
    if (inner.ends_with("?nested=false")) {
      nested = false;
      inner.remove_suffix(std::string_view("?nested=false").size());
    } else if (inner.ends_with("?optional=true")) {
      optional = true;
      inner.remove_suffix(std::string_view("?optional=true").size());
    }
    size_t colon = find_outside(inner, ':');
    std::string_view function;
    if (colon != std::string_view::npos) {
      const std::string_view before = inner.substr(0, colon);
      // Camel's condition would otherwise be taken as the default of a property named `boolean`.
      if (before == "boolean" && inner.find_first_of(" $") != std::string_view::npos)
        return fail(text, at, "the placeholder function 'boolean' is not supported",
                    "write the condition in `precondition` of a route or a choice", "E0303",
                    LoadCause::unsupported);
      if (before == "env" || before == "sys" || is_placeholder_function(before)) {
        function = before;
        inner.remove_prefix(colon + 1);
        colon = default_sign(function, inner);
      }
    }
    std::optional<std::string> key = resolve_as(Syntax::none, inner.substr(0, colon));
    if (!key) return std::nullopt;
    const bool hidden = !open_.empty() && !is_written_name({function, *key}, open_.back());
    if (key->empty() && !open_.empty()) return refuse_value("E0210");
    if (key->empty())
      return fail(text, at, "the placeholder " + written + " has no name", "write {{name}}");

    // {{aws:name:default@version}}
    if (const size_t version = inner.find('@', colon);
        is_cloud_vault(function) && version != std::string_view::npos) {
      *key += inner.substr(version);
      inner = inner.substr(0, version);
    }
    const bool needed = !optional && colon == std::string_view::npos;
    const bool called = is_placeholder_function(function);
    std::optional<std::string> value =
        called ? call(text, at, function, *key, needed) : look_up(function, *key);
    if (value) value = inserted(text, at, {function, *key, nested}, std::move(*value));
    if (failed_) return std::nullopt;
    if (!value && colon != std::string_view::npos) value = resolve(inner.substr(colon + 1));
    if (!value) {
      if (optional || failed_) return std::nullopt;
      return hidden ? refuse_value("E0209") : undefined(text, at, function, *key);
    }
    if (!negated) return value;
    if (iequals(*value, "true")) return "false";
    if (iequals(*value, "false")) return "true";
    if (hidden) return refuse_value("E0210");
    return fail(
        text, at,
        "the property '" + *key + "' is neither true nor false, so " + written + " has no opposite",
        "write {{" + *key + "}}, or give the property true or false");
  }

  std::optional<std::string> call(std::string_view text, size_t at, std::string_view function,
                                  const std::string& key, bool needed) {
    const std::optional<Result<std::string>> result = source_.call(function, key);
    const std::string subject = "the " + std::string(function) + " entry '" + key + "'";
    if (!result)
      return fail(text, at, subject + " can only be read by routes",
                  "use {{key}} with application.properties or -D, or {{env:NAME}}", "E0303");
    if (result->ok()) return **result;
    const Error& error = result->error();
    if (error.kind == kValueAbsent && !needed) return std::nullopt;
    const bool absent = error.kind == kValueAbsent || error.kind == kProviderAbsent;
    return fail(text, at, subject + " has no value: " + error.what, error.hint,
                absent ? "E0209" : "E0210");
  }

  std::optional<std::string> look_up(std::string_view function, const std::string& key) const {
    return function == "env" ? source_.environment(key) : source_.property(key);
  }

  // What stands in the place of the placeholder. Outside of a JSON string a value is a fragment.
  std::optional<std::string> inserted(std::string_view text, size_t at, const ValueOrigin& origin,
                                      std::string value) {
    const bool quoted = syntax_ == Syntax::json && in_string_;
    const Syntax syntax = quoted ? Syntax::simple : syntax_;
    const bool nests = origin.nested && value.find("{{") != kNone &&
                       (!is_placeholder_function(origin.function) || origin.function == "bean");
    std::optional<std::string> out = std::move(value);
    if (nests)
      out = resolve_value(text, at, origin, *out, syntax);
    else if (syntax == Syntax::simple || syntax == Syntax::uri)
      out = with_marked_signs(std::move(*out), origin, syntax == Syntax::uri);
    else
      follow(*out);
    if (!out || !quoted) return out;
    const std::string string = to_json(Value(std::move(*out)));
    return string.substr(1, string.size() - 2);
  }

  // A property's value may hold placeholders; one that leads back to itself is an error.
  std::optional<std::string> resolve_value(std::string_view text, size_t at,
                                           const ValueOrigin& origin, const std::string& value,
                                           Syntax syntax) {
    if (std::ranges::count(open_, origin.key, &ValueOrigin::key) > 0 || open_.size() >= kDepthMax)
      return fail(text, at, "the property '" + std::string(origin.key) + "' leads back to itself",
                  "give one of the properties a value of its own");
    open_.push_back(origin);
    std::optional<std::string> out = resolve_as(syntax, value);
    open_.pop_back();
    return out;
  }

  std::nullopt_t undefined(std::string_view text, size_t at, std::string_view function,
                           const std::string& key) {
    if (function == "env")
      return fail(text, at, "the environment variable '" + key + "' is not set",
                  "set it, or write {{env:" + key + ":default}}", "E0209");
    if (key == "body" || expr::looks_like_path(key))
      return fail(
          text, at, "the property '" + key + "' is not defined",
          "{{...}} reads a property at the start; for a value of the message, write ${" + key + "}",
          "E0209");
    return fail(text, at, "the property '" + key + "' is not defined",
                "define it in application.properties or by -D " + key + "=..., or write {{" + key +
                    ":default}}",
                "E0209");
  }

  std::string_view whole_;
  const PropertySource& source_;
  const Location& where_;
  Diagnostics& diagnostics_;
  Syntax syntax_;
  bool in_string_ = false, after_backslash_ = false;
  std::vector<ValueOrigin> open_;  // of the values that are being resolved
  size_t nesting_ = 0;
  size_t lookups_ = 0;
  bool failed_ = false;
};

}  // namespace

std::optional<std::string> resolve_placeholders(std::string_view text, const PropertySource& source,
                                                const Location& where, Diagnostics& diagnostics) {
  return resolve_placeholders(text, source, where, diagnostics, Syntax::none);
}

Syntax syntax_of(std::string_view language) {
  if (language == "json") return Syntax::json;
  return language.ends_with("simple") ? Syntax::simple : Syntax::none;
}

std::string without_marks(std::string text, bool escaped) {
  return replace_marks(std::move(text), [&](char sign) {
    return escaped ? percent_encode({&sign, 1}, "") : std::string(1, sign);
  });
}

std::optional<std::string> resolve_placeholders(std::string_view text, const PropertySource& source,
                                                const Location& where, Diagnostics& diagnostics,
                                                Syntax syntax) {
  if (text.find("{{") == std::string_view::npos && text.find("\\}}") == std::string_view::npos)
    return std::string(text);
  std::optional<std::string> out = Resolver(text, source, where, diagnostics, syntax).resolve(text);
  if (!out || syntax == Syntax::none || syntax == Syntax::uri) return out;
  // `simple` has no escape for these signs, but a function can give them.
  return replace_marks(std::move(*out), [&](char sign) {
    return "${val(" + std::string(sign == '\\' && syntax == Syntax::json ? 2 : 1, sign) + ")}";
  });
}

std::optional<std::string> resolved_property(const PropertySource& source, std::string_view key) {
  // A key can come from a message, and must not call a function.
  if (key.find(':') != std::string_view::npos) return source.property(key);
  Diagnostics undefined;
  return resolve_placeholders("{{?" + std::string(key) + "}}", source, Location(), undefined);
}

}  // namespace drom
