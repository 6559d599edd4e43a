#include "testing/test_file.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>

#include "app/property_files.hpp"
#include "base/text.hpp"
#include "config/secrets.hpp"
#include "net/http/client/status_error.hpp"
#include "outbox/relay/fail_once.hpp"
#include "rt/files/text_file.hpp"

namespace drom {
namespace {

std::optional<ErrorKind> kind_named(std::string_view name) {
  for (int kind = 0; kind <= static_cast<int>(ErrorKind::bug); ++kind)
    if (to_string(static_cast<ErrorKind>(kind)) == name) return static_cast<ErrorKind>(kind);
  return std::nullopt;
}

// "user@Host:80/a/" becomes "host/a".
std::string plain_web_address(std::string_view address, std::string_view default_port) {
  const size_t slash = std::min(address.find('/'), address.size());
  std::string_view host = address.substr(0, slash), path = address.substr(slash);
  if (const size_t at = host.rfind('@'); at != std::string_view::npos) host.remove_prefix(at + 1);
  if (host.ends_with(default_port)) host.remove_suffix(default_port.size());
  if (path.ends_with('/')) path.remove_suffix(1);
  return ascii_lower(host).append(path);
}

Error error_of_status(const std::string& uri, int status, const Object& headers) {
  http::Response response;
  response.status = status;
  for (const auto& [name, value] : headers) response.headers.set(name, value.to_text());
  Error out = http::status_error(mask_secrets(uri), response, WallTime());
  out.type = "org.apache.camel.http.base.HttpOperationFailedException";
  out.status = static_cast<uint16_t>(status);
  return out;
}

}  // namespace

TestFolder::TestFolder(const std::string& parent) {
  std::error_code missing;
  const std::filesystem::path all = parent.empty() ? std::filesystem::temp_directory_path(missing)
                                                   : std::filesystem::path(parent);
  std::string pattern = (all / "drom-test-XXXXXX").string();
  if (!missing && mkdtemp(pattern.data())) path_ = pattern;
}

TestFolder::~TestFolder() {
  std::error_code ignored;  // leftovers are left to the system's temp cleanup
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
}

std::string comparable_uri(std::string_view uri) {
  uri = uri.substr(0, uri.find('?'));
  const size_t colon = uri.find(':');
  if (colon == std::string_view::npos) return std::string(uri);
  const std::string scheme(uri.substr(0, colon + 1));
  uri.remove_prefix(colon + 1);
  if (uri.starts_with("//")) uri.remove_prefix(2);
  if (scheme == "http:") return "http://" + plain_web_address(uri, ":80");
  if (scheme == "https:") return "https://" + plain_web_address(uri, ":443");
  return scheme + std::string(uri);
}

bool MockScript::matches(std::string_view uri) const {
  const std::string pattern = comparable_uri(!name.contains(':') ? "mock:" + name : name);
  const std::string text = comparable_uri(uri);
  if (!pattern.contains('*')) return pattern == text;
  std::string stars;  // the only special character
  for (const char c : pattern) stars.append(c == '[' || c == '\\' ? "\\" : "").push_back(c);
  return ::fnmatch(stars.c_str(), text.c_str(), 0) == 0 ||
         (pattern.ends_with("/*") && pattern == text + "/*");
}

void MockScript::answer(Exchange& exchange) const {
  if (status >= 300) {
    exchange.properties.set("CamelHttpResponseCode", Value(status));
    exchange.properties.set("CamelHttpResponseBody", reply.value_or(Value()));
    return exchange.fail(error_of_status(name, status, headers));
  }
  if (reply) exchange.message.body = *reply;
  for (const auto& [header, value] : headers) exchange.message.headers.set(header, value);
  if (status != 0) exchange.message.headers.set("CamelHttpResponseCode", Value(status));
}

std::vector<std::pair<std::string, std::string>> TestFile::properties() const {
  std::vector<std::pair<std::string, std::string>> out;
  for (const YamlEntry& entry : entries(root_.find("properties")))
    out.emplace_back(entry.name, entry.value.text);
  return out;
}

bool TestFile::read() {
  const std::optional<std::string> text = file::read_text(*file_);
  if (!text) {
    problems_.error("E0001", Location{file_, 0, 0}, "the file cannot be read");
    return false;
  }
  std::optional<YamlNode> root = parse_yaml(*text, file_, problems_);
  return root && take(std::move(*root));
}

bool TestFile::take(YamlNode root) {
  root_ = std::move(root);
  if (!root_.where.file) root_.where.file = file_;
  if (!check(root_, TestPart::file, "a test file")) return false;
  if (!root_.find("tests") || !root_.find("tests")->is_list())
    return wrong(root_.where, "a test file needs a list of `tests`");
  if (!of_program_ && !root_.find("routes") && !root_.find("inline"))
    return wrong(root_.where, "a test file needs `routes` (files) or `inline` (their text)");
  bool fine = true;
  for (const YamlNode& test : tests()) {
    fine = check(test, TestPart::test, "a test") && fine;
    if (test.is_map() && !test.find("name")) fine = wrong(test.where, "a test needs a `name`");
    const YamlNode* const point = test.find("failOnce");
    if (point && point->text != outbox::FailOnce::kSent)
      fine = wrong(point->where, "failOnce cannot be '" + point->text + "': expected outbox.sent");
  }
  return fine;
}

bool TestFile::check(const YamlNode& node, TestPart part, const std::string& what) {
  if (!node.is_map()) return wrong(node.where, what + " must be a map");
  const std::vector<std::string> keys = keys_of(part);
  bool fine = true;
  for (const YamlEntry& entry : node.entries) {
    if (std::ranges::count(keys, entry.name) > 0) continue;
    problems_.error("E0201", entry.name_where, "unknown key '" + entry.name + "' in " + what,
                    did_you_mean(entry.name, keys));
    fine = false;
  }
  return fine;
}

bool TestFile::check_step(const YamlNode& step) {
  return check(step, TestPart::step, "a step of `do`");
}

bool TestFile::check_send(const YamlNode& send) {
  if (!check(send, TestPart::send, "send")) return false;
  if ((send.find("to") != nullptr) != (send.find("route") != nullptr)) return true;
  return wrong(send.where, "send needs `to` (an endpoint) or `route` (the id of a route)");
}

MockScript TestFile::read_mock(const YamlEntry& entry) {
  MockScript out;
  out.name = entry.name;
  out.where = entry.name_where;
  const YamlNode& node = entry.value;
  if (!check(node, TestPart::mock, "the mock '" + entry.name + "'")) return out;
  if (const YamlNode* reply = node.find("reply")) out.reply = to_value(*reply);
  for (const YamlEntry& header : entries(node.find("headers")))
    out.headers.set(header.name, to_value(header.value));
  if (const YamlNode* status = node.find("status")) {
    const int64_t number = to_value(*status).to_int().value_or(0);
    if (number < 200 || number > 599)
      wrong(status->where, "status cannot be '" + status->text + "': expected 200 to 599");
    else
      out.status = static_cast<int>(number);
  }
  if (const YamlNode* kind = node.find("error")) {
    const std::optional<ErrorKind> named = kind_named(kind->text);
    const int64_t status = to_value(*kind).to_int().value_or(0);
    if (named)
      out.error.kind = *named;
    else if (status >= 300 && status <= 599)
      out.error = error_of_status(out.name, static_cast<int>(status), out.headers);
    else
      wrong(kind->where, "'" + kind->text + "' is no kind of error");
  }
  if (const YamlNode* count = node.find("failNext")) {
    const std::optional<int64_t> number = to_value(*count).to_int();
    if (!number) wrong(count->where, "failNext cannot be '" + count->text + "': expected a number");
    out.fail_next = static_cast<size_t>(number.value_or(0));
  }
  return out;
}

bool TestFile::wrong(const Location& where, std::string what) {
  problems_.error("E0306", where, std::move(what));
  return false;
}

std::vector<std::string> texts(const YamlNode* node) {
  std::vector<std::string> out;
  if (!node) return out;
  if (node->is_scalar()) out.push_back(node->text);
  for (const YamlNode& item : node->items) out.push_back(item.text);
  return out;
}

const std::vector<YamlEntry>& entries(const YamlNode* node) {
  static const std::vector<YamlEntry> kEmpty;
  return node ? node->entries : kEmpty;
}

bool expects_failure(const YamlNode& expected) {
  const YamlNode* const headers = expected.find("headers");
  const YamlNode* const code = headers ? headers->find("CamelHttpResponseCode") : nullptr;
  const std::string status = code ? code->text : "";
  return expected.find("error") || status.starts_with('5') || status == "409" || status == "429";
}

Exchange exchange_of_send(const YamlNode& send) {
  Exchange exchange;
  if (const YamlNode* body = send.find("body")) exchange.message.body = to_value(*body);
  for (const YamlEntry& header : entries(send.find("headers")))
    exchange.message.headers.set(header.name, to_value(header.value));
  if (const YamlNode* key = send.find("key")) exchange.key = key->text;
  const YamlNode* pattern = send.find("pattern");
  exchange.pattern =
      pattern && pattern->text == "InOnly" ? ExchangePattern::in_only : ExchangePattern::in_out;
  return exchange;
}

}  // namespace drom
