// dataformat: the steps marshal and unmarshal as an endpoint.
#include "codec/validator.hpp"
#include "spi/fetching_format.hpp"
#include "spi/named_format.hpp"

namespace drom {
namespace {

class Convert final : public Processor {
 public:
  Convert(std::unique_ptr<DataFormat> format, bool writes)
      : format_(std::move(format)), writes_(writes) {}
  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) {
      if (Result<Value> body = convert(exchange.message)) {
        exchange.message.body = std::move(*body);
      } else {
        exchange.fail(std::move(body.error()));
      }
    }
  }

 private:
  Result<Value> convert(Message& message) const {
    if (!writes_ && message.body.is_null())
      return Error(ErrorKind::data, "there is no body to unmarshal");
    if (!writes_) return format_->unmarshal_with_headers(message.body, message.headers);
    Result<Value> out = format_->marshal_with_headers(message.body, message.headers);
    if (out && !format_->content_type().empty())
      message.headers.set("Content-Type", format_->content_type());
    return out;
  }

  std::unique_ptr<DataFormat> format_;
  bool writes_;
};

ConfigSpec dataformat_spec() {
  ConfigSpec spec;
  spec.name = "dataformat";
  spec.title = "Data Format";
  spec.doc = "Marshals or unmarshals the body. Further parameters are the options of the format.";
  spec.syntax = "dataformat:name:operation";
  spec.produces = true;
  spec.free_parameters = true;
  spec.options = {
      {.name = "name",
       .doc = "The data format, then :marshal or :unmarshal.",
       .example = "base64:marshal",
       .required = true,
       .path = true},
      {.name = "operation",
       .type = OptionType::enumeration,
       .doc = "The direction, unless the path has it.",
       .example = "marshal",
       .values = {"marshal", "unmarshal"}},
  };
  spec.example =
      "- route:\n    from:\n      uri: direct:encode\n      steps:\n        - to: dataformat:base64:marshal?lineLength=0\n";
  return spec;
}

// Camel names these endpoints after the library.
std::string format_name(const std::string& name) {
  if (name == "jackson" || name == "gson" || name == "fastjson" || name == "jsonb") return "json";
  return name == "snakeYaml" ? "yaml" : name;
}

Result<std::unique_ptr<Endpoint>> make_dataformat(const Config& config, BuildContext& context) {
  const std::string& path = config.text("name");
  const std::string name = path.substr(0, path.find(':'));
  const std::string operation =
      name == path ? config.text("operation") : path.substr(name.size() + 1);
  if (operation != "marshal" && operation != "unmarshal")
    return Error(ErrorKind::config, "the operation of dataformat is marshal or unmarshal",
                 "write dataformat:" + name + ":marshal");
  const auto* const named = context.registry().find<NamedFormat>(name);
  if (named && !config.extra().empty())
    return Error(ErrorKind::config, "the data format '" + name + "' takes no options here",
                 "write them where it is declared");
  const FormatInfo* const info =
      named ? &named->format : context.registry().format(format_name(name));
  if (!info)
    return Error(ErrorKind::config, "unknown data format '" + name + "'",
                 did_you_mean(name, context.registry().format_names()));
  Result<std::unique_ptr<DataFormat>> format =
      named ? codec::format_from(*info, named->options, context)
            : codec::format_from_texts(*info, config.extra(), config.where(), context);
  if (!format) return format.error();
  DataFormat& used = **format;
  const bool writes = operation == "marshal";
  Result<Step> step = after_fetch(Step(std::make_unique<Convert>(std::move(*format), writes)), used,
                                  writes ? Conversion::marshal : Conversion::unmarshal);
  if (!step) return step.error();
  return codec::step_endpoint("dataformat:" + name + ":" + operation, std::move(*step));
}

}  // namespace

void register_dataformat_connector(Registry& registry) {
  registry.add(ComponentInfo{
      .scheme = "dataformat", .spec = dataformat_spec, .make = make_dataformat, .local = true});
  registry.allow_copies(PartKind::component, "dataformat");
}

}  // namespace drom
