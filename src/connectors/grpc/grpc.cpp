// `grpc`: serves and calls gRPC services with dynamic messages. Load time.
#include "config/option_value.hpp"
#include "connectors/grpc/ends.hpp"
#include "connectors/grpc/status.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/span_names.hpp"
#include "spi/traits.hpp"

namespace drom::grpc {
namespace {

class GrpcEndpoint final : public Endpoint, public Examined, public OnDemand, public EndpointSpans {
 public:
  GrpcEndpoint(BuildContext& context, Config config, Options options)
      : context_(context), config_(std::move(config)), options_(std::move(options)) {}

  std::string uri() const override { return options_.uri; }
  EndpointTraits traits() const override {
    return {.stable_name = "grpc:" + options_.service.name() +
                           (config_.has("method") ? "/" + config_.text("method") : ""),
            .has_subscriber = false,
            .semantics = DeliverySemantics{.source = DeliverySemantics::Source::caller}};
  }
  SpanFacts fixed_facts(SpanLevel level) const override {
    const bool serves = level == SpanLevel::route;
    SpanFacts out{"grpc", serves ? SpanKind::server : SpanKind::client};
    out.attributes.set("rpc.system.name", "grpc");
    if (!serves) add_server(out, options_.transport.host, options_.transport.port);
    return out;
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    const bool serves = level == SpanLevel::route;
    const std::string_view name =
        serves ? exchange.message.headers.text("CamelGrpcMethodName") : config_.text("method");
    const std::vector<protobuf::Method>& methods = options_.service.methods();
    for (const protobuf::Method& method : methods)
      if (methods.size() == 1 || same_option(method.name, name))
        notes.span_name = method.path.substr(1);
    notes.text("rpc.method", notes.span_name.empty() ? "_OTHER" : notes.span_name);
    note_status(exchange, serves, notes);
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    Options options = options_;
    if (Result<void> read = read_source_options(config_, options); !read) return read.error();
    if (config_.has("method") && options.service.methods().size() > 1)
      context_.diagnostics().warning("E0403", config_.where("method"),
                                     "a source serves all methods of its service",
                                     "choose by the header CamelGrpcMethodName");
    return make_source(context_, std::move(options));
  }

  Result<std::unique_ptr<Consumer>> make_poller() override {
    return Error(ErrorKind::config, "a gRPC server cannot be polled",
                 "call a service with `to` or `enrich`, and serve one with `from`");
  }

  DoctorCheck check(EndpointUse use) override {
    return transport_check(context_.shard(), options_, use);
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    Options options = options_;
    if (Result<void> read = read_target_options(config_, options); !read) return read.error();
    const Transport& to = options.transport;
    Result<credentials::Login> login =
        credentials::read_login(config_, context_, {.password = nullptr},
                                {to.host, static_cast<uint16_t>(to.port), to.tls});
    if (!login) return login.error();
    options.login = std::move(*login);
    if (!config_.has("streamRepliesTo"))
      return make_call_target(context_, std::move(options), nullptr);
    Producer* const replies =
        context_.producer(config_.text("streamRepliesTo"), {}, config_.where("streamRepliesTo"));
    if (!replies)
      return Error(ErrorKind::config, "streamRepliesTo is no target", "name a direct: route");
    if (options.streaming) return make_stream_target(context_, std::move(options), *replies);
    return make_call_target(context_, std::move(options), replies);
  }

 private:
  BuildContext& context_;
  Config config_;
  Options options_;
};

Result<std::unique_ptr<Endpoint>> make(const Config& config, BuildContext& context) {
  if (config.flag("toRouteControlledStreamObserver"))
    return endpoint_of({.uri = "grpc:caller", .producer = make_reply_target});
  Result<Options> options = read_options(config, context);
  if (!options) return std::move(options.error());
  return std::unique_ptr<Endpoint>(
      std::make_unique<GrpcEndpoint>(context, config, std::move(*options)));
}

}  // namespace
}  // namespace drom::grpc

namespace drom {

void register_grpc_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "grpc",
                             .spec = grpc::grpc_spec,
                             .make = grpc::make,
                             .cure = {.id_option = "idempotencyKey"}});
}

}  // namespace drom
