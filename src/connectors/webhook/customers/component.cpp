// `customer-webhooks`: the endpoints through which routes use a bean drom.webhooks.
#include "config/identifiers.hpp"
#include "connectors/webhook/customers/deliverer.hpp"
#include "connectors/webhook/customers/fan_out.hpp"
#include "connectors/webhook/customers/http_api.hpp"
#include "spi/capabilities.hpp"
#include "spi/step_support.hpp"
#include "spi/traits.hpp"

namespace drom::webhooks {
namespace {

constexpr const char* kScheme = "customer-webhooks";
constexpr const char* kSend = "/send";

std::string reader_of(const Service& service) { return "deliveries-" + service.tables().name(); }

class ServiceEndpoint : public Endpoint {
 public:
  ServiceEndpoint(Service& service, Config config, BuildContext& context)
      : service_(service), config_(std::move(config)), context_(context) {}
  EndpointTraits traits() const override { return {.stored = true}; }

  std::string uri() const override {
    const std::string& operation = config_.text("operation");
    return std::string(kScheme) + ":" + config_.text("name") +
           (operation == "publish" ? "" : "?operation=" + operation);
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    const std::string& operation = config_.text("operation");
    if (operation == "publish")
      return make_fan_out(service_,
                          {uri(), identifying(config_.expression("customer"), "the customer"),
                           config_.expression("type"), config_.expression("key")},
                          context_);
    if (operation == "portal") return make_portal(service_);
    return make_api(service_, config_.flag("requireLogin"));
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (context_.route_id() == reader_of(service_)) return make_delivery_source(service_, context_);
    return Error(ErrorKind::config, "no route can start with '" + uri() + "'",
                 "to learn of disabled endpoints, set the bean's option outbox and read that");
  }

 protected:
  Service& service_;
  Config config_;
  BuildContext& context_;
};

// Its requests leave the process, so a proof puts a model in its place.
class SendEndpoint final : public ServiceEndpoint {
 public:
  using ServiceEndpoint::ServiceEndpoint;
  Result<std::unique_ptr<Producer>> make_producer() override {
    if (context_.route_id() == reader_of(service_)) return make_sender(service_);
    return Error(ErrorKind::config, "only the route " + reader_of(service_) + " sends to " + uri(),
                 "leave /send out");
  }
  EndpointTraits traits() const override {
    return {.stored = true, .semantics = DeliverySemantics{.answers_with_status = true}};
  }
};

// The schedule decides what becomes of a failure, not an error handler.
void add_delivering_route(const Service& service, const Location& where, BuildContext& context) {
  const std::string uri = std::string(kScheme) + ":" + service.tables().name();
  RouteSpec route;
  route.id = reader_of(service);
  route.where = route.from.where = route.error_handler.where = where;
  route.from.name = "from";
  route.from.set("uri", uri);
  route.error_handler.name = "noErrorHandler";
  StepSpec& send = route.steps.emplace_back();
  send.name = "to";
  send.where = where;
  send.set("uri", uri + kSend);
  context.add_route(std::move(route));
}

Result<std::unique_ptr<Endpoint>> make_service_endpoint(const Config& config,
                                                        BuildContext& context) {
  std::string_view name = config.text("name");
  const bool sends = name.ends_with(kSend);
  if (sends) name = name.substr(0, name.rfind('/'));
  const Result<Service*> service =
      named_or_only<Service>(context.registry(), name, "bean drom.webhooks", "name");
  if (!service) return service.error();
  if (!std::exchange((*service)->has_reader, true))
    add_delivering_route(**service, config.where(), context);
  if (sends)
    return std::unique_ptr<Endpoint>(std::make_unique<SendEndpoint>(**service, config, context));
  return std::unique_ptr<Endpoint>(std::make_unique<ServiceEndpoint>(**service, config, context));
}

ConfigSpec component_spec() {
  ConfigSpec spec;
  spec.name = kScheme;
  spec.title = "Webhooks for customers";
  spec.doc =
      "Stores a message for each endpoint of its customer that wants its type; the bean "
      "drom.webhooks then delivers it. It joins a transaction, and the message stays as it is. In a "
      "route from platform-http with matchOnUriPrefix, it serves the API or the customers' page.";
  spec.syntax = "customer-webhooks:name";
  spec.produces = true;
  spec.options = {
      {.name = "name",
       .doc = "The bean drom.webhooks. A test can mock its requests as NAME/send.",
       .example = "hooks",
       .required = true,
       .path = true},
      enum_option("operation", {"publish", "api", "portal"},
                  "publish stores the message; api and portal answer an HTTP request.", "publish"),
      option("customer", OptionType::expression,
             "Whose endpoints get the message; by default the header customer.", {},
             "${body[customer]}"),
      option("type", OptionType::expression,
             "The type of the event; by default the header eventType."),
      option(
          "key", OptionType::expression,
          "Messages with the same key reach an endpoint in order; by default the key of the source."),
      flag("requireLogin", "api: refuses a request that has passed no login of platform-http.",
           "true")};
  spec.example =
      "- beans:\n"
      "    - name: db\n"
      "      type: drom.sqlite\n"
      "      properties: {file: shop.db}\n"
      "    - name: hooks\n"
      "      type: drom.webhooks\n"
      "- route:\n"
      "    from:\n"
      "      uri: outbox:events?fairBy=customer\n"
      "      steps:\n"
      "        - to: customer-webhooks:hooks\n";
  return spec;
}

}  // namespace

void register_component(Registry& registry) {
  registry.add(ComponentInfo{.scheme = kScheme,
                             .spec = component_spec,
                             .make = make_service_endpoint,
                             .stubbed_by_star = true,
                             .local = true});
}

}  // namespace drom::webhooks
