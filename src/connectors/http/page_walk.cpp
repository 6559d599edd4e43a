#include "connectors/http/page_walk.hpp"

#include <algorithm>
#include <array>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "drom/base/json.hpp"
#include "expr/guess.hpp"
#include "model/attachment.hpp"
#include "net/http/wire/http_text.hpp"
#include "spi/step_support.hpp"

namespace drom::http {
namespace {

using By = Paging::By;

constexpr size_t kPageSizeMax = 1000;  // a larger number is more likely a year or an id

constexpr const char* kReadTheFailure =
    "the API reports a failure; send the request without paging to read it";

// Removes and returns the text before the first of `signs` outside quotes.
std::string_view take_unquoted(std::string_view& text, std::string_view signs) {
  size_t end = 0;
  for (bool inside = false; end < text.size() && (inside || signs.find(text[end]) == kNone);
       ++end) {
    if (text[end] == '"') inside = !inside;
    if (inside && text[end] == '\\') ++end;
  }
  const std::string_view out = text.substr(0, end);
  text.remove_prefix(out.size());
  return out;
}

// RFC 8288, 3. Empty if there is none.
std::string_view next_link(std::string_view links) {
  while (links.find('<') != kNone) {
    take_field(links, '<');
    const std::string_view url = take_field(links, '>');
    take_unquoted(links, ";,");
    while (links.starts_with(';')) {
      links.remove_prefix(1);
      std::string_view value = take_unquoted(links, ";,");
      if (!iequals(trim(take_field(value, '=')), "rel")) continue;
      for (const std::string_view relation : fields_of(trim(value, " \t\""), ' '))
        if (iequals(relation, "next")) return url;
    }
  }
  return {};
}

// Takes the parameter out of the query of `path`, and returns its value.
std::string take_parameter(std::string& path, const std::string& name) {
  const std::string whole = path;
  std::string_view query = whole;
  path = take_field(query, '?');
  std::string out;
  for (char sign = '?'; !query.empty();) {
    const std::string_view pair = take_field(query, '&');
    std::string_view value = pair;
    if (drom::percent_decode(take_field(value, '=')) == name)
      out = drom::percent_decode(value, true);
    else
      (path += std::exchange(sign, '&')) += pair;
  }
  return out;
}

// The field at a path with dots, which is added if it is missing. Null: the path meets no object.
Value* field_at(Value& body, std::string_view path) {
  Value* at = &body;
  for (const std::string_view name : fields_of(path, '.')) {
    if (at->is_null()) *at = Value(Object());
    if (!at->is_object()) return nullptr;
    Object& object = at->object();
    if (!object.find(name)) object.set(name, Value());
    at = object.find(name);
  }
  return at;
}

Value position_or_null(Value value) {
  return value == Value(false) || value.to_text().empty() ? Value() : std::move(value);
}

// What has ended a list although `hasMore` has not, and the cure.
std::pair<std::string, std::string> dead_end(By by) {
  if (by == By::link)
    return {"no header Link leads to a next page", "name the API's way of paging in `by`"};
  if (by == By::page || by == By::offset)
    return {"the page has no items", "check `items` and `hasMore` of the paging bean"};
  return {"`next` gives no further page",
          "correct `next` of the paging bean; a name with a dot is written as in "
          "${body['@odata.nextLink']}"};
}

Result<void> doubt_end(const EvalScope& scope, const std::string& why, std::string_view cure) {
  return guessed(scope, Guess::no_match, "paging can have ended early: " + why, cure);
}

// The API itself says that the list goes on.
Result<void> report_loss(const EvalScope& scope, const std::string& why, std::string_view cure) {
  return guessed(scope, {Guess::no_match, "list-goes-on", Certainty::certain},
                 "paging has ended early: " + why, cure);
}

// True if a number in the request, which can be its page size, is above `count`.
bool asks_for_more(const std::string& request, size_t count) {
  const std::string_view text = request;
  for (size_t at = text.find_first_of("=:"); at != kNone; at = text.find_first_of("=:", at + 1)) {
    const std::string_view value = text.substr(at + 1, text.find_first_of("&,}", at) - at - 1);
    if (size_t size = 0; to_number(value, size) && size <= kPageSizeMax && size > count)
      return true;
  }
  return false;
}

}  // namespace

Result<PageWalk> PageWalk::begin(const Paging& paging, Url first, const Value& body,
                                 const EvalScope& scope) {
  PageWalk out(paging, std::move(first));
  // Any query can name a position.
  if (paging.has_urls() && out.url_.path.find('?') == kNone) out.items_ = 0;
  if (paging.has_urls()) return out;
  if (paging.body_field.empty()) {
    out.next_ = position_or_null(Value(take_parameter(out.url_.path, paging.parameter)));
  } else {
    Result<Value> parsed = body;
    if (body.is_text() || body.is_bytes())
      parsed = trim(body.letters(), " \t\r\n").empty() ? Value() : read_json(body.letters());
    Value tried = parsed ? *parsed : Value();
    const Value* const field = parsed ? field_at(tried, paging.body_field) : nullptr;
    if (!field)
      return Error(ErrorKind::data,
                   "the body of the request is no JSON object that can have the field " +
                       paging.body_field + (parsed ? "" : ": " + parsed.error().what),
                   "set the body before the call, as with `setBody` and `json`");
    out.next_ = position_or_null(*field);
    out.body_ = parsed->is_null() ? Value(Object()) : std::move(*parsed);
  }
  if (out.next_.is_null() || out.next_.to_int() == 0 ||
      (paging.by == By::page && out.next_.to_int() == 1))
    out.items_ = 0;
  if (!out.next_.is_null() || paging.by == By::cursor) return out;
  out.next_ = Value(paging.by == By::page ? 1 : 0);
  if (paging.by == By::offset) return out;
  const Result<void> allowed =
      guessed(scope, Guess::missing_part,
              "the request names no first page, so paging begins at 1 and would miss a page 0",
              paging.body_field.empty()
                  ? "write " + paging.parameter + "=1 or " + paging.parameter + "=0 in the URL"
                  : "set " + paging.body_field + " to 1 or 0 in the body");
  if (!allowed) return allowed.error();
  return out;
}

Result<void> PageWalk::advance(Exchange& request) {
  if (pages() == paging_->pages_max)
    return Error(ErrorKind::rejected, "the list has more than " + counted(pages(), "page"),
                 "raise maxPages, or ask for larger pages");
  const bool in_body = !paging_->body_field.empty();
  if (in_body) {
    if (!next_.is_null()) *field_at(body_, paging_->body_field) = next_;
  } else if (!paging_->has_urls() && !next_.is_null()) {
    take_parameter(url_.path, paging_->parameter);
    url_.path += (url_.path.find('?') == kNone ? "?" : "&") + encode_query(paging_->parameter) +
                 "=" + encode_query(next_.to_text());
  } else if (!next_.is_null()) {
    const Result<Url> url = resolve_url(url_, next_.to_text());
    if (!url)
      return Error(ErrorKind::rejected, "the next URL is invalid: " + url.error().what,
                   "check `next` of the paging bean");
    const Target& now = url_.target;
    const bool same = url->target.tls == now.tls && iequals(url->target.place(), now.place());
    if (!same && !paging_->replaces_host)
      return Error(ErrorKind::rejected, "the next URL leads elsewhere, to " + url->target.place(),
                   "if the API names its own address wrongly, write replaceHost: true");
    url_.path = url->path;
  }
  const uint64_t hash = fnv1a(in_body ? to_json(next_) : url_.path);
  // A scroll keeps its cursor, and read() notices if the items stay too.
  const bool scrolls = std::exchange(last_request_, hash) == hash && paging_->by == By::cursor;
  if (!visited_.insert(hash).second && !scrolls)
    return Error(ErrorKind::rejected, "the pages form a loop: the next one was requested before",
                 "if the last page leads on too, end the list with hasMore");
  ++pages_;
  attach(request, std::make_shared<PagePath>(PagePath{url_.path}));
  if (in_body) request.message.body = body_;
  return {};
}

Result<void> PageWalk::parse(Exchange& answer, const EvalScope& scope) const {
  Value& page = answer.message.body;
  if (!page.is_null()) {
    Result<Value> parsed = read_json(page.letters());
    if (!parsed) return std::move(parsed.error());
    page = std::move(*parsed);
    // Go writes an empty list as null.
    if (!page.is_null() || !paging_->items) return {};
  }
  const Value* const status = answer.message.headers.find("CamelHttpResponseCode");
  if (status && *status == Value(204)) return {};
  if (pages() > 1 && (paging_->has_urls() || paging_->has_more))
    return Error(ErrorKind::transient,
                 "the answer is empty, although the page before has led to it",
                 "read the list again; an API says that it has no items with `[]` or with 204");
  return guessed(scope, {Guess::no_match, "empty-answer", Certainty::certain},
                 "a page is an empty answer, so the list ends there and can be incomplete",
                 "an API says that it has no items with `[]` or with 204");
}

Result<List> PageWalk::items_of(const Exchange& answer, const PageSigns& signs,
                                const EvalScope& scope) const {
  const Value& page = answer.message.body;
  if (page.is_null()) return List();
  const Result<Value> items = paging_->items ? paging_->items->evaluate(answer, scope) : page;
  if (!items) return items.error();
  if (items->is_list()) return *items->as_list();
  if (items->is_null() && paging_->items_optional) {
    if (pages() > 1 || !signs.has_list || !signs.failure.empty()) return List();
    const Result<void> allowed = guessed(
        scope, Guess::no_match, "`items` finds nothing in the first page, which has another list",
        "correct `items` of the paging bean");
    return allowed ? Result<List>(List()) : allowed.error();
  }
  if (!signs.failure.empty())
    return Error(ErrorKind::data, "the answer has no list, but the field `" + signs.failure + "`",
                 kReadTheFailure);
  return Error(ErrorKind::data,
               "the items are no list, but " + std::string(to_string(items->kind())),
               "name the list in `items`; if an empty page lacks it, write itemsOptional: true");
}

Result<Value> PageWalk::find_next(const Exchange& answer, const List& items, const Outlook& outlook,
                                  const EvalScope& scope) const {
  if (paging_->by == By::link)
    return position_or_null(Value(next_link(answer.message.headers.text("Link"))));
  if (paging_->next) {
    Result<Value> next = paging_->next->evaluate(answer, scope);
    if (!next) return next;
    const Value found = position_or_null(std::move(*next));
    return found.is_null() || !paging_->body_field.empty() ? found : Value(found.to_text());
  }
  uint32_t number = 0;
  if (!to_number(next_.to_text(), number))
    return Error(ErrorKind::data, "the first page or offset of the request is no number",
                 "write a whole number from 0 on");
  // An API that filters a page after it has cut it can leave nothing of it.
  if (items.empty() && (paging_->by == By::offset || !outlook.surely_more())) return Value();
  const Value next(static_cast<int64_t>(number + (paging_->by == By::page ? 1 : items.size())));
  return next_.is_text() || paging_->body_field.empty() ? Value(next.to_text()) : next;
}

Result<void> PageWalk::check_end(const Exchange& answer, const List& items, const Outlook& outlook,
                                 const EvalScope& scope) const {
  const auto doubt = std::bind_front(doubt_end, std::cref(scope));
  const PageSigns& signs = outlook.signs;
  const std::string says_more = ", although the field `" + signs.more + "` says that there is more";
  const std::string leads_on = ", although the page has the field `" + signs.pointer + "`";
  // A wrong name ends the list at its first page.
  const bool unproven = pages() == 1 && !signs.says_end;
  if (outlook.more == false) {
    constexpr std::string_view kCure =
        "correct `hasMore` of the paging bean; if the last page lacks its field, compare that, as "
        "with `== true` or `!= null`";
    const Result<Value> value =
        paging_->has_more_value ? paging_->has_more_value->evaluate(answer, scope) : Value("");
    // A wrong name finds no Boolean, and the other flag can be that of another list or direction.
    if (value && value->is_bool()) return check_rest(answer, items, outlook, scope);
    if (!signs.more.empty()) return report_loss(scope, "`hasMore` is false" + says_more, kCure);
    // A cursor can stand in the last page too.
    if (unproven && !outlook.next.is_null() && !signs.pointer.empty() && paging_->by != By::cursor)
      return doubt("`hasMore` is false" + leads_on, kCure);
    if (unproven && !items.empty() && value && value->is_null())
      return doubt("`hasMore` finds nothing in the first page", kCure);
    return check_rest(answer, items, outlook, scope);
  }
  const auto [cause, cure] = dead_end(paging_->by);
  if (outlook.surely_more()) return Error(ErrorKind::data, cause + says_more, cure);
  if (!signs.more.empty()) return report_loss(scope, cause + says_more, cure);
  if (outlook.more == true && !signs.says_end)
    return doubt(cause + ", although `hasMore` is true", cure);
  if (!unproven || !outlook.next.is_null()) return check_rest(answer, items, outlook, scope);
  if (!signs.pointer.empty() && (paging_->next || paging_->has_urls()))
    return doubt(cause + leads_on, cure);
  if (!paging_->by_given && !items.empty() && !answer.message.headers.find("Link"))
    return doubt("the paging bean has no `by`, and the first page has no header Link",
                 "name the API's way of paging in `by`, also if it is `link`");
  Result<void> rest = check_rest(answer, items, outlook, scope);
  if (!rest || !misses_next(items, signs)) return rest;
  return guessed(scope, {Guess::no_match, "next-names-no-field"},
                 "paging can have ended early: the first page has no field of the name in `next`",
                 cure);
}

// Many APIs leave the field out of their last page, so a page that is evidently the only one passes.
bool PageWalk::misses_next(const List& items, const PageSigns& signs) const {
  if (!paging_->next || *paging_->next_is_proven || items.empty() || !signs.has_other) return false;
  const std::string& text = paging_->next_text;
  const auto is_named = [&](const std::string& name) {
    return std::ranges::any_of(
        std::array{"}", ".", "]", "'", "\"", ")", " "}, [&](const char* end) {
          return std::ranges::any_of(std::array{".", "[", "'", "\""}, [&](const char* start) {
            return text.find(start + name + end) != kNone;
          });
        });
  };
  return signs.counter.empty() && std::ranges::none_of(signs.blanks, is_named) &&
         !asks_for_more(url_.path + "&" + to_json(body_), items.size());
}

// The signs that hold for every way of paging.
Result<void> PageWalk::check_rest(const Exchange& answer, const List& items, const Outlook& outlook,
                                  const EvalScope& scope) const {
  const PageSigns& signs = outlook.signs;
  if (!signs.failure.empty())
    return doubt_end(scope, "the last page has the field `" + signs.failure + "`", kReadTheFailure);
  if (!items.empty() && outlook.more != false &&
      !next_link(answer.message.headers.text("Link")).empty())
    return report_loss(scope, "the header Link of the last page leads on", "write `by: link`");
  if (items_ && *items_ < signs.total)
    return doubt_end(scope,
                     "it has given fewer items than the field `" + signs.counter + "` counts",
                     "check `by`, `parameter`, `next` and `hasMore` of the paging bean");
  return {};
}

Result<List> PageWalk::read(Exchange& answer, const EvalScope& scope) {
  if (Result<void> parsed = parse(answer, scope); !parsed) return std::move(parsed.error());
  const Value& page = answer.message.body;
  Outlook outlook{.signs = signs_of(page, next_), .more = {}, .next = {}};
  Result<List> items = items_of(answer, outlook.signs, scope);
  if (!items) return items;
  const uint64_t hash = fnv1a(to_json(*items));
  if (std::exchange(last_items_, hash) == hash && !items->empty())
    return Error(
        ErrorKind::rejected, "the pages form a loop: this one has the items of the last",
        "check `parameter` or `bodyField` of the paging bean, or end the list with hasMore");
  if (items_) *items_ += std::ssize(*items);
  if (paging_->has_more) {
    const Result<bool> more = paging_->has_more->matches(answer, scope);
    if (!more) return more.error();
    outlook.more = *more;
  }
  Result<Value> next = find_next(answer, *items, outlook, scope);
  if (!next) return std::move(next.error());
  outlook.next = std::move(*next);
  if (!outlook.next.is_null()) *paging_->next_is_proven = true;
  // A feed of changes answers its last cursor with no items and the same cursor.
  const bool ends =
      outlook.more == false || outlook.next.is_null() || (items->empty() && outlook.next == next_);
  if (ends)
    if (Result<void> sound = check_end(answer, *items, outlook, scope); !sound)
      return std::move(sound.error());
  ended_ = ends;
  next_ = std::move(outlook.next);
  if (!paging_->whole_pages) return items;
  Object part;
  part.set("items", std::move(*items));
  part.set("next", next_);
  part.set("page", page);
  return List(1, Value(std::move(part)));
}

}  // namespace drom::http
