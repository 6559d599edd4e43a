// The data format jacksonXml: XML to and from the values that JSON has.
#include "codec/jackson.hpp"
#include "codec/xml/document.hpp"
#include "drom/spi/data_format.hpp"
#include "expr/guess.hpp"
#include "formats/jackson_xml/mapping.hpp"
#include "spi/declared_lists.hpp"

namespace drom {
namespace {

class XmlFormat final : public DataFormat {
 public:
  XmlFormat(const codec::Jackson& jackson, xml::Mapping mapping)
      : jackson_(jackson), mapping_(std::move(mapping)) {}
  Result<Value> marshal(const Value& body) const override {
    return xml::write_tree(jackson_.before_writing(body), mapping_);
  }
  Result<Value> unmarshal(const Value& body) const override {
    if (!body.is_text() && !body.is_bytes()) return body;  // the step warns
    return jackson_.after_reading(xml::read_tree(body, mapping_));
  }
  FormatTraits traits() const override { return {.has_elements = true}; }
  std::string_view content_type() const override {
    return jackson_.sets_content_type ? "application/xml" : "";
  }

 private:
  codec::Jackson jackson_;
  xml::Mapping mapping_;
};

ConfigSpec xml_spec() {
  ConfigSpec spec;
  spec.name = "jacksonXml";
  spec.title = "XML";
  spec.doc =
      "XML to maps, lists and texts, and back. Attributes and elements become entries, and a repeated name becomes a list. No DTD is loaded, and entity declarations are refused.";
  spec.options = {
      {.name = "rootName",
       .doc = "The root element that marshal writes; by default Camel's, such as LinkedHashMap.",
       .example = "order"},
      {.name = "attributePrefix",
       .doc = "Begins the keys of attributes, in both directions.",
       .example = "@"},
      {.name = "textKey",
       .doc = "The key of a text beside attributes or elements; empty by default.",
       .example = "value"},
      {.name = "listElements",
       .type = OptionType::list,
       .doc = "Elements that unmarshal makes a list even if there is only one.",
       .example = "item"},
      codec::result_size_option(),
      flag("enableJaxbAnnotationModule", "Has no effect: there are no Java classes."),
  };
  codec::Jackson::add_options(spec, "application/xml");
  spec.example = "- marshal:\n    jacksonXml: {rootName: order}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_xml(const Config& config, BuildContext& context) {
  if (const Result<void> loaded = xml::prepare(); !loaded)
    return codec::refuse(loaded.error(), config.where(), context);
  const std::optional<codec::Jackson> jackson = codec::Jackson::read(config, context);
  if (!jackson) return nullptr;
  const std::string& root = config.text("rootName");
  if (!root.empty() && xmlValidateQName(xml::chars(root), 0) != 0)
    return codec::refuse(Error(ErrorKind::config, "'" + root + "' is not an XML name"),
                         config.where("rootName"), context);
  for (const std::string& name : config.list("listElements"))
    if (const size_t sign = name.find_last_of(":/"); sign != std::string::npos)
      context.diagnostics().warning(
          code_of(Guess::no_match), config.where("listElements"),
          "'" + name + "' matches no element: listElements takes names without a prefix or path",
          "write '" + name.substr(sign + 1) + "'");
  for (const std::string& name : config.list("listElements"))
    DeclaredLists::of(context).names.insert(name);
  xml::Mapping mapping{
      .root = root,
      .attribute_prefix = config.text("attributePrefix"),
      .text_key = config.text("textKey"),
      .lists = config.list("listElements"),
      .root_is_list = jackson->list || config.text("unmarshalType").ends_with("List"),
      .pretty = jackson->pretty,
      .bytes_max = static_cast<size_t>(config.integer("maxResultSize"))};
  return std::make_unique<XmlFormat>(*jackson, std::move(mapping));
}

}  // namespace

void register_jackson_xml_format(Registry& registry) {
  registry.add_format({.name = "jacksonXml", .spec = xml_spec, .make = make_xml});
  registry.allow_copies(PartKind::format, "jacksonXml");
}

}  // namespace drom
