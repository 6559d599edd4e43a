// One process of a trial: it loads the routes, goes on with the test where the journal stands, waits
// until all is quiet and records what is stored. The fault of the trial can kill it.
#include <unistd.h>

#include <thread>

#include "config/guesses.hpp"
#include "config/option_value.hpp"
#include "drom/app.hpp"
#include "drom/rt/manual_clock.hpp"
#include "dsl/yaml_reader.hpp"
#include "observe/counters.hpp"
#include "prove/midnight.hpp"
#include "prove/stored.hpp"
#include "prove/trial.hpp"
#include "rt/outside.hpp"
#include "spi/call_id.hpp"
#include "spi/trace/places.hpp"
#include "sql/data_source.hpp"
#include "testing/coverage.hpp"
#include "testing/result_of.hpp"
#include "testing/stored_state.hpp"

namespace drom::prove {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using text_test::result_of;

constexpr milliseconds kBetweenSends{100}, kStride{1'000}, kCalm{3'000};
// How long nothing must change before a trial ends. A run without a fault waits longest, so that no
// other sees an effect that it has missed.
constexpr milliseconds kQuiet = seconds(65), kQuietIfBusy = minutes(10),
                       kQuietAtFirst = minutes(15);
constexpr milliseconds kRestless = minutes(120);
// The day and each part of the time differ.
constexpr milliseconds kShift = std::chrono::hours(25) + minutes(1) + milliseconds(1'001);
constexpr size_t kLogLinesMax = 10;

class JournalLog final : public Log {
 public:
  explicit JournalLog(World& world) : world_(world) {}
  bool enabled(LogLevel level) const override { return level >= LogLevel::warn; }
  void write(LogLevel level, std::string_view, std::string_view message) override {
    if (enabled(level) && std::this_thread::get_id() == thread_ && ++lines_ <= kLogLinesMax)
      world_.record({.kind = Event::Kind::logged,
                     .what = std::string(message),
                     .flag = level == LogLevel::error});
  }

 private:
  World& world_;
  const std::thread::id thread_ = std::this_thread::get_id();
  size_t lines_ = 0;
};

class Life final : private Observer {
 public:
  explicit Life(const Trial& trial)
      : scenario_(*trial.scenario), world_(trial), stage_(std::make_shared<Stage>(world_)) {}

  void run() {
    start();
    if (world_.trial.is_second) return take_over();
    for (size_t i = world_.steps_done; i < scenario_.steps.size(); ++i) {
      perform(scenario_.steps[i], static_cast<int64_t>(i));
      world_.record({.kind = Event::Kind::step, .number = static_cast<int64_t>(i)});
    }
    if (std::ranges::none_of(scenario_.steps, &TestStep::sends)) tick();
    const bool rests = come_to_rest();
    world_.calm = world_.runs_own_sql = true;
    const Result<void> read = result_of(engine(), record_facts(*stage_, engine().context()));
    if (!read) world_.give_up("cannot read what is stored: " + read.error().message());
    if (!world_.trial.baseline)
      for (std::string& guess : Guesses::of(engine().context().env()).warnings())
        world_.record({.kind = Event::Kind::logged, .body = std::move(guess)});
    world_.record({.kind = Event::Kind::end, .flag = rests});
  }

 private:
  Engine& engine() { return app_->engine(); }

  bool wants(const StepPlace&) const override { return true; }
  bool traces() const override { return false; }
  void ended(const StepPlace& place, const Exchange& exchange, const Span& span) override {
    for (const StepPlace* at = &place; at && reached_.insert(at->index).second; at = at->parent)
      world_.record({.kind = Event::Kind::reached, .place = index_of(at)});
    const std::string call = saga_key(exchange);
    if (span.error && world_.trial.baseline)
      record_once({.kind = Event::Kind::step_failed,
                   .place = index_of(&place),
                   .body = exchange.message.body.to_text(),
                   .call = call});
    for (const StepPlace* at = &place; at; at = at->parent) {
      const bool undoes = at->branch == kCompensation;
      if (!undoes && (call.empty() || at->traits.role != StepRole::saga_step)) continue;
      return record_once(
          {.kind = Event::Kind::saga_call, .place = index_of(at), .flag = undoes, .call = call});
    }
  }

  void record_once(Event event) {
    if (recorded_.emplace(event.kind, event.place, event.body + event.call, world_.letters.size())
            .second)
      world_.record(std::move(event));
  }

  // It gets what the frozen process has not acknowledged, and leaves the rest of the test to that.
  void take_over() {
    const milliseconds end = world_.now() + kOutage;
    const size_t number = world_.steps_done;
    if (Letter* const letter = world_.letter_of_step(static_cast<int64_t>(number));
        letter && letter->route.empty()) {
      const TestStep& step = scenario_.steps[number];
      call(step, step.to.empty() ? route_of(step) : "", *letter, kOutage);
    }
    wait(end - world_.now());
    world_.record({.kind = Event::Kind::logged});  // the time of its end
  }

  // No fault strikes the statements of the test and of the proof.
  template <class Function>
  auto undisturbed(Function statements) {
    const auto leave = [](World* world) { world->runs_own_sql = false; };
    const std::unique_ptr<World, decltype(leave)> guard(&world_, leave);
    world_.runs_own_sql = true;
    return statements();
  }

  void load() {
    const Trial& trial = world_.trial;
    // The history would add commits of its own.
    std::vector<std::pair<std::string, std::string>> defines = {
        {"test.dir", trial.folder + "/test"}};
    for (const auto& define : scenario_.defines)
      if (define.first != "drom.history.enabled") defines.push_back(define);
    defines.emplace_back("drom.history.enabled", "false");
    std::filesystem::create_directories(defines.front().second);
    Diagnostics problems;
    app_ = std::make_unique<App>(
        EngineOptions{.properties = load_properties(defines, scenario_.folders, problems),
                      .log = std::make_shared<JournalLog>(world_),
                      .instance = {},
                      .stub_schemes = scenario_.stubs,
                      .manual_time = true,
                      .seed = trial.seed * 2 + (world_.restarted ? 1 : 0),
                      .blocking_limit = {}});
    const milliseconds first = trial.fault.kind == FaultKind::midnight
                                   ? shift_to_midnight(trial, engine())
                               : trial.shifted ? kShift
                                               : milliseconds(0);
    const bool was_down = world_.restarted && trial.fault.kind == FaultKind::midnight;
    engine().manual_clock()->advance(first + world_.last_event +
                                     (was_down ? kDowntime : milliseconds(0)));
    world_.start_clock(*engine().manual_clock(), first);
    app_->registry().bind<TestDoubles>(TestDoubles::kName, stage_);
    if (scenario_.setup) scenario_.setup(*app_);
    for (const Document& document : scenario_.routes) {
      ContextSpec spec;
      read_yaml(document.text, document.file, app_->registry(), spec, engine().diagnostics());
      engine().add(std::move(spec));
    }
    if (!app_->build() || problems.has_errors())
      world_.give_up(problems.render() + engine().diagnostics().render());
    if (scenario_.setup) world_.assume(unseen_code(engine(), stage_->functions));
  }

  void start() {
    stage_->take_failpoints();
    world_.thawed = [this] {
      aged_ = world_.now();
      stage_->ring_sources();
    };
    world_.calm = true;
    load();
    ObserverBoard& board = ObserverBoard::of(engine().context());
    stage_->board = &board;
    world_.mask = Places::of(engine().context()).mask;
    board.add(*this);
    if (!world_.trial.baseline) record_places(board.places());
    if (world_.trial.is_second) Stage::limit_lock_waits();
    const Result<void> started = engine().start_now();
    if (!started && world_.restarted && !world_.skips_init) {
      world_.record({.kind = Event::Kind::start_failed, .what = started.error().message()});
      ::_exit(0);
    }
    if (!started) world_.give_up("the routes do not start: " + started.error().message());
    world_.calm = false;
  }

  void record_places(const std::deque<StepPlace>& places) {
    const std::vector<bool> countable = text_test::countable_steps(places);
    for (const StepPlace& place : places) {
      Place described = describe(place);
      described.is_countable = countable[place.index];
      for (std::string* const text : {&described.label, &described.endpoint})
        world_.disguise(*text);
      world_.record({.kind = Event::Kind::place, .data = described.to_value()});
    }
    for (const std::string& name : app_->registry().names<sql::Database>())
      world_.record({.kind = Event::Kind::data_source, .what = name});
  }

  Place describe(const StepPlace& place) {
    const Location& where = location_of(place);
    Place out{place.route,
              place.name,
              place.label,
              place.endpoint,
              where.file ? *where.file : "",
              where.line,
              index_of(place.parent),
              place.calls,
              place.branch,
              std::string(place.traits.store_option),
              place.traits.role,
              place.level == SpanLevel::route,
              place.level == SpanLevel::send,
              place.traits.opens_unit,
              place.traits.marks_duplicates,
              place.uncompensated};
    if (const ComponentInfo* const component = app_->registry().component_of(place.endpoint)) {
      out.is_called = component->calls_route;
      out.id_option = component->cure.id_option;
      out.risky_options = component->cure.risky_options;
      for (const std::string& name : component->message_id_headers)
        out.message_id += (out.message_id.empty() ? "${header[" : "-${header[") + name + "]}";
      if (!component->cure.message_id.empty()) out.message_id = component->cure.message_id;
    }
    if (!out.is_route) return out;
    if (const auto model = stage_->sources.find(place.route); model != stage_->sources.end()) {
      const DeliverySemantics& semantics = model->second.endpoint.semantics;
      out.forgets = semantics.source == DeliverySemantics::Source::forgets;
      out.has_caller = semantics.source == DeliverySemantics::Source::caller;
      out.takes_keys = semantics.keyed_calls;
      out.has_keys = !semantics.key_header.empty();
      out.sender_sets_id = !semantics.id_header.empty();
    }
    return out;
  }

  bool has_messages() {
    return !std::ranges::all_of(world_.letters, &Letter::settled) ||
           std::ranges::any_of(engine().counters().routes(), [](const auto& entry) {
             const RouteCounters& route = entry.second;
             return route.received > route.completed + route.failed + route.released;
           });
  }

  // The longer no message has moved, the more polls of the stores it skips.
  void wait(milliseconds duration) {
    const auto never = [] { return false; };
    const milliseconds end = world_.now() + duration;
    while (world_.now() < end) {
      const milliseconds begin = world_.now(), idle = begin - world_.last_change;
      if (idle >= kCalm && begin >= attentive_until_ && !has_messages())
        engine().manual_clock()->advance(
            std::clamp(end - begin - kStride, milliseconds(0), idle / 2));
      if (world_.trial.is_second) Stage::limit_lock_waits();
      const bool on_servers = !world_.databases.empty();
      if (on_servers && world_.now() > aged_)
        undisturbed([&] {
          engine().run_now(age_tables(scenario_, engine().context(), world_.now() - aged_));
        });
      aged_ = world_.now();
      // No hint follows a commit in doubt. The stores poll, but not under a virtual clock.
      if (world_.trial.fault.kind == FaultKind::lost_answer ||
          world_.trial.fault.kind == FaultKind::freeze)
        for (const std::string& name : app_->registry().names<sql::Database>())
          app_->registry().find<sql::Database>(name)->cancel_waits();
      engine().drive_until(never, std::min(kStride, end - world_.now()));
      if (on_servers && Outside::of(engine().io()).news > 0)
        engine().drive_until(never, milliseconds(5), Engine::Pace::real);
    }
  }

  void perform(const TestStep& step, int64_t number) {
    if (!step.sql.empty()) return undisturbed([&] { run_sql(step); });
    if (!world_.letter_of_step(number)) wait(world_.step_ended + step.advance - world_.now());
    if (!step.sends) return;
    if (world_.trial.shifted && !std::exchange(skipped_ids_, true))
      engine().run_now(skip_generated_ids(scenario_, engine().context()));
    const std::string route = step.to.empty() ? route_of(step) : "";
    world_.calm = step.must_fail && !scenario_.backlog;
    Letter* letter = world_.letter_of_step(number);
    if (!letter) letter = &stage_->queue(route, message_of(step, route), step.key, number);
    const auto model = stage_->sources.find(route);
    if (model == stage_->sources.end()) {
      call(step, route, *letter, kQuietIfBusy);
    } else if (model->second.endpoint.ticks) {
      assume_repeats(model->second.endpoint.uri);
    } else if (model->second.endpoint.semantics.source == DeliverySemantics::Source::caller &&
               !next_comes_at_once(number)) {
      const milliseconds end = world_.now() + kQuietIfBusy;
      while (!letter->settled() && world_.now() < end) wait(kBetweenSends);
    }
    if (!next_comes_at_once(number)) wait(kBetweenSends);
    world_.calm = false;
  }

  // A backlog is of one route. Nothing orders the messages of two routes, so their result would
  // differ from run to run, with or without fast paths.
  bool next_comes_at_once(int64_t number) const {
    if (!scenario_.backlog || number + 1 >= std::ssize(scenario_.steps)) return false;
    const TestStep& step = scenario_.steps[static_cast<size_t>(number)];
    const TestStep& next = scenario_.steps[static_cast<size_t>(number) + 1];
    return next.sends && next.route == step.route && next.to == step.to;
  }

  void run_sql(const TestStep& step) {
    text_test::await_sources(engine());
    const Result<sql::Database*> database =
        sql::find_data_source(app_->registry(), step.data_source);
    const Result<void> done =
        database ? result_of(engine(), (*database)->script(step.sql)) : database.error();
    if (!done) world_.give_up(step.where.text() + ": " + done.error().message());
  }

  std::string route_of(const TestStep& step) {
    std::vector<std::string> all, entries;
    std::set<std::string> called;
    for (const StepPlace& place : stage_->board->places()) {
      if (place.level == SpanLevel::route && place.where.line > 0) all.push_back(place.route);
      if (place.level == SpanLevel::route && place.endpoint.starts_with("outbox:"))
        called.insert(place.route);
      called.insert(place.calls.begin(), place.calls.end());
    }
    if (std::ranges::count(all, step.route) > 0) return step.route;
    std::ranges::copy_if(all, std::back_inserter(entries),
                         [&](const std::string& route) { return !called.contains(route); });
    if (step.route.empty() && entries.size() == 1) return entries.front();
    std::string names;
    for (const std::string& route : entries) names += (names.empty() ? "" : ", ") + route;
    if (step.route.empty() && entries.empty())
      world_.give_up(
          "no route takes a message from outside; write a test whose step `sql` inserts the events");
    if (step.route.empty())
      world_.give_up("say with --route which route gets the message: " + names);
    world_.give_up("no route has the id '" + step.route + "'; " + did_you_mean(step.route, all));
  }

  // A local source that the test bypasses would have given it these ids.
  Message message_of(const TestStep& step, const std::string& route) {
    Message out = step.message;
    const StepPlace* const place = stage_->route_place(route);
    if (!place || stage_->sources.contains(route)) return out;
    const ComponentInfo* const component = app_->registry().component_of(place->endpoint);
    std::vector<std::string> names;
    if (component) names = component->message_id_headers;
    if (place->endpoint.starts_with("outbox:")) names.emplace_back(kEventId);
    for (const std::string& name : names)
      if (!out.headers.find(name)) out.headers.set(name, std::to_string(world_.letters.size() + 1));
    return out;
  }

  // The test is a source that delivers again until it succeeds.
  void call(const TestStep& step, const std::string& route, Letter& letter, milliseconds timeout) {
    const StepPlace* place = stage_->route_place(route);
    const ComponentInfo* const component = app_->registry().component_of(step.to);
    if (component && component->stays_in_process())
      for (const StepPlace& other : stage_->board->places())
        if (other.level == SpanLevel::route &&
            other.endpoint == step.to.substr(0, step.to.find('?')))
          place = &other;
    Redelivery redelivery;
    const milliseconds end = world_.now() + timeout;
    while (!letter.settled() && world_.now() < end) {
      wait(letter.due - world_.now());
      if (place) world_.pass({kBeforeRoute, place});
      Exchange exchange(letter.message, step.pattern);
      exchange.key = letter.key;
      const Exchange ended = route.empty() ? engine().send_now(step.to, std::move(exchange))
                                           : engine().run_route_now(route, std::move(exchange));
      if (scenario_.probing) stage_->note_answer(letter, place, ended, ended.failed() ? 0 : 200);
      if (ended.failed()) {
        redelivery.put_back(std::array<Input*, 1>{&letter}, ended.error.get(),
                            engine().clock().steady(), world_.now());
        if (step.must_fail) letter.state = Input::State::given_up;
        stage_->note_failure(letter, *ended.error);
      } else if (place) {
        engine().run_now(stage_->acknowledge(letter, place, nullptr));
      } else {  // it has only filled a store or a broker
        world_.acknowledge(letter);
      }
    }
  }

  void assume_repeats(const std::string& schedule) {
    world_.assume(schedule +
                  " fires once, and again after a fault. A real schedule does not repeat a run "
                  "that has failed: its next run must do that work, or the route must retry");
  }

  void tick() {
    for (const auto& [route, source] : stage_->sources) {
      if (!source.endpoint.ticks) continue;
      assume_repeats(source.endpoint.uri);
      while (std::ranges::count(world_.letters, route, &Letter::route) < scenario_.ticks)
        stage_->queue(route, {}, "", std::ssize(scenario_.steps));
    }
  }

  bool come_to_rest() {
    const Baseline* const baseline = world_.trial.baseline;
    const milliseconds end = world_.now() + kRestless,
                       patience = baseline ? kQuietIfBusy : kQuietAtFirst;
    while (world_.now() < end) {
      const milliseconds idle = world_.now() - world_.last_change;
      if (idle >= patience) return true;
      const bool moving =
          idle >= kQuiet && result_of(engine(), has_moving_work(engine().context()));
      // After a leap of the clock, a store needs its leases again.
      if (moving && attentive_until_ <= world_.last_change)
        attentive_until_ = world_.now() + kQuiet;
      if (baseline && idle >= kQuiet && !moving && !has_messages() &&
          world_.effects >= baseline->effects && world_.now() > baseline->last_effect)
        return true;
      wait(idle < kQuiet ? kQuiet - idle : std::min(idle, patience - idle));
    }
    return false;
  }

  const Scenario& scenario_;
  World world_;
  std::shared_ptr<Stage> stage_;
  std::unique_ptr<App> app_;
  std::set<size_t> reached_;
  std::set<std::tuple<Event::Kind, int64_t, std::string, size_t>> recorded_;
  milliseconds aged_ = world_.last_event;  // the time that the tables on servers have reached
  milliseconds attentive_until_{0};        // no leaps before
  bool skipped_ids_ = false;
};

}  // namespace

void live(const Trial& trial) {
  if (trial.only_tests) check_expectations(trial);
  Life life(trial);
  life.run();
  ::_exit(0);  // an orderly stop could cause effects of its own
}

}  // namespace drom::prove
