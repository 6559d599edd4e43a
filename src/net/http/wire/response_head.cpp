#include "net/http/wire/response_head.hpp"

#include <algorithm>
#include <charconv>
#include <vector>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "model/body_text.hpp"

namespace drom::http {
namespace {

constexpr size_t kResponseFieldsMax = 5000;  // as in curl
constexpr size_t kResponseFieldsUsual = 16;
constexpr std::string_view kProtocol = "HTTP/";

struct ResponseField {
  std::string_view name;
  std::string value;
};

Refusal bad_answer(std::string_view reason) { return Refusal{502, reason}; }

std::string_view take_head_line(std::string_view& head) {
  std::string_view line = take_field(head, '\n');
  while (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

// "timeout=5, max=100".
std::optional<std::chrono::seconds> keep_alive_timeout(std::string_view value) {
  const size_t at = value.find("timeout=");
  if (at == std::string_view::npos) return std::nullopt;
  int32_t seconds = 0;
  const auto [end, error] =
      std::from_chars(value.data() + at + 8, value.data() + value.size(), seconds);
  if (error != std::errc() || seconds < 0) return std::nullopt;
  return std::chrono::seconds(seconds);
}

// Any order in which the spellings of a name are equal.
bool is_name_before(const ResponseField* a, const ResponseField* b) {
  if (a->name.size() != b->name.size()) return a->name.size() < b->name.size();
  return std::ranges::lexicographical_compare(a->name, b->name, {}, small_letter, small_letter);
}

// Joins the fields of one name. A search for each of thousands would hold up the event loop.
Headers joined_fields(std::vector<ResponseField>& fields) {
  std::vector<ResponseField*> sorted;
  sorted.reserve(fields.size());
  for (ResponseField& field : fields) sorted.push_back(&field);
  std::ranges::sort(sorted, [](const ResponseField* a, const ResponseField* b) {
    return is_name_before(a, b) || (!is_name_before(b, a) && a < b);
  });
  Headers out;
  out.reserve(fields.size());
  for (ResponseField& field : fields) {
    const auto same = std::ranges::equal_range(sorted, &field, is_name_before);
    if (same.front() != &field) continue;
    if (same.size() > 1 && iequals(field.name, "Set-Cookie")) {
      List list;
      for (ResponseField* one : same) list.push_back(text_or_bytes(std::move(one->value)));
      out.append(std::string(field.name), Value(std::move(list)));
      continue;
    }
    for (const ResponseField* one : same.next())
      field.value.append(iequals(field.name, "Cookie") ? "; " : ", ").append(one->value);
    out.append(std::string(field.name), text_or_bytes(std::move(field.value)));
  }
  return out;
}

// One head being read.
struct ResponseHead {
  Response& response;
  ResponseFraming& framing;
  std::vector<ResponseField> fields{};
  std::optional<Refusal> bad_length{};
  std::optional<Refusal> bad_coding{};
  bool old = false;
  bool close = false;
  bool keep_alive = false;
  bool doubt = false;

  bool status_line(std::string_view line) {
    const size_t blank = line.find_first_of(" \t");
    if (blank == kNone || blank <= kProtocol.size() || !can_begin_response(line)) return false;
    const std::string_view version = line.substr(kProtocol.size(), blank - kProtocol.size());
    old = version == "1.0";
    doubt = (!old && version != "1.1") || line.find('\r') != kNone;
    line = trim(line.substr(blank));
    int status = 0;
    if (line.size() < 3 || !to_number(line.substr(0, 3), status) || status < 100) return false;
    if (line.size() > 3 && is_digit(line[3])) return false;
    response.status = status;
    response.reason = cleaned(trim(line.substr(3)));
    return true;
  }

  // CR and NUL become blanks (RFC 9110, 5.5), so that the value can be sent on.
  std::string cleaned(std::string_view text) {
    std::string out(text);
    for (char& c : out) {
      if (c != '\r' && c != '\0') continue;
      c = ' ';
      doubt = true;
    }
    return out;
  }

  // A line without a colon can be a body that lacks the empty line, so it is not skipped.
  std::optional<Refusal> field_line(std::string_view line) {
    const std::string_view text = trim(line);
    if (!text.empty() && text.data() != line.data() && !fields.empty()) {
      std::string& value = fields.back().value;  // continued on this line (RFC 9112, 5.2)
      value.append(value.empty() ? "" : " ").append(cleaned(text));
      doubt = true;
      return {};
    }
    const size_t colon = line.find(':');
    if (colon == kNone) return bad_answer("a line of its head has no colon");
    if (fields.size() == kResponseFieldsMax) return bad_answer("more than 5000 header fields");
    const std::string_view name = trim(line.substr(0, colon));
    doubt = doubt || name.size() != colon;
    fields.push_back({name, cleaned(trim(line.substr(colon + 1)))});
    return {};
  }

  // A length can be repeated, also as a list (RFC 9110, 8.6).
  void length(std::string_view list) {
    do {
      uint64_t bytes = 0;
      if (!to_number(trim(take_field(list, ',')), bytes))
        bad_length = bad_answer("the Content-Length is no number");
      else if (framing.length.value_or(bytes) != bytes)
        bad_length = bad_answer("it has two different values of Content-Length");
      framing.length = bytes;
    } while (!list.empty());
  }

  void coding(std::string_view list) {
    doubt = doubt || old || framing.chunked || !iequals(list, "chunked");
    while (!list.empty()) {
      const std::string_view name = trim(take_field(list, ','));
      if (iequals(name, "chunked"))
        framing.chunked = true;
      else if (!name.empty() && !iequals(name, "identity"))
        bad_coding = bad_answer("only the transfer encoding 'chunked' is understood");
    }
  }

  void connection(std::string_view list) {
    while (!list.empty()) {
      const std::string_view option = trim(take_field(list, ','));
      close = close || iequals(option, "close");
      keep_alive = keep_alive || iequals(option, "keep-alive");
    }
  }

  // True if the field is no part of the message.
  bool takes(const ResponseField& field) {
    const auto is = [&](std::string_view name) { return iequals(field.name, name); };
    if (!is_token(field.name)) {
      doubt = true;
      return true;
    }
    if (is("Date") || is("Host")) return false;
    if (!is_transport_header(field.name)) return is_engine_header(field.name);
    if (is("Content-Length")) length(field.value);
    if (is("Transfer-Encoding")) coding(field.value);
    if (is("Connection") || is("Proxy-Connection")) connection(field.value);
    if (is("Keep-Alive")) response.idle = keep_alive_timeout(field.value);
    return true;
  }

  // RFC 9112, 6.3.
  std::optional<Refusal> settle(bool head_only) {
    const int status = response.status;
    const bool describes = head_only || status == 304;  // the fields are those of another response
    framing.bodiless = describes || status < 200 || status == 204;
    const bool announced = framing.chunked || framing.length.value_or(0) > 0;
    if (bad_length || bad_coding || (framing.chunked && framing.length) ||
        (framing.bodiless && !describes && announced))
      doubt = true;
    if (bad_length || framing.chunked) framing.length.reset();
    const bool ends = framing.bodiless || framing.chunked || framing.length;
    framing.reusable = ends && !doubt && (status < 200 || (!close && (!old || keep_alive)));
    if (framing.bodiless) return {};
    return bad_coding || framing.chunked ? bad_coding : bad_length;
  }
};

}  // namespace

bool can_begin_response(std::string_view start) {
  return iequals(start.substr(0, kProtocol.size()), kProtocol.substr(0, start.size()));
}

std::optional<Refusal> read_response_head(std::string_view head, bool head_only, Response& response,
                                          ResponseFraming& framing) {
  ResponseHead reader{response, framing};
  if (!reader.status_line(take_head_line(head))) return bad_answer("its status line is malformed");
  reader.fields.reserve(kResponseFieldsUsual);
  std::optional<Refusal> refusal;
  for (std::string_view line; !refusal && !(line = take_head_line(head)).empty();)
    refusal = reader.field_line(line);
  std::erase_if(reader.fields, [&](const ResponseField& field) { return reader.takes(field); });
  response.headers = joined_fields(reader.fields);
  return refusal ? refusal : reader.settle(head_only);
}

}  // namespace drom::http
