// outbox: a table of events beside the business data. As a producer it inserts a row in the current
// unit of work; as a source it is the relay, which hands every committed row to its route, in order
// per key, until the route has accepted it.
#include "connectors/outbox/kept_sends.hpp"
#include "connectors/outbox/options.hpp"
#include "connectors/outbox/relay_route.hpp"
#include "drom/spi/registry.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/relay/distributor.hpp"
#include "outbox/relay/fail_once.hpp"
#include "outbox/relay/relay.hpp"
#include "outbox/relay/standby_wait.hpp"
#include "outbox/relay/tenants/tenants.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/subscribers.hpp"
#include "spi/attachments/event_body.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/capabilities.hpp"
#include "spi/envelope.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/placement.hpp"
#include "spi/route_graph.hpp"
#include "spi/sent_event.hpp"
#include "spi/span_names.hpp"
#include "spi/step_support.hpp"
#include "spi/test_doubles.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"
#include "sql/data_source.hpp"

namespace drom {
namespace {

using outbox::Distributors;
using outbox::Mode;
using outbox::OutboxOptions;
using outbox::OutboxServices;
using outbox::RelayModes;

outbox::KnownOutbox known_outbox(const OutboxOptions& options) {
  return {options.uri.substr(options.uri.find(':') + 1),
          outbox::shape_of(options),
          options.foreign ? options.foreign->event.trace : std::nullopt,
          {},
          options.cdc.slot,
          options.cdc.publication};
}

class OutboxEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  OutboxEndpoint(BuildContext& context, OutboxServices services, OutboxOptions options)
      : context_(context), services_(services), options_(std::move(options)) {
    if (!options_.tenants) return;
    tenants_ = std::make_shared<outbox::Tenants>(services_, options_);
    services_.tenants = tenants_.get();
    context.on_stop(options_.uri, [tenants = tenants_] { return tenants->close(); });
  }
  std::string uri() const override {
    return options_.uri + (options_.subscriber.empty() ? "" : "?subscriber=" + options_.subscriber);
  }
  std::string source() const override {
    if (tenants_)
      return "outbox tables " + tenants_->resource() + " of " + services_.database.name();
    const std::string& name = options_.subscriber;
    return "outbox table " +
           (name.empty() ? options_.table : outbox::subscriber_table(options_.table, name)) +
           " of " + services_.database.name();
  }
  EndpointTraits traits() const override { return {.stable_name = uri(), .stored = true}; }
  SpanFacts fixed_facts(SpanLevel level) const override {
    return messaging::facts(level, {.system = "drom.outbox",
                                    .name = options_.uri.substr(options_.uri.find(':') + 1),
                                    .subscription = options_.subscriber,
                                    .stores = true});
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level != SpanLevel::route) return;
    notes.header(messaging::kMessageId, exchange, "outbox.eventId");
    notes.header("drom.event_type", exchange, "outbox.type");
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    outbox::watch_relay_tables(context_, services_, options_);
    outbox::ask_route(RouteGraph::of(context_), std::string(context_.route_id()),
                      services_.database, options_);
    if (tenants_) {
      place_relay();
      TenantSources& sources = TenantSources::of(context_);
      sources.routes.emplace(context_.route_id(), options_.tenants.own_keys);
      if (options_.tenants.own_keys)
        sources.places.emplace_back(std::bind_front(&outbox::Tenants::places, tenants_));
      if (options_.tenants.own_sql) sources.data_sources.insert(services_.database.name());
      if (options_.tenants.lacks_scope) sources.of_databases.insert(services_.database.name());
      outbox::add_tenant_store(context_, services_, options_, std::string(context_.route_id()));
      return outbox::failing_once(outbox::make_consumer(services_, options_), uri(), context_);
    }
    if (!options_.foreign) TenantSources::of(context_).relays.emplace(context_.route_id());
    // If a table has both a claim relay and a log or CDC relay, the latter's mode wins.
    Mode& mode = (*services_.modes)[{&services_.database, options_.table}];
    if (mode == Mode::claim) mode = options_.mode;
    if (options_.mode == Mode::cdc)
      services_.slots->try_emplace({&services_.database, options_.table}, options_.cdc);
    const auto [reader, first] =
        services_.distributors->try_emplace({&services_.database, options_.table});
    const bool named = !options_.subscriber.empty();
    if (named)
      services_.modes->try_emplace(
          {&services_.database, outbox::subscriber_table(options_.table, options_.subscriber)},
          Mode::claim);
    if (first && named) reader->second = std::make_shared<outbox::Distributor>(services_, options_);
    if (named != (reader->second != nullptr))
      return Error(ErrorKind::config,
                   "one route takes the events of " + options_.uri +
                       " for itself, and another one subscribes to them under a name",
                   "give each route that reads them a name, like subscriber=billing");
    place_relay();
    outbox::add_reader(context_, services_.database, known_outbox(options_),
                       {std::string(context_.route_id()), options_.subscriber,
                        options_.policy.ordering, options_.sent, options_.retention});
    auto relay = named ? outbox::make_subscriber(services_, options_, reader->second)
                       : outbox::make_consumer(services_, options_);
    relay = outbox::waiting_for_standbys(std::move(relay), services_, options_);
    return outbox::failing_once(std::move(relay), uri(), context_);
  }
  DoctorCheck check(EndpointUse use) override {
    return outbox::outbox_check(context_, services_, options_, use);
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    if (tenants_)
      return Error(ErrorKind::config, "an event is written to the table of one tenant",
                   "remove the tenants, and write table=SCHEMA." + options_.table);
    if (options_.foreign)
      return Error(
          ErrorKind::config,
          "rows of table " + options_.table + " are written by the application that owns it",
          "format=drom has a table to write to; `to: sql:INSERT ...` writes to any other");
    OutboxOptions options = options_;
    if (!options.type && !options.payload) options.type = type_of_sent_on();
    return with_call_ids(
        outbox::make_producer(services_, options), context_,
        {.endpoint = options_.uri, .service = options_.uri, .message_ids = false, .stores = true});
  }

 private:
  // In its own outbox, an event that kept its type could take the same branch for ever.
  ExpressionPtr type_of_sent_on() const {
    return make_expression([&routes = RouteGraph::of(context_).routes(), own = source(),
                            subscribers = options_.uri + "?subscriber="](const Exchange& exchange) {
      if (const Value* const sent = type_of_sent_event(exchange)) return *sent;
      const Value* const type = exchange.message.headers.find("outbox.type");
      if (!type || type->is_null() || !exchange.from_route) return Value();
      const auto from = routes.find(*exchange.from_route);
      const bool returns = from != routes.end() && (from->second.source == own ||
                                                    from->second.uri.starts_with(subscribers));
      return !returns && has_body_of_event(exchange) ? *type : Value();
    });
  }

  // Claim relays divide the buckets among themselves by leases.
  void place_relay() const {
    Placement& placement = Placement::of(context_);
    placement.shares_source();
    if (options_.mode != Mode::claim) placement.pin("an outbox that is read as a log");
    if (!options_.subscriber.empty()) placement.pin("a subscriber");
    if (tenants_) placement.pin("an outbox with tenants");
    if (options_.policy.ordering == Ordering::total) placement.pin("ordering=total");
    placement.limit(options_.in_flight_max,
                    "maxInFlight=" + std::to_string(options_.in_flight_max));
  }

  BuildContext& context_;
  OutboxServices services_;
  OutboxOptions options_;
  std::shared_ptr<outbox::Tenants> tenants_;
};

OnExhausted failure_policy(const std::string& text) {
  if (text == "park") return OnExhausted::park;
  if (text == "block") return OnExhausted::block;
  return OnExhausted::skip;
}

Ordering ordering(const std::string& text) {
  if (text == "none") return Ordering::none;
  return text == "total" ? Ordering::total : Ordering::key;
}

RelayPolicy relay_policy(const Config& config) {
  RelayPolicy policy;
  policy.read_max = static_cast<size_t>(config.integer("batchSize"));
  policy.mark_max = policy.read_max;
  if (!config.given("batchSize")) policy.read_more = policy.ahead_max = 2000;
  if (!config.given("maxInFlight")) policy.window.max = 2000;
  policy.attempts_max = static_cast<int>(config.integer("maximumAttempts"));
  const milliseconds age = config.duration("maximumAge");
  if (age.count() > 0) policy.age_max = age;
  policy.retry.initial = config.duration("initialDelay");
  policy.retry.multiplier = config.number("multiplier");
  policy.retry.maximum = config.duration("maxDelay");
  policy.ordering = ordering(config.text("ordering"));
  policy.on_exhausted = failure_policy(config.text("failurePolicy"));
  policy.parks_all = config.given("failurePolicy");
  policy.lease = config.duration("lease");
  policy.poll_max = config.duration("maxPollDelay");
  policy.poll_min = std::min(policy.poll_min, policy.poll_max);
  return policy;
}

Result<outbox::SentPolicy> sent_policy(const Config& config,
                                       const std::optional<outbox::ForeignTable>& foreign) {
  using outbox::SentPolicy;
  const std::string& text = config.text("sentPolicy");
  if (text == "delete") return SentPolicy::remove;
  if (text == "archive") return SentPolicy::archive;
  if (!foreign || foreign->shape.marks()) return SentPolicy::mark;
  if (foreign->shape.format == outbox::TableFormat::debezium && !config.given("sentPolicy"))
    return SentPolicy::remove;
  return Error(
      ErrorKind::config,
      "nothing tells a sent row of table " + foreign->shape.table + " from one that is due",
      "name sentColumn or statusColumn, or set sentPolicy to delete or archive");
}

Result<void> read_mode(const Config& config, OutboxOptions& options) {
  const std::string& mode = config.text("mode");
  if (mode == "log") options.mode = outbox::Mode::log;
  if (mode == "cdc") options.mode = outbox::Mode::cdc;
  for (const char* name : {"tableless", "slot", "publication", "heartbeat", "maxSlotLag"})
    if (config.given(name) && options.mode != outbox::Mode::cdc)
      return Error(ErrorKind::config, std::string(name) + " is an option of mode=cdc",
                   "add mode=cdc, or remove it");
  options.mode_given = config.given("mode");
  options.tableless = config.flag("tableless");
  outbox::CdcOptions& cdc = options.cdc;
  cdc.publication = outbox::publication_name(options.table);
  for (auto [name, target] :
       {std::pair("slot", &cdc.slot), std::pair("publication", &cdc.publication)}) {
    if (!config.given(name)) continue;
    Result<std::string> checked = outbox::checked_slot(config.text(name));
    if (!checked) return std::move(checked.error());
    *target = std::move(*checked);
  }
  cdc.heartbeat = config.duration("heartbeat");
  cdc.slot_lag_max = config.integer("maxSlotLag");
  return {};
}

Result<void> read_tenants(const Config& config, OutboxOptions& options) {
  options.tenants = {config.text("tenants"), config.text("tenantQuery"),
                     config.text("tenantKind") == "database", config.text("tenantScope") != "none",
                     config.text("tenantScope") == "all"};
  if (!options.tenants && !config.given("tenantKind") && !config.given("tenantScope")) return {};
  // A transaction stays in one database.
  options.tenants.lacks_scope = options.tenants.databases && !config.given("tenantScope");
  if (options.tenants.lacks_scope) options.tenants.own_sql = false;
  if (options.tenants.pattern.empty() == options.tenants.query.empty())
    return Error(ErrorKind::config, "tenants are listed by a pattern or by a query",
                 "write one of tenants=tenant_* and tenantQuery=SELECT ...");
  for (const auto& [given, what] :
       {std::pair{options.foreign.has_value(), "format"},
        {options.mode != Mode::claim, "mode"},
        {!options.subscriber.empty(), "subscriber"},
        {options.policy.ordering == Ordering::total, "ordering=total"},
        {options.sent == outbox::SentPolicy::archive, "sentPolicy=archive"},
        {!options.fair_by.empty(), "fairBy"},
        {options.retry_dead.count() > 0, "retryDead"},
        {options.standbys_min > 0, "minStandbys"},
        {!options.tenants.databases && options.table.find('.') != std::string::npos,
         "a schema in `table`"}})
    if (given)
      return Error(ErrorKind::config, std::string(what) + " does not work with tenants",
                   "remove it, or send the events on with `to: outbox:NAME` and read that one");
  return {};
}

}  // namespace

namespace outbox {

Result<OutboxOptions> read_options(const Config& config) {
  Result<std::string> table = config.given("table") ? checked_table(config.text("table"))
                                                    : default_table(config.text("name"));
  if (!table) return std::move(table.error());
  OutboxOptions options;
  options.uri = "outbox:" + config.text("name");
  options.table = std::move(*table);
  options.create_table = config.flag("createTable");
  options.key = config.expression("key");
  options.type = config.expression("type");
  options.event_id = config.expression("eventId");
  options.delay = config.expression("delay");
  options.time_to_live = config.expression("timeToLive");
  options.payload = config.expression("payload");
  options.headers = config.list("headers");
  options.keeps_envelope = config.flag("keepEnvelope");
  options.policy = relay_policy(config);
  Result<std::optional<ForeignTable>> foreign = foreign_table(config, options.table);
  if (!foreign) return std::move(foreign.error());
  options.foreign = std::move(*foreign);
  if (Result<void> mode = read_mode(config, options); !mode) return std::move(mode.error());
  const std::string mode = "mode=" + config.text("mode");
  if (options.mode != Mode::claim && options.foreign)
    return Error(ErrorKind::config,
                 mode + " has tables of its own and cannot read table " + options.table +
                     " in another format",
                 "remove `format`, or use mode=claim, which reads any table");
  Result<SentPolicy> sent = sent_policy(config, options.foreign);
  if (!sent) return std::move(sent.error());
  options.sent = *sent;
  if (config.given("subscriber")) {
    Result<std::string> name = checked_subscriber(config.text("subscriber"));
    if (!name) return std::move(name.error());
    if (options.foreign)
      return Error(ErrorKind::config,
                   "table " + options.table + " in another format has no subscribers",
                   "remove `subscriber`, or send its events on with `to: outbox:NAME` and "
                   "subscribe to that one");
    if (options.mode == Mode::cdc)
      return Error(ErrorKind::config, "mode=cdc has no subscribers",
                   "use mode=log, which reads the same tables");
    options.subscriber = std::move(*name);
  }
  if (options.mode != Mode::claim && options.policy.ordering == Ordering::total)
    return Error(ErrorKind::config, mode + " keeps the order of each key and no total one",
                 "use ordering=key and one key for all events, or mode=claim");
  if (options.mode != Mode::claim && options.sent == SentPolicy::archive)
    return Error(ErrorKind::config, mode + " keeps no row that was sent, so none can be archived",
                 "remove sentPolicy=archive, or use mode=claim");
  options.fair_by = config.text("fairBy");
  if (!options.fair_by.empty() && (options.mode != Mode::claim || options.foreign ||
                                   options.policy.ordering == Ordering::total))
    return Error(ErrorKind::config, "fairBy needs our own table, mode=claim and no total order",
                 "remove fairBy");
  if (!config.given("changedRows")) options.route_writes = [](const std::string&) { return true; };
  if (!config.given("idColumn") && !config.given("table.field.event.id"))
    options.needs_unique_ids = [] { return true; };
  if (config.text("changedRows") == "same") options.changed_row = ChangedRow::same;
  if (config.text("changedRows") == "new") options.changed_row = ChangedRow::other;
  if (config.given("jsonPayload")) options.json_as_text = config.text("jsonPayload") == "text";
  if (options.json_as_text && (options.foreign || options.mode != Mode::claim))
    return Error(ErrorKind::config, "jsonPayload needs our own table and mode=claim",
                 "remove it, and convert the body with `marshal` or `unmarshal`");
  options.retry_dead = config.duration("retryDead");
  options.standbys_min = config.integer("minStandbys");
  options.retention = config.duration("sentRetention");
  if (options.foreign && !config.given("sentRetention")) options.retention = milliseconds(0);
  if (options.sent == SentPolicy::mark && options.retention.count() > 0)
    options.policy.purge_max = 2000;
  options.in_flight_max = static_cast<size_t>(config.integer("maxInFlight"));
  if (config.given("maxInFlight")) options.window = options.together_max = options.in_flight_max;
  if (Result<void> tenants = read_tenants(config, options); !tenants) return tenants.error();
  return options;
}

}  // namespace outbox

namespace {

Result<std::unique_ptr<Endpoint>> make_outbox(const Config& config, BuildContext& context) {
  Result<OutboxOptions> options = outbox::read_options(config);
  if (!options) return std::move(options.error());
  Result<sql::Database*> database =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (!database) return std::move(database.error());
  const bool replicates = sql::Syntax::of((*database)->dialect()).replicates;
  if (options->mode != outbox::Mode::claim && !replicates)
    return Error(ErrorKind::config,
                 "mode=" + config.text("mode") + " needs PostgreSQL, and data source '" +
                     (*database)->name() + "' is " +
                     std::string(sql::to_string((*database)->dialect())),
                 "use mode=claim, which works on every database");
  if (TestDoubles::of(context)) options->standbys_min = 0;  // a scratch database has none
  if (options->standbys_min > 0 && !replicates)
    return Error(
        ErrorKind::config, "minStandbys needs PostgreSQL",
        "remove it; on MariaDB and MySQL, semi-synchronous replication with the wait point AFTER_SYNC has that effect");
  const outbox::TenantSql* const tenants =
      outbox::OutboxSql::of(sql::Syntax::of((*database)->dialect())).tenants;
  if (tenants && tenants->databases && options->tenants.databases && options->tenants.own_sql)
    return Error(ErrorKind::config,
                 "tenantScope=all needs schemas, because a transaction stays in one database",
                 "write tenantScope=keys");
  if (options->tenants && !tenants)
    return Error(ErrorKind::config, "tenants need PostgreSQL, MariaDB or MySQL",
                 "write a route template, with one route for each tenant");
  if (!options->tenants)
    outbox::add_store(context, **database, context.clock(), known_outbox(*options));
  RelayModes& modes = context.shared<RelayModes>([] { return std::make_shared<RelayModes>(); });
  Distributors& distributors =
      context.shared<Distributors>([] { return std::make_shared<Distributors>(); });
  CrashGate& turns = context.shared<CrashGate>([] { return std::make_shared<CrashGate>(); });
  OutboxServices services{context.shard(), **database,    &SampleBoard::of(context),
                          &modes,          &distributors, &turns};
  services.slots = &context.shared<outbox::RelaySlots>(std::make_shared<outbox::RelaySlots>);
  return std::unique_ptr<Endpoint>(
      std::make_unique<OutboxEndpoint>(context, services, std::move(*options)));
}

}  // namespace

void register_outbox_connector(Registry& registry) {
  add_usage_rules(
      registry, "outbox",
      {.conflicts = {
           {"maxSlotLag", "tableless=true",
            "maxSlotLag drops the slot, and with it the tableless events that are not sent yet",
            "remove maxSlotLag, or write the events as rows"},
           {"tableless", "tableless=false",
            "another step writes rows to this outbox, which can overtake the tableless events of their key",
            "set tableless on all its steps, or on none"}}});
  registry.add(ComponentInfo{.scheme = "outbox",
                             .spec = outbox::endpoint_spec,
                             .make = make_outbox,
                             .cure = {.message_id = "${header[outbox.eventId]}"},
                             .attempts = {"outbox.attempts"},
                             .local = true,
                             .queues = true});
  register_kept_sends(registry);
  registry.allow_copies(PartKind::component, "outbox");
}

}  // namespace drom
