#include "connectors/http/page_signs.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"

namespace drom::http {
namespace {

constexpr int kEnvelopeDepthMax = 6;

// "@odata.nextLink" gives "odatanextlink".
std::string word_of(std::string_view name) {
  std::string out;
  for (const unsigned char c : name)
    if (c != '_' && c != '-' && c != '.' && c != '@') out += small_letter(c);
  return out;
}

bool has_content(const Value& value) {
  if (const Object* const object = value.as_object())
    return std::ranges::any_of(*object, [](const auto& one) { return has_content(one.second); });
  if (const List* const list = value.as_list()) return !list->empty();
  return value.is_text() ? !value.raw().empty() : value == Value(true) || value.to_int() > 0;
}

// Some APIs have such a field in every answer.
bool reports_failure(const Value& value) {
  if (const Object* const object = value.as_object())
    if (const Value* const code = object->find("code")) return reports_failure(*code);
  return has_content(value) &&
         !is_among(ascii_lower(value.to_text()), {"0", "200", "false", "none", "ok", "success"});
}

bool names_next(std::string_view word) {
  return is_among(
      word,
      {"next",          "nextcursor",        "nextlink",     "nextmarker",    "nextoffset",
       "nextpage",      "nextpagecursor",    "nextpagelink", "nextpagetoken", "nextpageuri",
       "nextpageurl",   "nextrecordsurl",    "nexttoken",    "nexturi",       "nexturl",
       "odatanextlink", "continuationtoken", "continue",     "nextstart",     "lastevaluatedkey"});
}

void collect_signs(const Value& value, const Value& sent, int depth, PageSigns& out) {
  const Object* const object = value.as_object();
  if (!object || depth == kEnvelopeDepthMax) return;
  for (const auto& [name, field] : *object) {
    const std::string word = word_of(name);
    if (!has_content(field) && !field.is_list()) out.blanks.push_back(name);
    out.has_other |= (field.is_text() || field.is_number()) && has_content(field);
    const bool for_more =
        is_among(word, {"hasmore", "hasmoreitems", "hasmorepages", "hasnext", "hasnextpage",
                        "istruncated", "more", "morerecords", "moreitemsincollection"});
    const bool for_end = is_among(word, {"done", "islast", "islastpage", "last", "lastpage"});
    if (field.is_bool() && (for_more || for_end)) {
      if (*field.as_bool() == for_more)
        out.more = name;
      else
        out.says_end = true;
    } else if (names_next(word)) {
      if (!has_content(field))
        out.says_end = true;
      else if (field.to_text() != sent.to_text())
        out.pointer = name;
    } else if (is_among(word, {"after", "cursor", "endcursor", "offset"})) {
      // A number under such a name is usually the position of this page.
      if (field.is_text() && has_content(field) && !field.to_int() && !(field == sent))
        out.pointer = name;
    } else if (depth == 0 && is_among(word, {"error", "errors"})) {
      if (reports_failure(field)) out.failure = name;
    } else if (field.is_int() &&
               is_among(word, {"total", "totalcount", "totalelements", "totalitems", "totalrecords",
                               "totalresults", "totalsize", "numfound"})) {
      // Of several lists in one page, the shortest can be ours.
      if (out.counter.empty() || *field.as_int() < out.total) out.total = *field.as_int();
      out.counter = name;
    } else if (const List* const list = field.as_list()) {
      out.has_list |= !list->empty() && list->front().is_object();
    } else {
      collect_signs(field, sent, depth + 1, out);
    }
  }
}

}  // namespace

PageSigns signs_of(const Value& page, const Value& sent) {
  PageSigns out;
  collect_signs(page, sent, 0, out);
  return out;
}

}  // namespace drom::http
