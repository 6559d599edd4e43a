#include "rest/endpoint.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "rest/model.hpp"
#include "spi/alias.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/option_sides.hpp"

namespace drom {
namespace {

ConfigSpec rest_endpoint_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "rest";
  spec.title = "REST";
  spec.doc =
      "One operation of a REST service. In `from` it is platform-http, below the contextPath of restConfiguration. In `to` it is http, and headers fill the {names} of the path.";
  spec.syntax = "rest:method:path:uriTemplate";
  spec.consumes = spec.produces = true;
  spec.options = {
      {.name = "method",
       .doc = "The HTTP method; path and uriTemplate can follow, each after a colon.",
       .example = "get:hello",
       .required = true,
       .path = true},
      {.name = "path",
       .doc = "The path. In `from`, a final * matches everything below it.",
       .side = OptionSide::both},
      {.name = "uriTemplate",
       .doc = "The rest of the path.",
       .example = "{id}",
       .side = OptionSide::both},
      {.name = "consumes", .doc = "The media types of requests.", .side = OptionSide::source},
      {.name = "produces", .doc = "The media type of answers.", .side = OptionSide::source},
      {.name = "host",
       .doc = "[SCHEME://]HOST[:PORT]; by default that of restConfiguration.",
       .example = "localhost:8080",
       .side = OptionSide::target},
      {.name = "queryParameters",
       .doc = "The query; headers fill its {names}.",
       .example = "RAW(page={page}&size=20)",
       .side = OptionSide::target},
      {.name = "bindingMode",
       .type = enumeration,
       .doc = "To: bodies are sent as they are; use marshal and unmarshal.",
       .values = {"off"},
       .side = OptionSide::both},
      for_both(inert_option("description", text,
                            "only the top-level `rest` is in the OpenAPI document")),
      for_both(inert_option("consumerComponentName", text, "there is one HTTP server")),
      for_both(inert_option("producerComponentName", text, "there is one HTTP client")),
  };
  spec.foreign = {{"routeId", "use the `id` of the route"},
                  {"inType", "use unmarshal"},
                  {"outType", "use marshal"}};
  spec.example =
      "- route:\n    from:\n      uri: \"rest:get:hello/{name}\"\n      steps:\n"
      "        - setBody: {simple: \"Hello ${header.name}\"}\n";
  return spec;
}

void refuse_options(AliasUse& use, std::initializer_list<const char*> names, const char* hint) {
  for (const char* const name : names)
    if (use.config.given(name))
      use.context.diagnostics().error(
          "E0402", use.config.where(name),
          "rest has no option " + (name + (" in `" + use.node.name + "`")), hint);
}

void serve_operation(AliasUse& use, const RestModel& model, const std::string& method,
                     const std::string& own_path) {
  refuse_options(use, {"host", "queryParameters"}, "leave it out");
  std::string path = join_paths(model.context_path, own_path);
  use.set_uri("platform-http");
  if (path.ends_with('*')) {
    path.pop_back();
    use.add_parameter("matchOnUriPrefix", "true");
  }
  use.add_parameter("path", path.empty() ? "/" : path);
  use.add_parameter("httpMethodRestrict", method);
  for (const char* const name : {"consumes", "produces"})
    if (use.config.given(name)) use.add_parameter(name, use.config.text(name));
  if (model.configuration.flag("enableCORS"))
    for (const auto& [name, value] : cors_options(model.cors_headers))
      use.add_parameter(name, value);
  for (const auto& [name, value] : model.endpoint_options)
    if (std::ranges::count(use.node.parameters, name, &OptionText::name) == 0)
      use.add_parameter(name, value);
}

std::string origin_of(const Config& endpoint, const Config& configuration) {
  std::string host = endpoint.text("host");
  if (host.empty() && configuration.given("host")) {
    host = configuration.text("scheme") + "://" + configuration.text("host");
    if (configuration.given("port")) host += ":" + std::to_string(configuration.integer("port"));
  }
  while (host.ends_with('/')) host.pop_back();
  return host.empty() || host.contains("://") ? host : "http://" + host;
}

void call_operation(AliasUse& use, const RestModel& model, const std::string& method,
                    std::string target) {
  refuse_options(use, {"consumes", "produces"}, "set the headers Accept and Content-Type");
  const std::string origin = origin_of(use.config, model.configuration);
  const std::string& query = use.config.text("queryParameters");
  if (origin.empty() || query.contains("?}")) {
    use.context.diagnostics().error(
        "E0402", use.config.where(),
        origin.empty() ? "rest does not know the host to call" : "rest has no optional {name?}",
        origin.empty() ? "add host=HOST:PORT" : "use toD with http");
  }
  if (!query.empty()) target += "?" + query;
  // toD encodes the values, and keeps them from changing the host or leaving the path.
  for (size_t at = 0; (at = target.find('{', at)) != std::string::npos; at += 2) {
    target.replace(at, 1, "${header.");
    use.node.name = "toD";
  }
  use.set_uri((origin.empty() ? "http://localhost" : origin) + target);
  use.add_parameter("httpMethod", method);
}

void become_http(AliasUse& use) {
  ContextSpec configuration;
  configuration.rest_configuration = use.spec.rest_configuration;
  Diagnostics reported;  // when the rests were expanded
  const RestModel model = read_rest_model(configuration, use.context.properties(), reported);
  if (reported.has_errors()) return;
  std::string_view rest = use.config.text("method");
  const auto next = [&] {
    const std::string_view part = take_field(rest, ':');
    return part;
  };
  const std::string method(next());
  const std::string base = join_paths(next(), use.config.text("path"));
  const std::string path = join_paths(base, join_paths(rest, use.config.text("uriTemplate")));
  if (use.node.name == "from") {
    serve_operation(use, model, method, path);
  } else {
    call_operation(use, model, method, path);
  }
}

Result<std::unique_ptr<Endpoint>> make_rest_endpoint(const Config&, BuildContext&) {
  return Error(ErrorKind::config, "rest works only in `from` and in a plain `to`", "use http here");
}

}  // namespace

void register_rest_endpoint(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "rest",
                             .spec = rest_endpoint_spec,
                             .make = make_rest_endpoint,
                             .stubbed_by_star = true});
  registry.bind("rest", std::make_shared<Alias>(Alias{become_http}));
}

}  // namespace drom
