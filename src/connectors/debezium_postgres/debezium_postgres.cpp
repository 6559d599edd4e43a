// debezium-postgres: the rows and changes of PostgreSQL tables, delivered by the log relay of the outbox.
#include "connectors/debezium_postgres/checkup.hpp"
#include "connectors/debezium_postgres/messages.hpp"
#include "connectors/debezium_postgres/source.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/relay/relay.hpp"
#include "outbox/relay/standby_wait.hpp"
#include "spi/capabilities.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/step_support.hpp"
#include "spi/test_doubles.hpp"
#include "spi/traits.hpp"
#include "sql/beans.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/data_source.hpp"

namespace drom {
namespace capture {
namespace {

constexpr std::pair<const char*, const char*> kKeywords[] = {
    {"databaseHostname", "host"},   {"databaseDbname", "dbname"},
    {"databaseUser", "user"},       {"databasePassword", "password"},
    {"databaseSslmode", "sslmode"}, {"databaseSslrootcert", "sslrootcert"},
    {"databaseSslcert", "sslcert"}, {"databaseSslkey", "sslkey"}};

// In a test or a proof, where a model takes its place.
class UnconnectedConsumer final : public Consumer {
 public:
  explicit UnconnectedConsumer(size_t in_flight_max) : in_flight_max_(in_flight_max) {}
  ConsumerTraits traits() const override {
    return {.in_flight_max = in_flight_max_, .keyed = true, .poll_max = in_flight_max_};
  }
  async<Result<void>> open() override {
    co_return Error(ErrorKind::config, "a test reads no replication slot",
                    "send the changes as messages");
  }
  async<Result<Batch>> poll(size_t) override { co_return Batch(); }
  async<Result<void>> settle(std::vector<Receipt>) override { co_return Result<void>(); }
  void stop() override {}
  async<> close() override { co_return; }

 private:
  size_t in_flight_max_;
};

// It is no bean, so that it does not count where an endpoint takes the only data source.
Result<sql::Database*> own_database([[maybe_unused]] const Config& config,
                                    [[maybe_unused]] const std::string& name,
                                    [[maybe_unused]] BuildContext& context) {
#ifdef DROM_POSTGRES
  std::vector<std::pair<std::string, std::string>> keywords{
      {"port", std::to_string(config.integer("databasePort"))},
      {"target_session_attrs", "primary"}};
  for (const auto& [option, keyword] : kKeywords)
    if (config.has(option)) keywords.emplace_back(keyword, config.text(option));
  const Config defaults = node_config(sql::postgres_bean().spec(), {}, config.where(), context);
  const Result<std::shared_ptr<sql::Database>> made =
      sql::make_postgres_from(name, "", std::move(keywords), {}, defaults, context);
  if (!made) return made.error();
  sql::add_source_check(context, **made, defaults);
  context.shared<sql::UnnamedDatabases>(std::make_shared<sql::UnnamedDatabases>)
      .all.push_back(*made);
  context.on_start(name, [database = *made] { return database->open(); });
  context.on_stop(name, [database = *made] { return database->close(); });
  return made->get();
#else
  return Error(ErrorKind::config, "this program was built without PostgreSQL", "",
               LoadCause::absent);
#endif
}

Result<sql::Database*> database_of(const Config& config, const std::string& uri,
                                   BuildContext& context) {
  if (config.has("databaseHostname")) {
    if (config.has("dataSource"))
      return Error(ErrorKind::config, "databaseHostname and dataSource both name a database",
                   "remove one");
    if (TestDoubles::of(context)) return static_cast<sql::Database*>(nullptr);
    return own_database(config, uri, context);
  }
  for (const auto& [option, keyword] : kKeywords)
    if (config.given(option))
      return Error(ErrorKind::config, std::string(option) + " has no effect on a data source",
                   "set it there, or add databaseHostname");
  Result<sql::Database*> found =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (found && !sql::Syntax::of((*found)->dialect()).replicates)
    return Error(ErrorKind::config, "data source '" + (*found)->name() + "' is no PostgreSQL",
                 "name another one, or set databaseHostname");
  return found;
}

outbox::OutboxOptions relay_options(const Config& config, const Options& options) {
  outbox::OutboxOptions out;
  out.uri = options.uri;
  out.table = options.table;
  out.mode = outbox::Mode::cdc;
  out.create_table = options.create_table;
  out.sent = outbox::SentPolicy::remove;
  out.standbys_min = config.integer("minStandbys");
  out.in_flight_max = static_cast<size_t>(config.integer("maxInFlight"));
  if (config.given("maxInFlight"))
    out.window = out.together_max = out.in_flight_max;
  else
    out.policy.window.max = out.together_max;
  out.in_log_order = options.commit_order;
  if (out.in_log_order) out.in_flight_max = 1;  // sends to a broker still fill the window
  out.policy.attempts_max = static_cast<int>(config.integer("maximumAttempts"));
  out.policy.retry = {
      config.duration("initialDelay"), 2,
      std::max<milliseconds>(config.duration("initialDelay"), std::chrono::minutes(5))};
  out.policy.on_exhausted = OnExhausted::park;
  out.policy.lease = config.duration("lease");
  return out;
}

class CaptureEndpoint final : public Endpoint, public Examined {
 public:
  CaptureEndpoint(const Config& config, Options options, sql::Database* database,
                  BuildContext& context)
      : name_(config.text("name")),
        options_(std::move(options)),
        relay_(relay_options(config, options_)),
        database_(database),
        context_(context) {}

  std::string uri() const override { return options_.uri; }
  DoctorCheck check(EndpointUse) override { return capture_check(context_, *database_, options_); }

  DeliverySemantics semantics() const {
    DeliverySemantics out{.in_order = true,
                          .id_header = options_.router ? "id" : std::string(kEventId),
                          .key_header = "outbox.key"};
    if (!options_.router) out.headers = {{"CamelDebeziumOperation", "c"}};
    return out;
  }
  EndpointTraits traits() const override {
    return {.stable_name = uri(), .stored = true, .semantics = semantics()};
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (!database_)
      return std::unique_ptr<Consumer>(std::make_unique<UnconnectedConsumer>(relay_.in_flight_max));
    watch_own_tables(context_, *database_, options_);
    const outbox::OutboxServices services{
        context_.shard(), *database_, &SampleBoard::of(context_),
        nullptr,          nullptr,    &context_.shared<CrashGate>(std::make_shared<CrashGate>)};
    relay_.other_log = {[this, services](outbox::LogOptions log) {
                          return make_source(services, services.database, options_, *services.board,
                                             std::move(log));
                        },
                        restore_change};
    outbox::KnownOutbox store{name_, outbox::shape_of(relay_)};
    store.add_counts = std::bind_front(add_slot_status, std::ref(*database_),
                                       std::ref(services.clock), std::cref(options_));
    outbox::add_store(context_, *database_, services.clock, store);
    outbox::add_reader(context_, *database_, store,
                       {.route = std::string(context_.route_id()), .sent = relay_.sent});
    return outbox::waiting_for_standbys(outbox::make_consumer(services, relay_), services, relay_);
  }

 private:
  std::string name_;
  Options options_;
  outbox::OutboxOptions relay_;
  sql::Database* database_;  // null in a test
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_endpoint(const Config& config, BuildContext& context) {
  Result<Options> options = read_options(config, context);
  if (!options) return options.error();
  const Result<sql::Database*> database = database_of(config, options->uri, context);
  if (!database) return database.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<CaptureEndpoint>(config, std::move(*options), *database, context));
}

}  // namespace
}  // namespace capture

void register_debezium_postgres_connector(Registry& registry) {
  add_usage_rules(
      registry, capture::kScheme,
      {.row_order = {
           {"ordering", "messageKeyColumns", "maxInFlight=1", "format=outbox"},
           "changes of different rows can overtake each other, so a foreign key or a unique index of the tables that this route writes can refuse one",
           "write ordering=commit, or ordering=key if the rows do not depend on each other"}});
  registry.add(ComponentInfo{.scheme = capture::kScheme,
                             .spec = capture::endpoint_spec,
                             .make = capture::make_endpoint,
                             .stubbed_by_star = true,
                             .cure = {.message_id = "${header.eventId}"},
                             .attempts = {"outbox.attempts"}});
}

}  // namespace drom
