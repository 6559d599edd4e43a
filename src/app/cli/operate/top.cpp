// `drom ps` and `drom top`: what runs, and how fast.
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"

namespace drom::cli::operate {
namespace {

Answer describe_process(const admin::LocalEngine& process, int64_t& now_ms) {
  const std::unique_ptr<Client> client = local_client(process);
  client->patience = milliseconds(3000);
  const Result<Answer> answer = client->get("routes");
  now_ms = epoch_ms(client->engine().clock().wall());
  int64_t started = 0, count = 0, errors = 0;
  std::string trouble = answer ? "" : answer.error().what;
  const std::vector<Answer> routes = answer ? (*answer)["routes"].items() : std::vector<Answer>();
  for (const Answer& route : routes) {
    started += route["state"].text() == "started" ? 1 : 0;
    count += route["count"].number();
    errors += route["errors"].number();
    if (trouble.empty() && !route["trouble"].text().empty())
      trouble = "route " + route["id"].text() + ": " + route["trouble"].text();
  }
  Object out;
  out.set("pid", process.pid);
  out.set("name", process.name);
  out.set("url", process.url);
  out.set("folder", process.folder);
  out.set("started", process.started_ms);
  out.set("answers", answer.ok());
  out.set("trouble", trouble);
  if (!answer) return Answer(out);
  out.set("routes", static_cast<int64_t>(routes.size()));
  out.set("routesStarted", started);
  out.set("count", count);
  out.set("errors", errors);
  return Answer(out);
}

// The routes of the later reading with their rates, the busiest first.
std::vector<Answer> with_rates(const Answer& before, const Answer& after) {
  const double seconds = std::max(0.001, (after["now"].real() - before["now"].real()) / 1000);
  std::map<std::string, Answer> earlier;
  for (const Answer& route : before["routes"].items()) earlier[route["id"].text()] = route;
  std::vector<Answer> out;
  for (const Answer& route : after["routes"].items()) {
    Answer old = earlier[route["id"].text()];
    if (old["count"].number() > route["count"].number()) old = Answer();  // restarted
    const auto gain = [&](const char* name) { return route[name].real() - old[name].real(); };
    Object row = route.fields();
    row.set("perSecond", gain("count") / seconds);
    row.set("errorsPerSecond", gain("errors") / seconds);
    row.set("redeliveredPerSecond", gain("redelivered") / seconds);
    row.set("meanSeconds", gain("count") > 0 ? Value(gain("seconds") / gain("count")) : Value());
    out.emplace_back(std::move(row));
  }
  std::ranges::sort(out, {}, [](const Answer& route) {
    return std::pair(-route["perSecond"].real(), route["id"].text());
  });
  return out;
}

std::string rate_text(const Answer& rate) {
  std::array<char, 32> text{};
  const bool whole = rate.real() == 0 || rate.real() >= 100;
  std::snprintf(text.data(), text.size(), "%.*f", whole ? 0 : 1, rate.real());
  return text.data();
}

void print_rates(const std::vector<Answer>& routes, size_t rows_max) {
  Table rows{
      {"ROUTE", "STATE", "MSG/S", "FAILED/S", "REDELIVERED/S", "MEAN", "TOTAL", "FAILED", "FROM"}};
  for (const Answer& route : routes) {
    if (rows.size() > rows_max) break;
    const Answer mean = route["meanSeconds"];
    const std::string trouble = route["trouble"].text();
    rows.push_back({route["id"].text(), route["state"].text(), rate_text(route["perSecond"]),
                    rate_text(route["errorsPerSecond"]), rate_text(route["redeliveredPerSecond"]),
                    mean.missing() ? "-" : took_text(mean.real()), route["count"].text(),
                    route["errors"].text(),
                    route["from"].text() + (trouble.empty() ? "" : ": " + trouble)});
  }
  print_columns(std::move(rows));
  if (routes.size() > rows_max)
    say("and " + counted(static_cast<int64_t>(routes.size() - rows_max), "quieter route"));
}

struct Screen {
  bool running = false;
  std::vector<Answer> routes;
  Answer stores;
};

void print_screen(const Client& client, const Screen& screen, bool redraw) {
  const size_t stores = screen.stores["stores"].items().size();
  size_t rows_max = screen.routes.size();
  if (redraw) {
    std::fputs("\x1b[H\x1b[J", stdout);
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0)
      rows_max = std::max<size_t>(size.ws_row, stores + 14) - stores - 9;
  }
  say(client.title + " at " + time_text(screen.stores["now"].number()) +
      (redraw ? "; Ctrl-C ends" : ""));
  say("");
  say(screen.running ? "Routes of this process:" : "No rates: only a process knows them.");
  if (!screen.routes.empty()) print_rates(screen.routes, rows_max);
  say("");
  say(stores > 0 ? "Stored work, of all processes that share it:" : "No stored work was found.");
  if (stores > 0) print_stores(screen.stores);
  for (const Answer& problem : screen.stores["problems"].items()) say("warning: " + problem.text());
  for (const Answer& store : screen.stores["stores"].items())
    if (!store["trouble"].text().empty()) say(store["id"].text() + ": " + store["trouble"].text());
}

void print_reading(const Client& client, const Screen& screen) {
  List routes;
  for (const Answer& route : screen.routes) routes.push_back(route.value());
  Object out = screen.stores.fields();
  out.set("source", client.title);
  out.set("routes", std::move(routes));
  print_json(std::move(out));
}

}  // namespace

int show_processes(const Options& options) {
  Table rows{{"PID", "NAME", "UP", "ROUTES", "MESSAGES", "FAILED", "URL", "FOLDER", "TROUBLE"}};
  for (const admin::LocalEngine& local : admin::local_engines()) {
    int64_t now_ms = 0;
    const Answer process = describe_process(local, now_ms);
    if (options.json) print_json(process.value());
    const std::string routes = process["routesStarted"].text() + "/" + process["routes"].text();
    rows.push_back({process["pid"].text(), local.name, age_text(process["started"], now_ms),
                    process["answers"].flag() ? routes : "?", process["count"].text(),
                    process["errors"].text(), local.url, local.folder, process["trouble"].text()});
  }
  if (rows.size() == 1)
    note(std::string("no running drom was found on this machine; ") + kHowToOpenThePort);
  else if (!options.json)
    print_columns(std::move(rows));
  return kOk;
}

int watch(Engine& engine, const Options& options, const std::function<int()>& once) {
  const bool screen = options.watch_s && ::isatty(STDOUT_FILENO) != 0 && !options.json;
  for (int64_t shown = 1;; ++shown) {
    if (screen) std::fputs("\x1b[H\x1b[J", stdout);
    const int code = once();
    if (code != kOk || !options.watch_s || shown == options.times) return code;
    if (!screen && !options.json) say("");
    std::fflush(stdout);
    const milliseconds pause(static_cast<int64_t>(*options.watch_s * 1000));
    engine.run_now(engine.clock().sleep(pause));
  }
}

int show_top(Client& client, const Options& options) {
  const Result<Answer> info = client.get("info");
  if (!info) return fail(info.error());
  Screen screen;
  screen.running = (*info)["running"].flag();
  const bool redraw = !options.once && !options.json && ::isatty(STDOUT_FILENO) != 0;
  const milliseconds interval(static_cast<int64_t>(options.interval_s * 1000));
  const auto read_routes = [&] { return screen.running ? client.get("routes") : Answer(); };
  Result<Answer> before = read_routes();
  if (!before) return fail(before.error());
  if (screen.running) client.pause(options.once ? interval : std::min(interval, milliseconds(500)));
  while (true) {
    const Result<Answer> after = read_routes();
    if (!after) return fail(after.error());
    const Result<Answer> stores = client.get("stores");
    if (!stores) return fail(stores.error());
    screen.routes = with_rates(*before, *after);
    screen.stores = *stores;
    before = after;
    if (options.json)
      print_reading(client, screen);
    else
      print_screen(client, screen, redraw);
    if (options.once) return kOk;
    if (!redraw && !options.json) say("");
    if (std::fflush(stdout) != 0) return kFailed;
    client.pause(interval);
  }
}

}  // namespace drom::cli::operate
