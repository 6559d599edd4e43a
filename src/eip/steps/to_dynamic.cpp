// Recipient chosen per message: the URI of `toD` is a template.
#include "eip/send/dynamic_send.hpp"

namespace drom {
namespace {

ConfigSpec to_d_spec() {
  ConfigSpec spec;
  spec.name = "toD";
  spec.title = "To Dynamic";
  spec.doc =
      "Sends the message to an endpoint whose URI is computed per message. The scheme must be "
      "written in the URI (`kafka:${header.topic}`) or be listed in allowedSchemes; separators in "
      "computed values are escaped, so that a message can fill in a name but not add options, and "
      "what a message has filled in is never evaluated as an expression or a placeholder.";
  add_dynamic_send_options(spec);
  add_send_options(spec);
  spec.example = "- toD:\n    uri: \"seda:${header.queue}\"\n";
  return spec;
}

Step make_to_d(const StepSpec& spec, const Config& config, BuildContext& context) {
  return make_dynamic_send(spec, config, read_send_options(config, context), context);
}

}  // namespace

void register_to_dynamic_step(Registry& registry) {
  registry.add(StepInfo{
      "toD", to_d_spec, make_to_d, {.only_sends = true, .computes_uri = true, .copies = true}});
}

}  // namespace drom
