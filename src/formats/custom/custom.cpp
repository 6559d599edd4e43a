// custom: a data format by the name that `dataFormats` or a bean has given it.
#include "drom/spi/data_format.hpp"
#include "spi/named_format.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

ConfigSpec custom_spec() {
  ConfigSpec spec;
  spec.name = "custom";
  spec.title = "Custom";
  spec.doc = "A format that is declared once, in the item `dataFormats` or as a bean.";
  spec.scalar = "ref";
  spec.options = {{.name = "ref",
                   .doc = "Its id, or the name of a format to use with its defaults.",
                   .example = "base64",
                   .required = true}};
  spec.example = "- marshal:\n    custom: {ref: base64}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_custom(const Config& config, BuildContext& context) {
  if (!config.has("ref")) return nullptr;  // reported
  const Registry& registry = context.registry();
  const std::string name(bean_name(config.text("ref")));
  if (const auto* const named = registry.find<NamedFormat>(name))
    return named->format.make(named->options, context);
  if (const FormatInfo* const format = registry.format(name))
    return format->make(node_config(format->spec(), {}, config.where(), context), context);
  const std::string hint = did_you_mean(name, registry.names<NamedFormat>());
  context.diagnostics().error("E0502", config.where("ref"),
                              "there is no data format '" + name + "'",
                              hint.empty() ? "declare it in the item `dataFormats`" : hint);
  return nullptr;
}

}  // namespace

void register_custom_format(Registry& registry) {
  registry.add_format({.name = "custom", .spec = custom_spec, .make = make_custom});
  registry.allow_copies(PartKind::format, "custom");
}

}  // namespace drom
