#include "connectors/http/paging.hpp"

#include "base/text.hpp"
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
      option("bodyField", text,
             "The field of the request's JSON body that takes the cursor, page or offset, in place "
             "of `parameter`. Dots lead into objects. The method is then POST by default.",
             "", "variables.after"),
      option("hasMore", predicate,
             "Whether another page follows. False ends the list; true without a way to that page "
             "is reported.",
             "", "${body.has_more}"),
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

// A condition hides whether it is false or finds nothing. Null unless `text` is one ${...}.
ExpressionPtr value_of_condition(std::string_view text) {
  // lint: allow(expression-text) it asks for one form, which is also valid as a value
  if (!text.starts_with("${body") || text.find('}') != text.size() - 1) return nullptr;
  ExpressionError unused;  // the condition itself was compiled
  return compile_expression("simple", text, ExpressionUse::value, unused);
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
             .has_more_value = value_of_condition(config.text("hasMore")),
             .next_text = config.text("next"),
             .parameter = config.has("parameter") ? config.text("parameter") : by,
             .body_field = config.text("bodyField"),
             .pages_max = static_cast<size_t>(config.integer("maxPages")),
             .by_given = config.given("by"),
             .items_optional = config.flag("itemsOptional"),
             .replaces_host = config.flag("replaceHost"),
             .whole_pages = config.flag("wholePages")};
  if ((out.by == By::url || out.by == By::cursor) != (out.next != nullptr))
    return Error(ErrorKind::config, "`next` belongs to `by: url` and `by: cursor`, which need it",
                 "write both, as in `by: cursor` and `next: ${body.next}`");
  if (config.has("bodyField") && (out.has_urls() || config.has("parameter")))
    return Error(
        ErrorKind::config,
        "`bodyField` belongs to `by: cursor`, `page` and `offset`, in place of `parameter`",
        "write `by`, and leave out `parameter`");
  context.registry().bind(name, std::make_shared<Paging>(std::move(out)));
  return {};
}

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

}  // namespace drom::http
