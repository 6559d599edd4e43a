// The keywords about the content of a text. A format has a pattern, and a function for what a pattern
// cannot say.
#include <arpa/inet.h>

#include "base/base64.hpp"
#include "codec/json_schema/compiler.hpp"
#include "drom/base/json.hpp"

namespace drom::json_schema {
namespace {

struct Format {
  std::string pattern;
  bool (*also)(const std::string&) = nullptr;
};

// A leap second ends a day in UTC.
bool is_on_clock(const std::string& time) {
  const auto minutes = [&](size_t at) {
    return std::stoi(time.substr(at, 2)) * 60 + std::stoi(time.substr(at + 3, 2));
  };
  const size_t sign = time.find_first_of("+-");
  const int offset =
      sign == std::string::npos ? 0 : minutes(sign + 1) * (time[sign] == '-' ? -1 : 1);
  return time[6] != '6' || (minutes(0) - offset + 1) % (24 * 60) == 0;
}

bool is_in_calendar(const std::string& text) {
  const auto number = [&](size_t at) { return std::stoi(text.substr(at, 4)); };
  return (std::chrono::year(number(0)) / number(5) / number(8)).ok() &&
         (text.size() == 10 || is_on_clock(text.substr(11)));
}

template <int kFamily>
bool is_address(const std::string& text) {
  in6_addr address;
  return inet_pton(kFamily, text.c_str(), &address) == 1;
}

bool has_mail_host(const std::string& text) {
  if (!text.ends_with(']')) return true;
  const size_t start = text.rfind('[') + 1;
  const std::string host = text.substr(start, text.size() - 1 - start);
  return host.contains(':') ? is_address<AF_INET6>(host.substr(5)) : is_address<AF_INET>(host);
}

bool has_uri_host(const std::string& text) {
  const size_t start = text.find('[') + 1;
  return start == 0 || text[start] == 'v' || text[start] == 'V' ||
         is_address<AF_INET6>(text.substr(start, text.find(']') - start));
}

// RFC 3986; `letters` are those that an IRI adds. Boost.URL 1.81 cannot stand in: it accepts
// //host:abc, and refuses //10.0.0.1.example.org.
std::string uri_reference(const std::string& letters) {
  const auto run = [&](const char* signs) {
    return R"((?:[\w.~!$&'()*+,;=\-)" + letters + signs + R"(]++|%\p{XDigit}{2})*+)";
  };
  const std::string address = R"(\[([\p{XDigit}:.]+|[vV]\p{XDigit}+\.[\w.~!$&'()*+,;=:-]+)\])";
  const std::string authority = "(" + run(":") + "@)?(" + address + "|" + run("") + R"()(:\d*)?)";
  return "([A-Za-z][A-Za-z0-9+.-]*:|(?![^/?#]*:))(//" + authority + "(?![^/?#])|(?!//))" +
         run(":@/?") + "(#" + run(":@/?") + ")?";
}

// PCRE2 limits only a lookbehind to a fixed length, so it gets a lookahead.
bool is_regex(const std::string& text) {
  std::string pattern = text;
  for (const char* behind : {"(?<=", "(?<!"})
    for (size_t at = 0; (at = pattern.find(behind, at)) != std::string::npos;)
      pattern[at + 2] = '=';
  return expr::Regex::compile(pattern).ok();
}

std::map<std::string, Format> formats() {
  const std::string date = R"(\d{4}-\d\d-\d\d)";
  const std::string minute = R"(([01]\d|2[0-3]):[0-5]\d)";
  const std::string time = minute + R"(:([0-5]\d|60)(\.\d+)?([Zz]|[+-])" + minute + ")";
  const std::string label = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
  const std::string host = "(?!.{254})" + label + "(\\." + label + ")*";
  const std::string atom = R"([\w!#$%&'*+/=?^`{|}~-]+)";
  const std::string mailbox = "(" + atom + "(\\." + atom + R"()*|"([ !#-\[\]-~]|\\[ -~])*"))";
  const std::string uri = uri_reference(""), iri = uri_reference(R"(\x{a0}-\x{10fffd})");
  const std::string with_scheme = "(?=[^/?#]*:)";
  const std::string pointer = "(/([^~/]|~[01])*)*";
  const auto uuid = [](char version) {
    return std::string("(?i)[0-9a-f]{8}-[0-9a-f]{4}-") + version +
           "[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}";
  };
  return {
      {"date", {date, is_in_calendar}},
      {"time", {time, is_on_clock}},
      {"date-time", {date + "[Tt]" + time, is_in_calendar}},
      {"duration", {R"(P\d+W|P(?=.)(\d+Y)?(\d+M)?(\d+D)?(T(?=.)(\d+H)?(\d+M)?(\d+S)?)?)"}},
      {"email", {mailbox + "@(" + host + R"(|\[([\d.]+|(?i:IPv6):[\w:.]+)\]))", has_mail_host}},
      {"hostname", {host}},
      {"ipv4", {"[0-9.]+", is_address<AF_INET>}},
      {"ipv6", {"[0-9A-Fa-f:.]+", is_address<AF_INET6>}},
      {"uri", {with_scheme + uri, has_uri_host}},
      {"uri-reference", {uri, has_uri_host}},
      {"iri", {with_scheme + iri, has_uri_host}},
      {"iri-reference", {iri, has_uri_host}},
      {"uuid", {"[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}"}},
      {"uuid1", {uuid('1')}},
      {"uuid3", {uuid('3')}},
      {"uuid4", {uuid('4')}},
      {"uuid5", {uuid('5')}},
      {"uuid6", {uuid('6')}},
      {"uuid7", {uuid('7')}},
      {"json-pointer", {pointer}},
      {"relative-json-pointer", {R"((0|[1-9]\d*)(#|)" + pointer + ")"}},
      // Neither Java nor ECMAScript has (?P and (?#.
      {"regex", {R"((?s)(\\.|\[(\\.|[^\]])*+\]|(?!\(\?[P#]).)*+)", is_regex}},
  };
}

// Pydantic and OpenAPI write these for their own use.
constexpr std::string_view kGeneratorFormats[] = {
    "password",      "binary",          "byte",        "base64",         "base64url",
    "int32",         "int64",           "float",       "double",         "path",
    "file-path",     "directory-path",  "name-email",  "multi-host-uri", "ipvanyaddress",
    "ipvanynetwork", "ipvanyinterface", "ipv4network", "ipv6network",    "ipv4interface",
    "ipv6interface", "time-delta"};

}  // namespace

Check format(const Keyword& keyword) {
  if (!keyword.compiler.asserts_formats.value_or(keyword.place.draft <= 7)) {
    keyword.compiler.out->skips_formats = true;
    return nullptr;
  }
  const std::string name = keyword.value.to_text();
  const Format known = formats()[name];
  const bool demanded =
      keyword.compiler.asserts_formats && std::ranges::count(kGeneratorFormats, name) == 0;
  if (known.pattern.empty() && !demanded) return keyword.ignore("the format '" + name + "'");
  if (known.pattern.empty())
    return keyword.fail("the format '" + name + "' cannot be checked",
                        "use `pattern`, or set assertFormats=false");
  return [name, also = known.also, regex = keyword.regex("^(?:" + known.pattern + ")$")](
             const Value& value, Run& run, Seen&) {
    return !value.is_text() ||
           (run.matches(*regex, value.raw()) && (!also || also(*value.as_text()))) ||
           run.reject("is not a valid " + name);
  };
}

// Only draft 7 checks contentEncoding and contentMediaType. In later drafts they are annotations.
Check content(const Keyword& keyword) {
  const Value* const encoding = keyword.schema.find("contentEncoding");
  const bool base64 = encoding && encoding->raw() == "base64";
  const bool json = keyword.value.raw() == "application/json" && (base64 || !encoding);
  if (keyword.place.draft != 7 || keyword.compiler.asserts_formats == false ||
      (!json && keyword.value.raw() != "base64"))
    return nullptr;
  return [base64, json](const Value& value, Run& run, Seen&) {
    if (!value.is_text()) return true;
    std::optional<std::string> bytes = *value.as_text();
    if (base64) std::erase_if(*bytes, [](char c) { return c == '\r' || c == '\n'; });
    if (base64 && !bytes->empty()) bytes = decode_base64(*bytes);
    return (bytes && (!json || parse_json(*bytes))) ||
           run.reject(json ? "is not JSON" : "is not base64");
  };
}

}  // namespace drom::json_schema
