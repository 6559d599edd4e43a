// The keyword `format`: a pattern for each format, and a function for what a pattern cannot say.
#include <arpa/inet.h>

#include "codec/json_schema/compiler.hpp"

namespace drom::json_schema {
namespace {

struct Format {
  std::string pattern;
  bool (*also)(const std::string&) = nullptr;
};

bool is_in_calendar(const std::string& text) {
  const auto number = [&](size_t at) { return std::stoi(text.substr(at, 4)); };
  return (std::chrono::year(number(0)) / number(5) / number(8)).ok();
}

template <int kFamily>
bool is_address(const std::string& text) {
  in6_addr address;
  return inet_pton(kFamily, text.c_str(), &address) == 1;
}

std::map<std::string, Format> formats() {
  const std::string date = R"(\d{4}-\d\d-\d\d)";
  const std::string minute = R"(([01]\d|2[0-3]):[0-5]\d)";
  const std::string time = minute + R"(:([0-5]\d|60)(\.\d+)?([Zz]|[+-])" + minute + ")";
  const std::string label = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
  const std::string host = "(?!.{254})" + label + "(\\." + label + ")*";
  const std::string atom = R"([\w!#$%&'*+/=?^`{|}~-]+)";
  const std::string letters = R"((?:[\w.~:/?\[\]@!$&'()*+,;=-]++|%[0-9A-Fa-f]{2})*+)";
  const std::string reference = letters + "(#" + letters + ")?";
  const auto uuid = [](char version) {
    return std::string("(?i)[0-9a-f]{8}-[0-9a-f]{4}-") + version +
           "[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}";
  };
  return {
      {"date", {date, is_in_calendar}},
      {"time", {time}},
      {"date-time", {date + "[Tt]" + time, is_in_calendar}},
      {"duration", {R"(P\d+W|P(?=.)(\d+Y)?(\d+M)?(\d+D)?(T(?=.)(\d+H)?(\d+M)?(\d+S)?)?)"}},
      {"email", {"(" + atom + "(\\." + atom + R"()*|"[ !#-~]*")@()" + host + R"(|\[[\w:.]+\]))"}},
      {"hostname", {host}},
      {"ipv4", {"[0-9.]+", is_address<AF_INET>}},
      {"ipv6", {"[0-9A-Fa-f:.]+", is_address<AF_INET6>}},
      {"uri", {"[A-Za-z][A-Za-z0-9+.-]*:" + reference}},
      {"uri-reference", {reference}},
      {"uuid", {"[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}"}},
      {"uuid1", {uuid('1')}},
      {"uuid3", {uuid('3')}},
      {"uuid4", {uuid('4')}},
      {"uuid5", {uuid('5')}},
      {"uuid6", {uuid('6')}},
      {"uuid7", {uuid('7')}},
      {"json-pointer", {"(/([^~/]|~[01])*)*"}},
      {"regex",
       {"(?s).*", [](const std::string& text) { return expr::Regex::compile(text).ok(); }}},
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

}  // namespace drom::json_schema
