// mustache: a template, filled with the message, becomes the body.
#include "base/text.hpp"
#include "codec/options.hpp"
#include "connectors/mustache/template.hpp"
#include "model/parsed_body.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"

namespace drom {
namespace {

// A JSON document has members without `unmarshal`, as in Simple.
Value body_for_template(const Exchange& exchange) {
  const Value& body = exchange.message.body;
  if (trim(body.letters(), " \t\r\n").find_first_of("{[") != 0) return body;
  const Result<Value> document = json_once(exchange, body);
  return document ? *document : body;
}

Value template_model(const Exchange& exchange) {
  const Message& message = exchange.message;
  Object headers;
  headers.ignore_case();
  for (const auto& [name, value] : message.headers)
    if (!headers.find(name)) headers.append(name, value);
  Object out;
  out.set("body", body_for_template(exchange));
  out.set("headers", std::move(headers));
  out.set("variables", exchange.variables);
  out.set("exchangeProperties", exchange.properties);
  for (const auto& [alias, name] : {std::pair("header", "headers"),
                                    {"variable", "variables"},
                                    {"exchangeProperty", "exchangeProperties"}})
    out.set(alias, *out.find(name));
  if (const Error* const error = exchange.caught.get()) {
    Object exception;
    exception.set("message", error->what);
    exception.set("kind", to_string(error->kind));
    out.set("exception", std::move(exception));
  }
  return out;
}

class MustacheProducer final : public Producer {
 public:
  explicit MustacheProducer(mustache::Template render) : render_(std::move(render)) {}

  bool takes_batches() const override { return true; }
  SendTraits traits() const override { return {.only_rewrites = true}; }
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<std::string> text = render_(template_model(exchange), scope.eval());
      if (text)
        exchange.message.body = std::move(*text);
      else
        exchange.fail(std::move(text.error()));
    }
    co_return;
  }

 private:
  mustache::Template render_;
};

ConfigSpec mustache_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "mustache";
  spec.title = "Mustache";
  spec.doc =
      "Fills a Mustache template with body, headers, variables, exchangeProperties and exception. The text becomes the body. Values are escaped for HTML.";
  spec.syntax = "mustache:resourceUri";
  spec.produces = true;
  spec.options = {
      {.name = "resourceUri",
       .doc = "The template: NAME, classpath:NAME or file:NAME. It is read when the route loads.",
       .example = "order.mustache",
       .required = true,
       .path = true},
      flag("escapeHtml", "Whether {{name}} is escaped. Write false for plain text.", "true"),
      enum_option("contentCache", {"true"}, "The files are read once."),
      enum_option("allowTemplateFromHeader", {"false"}, "A message cannot choose the template."),
      inert_option("allowContextMapAll", boolean,
                   "a template reaches only the data of its message"),
  };
  spec.foreign = {{"encoding", "save the template as UTF-8"},
                  {"startDelimiter", "begin the template with {{=<% %>=}}"},
                  {"endDelimiter", "begin the template with {{=<% %>=}}"}};
  spec.example = "- to: mustache:order.mustache\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_mustache(const Config& config, BuildContext&) {
  const std::string& name = config.text("resourceUri");
  const auto path = codec::find_schema(name, config.where());
  if (!path)
    return Error(ErrorKind::config, "there is no template file '" + name + "'",
                 "it is looked for beside the route file and in the working directory",
                 LoadCause::absent);
  using enum mustache::Escaping;
  const Result<mustache::Template> loaded =
      mustache::load_template(*path, !config.given("escapeHtml") ? by_default
                                     : config.flag("escapeHtml") ? on
                                                                 : off);
  if (!loaded) return loaded.error();
  return endpoint_of({.uri = "mustache:" + name, .producer = [render = *loaded] {
                        return std::make_unique<MustacheProducer>(render);
                      }});
}

}  // namespace

void register_mustache_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "mustache",
                             .spec = mustache_spec,
                             .make = make_mustache,
                             .path_is_code = true,
                             .stubbed_by_star = true,
                             .local = true});
  registry.allow_copies(PartKind::component, "mustache");
}

}  // namespace drom
