#include "spi/specs/route_template.hpp"

namespace drom {
namespace {

constexpr const char* kExample = R"(- routeTemplate:
    id: greeter
    parameters:
      - name: channel
      - { name: greeting, defaultValue: Hello }
    from:
      uri: "direct:{{channel}}"
      steps:
        - log: "{{greeting}} ${body}"
- templatedRoute:
    routeTemplateRef: greeter
    routeId: english
    parameters:
      - { name: channel, value: en }
)";

ConfigSpec parameters_spec(std::string doc, const std::vector<OptionSpec>& more) {
  ConfigSpec spec;
  spec.name = "parameters";
  spec.title = "Parameters";
  spec.doc = std::move(doc);
  spec.repeat = true;
  spec.options = {{.name = "name", .doc = "The name of the placeholder.", .required = true}};
  spec.options.insert(spec.options.end(), more.begin(), more.end());
  return spec;
}

}  // namespace

ConfigSpec route_template_spec() {
  ConfigSpec spec;
  spec.name = "routeTemplate";
  spec.title = "Route Template";
  spec.doc =
      "A route with parameters, which templatedRoute and kamelet endpoints use by its id. It has "
      "`from` or `route`, and can have `beans`, which are made once for each use.";
  spec.clauses = {
      parameters_spec("The placeholders that each use fills in.",
                      {{.name = "defaultValue", .doc = "The value if a use gives none."},
                       {.name = "required",
                        .type = OptionType::boolean,
                        .doc = "Whether a use must give a value if there is no default.",
                        .fallback = "true"}})};
  spec.example = kExample;
  return spec;
}

ConfigSpec templated_route_spec() {
  ConfigSpec spec;
  spec.name = "templatedRoute";
  spec.title = "Templated Route";
  spec.doc =
      "Makes a route from a routeTemplate of any loaded file. Its `beans` replace the template's "
      "beans of the same name.";
  spec.options = {
      {.name = "routeTemplateRef", .doc = "The id of the template.", .required = true},
      {.name = "routeId", .doc = "The id of the new route."},
      {.name = "prefixId", .doc = "Text that is put before the ids written on its steps."},
      {.name = "group", .doc = "The group of the new route."}};
  spec.clauses = {parameters_spec("The values of the template's parameters.",
                                  {{.name = "value", .doc = "The value."}})};
  spec.example = kExample;
  return spec;
}

}  // namespace drom
