#include "config/known_secrets.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/unicode_escape.hpp"
#include "base/utf8.hpp"
#include "config/properties.hpp"
#include "config/secrets.hpp"
#include "config/uri_text.hpp"

namespace drom {
namespace {

// A shorter part of a secret occurs in other text by chance.
constexpr size_t kPieceMin = 4;
constexpr size_t kUrlPartMin = 8;
// A URL in the query of a URL, which an answer quotes in JSON.
constexpr int kEscapeLayersMax = 3;

uint32_t number_in(std::string_view digits, int base) {
  uint32_t out = 0;
  return to_number(digits, out, base) ? out : 0;
}

// These append what the escape at the start of `text` stands for, and return its size, or 0.
size_t read_percent(std::string_view text, std::string& out) {
  const int byte = percent_byte(text, 0);
  if (byte >= 0) out += static_cast<char>(byte);
  return byte >= 0 ? 3 : 0;
}

size_t read_form_escape(std::string_view text, std::string& out) {
  if (text[0] != '+') return read_percent(text, out);
  out += ' ';
  return 1;
}

size_t read_backslash(std::string_view text, std::string& out) {
  if (text.size() < 2 || text[0] != '\\') return 0;
  std::string_view rest = text;
  if (const std::optional<uint32_t> code = take_unicode_escape(rest)) {
    append_utf8(out, *code);
    return text.size() - rest.size();
  }
  const size_t letter = std::string_view("nrt").find(text[1]);
  out += letter == kNone ? text[1] : "\n\r\t"[letter];
  return 2;
}

size_t read_entity(std::string_view text, std::string& out) {
  const size_t end = text[0] == '&' ? text.substr(0, 10).find(';') : kNone;
  if (end == kNone) return 0;
  const std::string_view name = text.substr(1, end - 1);
  uint32_t code = 0;
  if (name.starts_with('#'))
    code = name.starts_with("#x") ? number_in(name.substr(2), 16) : number_in(name.substr(1), 10);
  for (const auto& [known, sign] :
       {std::pair("amp", '&'), {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}})
    if (name == known) code = static_cast<unsigned char>(sign);
  if (code != 0) append_utf8(out, code);
  return code != 0 ? end + 1 : 0;
}

using Spans = std::vector<std::pair<size_t, size_t>>;

// A text without one kind of escapes, each of which begins with one of `signs`.
struct Unescaped {
  std::string text;
  Spans ends = {{0, 0}};  // of the escapes: the offset in `text`, and that in the original

  Unescaped(std::string_view original, std::string_view signs,
            size_t (*read)(std::string_view, std::string&)) {
    for (size_t at = 0; at < original.size();) {
      const size_t sign =
          signs.size() == 1 ? original.find(signs[0], at) : original.find_first_of(signs, at);
      text += original.substr(at, sign - at);
      if (sign == kNone) break;
      const size_t size = read(original.substr(sign), text);
      at = sign + std::max<size_t>(size, 1);
      if (size == 0)
        text += original[sign];
      else
        ends.emplace_back(text.size(), at);
    }
  }
  size_t origin(size_t offset) const {
    const auto& [here, there] =
        *std::prev(std::ranges::upper_bound(ends, offset, {}, &Spans::value_type::first));
    return there + (offset - here);
  }
};

// An excerpt can end within a secret, and mask_secrets() can have taken only a part of it.
void find_form(std::string_view form, std::string_view text, Spans& out) {
  const std::string_view head = form.substr(0, kPieceMin);
  const std::string_view tail = form.substr(form.size() - head.size());
  const size_t scheme = is_web_address(form) ? form.find("//") + 2 : 0;  // all URLs begin alike
  for (size_t at = 0; (at = text.find(head, at)) != kNone; ++at) {
    const auto same =
        static_cast<size_t>(std::ranges::mismatch(form, text.substr(at)).in1 - form.begin());
    constexpr size_t kCutEscapeAndDots = 8;
    const std::string_view behind = text.substr(at + same, kCutEscapeAndDots);
    const bool cut =
        (same > scheme && behind.find("...") != kNone) || (scheme == 0 && behind.starts_with('*'));
    if (cut || same == form.size()) out.emplace_back(at, at + same);
  }
  for (size_t at = text.find('*'); (at = text.find(tail, at)) != kNone; ++at) {
    size_t begin = at, left = form.size() - tail.size();
    while (left > 0 && begin > 0 && text[begin - 1] == form[left - 1]) --left, --begin;
    if (begin > 0 && text[begin - 1] == '*') out.emplace_back(begin, at + tail.size());
  }
}

// NOLINTNEXTLINE(misc-no-recursion): `layers` bounds it
Spans find_forms(const std::set<std::string>& forms, std::string_view text, int layers) {
  Spans out;
  for (const std::string& form : forms) find_form(form, text, out);
  if (layers == 0) return out;
  const auto has_space = [](const std::string& form) { return form.find(' ') != kNone; };
  for (const auto& [sign, read] : {std::pair('%', &read_percent),
                                   {'+', &read_form_escape},
                                   {'\\', &read_backslash},
                                   {'&', &read_entity}}) {
    if (text.find(sign) == kNone || (sign == '+' && std::ranges::none_of(forms, has_space)))
      continue;
    const Unescaped plain(text, sign == '+' ? "%+" : std::string_view(&sign, 1), read);
    if (plain.ends.size() == 1) continue;
    for (const auto& [begin, end] : find_forms(forms, plain.text, layers - 1))
      out.emplace_back(plain.origin(begin), plain.origin(end));
  }
  return out;
}

// As in an excerpt of one line.
std::string in_one_line(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' '; }, ' ');
  return with_single_spaces(text, " ");
}

// OrderService2023v10 or report_20260305.csv. The small letters of a token seldom come four in a row.
bool is_readable_name(std::string_view segment) {
  constexpr size_t kWordMin = 4, kExtensionMax = 4;
  size_t capitals = 0, small = 0, in_words = 0, run = 0;
  for (const char c : segment) {
    run = c >= 'a' && c <= 'z' ? run + 1 : 0;
    capitals += c >= 'A' && c <= 'Z' ? 1 : 0;
    small += run > 0 ? 1 : 0;
    in_words += run == kWordMin ? kWordMin : run > kWordMin ? 1 : 0;
  }
  const bool of_file = run > 1 && run <= kExtensionMax && run < segment.size() &&
                       segment[segment.size() - run - 1] == '.';
  return of_file || (capitals > 0 && 3 * in_words >= 2 * (capitals + small));
}

}  // namespace

bool names_a_secret(std::string_view name) {
  const std::string folded = folded_setting(name);
  constexpr std::string_view kEndings[] = {"password", "passwd",   "passphrase", "pwd",
                                           "pw",       "token",    "secret",     "secretkey",
                                           "apikey",   "accesskey"};
  return std::ranges::any_of(kEndings, [&](std::string_view one) { return folded.ends_with(one); });
}

std::vector<std::string> path_tokens(std::string_view url) {
  std::vector<std::string> out;
  if (!is_web_address(url)) return out;
  url = url.substr(0, url.find_first_of("?#"));
  for (int before_path = 0; before_path < 3; ++before_path) take_field(url, '/');
  while (!url.empty()) {
    const std::string segment(take_field(url, '/'));
    const auto has = [&](char first, char last) {
      return std::ranges::any_of(segment, [&](char c) { return c >= first && c <= last; });
    };
    // Before the end, the long segments without capitals are mostly ids of tenants.
    const bool likely =
        (url.empty() || (has('A', 'Z') && has('a', 'z'))) && !is_readable_name(segment);
    if (likely && segment.find('{') == kNone && mask_path_token("//h/" + segment).ends_with('*'))
      out.push_back(segment);
  }
  return out;
}

void KnownSecrets::add(const std::string& secret) {
  if (!added_.insert(secret).second) return;
  const auto add_form = [&](const std::string& form, size_t size_min) {
    if (form.size() >= size_min) forms_.insert(form);
  };
  for (const std::string& form : {secret, percent_decode(secret), in_one_line(secret)})
    add_form(form, kPieceMin);
  // Base64 of a longer text, such as user:password, has one of three forms by the offset. The
  // letters at both ends depend on the neighbours.
  for (size_t offset = 0; offset < 3; ++offset) {
    const size_t begin = ((offset * 4) + 2) / 3, end = (offset + secret.size()) * 4 / 3;
    add_form(encode_base64(std::string(offset, ' ') + secret).substr(begin, end - begin),
             kUrlPartMin);
  }
  // An endpoint shows its URL without login, default port and query values.
  // lint: allow(plugin-name) the grammar of web addresses
  const size_t scheme = std::min(secret.find("http://"), secret.find("https://"));
  if (scheme == kNone) return;
  const std::string url = secret.substr(0, secret.find_first_of("?#\r\n"));
  add_form(url, kUrlPartMin);
  add_form(url.substr(std::min(url.find('/', scheme + 8), url.size())), kUrlPartMin);
}

std::string KnownSecrets::masked(std::string text) const {
  if (forms_.empty()) return text;
  for (const auto& [begin, end] : find_forms(forms_, text, kEscapeLayersMax))
    text.replace(begin, end - begin, end - begin, '*');
  return text;
}

}  // namespace drom
