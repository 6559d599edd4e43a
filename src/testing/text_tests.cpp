#include "testing/text_tests.hpp"

#include <boost/asio/io_context.hpp>
#include <filesystem>

#include "config/guesses.hpp"
#include "config/option_value.hpp"
#include "drom/app.hpp"
#include "drom/base/json.hpp"
#include "drom/connectors/mock.hpp"
#include "dsl/yaml_reader.hpp"
#include "observe/counters.hpp"
#include "outbox/relay/fail_once.hpp"
#include "rt/outside.hpp"
#include "spi/exception_match.hpp"
#include "spi/trace/places.hpp"
#include "testing/junit.hpp"
#include "testing/stored_state.hpp"
#include "testing/story.hpp"
#include "testing/test_file.hpp"
#include "testing/test_mocks.hpp"

namespace drom {
namespace {

namespace fs = std::filesystem;

// Timeout for expectations. Applies in virtual time, and again in real time if a broker can still
// deliver messages.
constexpr milliseconds kPatience = std::chrono::seconds(30);

// A database is asked again after pauses that grow between these.
constexpr milliseconds kQueryPauseMin{10}, kQueryPauseMax{2000};

// One test: its engine, its steps, its expectations.
class TestRun {
 public:
  TestRun(TestFile& file, const YamlNode& test, Diagnostics& problems, RouteTestResult& result,
          const TestSetting& setting)
      : file_(file),
        test_(test),
        problems_(problems),
        result_(result),
        setting_(setting),
        folder_(setting.folder) {}

  void run(text_test::Coverage& coverage) {
    result_.name = test_.find("name")->text;
    const YamlNode* const point = test_.find("failOnce");
    if (!build(point ? point->text : setting_.fail_once)) return;
    Engine& engine = app_->engine();
    if (setting_.prepare) setting_.prepare(engine);
    ObserverBoard& board = ObserverBoard::of(engine.context());
    board.add(story_);
    result_.problems = mocks_->dangers();
    if (result_.passed()) play();
    engine.stop_now();
    board.remove(story_);
    coverage.add(board.places(), story_.ran());
    result_.guesses = Guesses::of(engine.context().env()).warnings();
    if (result_.passed()) return;
    const text_test::Mask& mask = Places::of(engine.context()).mask;
    std::ranges::move(story_.shown(mask), std::back_inserter(result_.notes));
    std::ranges::move(log_->shown(mask), std::back_inserter(result_.notes));
  }

 private:
  void problem(std::string text) { result_.problems.push_back(std::move(text)); }

  void play() {
    const Result<void> started = app_->engine().start_now();
    if (!started) return problem("the routes do not start: " + started.error().message());
    log_->show_info(true);
    if (const YamlNode* steps = test_.find("do"))
      for (const YamlNode& step : steps->items) perform(step);
    if (test_.find("failOnce")) await_duplicate();
    expect();
    if (const YamlNode* const expected = test_.find("expect"); !expected || !expected->find("log"))
      check_warnings({});
    mocks_->judge(result_.problems, result_.notes);
    log_->show_info(false);
    story_.tell("ends");
  }

  void await_duplicate() {
    const outbox::FailOnce& duplicates = outbox::FailOnce::of(app_->registry());
    if (!app_->engine().drive_until([&] { return duplicates.ended > 0; }, kPatience))
      problem("failOnce: no outbox relay has sent an event twice");
  }

  bool build(const std::string& fail_once) {
    bool fine = build_with(fail_once, {});
    // Only the routes tell whether the key `direct:a` means that endpoint or mock:direct:a.
    const std::set<std::string> names = mocks_->names_like_uris();
    if (!names.empty() && !problems_.has_errors()) fine = build_with(fail_once, names);
    const Diagnostics& found = app_->engine().diagnostics();
    if (!fine) problem(found.render());
    if (std::ranges::count(found.items(), "E0209", &Diagnostic::code) > 0)
      problem("a test does not read application.properties: set it under `properties` of the test");
    return fine;
  }

  bool build_with(const std::string& fail_once, const std::set<std::string>& mock_names) {
    app_.reset();
    std::vector<std::pair<std::string, std::string>> defines = {{"test.dir", folder_.path()},
                                                                {"drom.http.port", "0"}};
    std::ranges::move(file_.properties(), std::back_inserter(defines));
    defines.insert(defines.end(), setting_.defines.begin(), setting_.defines.end());
    if (!fail_once.empty()) defines.emplace_back(outbox::FailOnce::kProperty, fail_once);
    const fs::path folder = fs::path(file_.name()).parent_path();
    EngineOptions options;
    options.properties = load_properties(defines, {}, problems_);
    options.log = log_;
    options.manual_time = true;
    options.seed = 1;
    options.blocking_limit = {};
    options.stub_schemes = texts(file_.root().find("stub"));
    std::ranges::copy(setting_.stubs, std::back_inserter(options.stub_schemes));
    app_ = std::make_unique<App>(std::move(options));
    mocks_ =
        std::make_shared<text_test::TestMocks>(file_, test_, app_->engine().context(), mock_names);
    mocks_->outside = setting_.outside;
    app_->registry().bind<TestDoubles>(TestDoubles::kName, mocks_);
    if (setting_.setup) setting_.setup(*app_);
    bool fine = true;
    for (const std::string& name : texts(file_.root().find("routes"))) {
      const bool loaded = app_->load((folder / name).string());
      fine = fine && loaded;
    }
    if (const YamlNode* text = file_.root().find("inline")) {
      ContextSpec spec;
      fine = read_yaml(text->text, file_.name() + " (inline)", app_->registry(), spec,
                       app_->engine().diagnostics()) &&
             fine;
      app_->engine().add(std::move(spec));
    }
    return app_->build() && fine;
  }

  void perform(const YamlNode& step) {
    if (!file_.check_step(step)) return;
    if (step.find("sql")) run_sql(step);
    if (step.find("expect") && !step.find("send"))
      result_.notes.push_back("the `expect` in line " + std::to_string(step.where.line) +
                              " checks nothing: write it beside a `send`, or beside `do`");
    if (const YamlNode* advance = step.find("advance")) {
      const Result<milliseconds> duration = parse_duration(advance->text);
      if (!duration) {
        file_.wrong(advance->where, duration.error().message());
        return;
      }
      story_.tell("advance " + advance->text);
      app_->engine().drive_until([] { return false; }, *duration);
    }
    if (const YamlNode* send = step.find("send")) send_one(*send, step.find("expect"));
  }

  void run_sql(const YamlNode& step) {
    if (!step.find("sql")->is_scalar() || (step.find("expect") && !step.find("send"))) {
      file_.wrong(step.where, "a step `sql` takes the text of statements, and no `expect`");
      return;
    }
    const Result<void> done = text_test::run_sql_step(app_->engine(), step);
    if (!done)
      problem("sql at line " + std::to_string(step.where.line) + ": " + done.error().message());
  }

  void send_one(const YamlNode& send, const YamlNode* expected) {
    if (!file_.check_send(send)) return;
    Exchange exchange = exchange_of_send(send);
    const YamlNode* to = send.find("to");
    const YamlNode* route = send.find("route");
    story_.tell(to ? "send to " + to->text : "send into route " + route->text, &exchange.message);
    const Exchange reply = to ? app_->engine().send_now(to->text, std::move(exchange))
                              : app_->engine().run_route_now(route->text, std::move(exchange));
    check_reply(reply, expected);
    check_warnings(expected ? texts(expected->find("warning")) : std::vector<std::string>());
  }

  // Of the guesses since the last call. The log has each only once, so their counts tell.
  void check_warnings(const std::vector<std::string>& expected) {
    std::string found;
    for (const Guesses::Occurrence& one : Guesses::of(app_->engine().context().env()).occurred()) {
      const std::string text = one.render();
      if (!one.refused && std::exchange(warned_[one.route + text], one.count) != one.count)
        found += text;
    }
    for (const std::string& text : expected)
      if (!found.contains(text))
        problem("expected a warning with '" + text + "', got " + (found.empty() ? "none" : found));
    const YamlNode* const fails = file_.root().find("failOnWarning");
    if (expected.empty() && !found.empty() && fails && parse_boolean(fails->text).value_or(true))
      problem("unexpected " + found);
  }

  void check_reply(const Exchange& reply, const YamlNode* expected) {
    const YamlNode* error = expected ? expected->find("error") : nullptr;
    if (reply.failed() && !error) problem("the exchange failed: " + reply.error->message());
    if (!expected || !file_.check(*expected, TestPart::answer, "expect")) return;
    if (error && !reply.failed())
      problem("expected an error of kind " + error->text + ", the exchange ended well");
    if (error && reply.failed() && to_string(reply.error->kind) != error->text &&
        !matches_exception(error->text, *reply.error))
      problem("expected an error of kind " + error->text + ", got " +
              std::string(to_string(reply.error->kind)) + ": " + reply.error->message());
    const YamlNode* message = expected->find("message");
    // lint: allow(error-wording) the test states the text that it expects
    if (message && (!reply.failed() || !reply.error->what.contains(message->text)))
      problem("expected an error with the text '" + message->text + "'" +
              (reply.failed() ? ", got: " + reply.error->what : ", the exchange ended well"));
    if (const YamlNode* body = expected->find("body"))
      compare("body", to_value(*body), reply.message.body);
    for (const YamlEntry& header : entries(expected->find("headers"))) {
      const Value* found = reply.message.headers.find(header.name);
      compare("header " + header.name, to_value(header.value), found ? *found : Value());
    }
  }

  void compare(const std::string& what, const Value& expected, const Value& actual) {
    if (!matches_expected(expected, actual))
      problem("expected " + what + " " + to_json(expected) + ", got " +
              (actual.is_bytes() ? "'" + actual.to_text() + "'" : to_json(actual)));
  }

  void expect() {
    const YamlNode* const written = test_.find("expect");
    if (written && !file_.check(*written, TestPart::outcome, "expect")) return;
    const YamlNode nothing;
    const YamlNode& expected = written ? *written : nothing;
    mocks_->expect(file_);
    const bool stored = text_test::expects_stored_state(file_, expected);
    const auto wait = [&](Engine::Pace pace) {
      return stored ? await_stored_state(expected, pace) : await_memory(expected, pace);
    };
    std::vector<std::string> unmet = wait(Engine::Pace::virtual_time);
    if (!unmet.empty() && Outside::of(app_->engine().io()).news > 0)
      unmet = wait(Engine::Pace::real);
    for (std::string& text : unmet) problem(std::move(text));
  }

  std::vector<std::string> await_memory(const YamlNode& expected, Engine::Pace pace) {
    app_->engine().drive_until([&] { return problems_now(expected).empty(); }, kPatience, pace);
    return problems_now(expected);
  }

  // A query needs the event loop, so it cannot be a condition of drive_until().
  std::vector<std::string> await_stored_state(const YamlNode& expected, Engine::Pace pace) {
    Engine& engine = app_->engine();
    const SteadyTime deadline = engine.clock().steady() + kPatience;
    await_memory(expected, pace);
    for (milliseconds pause = kQueryPauseMin;; pause = std::min(2 * pause, kQueryPauseMax)) {
      std::vector<std::string> stored = text_test::unmet_stored_state(engine, expected);
      std::vector<std::string> out = problems_now(expected);
      std::ranges::move(stored, std::back_inserter(out));
      if (out.empty() || engine.clock().steady() >= deadline) return out;
      engine.drive_until([] { return false; }, pause, pace);
    }
  }

  std::vector<std::string> problems_now(const YamlNode& expected) {
    std::vector<std::string> out = mocks_->unmet();
    // Expectations that hold only before the duplicate must not pass.
    const outbox::FailOnce& duplicates = outbox::FailOnce::of(app_->registry());
    if (duplicates.ended < duplicates.begun)
      out.push_back("failOnce: the duplicate has not arrived");
    for (const YamlEntry& route : entries(expected.find("routes"))) count_problems(route, out);
    for (const std::string& text : texts(expected.find("log")))
      if (!log_->contains(text)) out.push_back("no log line contains '" + text + "'");
    return out;
  }

  void count_problems(const YamlEntry& route, std::vector<std::string>& out) {
    const auto& routes = app_->engine().counters().routes();
    const auto found = routes.find(route.name);
    if (found == routes.end()) {
      out.push_back("no route has the id '" + route.name + "'");
      return;
    }
    const RouteCounters& c = found->second;
    for (const YamlEntry& count : route.value.entries) {
      std::optional<uint64_t> actual;
      if (count.name == "received") actual = c.received;
      if (count.name == "completed") actual = c.completed;
      if (count.name == "failed") actual = c.failed;
      if (count.name == "released") actual = c.released;
      if (count.name == "redelivered") actual = c.redelivered;
      if (!actual)
        out.push_back("'" + count.name + "' is no counter of a route");
      else if (count.value.text != std::to_string(*actual))
        out.push_back("route " + route.name + ": expected " + count.name + " " + count.value.text +
                      ", got " + std::to_string(*actual));
    }
  }

  TestFile& file_;
  const YamlNode& test_;
  Diagnostics& problems_;
  RouteTestResult& result_;
  const TestSetting& setting_;
  std::map<std::string, uint64_t> warned_;  // by route and text
  TestFolder folder_;
  std::shared_ptr<text_test::KeptLog> log_ = std::make_shared<text_test::KeptLog>();
  text_test::Story story_;
  std::shared_ptr<text_test::TestMocks> mocks_;
  std::unique_ptr<App> app_;
};

}  // namespace

RouteTestReport run_route_tests(const std::string& file, const std::string& filter,
                                const std::string& fail_once,
                                const std::function<void(Engine&)>& prepare) {
  RouteTestReport report;
  Diagnostics problems;
  TestFile tests(file, problems);
  if (tests.read()) {
    for (const YamlNode& test : tests.tests()) {
      if (!test.find("name")->text.contains(filter)) continue;
      RouteTestResult& result = report.results.emplace_back();
      const double began = real_seconds();
      TestRun(tests, test, problems, result, {fail_once, prepare}).run(report.coverage);
      result.seconds = real_seconds() - began;
    }
  }
  (problems.has_errors() ? report.errors : report.warnings) = problems.render();
  return report;
}

RouteTestResult run_route_test(const std::string& file, size_t number, const TestSetting& setting) {
  RouteTestResult result;
  Diagnostics problems;
  TestFile tests(file, problems, setting.setup != nullptr);
  text_test::Coverage coverage;
  if (tests.read() && number < tests.tests().size())
    TestRun(tests, tests.tests()[number], problems, result, setting).run(coverage);
  if (problems.has_errors()) result.problems.push_back(problems.render());
  return result;
}

}  // namespace drom
