#include "connectors/http/paging.hpp"

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "drom/base/json.hpp"
#include "net/http/wire/http_text.hpp"
#include "spi/step_support.hpp"

namespace drom::http {
namespace {

using By = Paging::By;

ConfigSpec paging_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "drom.paging";
  spec.title = "Paging";
  spec.doc =
      "How an API divides a list into pages of JSON. An http: endpoint with `paging=NAME` requests them one by one, and its body is the list of all items.";
  spec.options = {
      enum_option("by", {"link", "url", "cursor", "page", "offset"},
                  "What leads to the next page: the header Link, a URL or a cursor in the page, a "
                  "page number, or the number of items so far.",
                  "link"),
      option("items", expression, "The list in a page. Default: the page itself.", "",
             "${body.data}"),
      flag("itemsOptional", "A page without that list counts as empty, and is no error."),
      option("next", expression, "The next URL or cursor. Null, empty and false end the list.", "",
             "${body.next}"),
      option("parameter", text,
             "The query parameter for the cursor, page or offset. Default: the value of `by`."),
      option("hasMore", predicate, "Ends the list if it is false for a page.", "",
             "${body.has_more}"),
      number_option("maxPages", "A list with more pages is an error.", "10000", 1, 1'000'000),
      flag("replaceHost",
           "A next URL on another host is requested from that of the endpoint, and is no error."),
      flag("wholePages", "Each part is a page: an object with `items`, `next` and `page`."),
  };
  spec.example =
      "- beans:\n    - name: pages\n      type: drom.paging\n      properties: { by: cursor, items: "
      "\"${body.data}\", next: \"${body.next}\" }\n";
  return spec;
}

Result<void> make_paging(const std::string& name, const Config& config, BuildContext& context) {
  const std::string& by = config.text("by");
  Paging out{.by = by == "url"      ? By::url
                   : by == "cursor" ? By::cursor
                   : by == "page"   ? By::page
                   : by == "offset" ? By::offset
                                    : By::link,
             .items = config.expression("items"),
             .next = config.expression("next"),
             .has_more = config.expression("hasMore"),
             .parameter = config.has("parameter") ? config.text("parameter") : by,
             .pages_max = static_cast<size_t>(config.integer("maxPages")),
             .items_optional = config.flag("itemsOptional"),
             .replaces_host = config.flag("replaceHost"),
             .whole_pages = config.flag("wholePages")};
  if ((out.by == By::url || out.by == By::cursor) != (out.next != nullptr))
    return Error(ErrorKind::config, "`next` belongs to `by: url` and `by: cursor`, which need it",
                 "write both, as in `by: cursor` and `next: ${body.next}`");
  context.registry().bind(name, std::make_shared<Paging>(std::move(out)));
  return {};
}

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

bool has_urls(const Paging& paging) { return paging.by == By::link || paging.by == By::url; }

}  // namespace

void register_paging_bean(Registry& registry) {
  registry.add(
      BeanInfo{.type = "drom.paging", .spec = paging_spec, .make = make_paging, .aliases = {}});
  registry.allow_copies(PartKind::bean_type, "drom.paging");
}

Result<const Paging*> find_paging(const Config& config, BuildContext& context) {
  const Registry& registry = context.registry();
  for (const auto& [name, value] : config.extra()) {
    if (name != kPagingOption) continue;
    if (auto failed = FailedBeans::instead_of(registry, bean_name(value), "paging bean");
        failed && !value.empty())
      return std::move(*failed);
    if (const Paging* const found = registry.find<Paging>(bean_name(value))) return found;
    if (const auto names = registry.names<Paging>(); !names.empty())
      return Error(ErrorKind::config, "`paging` names no bean of the type drom.paging",
                   "write one of: " + separated(names) +
                       "; a query parameter of this name goes into the URL as %70aging=...");
    if (value.starts_with('#') && !config.is_data("httpUri"))
      context.diagnostics().warning("E0511", config.where(),
                                    "no bean describes pages, so `paging` is sent as a parameter",
                                    "declare it under `beans`; see `drom doc drom.paging`");
  }
  return nullptr;
}

PageWalk::PageWalk(const Paging& paging, Url first) : paging_(&paging), url_(std::move(first)) {
  if (has_urls(paging)) return;
  next_ = take_parameter(url_.path, paging.parameter);
  if (next_.empty() && paging.by != By::cursor) next_ = paging.by == By::page ? "1" : "0";
}

Result<PagePath> PageWalk::advance() {
  if (pages() == paging_->pages_max)
    return Error(ErrorKind::rejected, "the list has more than " + counted(pages(), "page"),
                 "raise maxPages, or ask for larger pages");
  if (!has_urls(*paging_) && !next_.empty()) {
    take_parameter(url_.path, paging_->parameter);
    url_.path += (url_.path.find('?') == kNone ? "?" : "&") + encode_query(paging_->parameter) +
                 "=" + encode_query(next_);
  } else if (!next_.empty()) {
    const Result<Url> url = resolve_url(url_, next_);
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
  if (!visited_.insert(fnv1a(url_.path)).second)
    return Error(ErrorKind::rejected, "the pages form a loop: the next one was requested before",
                 "if the last page leads on too, end the list with hasMore");
  return PagePath{url_.path};
}

Result<List> PageWalk::items_of(const Exchange& answer, const EvalScope& scope) const {
  const Value& page = answer.message.body;
  if (page.is_null()) return List();
  const Result<Value> items = paging_->items ? paging_->items->evaluate(answer, scope) : page;
  if (!items) return items.error();
  if (items->is_list()) return *items->as_list();
  if (items->is_null() && paging_->items_optional) return List();
  return Error(ErrorKind::data,
               "the items are no list, but " + std::string(to_string(items->kind())),
               "name the list in `items`; if an empty page lacks it, write itemsOptional: true");
}

Result<std::string> PageWalk::find_next(const Exchange& answer, const List& items,
                                        const EvalScope& scope) {
  if (paging_->by == By::link) return std::string(next_link(answer.message.headers.text("Link")));
  if (paging_->next) {
    const Result<Value> next = paging_->next->evaluate(answer, scope);
    if (!next) return next.error();
    return *next == Value(false) ? std::string() : next->to_text();
  }
  uint32_t number = 0;
  if (!to_number(next_, number))
    return Error(ErrorKind::data, "the parameter " + paging_->parameter + " is no number",
                 "write the first page or offset in the URL, or leave it out");
  if (items.empty()) return std::string();
  return std::to_string(number + (paging_->by == By::page ? 1 : items.size()));
}

Result<List> PageWalk::read(Exchange& answer, const EvalScope& scope) {
  Value& page = answer.message.body;
  if (!page.is_null()) {
    Result<Value> parsed = read_json(page.letters());
    if (!parsed) return std::move(parsed.error());
    page = std::move(*parsed);
  }
  Result<List> items = items_of(answer, scope);
  if (!items) return items;
  const uint64_t hash = fnv1a(to_json(*items));
  if (std::exchange(last_items_, hash) == hash && !items->empty())
    return Error(ErrorKind::rejected, "the pages form a loop: this one has the items of the last",
                 "check `parameter` of the paging bean, or end the list with hasMore");
  const Result<std::string> next = find_next(answer, *items, scope);
  const Result<bool> more = paging_->has_more ? paging_->has_more->matches(answer, scope) : true;
  if (!next || !more) return next ? more.error() : next.error();
  // A feed of changes answers its last cursor with no items and the same cursor.
  ended_ = !*more || next->empty() || (items->empty() && *next == next_);
  next_ = *next;
  if (!paging_->whole_pages) return items;
  Object part;
  part.set("items", std::move(*items));
  part.set("next", next_.empty() ? Value() : Value(next_));
  part.set("page", page);
  return List(1, Value(std::move(part)));
}

}  // namespace drom::http
