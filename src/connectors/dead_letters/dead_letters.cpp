#include <algorithm>

#include "connectors/dead_letters/letters.hpp"
#include "durable/letter_label.hpp"
#include "durable/stores.hpp"
#include "spi/capabilities.hpp"
#include "spi/route_control.hpp"
#include "spi/route_graph.hpp"

namespace drom {
namespace dead_letters {
namespace {

// What all endpoints of one name share.
struct Store {
  durable::QueueOptions queue;
  std::set<std::string> senders = {};  // routes
  std::string reader() const {
    return "dead-letters-" + queue.name.substr(durable::kLetterPrefix.size());
  }
};
struct StoresByName {
  std::map<std::string, Store> all;
  bool built = false;
};

// A letter begins at the route of its source, so the callers of a sender need the arrival too.
void keep_arrivals(const std::set<std::string>& senders, BuildContext& context) {
  const RouteGraph& graph = RouteGraph::of(context);
  const bool callable = std::ranges::any_of(graph.routes(), [&](const auto& route) {
    return route.second.is_inline && senders.contains(route.first);
  });
  const RouteGraph::Bits leads = graph.pass_to_callers(
      [&](const RouteGraph::Route& route) {
        return senders.contains(route.id) || (callable && route.computes_targets) ? 1U : 0U;
      },
      [&](size_t call, const RouteGraph::Route& called) {
        return called.is_inline && graph.calls()[call].is_fixed();
      });
  RouteControl& routes = RouteControl::of(context);
  for (const auto& [route, bits] : leads)
    if (bits != 0 && routes.status(route->id)) routes.keep_arrivals(route->id);
}

class LettersEndpoint final : public Endpoint, public RouteFrame {
 public:
  LettersEndpoint(Store& store, StoresByName& stores, BuildContext& context)
      : store_(store), stores_(stores), context_(context) {}

  std::string uri() const override { return store_.queue.name; }
  Result<std::unique_ptr<Producer>> make_producer() override {
    store_.senders.emplace(context_.route_id());
    return make_letter_writer(store_.queue, context_);
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (context_.route_id() == store_.reader()) return make_letter_reader(store_.queue, context_);
    return Error(ErrorKind::config, "no route can start with '" + uri() + "'",
                 "`drom dlq retry` runs a dead letter through its own route");
  }
  std::unique_ptr<Pipeline> frame(const BuildSteps& build) override {
    build();
    return make_letter_retry(store_.queue, context_);
  }
  Result<void> verify() const override {
    stores_.built = true;
    keep_arrivals(store_.senders, context_);
    return {};
  }

 private:
  Store& store_;
  StoresByName& stores_;
  BuildContext& context_;
};

void add_reader(const Store& store, const Location& where, BuildContext& context) {
  RouteSpec route;
  route.id = store.reader();
  route.where = route.from.where = where;
  route.from.name = "from";
  route.from.set("uri", store.queue.name);
  context.add_route(std::move(route));
  durable::add_store(context, *store.queue.database, store.queue.name,
                     [&graph = RouteGraph::of(context)](const std::string& id) {
                       return graph.routes().contains(id);
                     });
}

Result<std::unique_ptr<Endpoint>> make_endpoint(const Config& config, BuildContext& context) {
  StoresByName& stores = context.shared<StoresByName>(std::make_shared<StoresByName>);
  const std::string uri = std::string(durable::kLetterPrefix) + config.text("name");
  auto known = stores.all.find(uri);
  if (known == stores.all.end() && stores.built)
    return Error(ErrorKind::config, "no route names '" + uri + "'",
                 "write the URI out in `deadLetterUri` or `to`");
  if (known == stores.all.end() || config.has("dataSource")) {
    Result<durable::QueueOptions> queue =
        durable::read_queue_options(uri, config, context.registry());
    if (!queue) return queue.error();
    queue->consumers = 1;
    const auto [at, is_new] = stores.all.try_emplace(uri, Store{*queue});
    if (at->second.queue.database != queue->database)
      return Error(ErrorKind::config, "the endpoints of '" + uri + "' name two data sources",
                   "give all the same dataSource, or each its own name");
    if (is_new) add_reader(at->second, config.where(), context);
    known = at;
  }
  durable::QueueOptions& queue = known->second.queue;
  if (config.given("lease")) queue.lease = config.duration("lease");
  if (config.given("createTable")) queue.create_table = config.flag("createTable");
  return std::unique_ptr<Endpoint>(
      std::make_unique<LettersEndpoint>(known->second, stores, context));
}

ConfigSpec letters_spec() {
  ConfigSpec spec;
  spec.name = "dead-letters";
  spec.title = "Dead letters";
  spec.doc =
      "Keeps failed messages in a table, with the reason and as their route has received them. An "
      "operator can edit and retry them; a retry runs through that route from its first step.";
  spec.syntax = "dead-letters:name";
  spec.produces = true;
  spec.options = {{.name = "name",
                   .doc = "Names the letters in the table. Each program needs its own.",
                   .example = "orders",
                   .required = true,
                   .path = true}};
  durable::add_queue_options(spec);
  spec.example =
      "- beans:\n"
      "    - name: db\n"
      "      type: drom.sqlite\n"
      "      properties: {file: shop.db}\n"
      "- errorHandler:\n"
      "    deadLetterChannel: {deadLetterUri: \"dead-letters:orders\"}\n"
      "- route:\n"
      "    id: import\n"
      "    from:\n"
      "      uri: file:orders\n"
      "      steps:\n"
      "        - unmarshal: {json: {}}\n"
      "        - log: \"order ${body[id]}\"\n";
  return spec;
}

}  // namespace
}  // namespace dead_letters

void register_dead_letters_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "dead-letters",
                             .spec = dead_letters::letters_spec,
                             .make = dead_letters::make_endpoint});
  registry.allow_copies(PartKind::component, "dead-letters");
}

}  // namespace drom
