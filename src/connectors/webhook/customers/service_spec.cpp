// The options of the bean drom.webhooks.
#include <sys/resource.h>

#include "base/lazy_library.hpp"
#include "base/text.hpp"
#include "connectors/webhook/customers/service.hpp"
#include "connectors/webhook/customers/stores.hpp"
#include "durable/stores.hpp"
#include "net/http/client/proxy_options.hpp"
#include "net/http/wire/http_text.hpp"
#include "net/stream/tls_options.hpp"
#include "spi/step_support.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/data_source.hpp"

namespace drom::webhooks {
namespace {

constexpr int64_t kTenYearsMs = int64_t{3650} * 86'400'000;

ConfigSpec service_spec() {
  ConfigSpec spec;
  spec.name = "drom.webhooks";
  spec.title = "Webhooks for customers";
  spec.doc =
      "Keeps the webhook endpoints of customers in the table drom_NAME_endpoints, and delivers to "
      "them what routes send to customer-webhooks:NAME. Each endpoint has its own progress, and "
      "each attempt is logged.";
  const auto duration = [](const char* name, const char* doc, const char* fallback, int64_t least,
                           int64_t most) {
    return number_option(name, doc, fallback, least, most, OptionType::duration);
  };
  const http::WebhookNames names;
  spec.options = {
      option("retrySchedule", OptionType::list,
             "The waits between the attempts of a delivery, each up to a fifth shorter by chance. "
             "After the last attempt it has failed.",
             "5s,5m,30m,2h,5h,10h,10h"),
      duration("disableAfter",
               "An endpoint that has only failed for so long is disabled. 0: never.", "5d", 0,
               kTenYearsMs),
      duration("retention", "How long attempts stay in the log, and can be sent again.", "30d", 1,
               kTenYearsMs),
      option("outbox", OptionType::text,
             "The outbox that gets the notices, each in the transaction that stores its cause.", {},
             "endpoint_events"),
      option("notices", OptionType::list,
             "Which events the outbox gets, of endpoint.disabled, endpoint.failing, "
             "endpoint.recovered and delivery.failed.",
             kDisabledNotice),
      option("eventTypes", OptionType::text,
             "A JSON file with the types of the events, their descriptions and examples. "
             "The page offers them, and the API takes no others.",
             {}, "event-types.json"),
      option("environment", OptionType::text,
             "Names this installation. The database remembers the first name and its own, and a "
             "process for which either differs sends nothing, so a restored copy stays silent.",
             {}, "{{env:ENVIRONMENT}}"),
      option("idHeader", OptionType::text, "The header with the id of the event.", names.id),
      option("timestampHeader", OptionType::text, "The header with the time of the attempt.",
             names.timestamp),
      option("signatureHeader", OptionType::text, "The header with the signatures.",
             names.signature),
      option("typeHeader", OptionType::text, "The header with the type of the event.", names.type),
      option("userAgent", OptionType::text, "The header User-Agent; by default drom/VERSION.", {},
             "Shop-Webhooks/1.0"),
      option("portalUrl", OptionType::text,
             "Where customers reach the route with operation=portal; links begin with it.", {},
             "https://example.com/webhooks"),
      secret(
          "encryptionKey",
          "Encrypts the secrets, logins and headers of endpoints. Several, separated by spaces, while "
          "one replaces the other; the first encrypts.",
          "{{secret:webhook_key}}"),
      number_option("maxEndpoints", "How many endpoints the API and the page let a customer have.",
                    "20", 1, 1000),
      number_option(
          "maxInFlight",
          "The requests of a process at once. An endpoint gets at most a 64th of the free "
          "slots, and at least one.",
          "2048", 1, 4096),
      duration("timeout", "How long sending and the status of the answer may take.", "15s", 1,
               600'000),
      duration("connectTimeout",
               "How long finding the address, connecting and the TLS handshake may take.", "5s", 1,
               600'000),
      flag("allowPrivateAddresses", "Admits endpoints in private networks and on this machine."),
  };
  std::ranges::move(http::proxy_options(), std::back_inserter(spec.options));
  durable::add_queue_options(spec);
  net::add_tls_options(spec.options);
  spec.example =
      "- beans:\n"
      "    - name: db\n"
      "      type: drom.sqlite\n"
      "      properties: {file: shop.db}\n"
      "    - name: hooks\n"
      "      type: drom.webhooks\n"
      "      properties: {retrySchedule: \"10s,1m,1h,1d\"}\n";
  return spec;
}

Result<void> read_client(const Config& config, http::ClientOptions& out) {
  out.connect_timeout = config.duration("connectTimeout");
  out.response_timeout = config.duration("timeout");
  out.body_bytes_max = INT64_MAX;  // only its start is read
  Result<std::shared_ptr<const http::Proxy>> proxy = http::read_proxy(config);
  if (!proxy) return proxy.error();
  out.proxy = std::move(*proxy);
  return http::read_client_tls(config, out.tls);
}

Result<void> read_schedule(const Config& config, Settings& out) {
  for (const std::string& text : config.list("retrySchedule")) {
    const Result<milliseconds> wait = parse_duration(text);
    if (!wait || wait->count() < 1 || wait->count() > kTenYearsMs)
      return Error(ErrorKind::config, "retrySchedule cannot have '" + text + "'",
                   "write waits such as 5s,5m,2h");
    out.schedule.waits.push_back(*wait);
  }
  if (out.schedule.waits.empty())
    return Error(ErrorKind::config, "retrySchedule needs at least one wait");
  return {};
}

Result<void> read_names(const Config& config, http::WebhookNames& out) {
  std::set<std::string> seen{"authorization", "traceparent", "tracestate"};
  for (const auto& [option, name] :
       {std::pair("idHeader", &out.id), std::pair("timestampHeader", &out.timestamp),
        std::pair("signatureHeader", &out.signature), std::pair("typeHeader", &out.type)}) {
    const bool usual = iequals(*name, config.text(option));
    *name = config.text(option);
    if (!http::is_token(*name) || !seen.insert(ascii_lower(*name)).second ||
        (!usual && http::is_own_header(*name)))
      return Error(
          ErrorKind::config, std::string(option) + " cannot be '" + *name + "'",
          "choose a name of letters, digits and dashes that the request has no other use for");
  }
  out.agent = config.text("userAgent");
  if (has_header_injection(out.agent))
    return Error(ErrorKind::config, "userAgent must be one line");
  return {};
}

Result<void> read_notices(const Config& config, BuildContext& context, Settings& out) {
  const std::vector<std::string> known{kDisabledNotice, kFailingNotice, kRecoveredNotice,
                                       kGivenUpNotice};
  if (!config.given("outbox"))
    return config.given("notices")
               ? Error(ErrorKind::config, "notices need an outbox", "set the option outbox")
               : Result<void>();
  const Location where = config.where("outbox");
  for (const std::string& type : config.list("notices")) {
    if (std::ranges::count(known, type) == 0)
      return Error(ErrorKind::config, "there is no notice '" + type + "'",
                   did_you_mean(type, known));
    if (Producer* const outbox =
            context.producer("outbox:" + config.text("outbox"),
                             {option_text("dataSource", "#" + out.queue.database->name(), where),
                              option_text("type", type, where)},
                             where))
      out.notices[type] = outbox;
  }
  return {};
}

// `drom doctor` does not miss the columns that the start adds.
void add_checks(const Tables& tables, const Settings& settings, const Location& where,
                BuildContext& context) {
  const auto needs_of = [&](const std::vector<sql::Table>& some) {
    return durable::table_needs(tables.database(), some, settings.queue.create_table,
                                Tables::init_command(tables.name()));
  };
  std::vector<sql::TableNeed> needs = needs_of(Tables::all(tables.name()));
  const std::vector<sql::TableNeed> first = needs_of(Tables::first_form(tables.name()));
  if (settings.queue.create_table)
    for (size_t i = 0; i < first.size(); ++i) needs[i].columns = first[i].columns;
  sql::add_table_check(context, tables.database(), "webhooks " + tables.name(), where,
                       std::move(needs));
}

// Each request needs a socket, and many systems begin with a limit of 1024 open files.
size_t places_for(const Config& config, BuildContext& context) {
  const auto wanted = static_cast<size_t>(config.integer("maxInFlight"));
  rlimit files{};
  if (!context.will_start() || getrlimit(RLIMIT_NOFILE, &files) != 0) return wanted;
  const rlimit raised{std::min<rlim_t>(files.rlim_max, 4 * wanted), files.rlim_max};
  if (raised.rlim_cur > files.rlim_cur && setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  if (files.rlim_cur / 2 >= wanted) return wanted;
  context.log().warn("webhooks", "maxInFlight is lowered to " + std::to_string(files.rlim_cur / 2) +
                                     ", half of the limit on open files");
  return files.rlim_cur / 2;
}

Result<void> make_service(const std::string& name, const Config& config, BuildContext& context) {
  for (const Result<void>& fit : {Tables::check_name(name), load_libraries("openssl")})
    if (!fit) return fit;
  const Result<sql::Database*> database =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (!database) return database.error();
  Tables tables(**database, name);
  Settings settings;
  settings.queue = {.database = *database,
                    .name = tables.queue(),
                    .lease = config.duration("lease"),
                    .create_table = config.flag("createTable"),
                    .consumers = places_for(config, context),
                    .consumers_option = "maxInFlight"};
  for (const Result<void>& read :
       {read_schedule(config, settings), read_client(config, settings.client),
        read_names(config, settings.names), read_notices(config, context, settings)})
    if (!read) return read;
  settings.schedule.disable_after = config.duration("disableAfter");
  settings.retention = config.duration("retention");
  settings.endpoints_max = config.integer("maxEndpoints");
  settings.portal_url = config.text("portalUrl");
  settings.environment = config.text("environment");
  Result<EventCatalogue> catalogue = EventCatalogue::read(config);
  if (!catalogue) return catalogue.error();
  settings.catalogue = std::move(*catalogue);
  settings.public_only = !config.flag("allowPrivateAddresses");
  if (const Result<Keyring> keys = Keyring::of(config.text("encryptionKey"));
      !keys && context.will_start())
    return keys.error();
  Result<credentials::Login> key = credentials::read_login(
      config, context, {.password = "encryptionKey", .provider = nullptr}, {});
  if (!key) return key.error();
  settings.encryption_key = std::move(*key);
  add_checks(tables, settings, config.where(), context);
  durable::add_store(context, **database, tables.queue());
  add_stores(context, tables, settings.environment, context.clock());
  context.registry().bind(
      name, std::make_shared<Service>(std::move(tables), std::move(settings), context));
  return {};
}

}  // namespace

void register_service_bean(Registry& registry) {
  registry.add(BeanInfo{
      "drom.webhooks", service_spec, make_service, {}, {}, [](const Config&) { return true; }});
}

}  // namespace drom::webhooks
