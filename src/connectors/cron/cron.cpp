// Cron and Quartz: two sets of option names for one source.
#include <set>

#include "connectors/cron/cron_consumer.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/poll_schedule.hpp"
#include "spi/traits.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/data_source.hpp"

namespace drom {
namespace {

constexpr size_t kSharedNameMax = 200;  // fits drom_lease.resource
constexpr int64_t kYearMs = int64_t{366} * 86'400'000;
constexpr const char* kScheduleDoc =
    "[second] minute hour day month weekday [year]. The weekday 1 is Sunday in a schedule with `?` or a year, as in Quartz; otherwise it is Monday, as in a crontab.";

struct SharedNames {
  std::set<std::pair<const sql::Database*, std::string>> taken;
};

class CronEndpoint final : public Endpoint {
 public:
  CronEndpoint(cron::Trigger trigger, BuildContext& context)
      : trigger_(std::move(trigger)), context_(context) {}

  std::string uri() const override { return trigger_.uri; }
  EndpointTraits traits() const override { return {.only_clock = true}; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    auto& names = context_.shared<SharedNames>(std::make_shared<SharedNames>);
    if (trigger_.database && !names.taken.emplace(trigger_.database, uri()).second)
      return Error(ErrorKind::config, "two routes would share the runs of '" + uri() + "'",
                   "give each schedule of a data source its own name");
    if (trigger_.database) cron::watch_record(trigger_, context_);
    return cron::make_consumer(trigger_, context_.shard());
  }

 private:
  cron::Trigger trigger_;
  BuildContext& context_;
};

void add_shared_options(ConfigSpec& spec) {
  using enum OptionType;
  spec.consumes = true;
  spec.options.insert(
      spec.options.end(),
      {
          {.name = "catchUp",
           .type = boolean,
           .doc =
               "Whether missed runs are made up for by one run; false drops those that are more than a minute late.",
           .fallback = "true"},
          {.name = "dataSource",
           .type = reference,
           .doc = "Of all processes that use this database, only one does each run.",
           .example = "#orders"},
          {.name = "leaseDuration",
           .type = duration,
           .doc =
               "With dataSource: how long after the death of a process another one repeats its unfinished run.",
           .fallback = "30s",
           .minimum = 100,
           .maximum = 86'400'000},
      });
}

ConfigSpec cron_spec() {
  ConfigSpec spec;
  spec.name = "cron";
  spec.title = "Cron";
  spec.doc =
      "Starts a route on a calendar schedule, with an empty body and the headers fireTime, scheduledFireTime and nextFireTime. Runs never overlap. A time that a clock change skips runs at the change, and one that it repeats runs once.";
  spec.syntax = "cron:name";
  spec.options = {
      {.name = "name",
       .doc = "Name of the schedule.",
       .example = "report",
       .required = true,
       .path = true},
      {.name = "schedule", .doc = kScheduleDoc, .example = "30 6 * * MON-FRI", .required = true},
      {.name = "timeZone",
       .doc = "The time zone of the schedule.",
       .fallback = "UTC",
       .example = "Europe/Paris"},
  };
  add_shared_options(spec);
  spec.example =
      "- from:\n"
      "    uri: cron:report\n"
      "    parameters: {schedule: \"30 6 * * MON-FRI\", timeZone: Europe/Paris}\n"
      "    steps:\n"
      "      - log: good morning\n";
  return spec;
}

ConfigSpec quartz_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "quartz";
  spec.title = "Quartz";
  spec.doc =
      "The component cron with the option names of Camel's quartz. Without a schedule it runs at an interval.";
  spec.syntax = "quartz:groupName/triggerName";
  spec.options = {
      {.name = "triggerName",
       .doc = "Name of the schedule; a group and a slash can precede it.",
       .example = "report",
       .required = true,
       .path = true},
      {.name = "groupName", .doc = "The group, if the path has none.", .fallback = "Camel"},
      {.name = "cron", .doc = kScheduleDoc, .example = "0 30 6 ? * MON-FRI"},
      {.name = "trigger.timeZone",
       .doc = "The time zone of the schedule.",
       .fallback = "UTC",
       .example = "Europe/Paris"},
      {.name = "trigger.repeatInterval",
       .type = duration,
       .doc = "Without cron: time between two runs.",
       .fallback = "1000",
       .minimum = 1,
       .maximum = kYearMs},
      {.name = "trigger.repeatCount",
       .type = integer,
       .doc = "Without cron: how many runs follow the first; -1 means no end.",
       .fallback = "-1",
       .minimum = -1},
      {.name = "trigger.misfireInstruction",
       .type = integer,
       .doc = "With cron, 2 is the same as catchUp=false.",
       .fallback = "0",
       .minimum = 0,
       .maximum = 2},
      {.name = "triggerStartDelay",
       .type = duration,
       .doc = "Time from the start to the beginning of the schedule.",
       .fallback = "500",
       .minimum = 0,
       .maximum = kYearMs},
      inert_option("stateful", boolean, "runs never overlap"),
      inert_option("recoverableJob", boolean,
                   "with dataSource an unfinished run is always repeated"),
      inert_option("ignoreExpiredNextFireTime", boolean, "a schedule in the past is a warning"),
  };
  for (const char* name : {"deleteJob", "durableJob", "pauseJob", "usingFixedCamelContextName"})
    spec.options.push_back(inert_option(name, boolean, "jobs exist only in the route files"));
  spec.options.push_back(inert_option("job.name", text, "the trigger names the schedule"));
  add_shared_options(spec);
  spec.foreign = {{"customCalendar", "leave days out with a filter step"},
                  {"autoStartScheduler", "use autoStartup of the route"},
                  {"fireNow", "add a route from timer:NAME?repeatCount=1"},
                  {"propertiesFile", "for a cluster write dataSource"},
                  {"propertiesRef", "for a cluster write dataSource"},
                  {"job.", "set headers in the route"}};
  spec.example =
      "- from:\n"
      "    uri: quartz:report?cron=0+30+6+?+*+MON-FRI\n"
      "    steps:\n"
      "      - log: good morning\n";
  return spec;
}

// Camel's default is the zone of the machine.
async<> examine_zone(std::string option, WallTime now, Findings& out) {
  const std::time_t seconds =
      std::chrono::floor<std::chrono::seconds>(now).time_since_epoch().count();
  std::tm local{};
  if (::localtime_r(&seconds, &local) && local.tm_gmtoff != 0)
    out.warning(ailment::kClock,
                "the schedule is in UTC, but this machine's time is " + std::string(local.tm_zone),
                "set " + option + " to the zone that is meant, also if that is UTC");
  co_return;
}

Result<std::unique_ptr<Endpoint>> complete(cron::Trigger trigger, const char* schedule,
                                           const char* zone, const Config& config,
                                           BuildContext& context) {
  if (config.has(schedule)) {
    Result<expr::Cron> parsed = expr::Cron::parse(config.text(schedule), config.text(zone));
    if (!parsed) return parsed.error();
    warn_of_ignored_step(*parsed, config.where(schedule), context.diagnostics());
    trigger.schedule = std::move(*parsed);
    if (!config.given(zone))
      add_check(context,
                {"", std::bind_front(examine_zone, std::string(zone), context.clock().wall()),
                 trigger.uri, config.where()});
  }
  trigger.catch_up = trigger.catch_up && config.flag("catchUp");
  trigger.lease = config.duration("leaseDuration");
  if (config.has("dataSource")) {
    const Result<sql::Database*> database =
        sql::find_data_source(context.registry(), config.text("dataSource"));
    if (!database) return database.error();
    if (trigger.uri.size() > kSharedNameMax)
      return Error(ErrorKind::config, "the name of the schedule is longer than 200 bytes",
                   "shorten it");
    trigger.database = *database;
    sql::TableNeed leases = sql::lease_need(**database);
    leases.rights = {"SELECT", "INSERT", "UPDATE"};
    sql::add_table_check(context, **database, trigger.uri, config.where(), {leases});
  }
  return std::unique_ptr<Endpoint>(std::make_unique<CronEndpoint>(std::move(trigger), context));
}

Result<std::unique_ptr<Endpoint>> make_cron(const Config& config, BuildContext& context) {
  cron::Trigger trigger;
  trigger.group = "Camel";
  trigger.name = config.text("name");
  trigger.uri = "cron:" + trigger.name;
  return complete(std::move(trigger), "schedule", "timeZone", config, context);
}

Result<std::unique_ptr<Endpoint>> make_quartz(const Config& config, BuildContext& context) {
  const std::string& path = config.text("triggerName");
  const size_t slash = path.find('/');
  cron::Trigger trigger;
  trigger.group = slash == std::string::npos ? config.text("groupName") : path.substr(0, slash);
  trigger.name = path.substr(slash + 1);
  trigger.uri = "quartz:" + trigger.group + "/" + trigger.name;
  trigger.interval = config.duration("trigger.repeatInterval");
  trigger.repeats = config.integer("trigger.repeatCount");
  trigger.start_delay = config.duration("triggerStartDelay");
  trigger.catch_up = !config.has("cron") || config.integer("trigger.misfireInstruction") != 2;
  if (config.has("cron") && (trigger.repeats >= 0 || config.given("trigger.repeatInterval")))
    return Error(ErrorKind::config, "cron excludes trigger.repeatCount and trigger.repeatInterval",
                 "write a schedule or an interval");
  if (config.has("dataSource") && trigger.repeats >= 0)
    return Error(ErrorKind::config,
                 "trigger.repeatCount counts in one process, so it excludes dataSource",
                 "write a schedule with a year");
  return complete(std::move(trigger), "cron", "trigger.timeZone", config, context);
}

}  // namespace

void register_cron_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "cron", .spec = cron_spec, .make = make_cron});
  registry.add(ComponentInfo{.scheme = "quartz", .spec = quartz_spec, .make = make_quartz});
}

}  // namespace drom
