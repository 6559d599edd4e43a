#include "eip/send/uri_template.hpp"

#include <algorithm>
#include <array>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/placeholders.hpp"
#include "config/secrets.hpp"
#include "config/uri_text.hpp"
#include "expr/doubts.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// These characters in a host name would redirect the request. A port must be in the template, or be
// a separate value after the ':'.
constexpr const char* kNotInHosts = "/?#%@\\:";

// Those of engine/common_options.cpp that a URL can have.
constexpr std::array kOptionsOfAll = {"exchangePattern", "resilience", "lazyStartProducer"};

void append_escaped(std::string& out, std::string_view value, std::string_view separators) {
  if (std::ranges::all_of(separators, [&](char c) { return !value.contains(c); })) {
    out += value;
    return;
  }
  for (const char c : value) {
    if (!separators.contains(c))
      out += c;
    else
      append_percent(out, c);
  }
}

// How many segments of the path are "..".
size_t upward_segments(std::string_view uri) {
  if (!uri.contains("..")) return 0;
  uri = uri.substr(0, uri.find('?'));
  uri.remove_prefix(scheme_of(uri).size());
  size_t count = 0;
  while (!uri.empty()) {
    const size_t end = std::min(uri.find_first_of("/\\:"), uri.size());
    if (uri.substr(0, end) == "..") ++count;
    uri.remove_prefix(std::min(end + 1, uri.size()));
  }
  return count;
}

// The option that is written after `scheme:`.
std::string path_option(std::string_view scheme, BuildContext& context) {
  const ComponentInfo* const component = context.registry().component(scheme);
  if (!component) return {};
  for (const OptionSpec& option : component->spec().options)
    if (option.path) return option.name;
  return {};
}

// Without a written scheme, the name decides.
bool is_secret_option(std::string_view scheme, std::string_view name, BuildContext& context) {
  const ComponentInfo* const component = context.registry().component(scheme);
  if (!component) return is_secret_name(name);
  return std::ranges::any_of(component->spec().options, [&](const OptionSpec& option) {
    return option.secret && same_option(option.name, name);
  });
}

// The URI and its parameters as one text. `uri: seda` with the parameter `name` is seda:NAME, so
// that a value in it is guarded as one in a path.
std::string whole_uri(std::string_view uri, const std::vector<OptionText>& parameters,
                      BuildContext& context) {
  std::string out(uri);
  const std::string scheme(uri.substr(0, uri.find(':')));
  const bool pathless = uri.size() <= scheme.size() + 1;
  const std::string path = pathless ? path_option(scheme, context) : std::string();
  std::string options;
  for (const OptionText& parameter : parameters) {
    const auto value = resolve_placeholders(parameter.text, context.properties(), parameter.where,
                                            context.diagnostics(), Syntax::uri);
    if (!value) continue;
    if (!path.empty() && same_option(parameter.name, path)) {
      const bool chosen = value->starts_with("${");  // by the message, which needs allowedSchemes
      out = path != "httpUri" ? scheme + ":" + *value : chosen ? *value : whole_url(scheme, *value);
      out = without_marks(std::move(out), path == "httpUri");
    } else {
      options += '&' + parameter.name + '=' + without_marks(escape_option_value(*value), true);
    }
  }
  if (!options.empty() && question_mark(out) == kNone) options[0] = '?';
  return out + options;
}

}  // namespace

std::string_view UriTemplate::separators(Place place) {
  switch (place) {
    // A whole URI with its options: allowedSchemes is its guard.
    case Place::start:
    case Place::url: return "";
    case Place::path: return "?";
    case Place::host: return "";
    // The path is sent as written, so the server decodes the original value. Slashes are allowed;
    // only ".." segments are not.
    case Place::url_path: return "?#%";
    // The URI parser decodes query values, so they arrive unchanged. Escaping brackets keeps
    // RAW(...) and ${...} from being interpreted.
    case Place::query: return "%&#+(){}";
  }
  return "";
}

bool UriTemplate::fills_option(std::string_view name) const {
  return std::ranges::any_of(filled_, [&](const auto& one) { return same_option(one, name); });
}

// The name of the option whose value begins behind `before`.
std::string_view UriTemplate::option_of(std::string_view before) {
  before.remove_prefix(before.find_last_of("?&") + 1);
  return before.substr(0, before.find('='));
}

// `before` is the template up to the value.
UriTemplate::Place UriTemplate::place_of(std::string_view before) {
  if (before.empty()) return Place::start;
  if (before.contains('?')) return Place::query;
  const auto is_url = [](std::string_view uri) {
    return iequals(scheme_of(uri), "http") || iequals(scheme_of(uri), "https");
  };
  std::string_view rest = before;
  if (!is_url(rest)) rest.remove_prefix(scheme_of(rest).size() + 1);  // webhook:https://...
  if (!is_url(rest)) return Place::path;
  rest.remove_prefix(scheme_of(rest).size() + 1);
  while (rest.starts_with('/')) rest.remove_prefix(1);
  return !rest.contains('/') ? Place::host : Place::url_path;
}

std::string_view scheme_of(std::string_view uri) {
  const size_t colon = uri.find(':');
  return colon == std::string_view::npos ? std::string_view() : uri.substr(0, colon);
}

std::optional<UriTemplate> UriTemplate::compile(std::string_view uri,
                                                const std::vector<OptionText>& parameters,
                                                const Location& where, BuildContext& context) {
  const std::string text = whole_uri(uri, parameters, context);
  UriTemplate out;
  std::string before;  // with "x" for each value
  for (size_t at = 0; at < text.size();) {
    size_t begin = text.find("${", at);
    if (begin == std::string::npos) begin = text.size();
    std::string literal = text.substr(at, begin - at);
    const bool in_address = !before.contains('?');
    before += literal;
    if (in_address) {
      const size_t question = std::min(literal.find('?'), literal.size());
      out.text_ += literal.substr(0, question);
      if (question > 0) out.pieces_.push_back({literal.substr(0, question), nullptr});
      if (!literal.erase(0, question).empty()) out.first_option_ = out.pieces_.size();
    }
    if (!literal.empty()) out.pieces_.push_back({std::move(literal), nullptr});
    if (begin == text.size()) break;
    const size_t end = expression_end(text, begin);
    if (end == std::string::npos) {
      context.diagnostics().error("E0501", where, "'${' is never closed", "add the missing '}'");
      return std::nullopt;
    }
    Piece piece;
    piece.expression =
        compile_template(std::string_view(text).substr(begin, end - begin), where, context);
    if (!piece.expression) return std::nullopt;
    piece.place = place_of(before);
    piece.literal = text.substr(begin, end - begin);
    if (before.size() == scheme_of(before).size() + 1 &&
        path_option(scheme_of(before), context) == "url")
      piece.place = Place::url;
    if (piece.place == Place::query &&
        is_secret_option(scheme_of(before), option_of(before), context))
      piece.secret_option = option_of(before);
    if (!before.contains('?')) out.text_ += text.substr(begin, end - begin);
    out.fills_path_ = out.fills_path_ || piece.place != Place::query;
    if (piece.place == Place::query) out.filled_.emplace_back(option_of(before));
    before += 'x';
    out.pieces_.push_back(std::move(piece));
    at = end;
  }
  if (!out.pieces_.empty() && !out.pieces_.front().expression)
    out.scheme_ = scheme_of(out.pieces_.front().literal);
  out.dots_ = upward_segments(before);
  return out;
}

bool UriTemplate::chooses_server() const {
  return std::ranges::any_of(pieces_, [this](const Piece& piece) {
    // In a URL an option names no server, and neither does the path.
    return piece.expression && piece.place != Place::url_path &&
           (piece.place != Place::query || !is_web_address(text_));
  });
}

void UriTemplate::allow(const ComponentInfo& component) {
  url_options_.insert(url_options_.end(), kOptionsOfAll.begin(), kOptionsOfAll.end());
  const ConfigSpec spec = component.spec();
  for (const OptionSpec& option : spec.options) url_options_.push_back(option.name);
  for (const ForeignOption& option : spec.foreign) url_options_.push_back(option.name);
}

// Options are decoded and encoded again, which would break the signature of a signed URL.
bool UriTemplate::keeps_query(std::string_view url) const {
  if (url_options_.empty() || !is_web_address(url) || url.find("&amp;") != kNone) return false;
  take_field(url, '?');
  if (url.find_first_of("%+") == kNone || url.find("=RAW") != kNone) return false;
  while (!url.empty()) {
    std::string_view parameter = take_field(url, '&');
    const std::string_view name = take_field(parameter, '=');
    if (std::ranges::any_of(url_options_, [&](const auto& one) { return same_option(one, name); }))
      return false;
  }
  return true;
}

// Only a whole URI without written options can bring its own. The query of any other URL is sent
// as it is.
std::string UriTemplate::join(std::string address, std::string_view options) const {
  const bool whole = scheme_.empty() && options.empty() && !keeps_query(address);
  const bool url = !whole && is_web_address(address);
  if (url && !pieces_.empty() &&
      (scheme_.empty() || pieces_[std::min<size_t>(1, pieces_.size() - 1)].place == Place::url))
    address.resize(std::min(address.find('#'), address.size()));
  const size_t question = address.find('?');
  if (whole || question == std::string::npos) return std::move(address.append(options));
  if (url) {
    const std::string query = address.substr(question + 1);
    address.resize(question + 1);
    address.append(kOwnQuery).append("=");
    append_escaped(address, query, separators(Place::query));
  }
  return options.empty() ? address : address.append("&").append(options.substr(1));
}

// `before` is the address or the query up to the value.
Result<void> UriTemplate::report_odd_value(const Piece& piece, const Value& value,
                                           std::string_view before, const EvalScope& scope) {
  if (piece.place == Place::start || piece.place == Place::url) return {};  // it is refused
  const bool in_query = piece.place == Place::query;
  if (value.is_list() || value.is_object()) {
    if (in_query) return {};
    return guessed(
        scope, Guess::mixed_kinds,
        piece.literal + " is " + kind_phrase(value) + ", which goes into the URI as JSON",
        "take one element or field of it", piece.expression.get());
  }
  // A proxy appends a whole path or query, which can be empty.
  const bool meant = value.is_null()
                         ? before.ends_with('?') || before.ends_with('&')
                         : in_query || piece.place == Place::host ||
                               expr::has_default(piece.literal) || piece.literal.ends_with("Path}");
  if (meant) return {};
  const expr::Doubt doubt = expr::missing_part(piece.literal, "the URI");
  return guessed(scope, doubt.rule, doubt.what, doubt.cure, piece.expression.get());
}

Result<std::string> UriTemplate::fill(const Exchange& exchange, const EvalScope& scope,
                                      Notes* notes) const {
  constexpr size_t kUsualBytes = 120;
  std::string address, options;
  address.reserve(kUsualBytes);
  bool upward = false;
  for (size_t i = 0; i < pieces_.size(); ++i) {
    const Piece& piece = pieces_[i];
    std::string& out = i < first_option_ ? address : options;
    if (!piece.expression) {
      out += piece.literal;
      continue;
    }
    Result<Value> value = piece.expression->evaluate(exchange, scope);
    if (!value) return std::move(value.error());
    const std::string text = value->to_text();
    if (text.empty() || value->is_list() || value->is_object())
      if (Result<void> told = report_odd_value(piece, *value, out, scope); !told)
        return std::move(told.error());
    if (piece.place == Place::host && text.find_first_of(kNotInHosts) != std::string::npos)
      return Error(ErrorKind::rejected, "a value in the host of a URL would end it",
                   "write the ':' or '/' after the host in the route, before the value");
    const bool slashes = piece.place == Place::url_path && text.contains('/');
    if (notes && !piece.secret_option.empty())
      notes->secrets.push_back({piece.secret_option, piece.literal, text});
    // Some servers decode a path before they resolve it.
    upward = upward || (slashes && ("/" + text + "/").contains("/../") && escapes_slashes_);
    append_escaped(out, text, slashes && escapes_slashes_ ? "?#%/" : separators(piece.place));
  }
  if (upward || upward_segments(address) > dots_)
    return Error(ErrorKind::rejected, "a value in the URI of toD leads upward by '..'",
                 "let the message fill in a name, not a path");
  return join(std::move(address), options);
}

}  // namespace drom
