// YAML as a data format.
#include "base/lazy_library.hpp"
#include "codec/options.hpp"
#include "drom/spi/data_format.hpp"
#include "formats/yaml/document.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace {

constexpr std::string_view kYamlType = "application/yaml";

class YamlFormat final : public DataFormat {
 public:
  YamlFormat(const Config& config, BuildContext& context)
      : options_{.pretty_flow = config.flag("prettyFlow"),
                 .aliases_max = config.integer("maxAliasesForCollections"),
                 .bytes_max = static_cast<size_t>(config.integer("maxResultSize")),
                 .site = GuessSite(context, config.where())},
        type_(codec::type_if_wanted(config, kYamlType)) {}
  Result<Value> marshal(const Value& body) const override {
    return yaml::write_document(body, options_);
  }
  Result<Value> unmarshal(const Value& body) const override {
    if (!body.is_text() && !body.is_bytes()) return body;  // the step warns
    std::string buffer;
    const Result<std::string_view> text = text_to_parse(body, buffer);
    return text ? yaml::read_document(*text, options_) : text.error();
  }
  std::string_view content_type() const override { return type_; }

 private:
  yaml::Options options_;
  std::string_view type_;
};

ConfigSpec yaml_spec() {
  const std::string unused = "Has no effect: tags that name classes are always refused.";
  ConfigSpec spec;
  spec.name = "yaml";
  spec.title = "YAML";
  spec.doc = "One YAML 1.1 document to a value tree and back.";
  spec.options = {
      {.name = "library",
       .type = OptionType::enumeration,
       .doc = "Has no effect: there is one YAML library.",
       .values = {"SnakeYAML"}},
      flag("prettyFlow", "Writes each item in brackets on its own line."),
      {.name = "maxAliasesForCollections",
       .type = OptionType::integer,
       .doc = "A message fails if it has more aliases of lists and maps.",
       .fallback = "50",
       .minimum = 0},
      codec::content_type_option(kYamlType),
      codec::result_size_option(),
      codec::tree_type_option(),
      flag("useApplicationContextClassLoader", unused, ""),
      flag("allowAnyType", unused, ""),
      {.name = "typeFilter", .doc = unused},
      flag("allowRecursiveKeys", "Has no effect: a key is always a scalar.", ""),
  };
  for (const char* name : {"constructor", "representer", "dumperOptions", "resolver"})
    spec.foreign.push_back({name, "it names a Java object: leave it out"});
  spec.example = "- unmarshal:\n    yaml: {}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_yaml(const Config& config, BuildContext& context) {
  if (const Result<void> loaded = load_libraries("yaml"); !loaded)
    return codec::refuse(loaded.error(), config.where(), context);
  if (!codec::check_tree_type(config, "unmarshalType", context)) return nullptr;
  return std::make_unique<YamlFormat>(config, context);
}

}  // namespace

void register_yaml_format(Registry& registry) {
  registry.add_format(
      {.name = "yaml", .spec = yaml_spec, .make = make_yaml, .always_sets_type = false});
  registry.allow_copies(PartKind::format, "yaml");
}

}  // namespace drom
