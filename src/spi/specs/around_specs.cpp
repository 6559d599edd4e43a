#include "spi/specs/around_specs.hpp"

namespace drom {
namespace {

using enum OptionType;

ConfigSpec around(const std::string& name, const char* title, const char* doc) {
  ConfigSpec spec;
  spec.name = name;
  spec.title = title;
  spec.doc = doc;
  spec.doc += " Write it at the top of a file, in a routeConfiguration, or among a route's steps.";
  spec.options = {{.name = "onWhen", .type = predicate, .doc = "Applies only when this holds."}};
  spec.steps = StepsRule::optional;
  spec.example = "- " + name + ":\n    steps:\n      - to: log:audit\n";
  return spec;
}

ConfigSpec intercept_from_spec() {
  ConfigSpec spec =
      around("interceptFrom", "Intercept From", "Steps that run when a message enters a route.");
  spec.options.push_back(
      {.name = "uri",
       .doc = "Only these sources: a URI, a prefix with *, or a regular expression."});
  spec.scalar = "uri";
  return spec;
}

ConfigSpec intercept_send_spec() {
  ConfigSpec spec =
      around("interceptSendToEndpoint", "Intercept Send To Endpoint",
             "Steps that run before each send to certain endpoints, or instead of it.");
  spec.options.insert(
      spec.options.end(),
      {{.name = "uri",
        .doc = "The targets: a URI with its options, a prefix with *, or a regular expression.",
        .required = true},
       {.name = "skipSendToOriginalEndpoint",
        .type = boolean,
        .doc = "The steps replace the send.",
        .fallback = "false"},
       {.name = "afterUri", .doc = "Gets the message after the send, also after a failed one."}});
  spec.scalar = "uri";
  spec.example += "    uri: mock:*\n";
  return spec;
}

ConfigSpec on_completion_spec() {
  ConfigSpec spec = around("onCompletion", "On Completion",
                           "Steps that run when a message is done, whether it has failed or not.");
  spec.options.insert(
      spec.options.end(),
      {{.name = "mode",
        .type = enumeration,
        .doc =
            "AfterConsumer runs on a copy when the exchange ends; BeforeConsumer runs on the message itself when it leaves the route.",
        .fallback = "AfterConsumer",
        .values = {"AfterConsumer", "BeforeConsumer"}},
       {.name = "onCompleteOnly",
        .type = boolean,
        .doc = "Only after a success or a handled error.",
        .fallback = "false"},
       {.name = "onFailureOnly",
        .type = boolean,
        .doc = "Only after an error that was not handled.",
        .fallback = "false"},
       {.name = "parallelProcessing",
        .type = boolean,
        .doc = "Runs on a copy in the background; reply and acknowledgement do not wait.",
        .fallback = "false"},
       {.name = "useOriginalMessage",
        .type = boolean,
        .doc = "The copy has the message as the first route received it.",
        .fallback = "false"}});
  spec.foreign = {{"executorService", "use parallelProcessing: there are no thread pools"}};
  return spec;
}

}  // namespace

const std::vector<ConfigSpec>& around_specs() {
  static const std::vector<ConfigSpec> specs = {
      around("intercept", "Intercept", "Steps that run before each step of a route."),
      intercept_from_spec(), intercept_send_spec(), on_completion_spec()};
  return specs;
}

const ConfigSpec* around_spec(std::string_view name) {
  for (const ConfigSpec& spec : around_specs())
    if (spec.name == name) return &spec;
  return nullptr;
}

}  // namespace drom
