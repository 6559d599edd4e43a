// Message Endpoint: `to` sends to a fixed endpoint; the reply, if there is one, becomes the
// message. Inside `transacted`, sends to the outside wait for the commit (send.hpp).
#include "eip/send/send.hpp"
#include "spi/load/final_unit.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/trail.hpp"

namespace drom {
namespace {

class To final : public AsyncProcessor {
 public:
  // `waits`: the step is in a transaction, so deferrable sends wait for the commit.
  To(Producer& producer, std::string uri, SendOptions options, bool waits)
      : producer_(producer), uri_(std::move(uri)), options_(std::move(options)), waits_(waits) {}

  // A send that is not deferred takes effect at once, and a later message of a key must not be sent
  // after an earlier one has failed.
  bool takes_batches() const override {
    return producer_.takes_batches() || (waits_ && may_wait(producer_, options_));
  }

  bool takes_streams() const override { return producer_.takes_streams() && options_.plain(); }

  bool pipelines() const override { return producer_.pipelines() && options_.plain(); }

  // Not a coroutine: the common case costs no frame of its own.
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) exchange.sent_to = &uri_;
    if (needs_nothing(batch, producer_, options_)) return producer_.run(batch, scope);
    return send_all(batch, scope);
  }

 private:
  async<> send_all(Batch& batch, Scope& scope) {
    for (Exchange& exchange : batch) co_await send(exchange, producer_, options_, scope);
  }

  Producer& producer_;
  const std::string uri_;
  SendOptions options_;
  bool waits_;
};

ConfigSpec to_spec() {
  ConfigSpec spec;
  spec.name = "to";
  spec.title = "To";
  spec.doc =
      "Sends the message to an endpoint; a reply becomes the message. The URI is fixed when the "
      "route is loaded: for a target that depends on the message use toD. Inside a transaction, "
      "sends with an effect outside of the database wait for the commit.";
  OptionSpec uri = required_option("uri", OptionType::text, "The endpoint.");
  uri.example = "direct:orders";
  spec.options.push_back(std::move(uri));
  add_send_options(spec);
  spec.scalar = "uri";
  spec.parameters = true;
  spec.example = "- to:\n    uri: direct:orders\n";
  return spec;
}

Step make_to(const StepSpec& spec, const Config& config, BuildContext& context) {
  const std::string& uri = config.text("uri");
  const Location where = config.where("uri");
  Producer* const producer = context.producer(uri, spec.parameters, where);
  if (!producer) return Step();
  SendOptions options = read_send_options(config, context);
  note_written_send(*producer, where, options, context);
  Endpoint* const endpoint = context.endpoint(uri, spec.parameters, where);
  if (endpoint && may_wait(*producer, options)) {
    options.target = endpoint->uri();
    SendTargets::of(context).add(options.target, *producer, where);
    SendTargets::of(context).note_expressions(options.target, uri, spec.parameters, context);
    const Result<void> safe = FinalUnit::of(context).admits(*producer, options.target);
    if (!safe && context.in_unit() && !may_ask(*producer, options))
      context.diagnostics().error("E0505", where, safe.error().what, safe.error().hint);
  }
  if (RouteGraph::Call* const call = RouteGraph::last_call(context)) {
    call->joins = true;
    call->deferred = options.target;
    // A block that waits for a reply cannot share its commit.
    if (may_ask(*producer, options)) call->joins = false;
  }
  return Step(std::make_unique<To>(*producer, endpoint ? camel_uri(endpoint->uri()) : std::string(),
                                   std::move(options), context.in_unit()));
}

}  // namespace

void register_to_step(Registry& registry) {
  registry.add(
      StepInfo{"to", to_spec, make_to, {.only_sends = true, .copies = true, .never_waits = true}});
}

}  // namespace drom
