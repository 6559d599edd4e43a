// `drom status`: everything that is stuck, and why.
#include "app/cli/operate/bottleneck.hpp"
#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"
#include "base/text.hpp"

namespace drom::cli::operate {
namespace {

constexpr size_t kCausesShown = 3;  // for each store and phase

struct Concern {
  std::string kind;     // stalled, dead, parked, retrying, late, store, route, breaker or unknown
  std::string subject;  // the id of the store or route, or the name of the breaker
  std::string what;
  std::vector<std::string> why{};
  std::string next{};  // a command
  int64_t count = 0;
};

class Survey {
 public:
  Survey(Client& client, milliseconds max_age) : client_(client), max_age_(max_age) {}

  Result<void> take() {
    const Result<Answer> info = client_.get("info");
    if (!info) return info.error();
    running = (*info)["running"].flag();
    if (running) {
      routes = ask("routes");
      bottlenecks = find_bottlenecks(client_, routes);
      for (const Answer& route : routes["routes"].items()) look_at_route(route);
      for (const Answer& stall : routes["stalls"].items()) look_at_stall(stall);
      for (const Answer& breaker : ask("breakers")["breakers"].items()) look_at_breaker(breaker);
    }
    stores = ask("stores");
    for (const char* const list : {"problems", "warnings"})
      for (const Answer& problem : stores[list].items())
        concerns.push_back({"store", "", problem.text()});
    for (const Answer& store : stores["stores"].items()) look_at_store(store);
    return {};
  }

  bool running = false;
  Answer routes;
  Answer stores;
  std::vector<Concern> concerns;
  std::vector<std::string> bottlenecks;  // no fault, so they leave the exit code alone

 private:
  // A part that cannot be read is itself a concern, and the other parts are still shown.
  Answer ask(const char* path) {
    const Result<Answer> answer = client_.get(path);
    if (answer) return *answer;
    concerns.push_back({"unknown", path, answer.error().message()});
    return {};
  }

  void look_at_route(const Answer& route) {
    const std::string state = route["state"].text();
    const std::string trouble = route["trouble"].text();
    for (const Answer& name : route["setAside"].items())
      concerns.push_back({"route",
                          route["id"].text(),
                          name.text() + " is set aside",
                          {"it has killed the process again and again, and stays in its source"}});
    if (trouble.empty() && state != "failed" && state != "suspended") return;
    Concern concern{
        "route", route["id"].text(),
        (trouble.empty() ? "is " + state + ", and reads nothing from " : "cannot read ") +
            route["from"].text()};
    if (!trouble.empty()) concern.why.push_back(trouble);
    concerns.push_back(std::move(concern));
  }

  void look_at_stall(const Answer& stall) {
    const std::string route = stall["route"].text();
    const std::string error = stall["error"].text();
    const milliseconds waited = std::chrono::seconds(stall["seconds"].number());
    // A monitor that bears a longer wait than the default also bears a stall of that length.
    if (max_age_ > *parse_duration(Options().max_age) && waited <= max_age_) return;
    const auto has_said_it = [&](const Concern& one) {
      return one.subject == route && one.why == std::vector{error};
    };
    if (std::ranges::any_of(concerns, has_said_it)) return;
    Concern concern{"stalled", route.empty() ? stall["store"].text() : route,
                    printable(stall["what"].text(), 300) + " for " + to_string(waited)};
    if (!error.empty()) concern.why.push_back("last error: " + error);
    concerns.push_back(std::move(concern));
  }

  void look_at_breaker(const Answer& breaker) {
    const std::string state = breaker["state"].text();
    if (!state.ends_with("open")) return;
    const std::string name = breaker["name"].text();
    Concern concern{"breaker", name, "is " + state, {breaker["why"].text()}};
    if (name.starts_with("login/"))
      concern.next = "drom breaker close " + shell_word(name) + client_.flags;
    concerns.push_back(std::move(concern));
  }

  void look_at_store(const Answer& store) {
    const std::string id = store["id"].text();
    if (!store["trouble"].text().empty())
      concerns.push_back({"store", id, store["trouble"].text()});
    for (const char* phase : {"dead", "parked"}) {
      if (store["counts"][phase].number() == 0) continue;
      Concern concern = about(store, phase);
      add_causes(concern);
      concern.next = "drom dlq list --store " + shell_word(id) + client_.flags;
      concerns.push_back(std::move(concern));
    }
    if (store["counts"]["retrying"].number() > 0) {
      Concern concern = about(store, "retrying");
      add_example(concern, "retrying");
      concerns.push_back(std::move(concern));
    }
    if (!is_late(store)) return;
    const int64_t now = stores["now"].number();
    Concern late{"late", id,
                 "its oldest item is " + age_text(store["oldest"], now) + " old (limit " +
                     to_string(max_age_) + ")"};
    if (store["counts"]["due"].number() > 0) add_example(late, "due");
    if (late.why.empty() && store["counts"]["running"].number() > 0) add_example(late, "running");
    concerns.push_back(std::move(late));
  }

  bool is_late(const Answer& store) {
    const auto is_old = [&](const Answer& counted) {
      return !counted["oldest"].missing() &&
             stores["now"].number() - counted["oldest"].number() > max_age_.count();
    };
    if (!is_old(store)) return false;
    const std::string kind = store["kind"].text();
    if (kind == "outbox" || kind == "subscriber" || !store["trouble"].text().empty()) return true;
    // A timer, group or saga is often old when it falls due, so it must also fail to move on.
    if (!later_) {
      client_.pause(milliseconds(1000));
      later_ = ask("stores");
    }
    return std::ranges::any_of((*later_)["stores"].items(), [&](const Answer& again) {
      return again["id"].text() == store["id"].text() && is_old(again) &&
             (again["oldest"].number() == store["oldest"].number() ||
              (again["counts"]["due"].number() > 0 && store["counts"]["due"].number() > 0));
    });
  }

  Concern about(const Answer& store, const char* phase) const {
    const int64_t count = store["counts"][phase].number();
    return {.kind = phase,
            .subject = store["id"].text(),
            .what = count_text(store, phase) + (count == 1 ? " item" : " items"),
            .count = count};
  }

  void add_causes(Concern& concern) {
    if (!dead_letters_) dead_letters_ = ask("dead-letters");
    size_t causes = 0;
    for (const Answer& group : (*dead_letters_)["groups"].items()) {
      if (group["store"].text() != concern.subject || group["phase"].text() != concern.kind)
        continue;
      if (++causes > kCausesShown) continue;
      const std::string error = group["example"]["error"].text();
      const std::string count = group["count"].text() + (group["capped"].flag() ? "+" : "");
      concern.why.push_back((count == "1" ? "" : count + " like ") + name_of(group["example"]) +
                            (error.empty() ? "" : ": " + error));
    }
    if (causes > kCausesShown)
      concern.why.push_back("and " +
                            counted(static_cast<int64_t>(causes - kCausesShown), "more cause"));
  }

  void add_example(Concern& concern, const char* phase) {
    Object filter;
    filter.set("phase", phase);
    const Result<std::vector<Answer>> first = read_items(client_, concern.subject, filter, 1);
    if (!first) concern.why.push_back(first.error().what);
    if (!first || first->empty()) return;
    const Answer& item = first->front();
    const std::string wait = wait_text(item, stores["now"].number());
    concern.why.push_back(name_of(item) +
                          (wait.empty() ? " is " + std::string(phase) : " waits for " + wait));
    if (!item["error"].text().empty()) concern.why.push_back("last error: " + item["error"].text());
    for (const char* name : {"key", "eventId", "id"})
      if (concern.next.empty() && !item[name].text().empty())
        concern.next = "drom trace " + shell_word(item[name].text()) + client_.flags;
  }

  static std::string name_of(const Answer& item) {
    const std::string key = item["key"].text();
    return "id " + item["id"].text() + (key.empty() ? "" : " (key " + key + ")");
  }

  Client& client_;
  milliseconds max_age_;
  std::optional<Answer> dead_letters_;
  std::optional<Answer> later_;  // a second reading of the stores
};

Value survey_json(const Client& client, const Survey& survey) {
  List concerns;
  for (const Concern& concern : survey.concerns) {
    Object one;
    one.set("kind", concern.kind);
    one.set("subject", concern.subject);
    one.set("count", concern.count);
    one.set("what", concern.what);
    one.set("why", List(concern.why.begin(), concern.why.end()));
    one.set("next", concern.next);
    concerns.emplace_back(std::move(one));
  }
  Object out;
  out.set("source", client.title);
  out.set("running", survey.running);
  out.set("attention", std::move(concerns));
  out.set("limitedBy", List(survey.bottlenecks.begin(), survey.bottlenecks.end()));
  const Answer guesses = survey.routes["guesses"];
  out.set("guesses", guesses.missing() ? Value(List()) : guesses.value());
  out.set("stores", survey.stores["stores"].value());
  out.set("routes", survey.routes.missing() ? Value(List()) : survey.routes["routes"].value());
  return out;
}

// They are no concerns, so they leave the exit code alone.
void print_guesses(const std::vector<Answer>& guesses) {
  if (guesses.empty()) return;
  say("");
  say("Guesses since its start:");
  for (const Answer& one : guesses) {
    say(one["code"].text() + "     " + one["location"].text() + " (" + one["route"].text() + "), " +
        (one["refused"].flag() ? "refused " : "") + counted(one["count"].number(), "time") + ": " +
        printable(one["what"].text(), 300));
    say("          -> " + printable(one["hint"].text(), 400));
  }
}

void print_survey(const Client& client, const Survey& survey) {
  const auto count = static_cast<int64_t>(survey.concerns.size());
  say(client.title + ": " + (count == 0 ? "nothing" : counted(count, "thing")) +
      (count > 1 ? " need" : " needs") + " attention");
  if (count > 0) say("");
  const std::string margin(10, ' ');
  for (const Concern& concern : survey.concerns) {
    say(concern.kind + margin.substr(concern.kind.size()) +
        (concern.subject.empty() ? "" : concern.subject + ": ") + concern.what);
    for (const std::string& why : concern.why) say(margin + printable(why, 1000));
    if (!concern.next.empty()) say(margin + "-> " + concern.next);
  }
  say("");
  if (!survey.stores["stores"].items().empty()) {
    say("Stored work, of all processes that share it:");
    print_stores(survey.stores);
  } else if (!survey.stores.missing() && survey.stores["problems"].items().empty()) {
    say("No stored work: no outbox, saga, group, timer or dead letter was found.");
  }
  say("");
  if (!survey.running)
    return say("Routes and breakers were not checked: only a process knows them.");
  int64_t started = 0, failed = 0;
  const std::vector<Answer> routes = survey.routes["routes"].items();
  for (const Answer& route : routes) {
    started += route["state"].text() == "started" ? 1 : 0;
    failed += route["errors"].number();
  }
  say("This process: " + std::to_string(started) + " of " + counted(std::ssize(routes), "route") +
      " started, " + counted(failed, "failure") + " since its start.");
  for (const std::string& one : survey.bottlenecks) {
    const std::string text = "Limited by " + one;
    for (const std::string_view line : fields_of(text, '\n'))
      say(printable(std::string(line), 400));
  }
  print_guesses(survey.routes["guesses"].items());
}

}  // namespace

int show_status(Client& client, const Options& options) {
  const Result<milliseconds> max_age = parse_duration(options.max_age);
  if (!max_age)
    return fail(
        Error(ErrorKind::config, "--max-age: " + max_age.error().what, max_age.error().hint));
  Survey survey(client, *max_age);
  if (const Result<void> taken = survey.take(); !taken) return fail(taken.error());
  if (options.json)
    print_json(survey_json(client, survey));
  else
    print_survey(client, survey);
  return survey.concerns.empty() ? kOk : kNeedsAttention;
}

}  // namespace drom::cli::operate
