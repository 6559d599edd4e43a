// Control Bus: a send starts, stops or inspects a route of this engine.
#include <algorithm>
#include <array>

#include "observe/counters.hpp"
#include "spi/operate/route_control.hpp"
#include "spi/placement.hpp"

namespace drom {
namespace {

enum class Action : uint8_t { start, stop, suspend, resume, restart, fail, status, stats };
// In the order of Action, LogLevel and RouteStatus. Camel calls a failed route stopped.
constexpr std::array kActions = {"start",   "stop", "suspend", "resume",
                                 "restart", "fail", "status",  "stats"};
constexpr std::array kLevels = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "OFF"};
constexpr std::array kStatuses = {"Starting", "Started",   "Stopping",
                                  "Stopped",  "Suspended", "Stopped"};
constexpr std::string_view kCurrent = "current";

template <class Enum>
Enum parse(const auto& names, std::string_view text) {
  const auto same = [&](const char* name) { return iequals(name, text); };
  return static_cast<Enum>(std::ranges::find_if(names, same) - names.begin());
}
std::string name_of(Action action) { return kActions.at(static_cast<size_t>(action)); }
std::string name_of(RouteStatus status) { return kStatuses.at(static_cast<size_t>(status)); }

std::string attribute(const std::string& name, std::string_view value) {
  std::string out = " " + name + "=\"";
  for (const char c : value)
    out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '"' ? "&quot;" : std::string(1, c);
  return out + '"';
}

struct Command {
  RouteControl& routes;
  Counters& counters;
  Action action;
  std::string route;  // empty: all routes, for stats
  bool waits;
  milliseconds restart_delay;
  LogLevel level;
};

class ControlBusProducer final : public Producer {
 public:
  explicit ControlBusProducer(Command command) : c_(std::move(command)) {}

  async<> run(Batch& batch, Scope& scope) override {
    const std::string id(c_.route == kCurrent ? scope.route : c_.route);
    for (Exchange& exchange : batch) {
      Result<void> done = co_await execute(id, exchange, scope);
      if (!done) exchange.fail(std::move(done.error()));
    }
  }

 private:
  async<Result<void>> execute(const std::string& id, Exchange& exchange, Scope& scope) {
    if (!id.empty()) {
      const Result<RouteStatus> known = c_.routes.status(id);
      if (!known) co_return known.error();
    }
    const std::string answer = act(id);
    if (c_.level != LogLevel::off && scope.log.enabled(c_.level))
      scope.log.write(
          c_.level, scope.route,
          "controlbus: " + name_of(c_.action) + " " + id + (answer.empty() ? "" : ": ") + answer);
    if (c_.waits && !answer.empty()) exchange.message.body = answer;
    // An open transaction can hold a lock that the other route needs in order to finish.
    if (!c_.waits || !answer.empty() || exchange.unit) co_return Result<void>();
    co_return co_await c_.routes.wait(id, exchange);
  }

  // Returns the answer of status and stats.
  std::string act(const std::string& id) {
    switch (c_.action) {
      case Action::start:
      case Action::resume: c_.routes.start(id, milliseconds(0)); break;
      case Action::stop: c_.routes.stop(id, RouteStatus::stopped); break;
      case Action::suspend: c_.routes.stop(id, RouteStatus::suspended); break;
      case Action::fail: c_.routes.stop(id, RouteStatus::failed); break;
      case Action::restart:
        c_.routes.stop(id, RouteStatus::stopped);
        c_.routes.start(id, c_.restart_delay);
        break;
      case Action::status: return name_of(*c_.routes.status(id));
      case Action::stats: return id.empty() ? all_stats() : stats(id);
    }
    return {};
  }

  std::string stats(const std::string& id) const {
    const RouteCounters& route = c_.counters.route(id);
    const uint64_t ended = route.completed + route.failed + route.released;
    return "<routeStat" + attribute("id", id) + attribute("state", name_of(*c_.routes.status(id))) +
           attribute("exchangesCompleted", std::to_string(route.completed)) +
           attribute("exchangesFailed", std::to_string(route.failed)) +
           attribute("exchangesInflight", std::to_string(route.received - ended)) +
           attribute("redeliveries", std::to_string(route.redelivered)) + "/>";
  }

  std::string all_stats() const {
    std::string out = "<camelContextStat><routeStats>";
    for (const auto& [id, route] : c_.counters.routes()) out += stats(id);
    return out + "</routeStats></camelContextStat>";
  }

  Command c_;
};

class ControlBusEndpoint final : public Endpoint {
 public:
  explicit ControlBusEndpoint(Command command) : c_(std::move(command)) {}

  std::string uri() const override {
    return "controlbus:route?action=" + name_of(c_.action) + (c_.route.empty() ? "" : "&routeId=") +
           c_.route;
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<ControlBusProducer>(c_));
  }
  Result<void> verify() const override {
    if (c_.route.empty() || c_.route == kCurrent) return {};
    const Result<RouteStatus> known = c_.routes.status(c_.route);
    if (!known) return known.error();
    return {};
  }

 private:
  Command c_;
};

ConfigSpec controlbus_spec() {
  ConfigSpec spec;
  spec.name = "controlbus";
  spec.title = "Control Bus";
  spec.doc =
      "Starts, stops or inspects a route of this process. A route that stops finishes the messages "
      "that it has begun and leaves the others with its source. A route can stop itself.";
  spec.syntax = "controlbus:command";
  spec.produces = true;
  spec.options = {
      {.name = "command",
       .doc = "Always `route`.",
       .example = "route",
       .required = true,
       .path = true},
      {.name = "routeId",
       .doc = "The id of the route, or `current` for the sending route. Optional only for stats.",
       .example = "orders"},
      {.name = "action",
       .type = OptionType::enumeration,
       .doc = "What to do; required. The answers of status and stats become the body.",
       .example = "stop",
       .values = {kActions.begin(), kActions.end()}},
      {.name = "async",
       .type = OptionType::boolean,
       .doc = "Goes on without waiting for the route; an answer is only logged.",
       .fallback = "false"},
      {.name = "restartDelay",
       .type = OptionType::duration,
       .doc = "The pause between the stop and the start of a restart.",
       .fallback = "1000",
       .minimum = 0,
       .maximum = INT32_MAX},
      {.name = "loggingLevel",
       .type = OptionType::enumeration,
       .doc = "The level at which each command is logged.",
       .fallback = "INFO",
       .values = {kLevels.begin(), kLevels.end()}},
  };
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: timer:once\n"
      "      steps:\n"
      "        - to: controlbus:route?routeId=current&action=stop\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_controlbus(const Config& config, BuildContext& context) {
  const std::string hint = "write controlbus:route?routeId=ID&action=ACTION";
  const std::string& kind = config.text("command");
  if (kind.starts_with("language"))
    return Error(ErrorKind::config, "controlbus:language would run the message body as code",
                 hint + "; language: evaluates a script of the route");
  if (kind != "route")
    return Error(ErrorKind::config, "the command of controlbus is 'route', not '" + kind + "'",
                 hint);
  if (!config.has("action")) return Error(ErrorKind::config, "controlbus needs an action", hint);
  Command command{.routes = RouteControl::of(context),
                  .counters = Counters::of(context),
                  .action = parse<Action>(kActions, config.text("action")),
                  .route = config.text("routeId"),
                  .waits = !config.flag("async"),
                  .restart_delay = config.duration("restartDelay"),
                  .level = parse<LogLevel>(kLevels, config.text("loggingLevel"))};
  if (command.route.empty() && command.action != Action::stats)
    return Error(ErrorKind::config, "the action '" + name_of(command.action) + "' needs a routeId",
                 hint);
  if (command.route != kCurrent) Placement::of(context).pin_route(command.route, "controlbus");
  return std::unique_ptr<Endpoint>(std::make_unique<ControlBusEndpoint>(std::move(command)));
}

}  // namespace

void register_controlbus_connector(Registry& registry) {
  registry.add(ComponentInfo{
      .scheme = "controlbus", .spec = controlbus_spec, .make = make_controlbus, .local = true});
}

}  // namespace drom
