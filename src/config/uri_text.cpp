#include "config/uri_text.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "config/placeholders.hpp"
#include "config/renewal.hpp"
#include "config/secret_signs.hpp"

namespace drom {
namespace {

bool is_name(char c) { return is_letter_or_digit(c, "_.-"); }

// The size of the {{...}} at `at`, including nested ones; 0 if there is none.
size_t placeholder_size(std::string_view text, size_t at) {
  if (!text.substr(at).starts_with("{{") || (at > 0 && text[at - 1] == '\\')) return 0;
  size_t depth = 0;
  for (size_t i = at; i + 1 < text.size(); ++i) {
    const std::string_view two = text.substr(i, 2);
    if (two != "{{" && two != "}}") continue;
    depth += two == "{{" ? 1 : -1;
    ++i;
    if (depth == 0) return i + 1 - at;
  }
  return text.size() - at;
}

// After the `?` or `&` at text[at - 1]: the size of `name=`, of a placeholder that is a whole
// option, or 0. The first `?` before either begins the options; SQL has other `?`.
size_t option_start(std::string_view text, size_t at) {
  const size_t begin = at;
  while (at < text.size()) {
    const size_t inner = placeholder_size(text, at);
    if (inner == 0 && !is_name(text[at])) break;
    at += std::max<size_t>(inner, 1);
  }
  if (at == begin) return 0;
  if (at < text.size() && text[at] == '=') return at + 1 - begin;
  const bool whole = placeholder_size(text, begin) == at - begin;
  return whole && (at == text.size() || text[at] == '&') ? at - begin : 0;
}

bool is_url(std::string_view text) {
  // lint: allow(plugin-name) the grammar of web addresses
  return text.starts_with("http:") || text.starts_with("https:") ||
         text.find(":http://") != kNone || text.find(":https://") != kNone;
}

// The beginning of the options: in a URL the first `?`, elsewhere the first before an option. After
// a leading placeholder such as {{url}}, which can contain options, an `&` also counts.
size_t options_begin(std::string_view text) {
  const bool url = is_url(text);
  const bool open = placeholder_size(text, 0) > 0;
  for (size_t at = 0; at < text.size();) {
    const size_t inner = placeholder_size(text, at);
    const bool separator = text[at] == '?' || (open && text[at] == '&');
    if (inner == 0 && separator && (url || option_start(text, at + 1) > 0)) return at;
    at += std::max<size_t>(inner, 1);
  }
  return text.size();
}

// The end of the value that starts at `at`: the next `&` outside of RAW(...), ${...} and {{...}}.
size_t value_end(std::string_view text, size_t at) {
  const std::string_view rest = text.substr(at);
  if (rest.starts_with("RAW(") || rest.starts_with("RAW{")) {
    const char close = rest[3] == '(' ? ')' : '}';
    for (size_t end = text.find(close, at); end != kNone; end = text.find(close, end + 1))
      if (end + 1 == text.size() || text[end + 1] == '&') return end + 1;
  }
  while (at < text.size() && text[at] != '&') {
    size_t size = placeholder_size(text, at);
    if (size == 0 && text.substr(at).starts_with("${"))
      size = std::min(expression_end(text, at), text.size()) - at;
    at += std::max<size_t>(size, 1);
  }
  return at;
}

// True if already URL text: group%2Fproject, orders?status=new. %41 does not count, because
// encoders never escape an A.
bool is_url_text(std::string_view value) {
  for (size_t at = value.find('?'); at != kNone; at = value.find('?', at + 1))
    if (option_start(value, at + 1) > 0) return true;
  for (size_t i = 0; i < value.size(); ++i) {
    if (is_name(value[i]) || value[i] == '/' || value[i] == '~') continue;
    const int byte = percent_byte(value, i);
    if (byte < 0 || is_name(static_cast<char>(byte))) return false;
    i += 2;
  }
  return true;
}

bool is_raw(std::string_view value) {
  return (value.starts_with("RAW(") && value.ends_with(')')) ||
         (value.starts_with("RAW{") && value.ends_with('}'));
}

class UriResolver {
 public:
  UriResolver(std::string_view text, const PropertySource& source, const Location& where,
              Diagnostics& diagnostics)
      : text_(text), source_(source), where_(where), diagnostics_(diagnostics) {}

  std::optional<std::string> run() {
    const size_t options = options_begin(text_);
    const bool set = head(text_.substr(0, options));
    if (!is_url(out_)) out_ = without_marks(std::move(out_), false);  // other paths are not decoded
    // The options of {{url}} go before these.
    const bool more = options < text_.size() && text_[options] == '&';
    separator_ = more && out_.find('?') != std::string::npos ? '&' : '?';
    for (size_t at = options; at < text_.size() && !failed_;) {
      const size_t name = option_start(text_, at + 1);
      const size_t end = value_end(text_, at + 1 + name);
      option(text_.substr(at + 1, name), text_.substr(at + 1 + name, end - at - 1 - name));
      at = end;
    }
    if (failed_ || !set) return std::nullopt;
    out_ = without_marks(std::move(out_), true);
    if (!origins_.empty()) Renewable::of(source_)->note_origins(out_, std::move(origins_));
    return std::move(out_);
  }

 private:
  enum class As : uint8_t { written, value, url_path };

  bool head(std::string_view head) {
    const size_t start = placeholder_size(head, 0);
    const bool set = fill(head.substr(0, start), As::written);
    const std::string whole = out_ + std::string(head.substr(start));
    // lint: allow(plugin-name) the grammar of web addresses
    const bool url = whole.find("http://") != kNone || whole.find("https://") != kNone;
    return fill(head.substr(start), url ? As::url_path : As::written) &&
           (set || start < head.size());
  }

  void option(std::string_view name, std::string_view value) {
    const size_t before = out_.size();
    out_ += separator_;
    const bool named = fill(name, As::written);
    const bool set = is_raw(value) ? raw(value) : fill(value, As::value);
    if (set && (named || !value.empty())) {
      separator_ = '&';
      if (is_raw(value)) value = value.substr(4, value.size() - 5);
      if (name.ends_with('=') && Renewable::of(source_) &&
          (reads_vault(value, source_) || value.find("?nested=false") != kNone))
        origins_.emplace_back(name.substr(0, name.size() - 1), value);
    } else {
      out_.resize(before);
    }
  }

  // RAW(...) ends at the first bracket before an `&`, and has no escapes. A value that holds such an
  // end, or needs an escape, is written without it.
  bool raw(std::string_view value) {
    const size_t begin = out_.size();
    if (!fill(value.substr(4, value.size() - 5), As::written)) return false;
    const std::string inner = out_.substr(begin);
    const char close = value.back();
    out_.resize(begin);
    if (inner.find(std::string(1, close) + "&") == kNone && inner.find(kSignMark) == kNone) {
      (out_ += value.substr(0, 4)) += inner + close;
    } else {
      out_ += percent_encode(without_marks(inner, false), "_.-");
    }
    return true;
  }

  // False: `text` is one placeholder, and that is unset.
  bool fill(std::string_view text, As as) {
    for (size_t at = 0; at < text.size() && !failed_;) {
      const size_t size = placeholder_size(text, at);
      if (size == 0) {
        const bool escaped =
            text.substr(at).starts_with("\\{{") || text.substr(at).starts_with("\\}}");
        if (!escaped) out_ += text[at];
        ++at;
        if (escaped) out_ += text[at++];
        continue;
      }
      const size_t problems = diagnostics_.items().size();
      std::optional<std::string> value =
          resolve_placeholders(text.substr(at, size), source_, where_, diagnostics_, Syntax::uri);
      failed_ = failed_ || diagnostics_.items().size() > problems;
      if (!value && size == text.size()) return false;
      if (value && size == text.size() && is_raw(*value))
        out_ += without_marks(*value, false);
      else if (value)
        add(*value, as);
      at += size;
    }
    return true;
  }

  void add(const std::string& value, As as) {
    if (as == As::value) {
      out_ += escape_option_value(value);
    } else if (as == As::url_path && !is_url_text(value)) {
      for (const char c : value)
        std::string_view("%#?").find(c) == kNone ? void(out_ += c) : append_percent(out_, c);
    } else {
      out_ += value;
    }
  }

  std::string_view text_;
  const PropertySource& source_;
  const Location& where_;
  Diagnostics& diagnostics_;
  std::string out_;
  Renewable::UriOrigins origins_;
  char separator_ = '?';
  bool failed_ = false;
};

constexpr std::string_view kBlanks = " \t\r\n";

std::string_view without_end(std::string_view text) {
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// Editors fold long URIs: `file:out?`, and each option on a separate line.
std::string one_line(std::string_view text) {
  text = without_end(text);
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  const auto next = [&](size_t at) { return text.find_first_not_of(kBlanks, at + 1); };
  size_t at = question_mark(text);
  // `? AND name=` is SQL, unless a new line begins there.
  const auto begins_options = [&] {
    if (next(at) == kNone) return false;
    if (is_url(text)) return true;
    if (option_start(text, next(at)) == 0) return false;
    const std::string_view between = text.substr(at + 1, next(at) - at - 1);
    // lint: allow(plugin-name) SQL text is not escaped as a URI is
    return between.empty() || between.find('\n') != kNone || !text.starts_with("sql:");
  };
  while (at != kNone && !begins_options()) at = question_mark(text, at + 1);
  if (at == kNone) return std::string(text);
  std::string out(without_end(text.substr(0, at)));
  while (at < text.size() && next(at) != kNone) {
    out += text[at];
    const size_t begin = next(at);
    at = value_end(text, begin + option_start(text, begin));
    out += without_end(text.substr(begin, at - begin));
  }
  return out;
}

}  // namespace

std::optional<std::string> resolve_uri(std::string_view text, const PropertySource& source,
                                       const Location& where, Diagnostics& diagnostics) {
  if (text.find_first_of(kBlanks) != kNone) {
    const std::string line = one_line(text);
    if (line != text) return resolve_uri(line, source, where, diagnostics);
  }
  if (text.find("{{") == kNone) return resolve_placeholders(text, source, where, diagnostics);
  return UriResolver(text, source, where, diagnostics).run();
}

std::string escape_option_value(std::string_view value) {
  std::string out;
  for (size_t at = 0; at < value.size();) {
    if (value.substr(at).starts_with("${")) {
      const size_t end = std::min(expression_end(value, at), value.size());
      out += value.substr(at, end - at);
      at = end;
      continue;
    }
    const char c = value[at++];
    std::string_view("%&#+").find(c) == kNone ? void(out += c) : append_percent(out, c);
  }
  return out;
}

bool is_web_address(std::string_view text) {
  // lint: allow(plugin-name) the grammar of web addresses
  if (text.starts_with("http:") || text.starts_with("https:")) return true;
  text.remove_prefix(std::min(text.find(':'), text.size() - 1) + 1);
  // lint: allow(plugin-name) the grammar of web addresses
  return text.starts_with("http://") || text.starts_with("https://");
}

std::string whole_url(std::string_view scheme, std::string_view url) {
  // lint: allow(plugin-name) the grammar of web addresses
  const bool whole = url.empty() || url.starts_with("http://") || url.starts_with("https://");
  return (whole ? std::string() : std::string(scheme) + "://") + std::string(url);
}

size_t question_mark(std::string_view text, size_t from) {
  for (size_t at = from; at < text.size(); ++at) {
    if (text[at] == '?') return at;
    const size_t end = text.substr(at).starts_with("${") ? expression_end(text, at) : kNone;
    if (end != kNone) at = end - 1;
  }
  return kNone;
}

size_t expression_end(std::string_view text, size_t begin) {
  int depth = 0;
  for (size_t i = begin; i < text.size(); ++i) {
    if (text[i] == '{') ++depth;
    if (text[i] == '}' && --depth == 0) return i + 1;
  }
  return kNone;
}

}  // namespace drom
