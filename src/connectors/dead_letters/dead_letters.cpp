#include "connectors/dead_letters/letters.hpp"
#include "durable/letter_label.hpp"
#include "durable/stores.hpp"
#include "spi/arrival.hpp"
#include "spi/capabilities.hpp"
#include "spi/route_graph.hpp"

namespace drom {
namespace dead_letters {
namespace {

// What all endpoints of one name share.
struct Store {
  durable::QueueOptions queue;
  std::string reader() const {
    return "dead-letters-" + queue.name.substr(durable::kLetterPrefix.size());
  }
};
struct StoresByName {
  std::map<std::string, Store> all;
  bool built = false;
};

class LettersEndpoint final : public Endpoint, public RouteFrame {
 public:
  LettersEndpoint(Store& store, StoresByName& stores, BuildContext& context)
      : store_(store), stores_(stores), context_(context) {}

  std::string uri() const override { return store_.queue.name; }
  Result<std::unique_ptr<Producer>> make_producer() override {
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
  ArrivalUsers::of(context).sources.insert(store.queue.name);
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
    Result<durable::QueueOptions> queue = durable::read_queue_options(uri, config, context);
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
                   .doc =
                       "The name under which the dead letters are stored. Each program needs its "
                       "own.",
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
                             .make = dead_letters::make_endpoint,
                             .local = true});
  registry.allow_copies(PartKind::component, "dead-letters");
}

}  // namespace drom
