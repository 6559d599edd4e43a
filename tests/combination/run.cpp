#include "combination/run.hpp"

#include <sqlite3.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "combination/models.hpp"
#include "drom/app.hpp"
#include "drom/rt/manual_clock.hpp"
#include "dsl/yaml_reader.hpp"
#include "observe/all_shards.hpp"
#include "support/span_recorder.hpp"

namespace drom::combination {
namespace {

namespace fs = std::filesystem;

constexpr milliseconds kLookInterval{2'000};
constexpr milliseconds kTimeMax{600'000};

// Reads what is committed, on a connection of its own.
class Inspector {
 public:
  explicit Inspector(const fs::path& file) {
    sqlite3_open(file.c_str(), &db_);
    sqlite3_busy_timeout(db_, 5000);
    query({"PRAGMA synchronous = OFF"});
  }
  ~Inspector() { sqlite3_close(db_); }
  Inspector(const Inspector&) = delete;
  Inspector& operator=(const Inspector&) = delete;

  // The first column of all results. A missing table has no rows.
  std::vector<std::string> query(const std::vector<std::string>& statements) const {
    std::vector<std::string> out;
    for (const std::string& text : statements) {
      sqlite3_stmt* statement = nullptr;
      int code = sqlite3_prepare_v2(db_, text.c_str(), -1, &statement, nullptr);
      while (statement && (code = sqlite3_step(statement)) == SQLITE_ROW) {
        const auto* const bytes = static_cast<const char*>(sqlite3_column_blob(statement, 0));
        out.emplace_back(bytes ? bytes : "", sqlite3_column_bytes(statement, 0));
      }
      const std::string error = code == SQLITE_DONE || code == SQLITE_OK ? "" : sqlite3_errmsg(db_);
      sqlite3_finalize(statement);
      if (!error.empty() && !error.starts_with("no such table")) throw std::runtime_error(error);
    }
    return out;
  }

 private:
  sqlite3* db_ = nullptr;
};

// One life of the program, on a database file of its own.
class Process final : public Log, public PropertySource {
 public:
  Process(World& world, fs::path database) : file(std::move(database)), link{world} {}

  bool enabled(LogLevel level) const override { return level >= LogLevel::warn; }
  void write(LogLevel, std::string_view, std::string_view message) override {
    if (link.alive) link.world.note("log: " + std::string(message.substr(0, 300)));
  }
  std::optional<std::string> property(std::string_view key) const override {
    if (key == "bad") return link.world.faults.bad_item;
    return key == "file" ? std::optional(file.string()) : std::nullopt;
  }
  std::optional<std::string> environment(std::string_view) const override { return std::nullopt; }

  const fs::path file;
  const Inspector inspector{file};
  Link link;
};

class Run {
 public:
  Run(const Book& book, const Plan& plan)
      : book_(book), plan_(plan), world_(Faults::of(plan.seed)) {
    fs::create_directories(folder_);
    std::ofstream(folder_ / "plan") << plan.names() << '\n';  // names a run that never ends
    world_.now = [this] { return now(); };
    world_.restart = [this] { interrupt(); };
  }
  ~Run() {
    if (process_) process_->link.alive = false;
    engine_.reset();
    std::error_code ignored;  // the system cleans its temporary folder
    fs::remove_all(folder_, ignored);
  }
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  Report run() {
    Violations violations = play();
    for (const Limit& limit : book_.limits)
      if (!limit.refusal.empty() && plan_.meets(limit) && said_at_start_.contains(limit.refusal))
        return {{}, world_.story, spread_};
    for (const Limit& limit : book_.limits) {
      if (!plan_.meets(limit)) continue;
      for (const std::string& invariant : limit.waives) violations.erase(invariant);
      if (!said_at_start_.contains(limit.warning))
        violations.emplace("warns", "the start does not warn: " + limit.warning);
    }
    return {std::move(violations), world_.story, spread_};
  }

 private:
  Violations play() {
    const bool started = start("first.db");
    said_at_start_ = world_.story;
    if (!started) return {{"loads", "the routes do not start"}};
    if (!run_until_quiet()) return {{"loads", "the routes do not start again"}};
    // A permit or a connection that was not returned stops a last message, or a last write.
    world_.add_input();
    if (!run_until_quiet()) return {{"loads", "the routes do not start again"}};
    Violations out = check(plan_, world_, stored());
    const Exchange write = engine_->send_now("sql:DELETE FROM effects WHERE 0", Exchange());
    if (write.failed()) out.emplace("returned", write.error->message());
    if (!observed()) return out;
    engine_->stop_now();
    if (std::string wrong = spans_.problems(); !wrong.empty())
      out.emplace("spans", std::move(wrong));
    return out;
  }

  bool observed() const { return plan_.seed % 4 == 0; }

  milliseconds now() const {
    if (!engine_) return ended_at_;
    return std::chrono::duration_cast<milliseconds>(engine_->clock().steady() - origin_);
  }

  bool start(const fs::path& file) {
    process_ = std::make_shared<Process>(world_, folder_ / file);
    EngineOptions options;
    options.properties = process_;
    options.log = process_;
    options.manual_time = true;
    options.seed = plan_.seed * 2 + (ended_at_.count() > 0 ? 2 : 1);
    options.shutdown_timeout = milliseconds(5'000);
    options.threads = plan_.threads;
    engine_ = std::make_unique<Engine>(options);
    origin_ = engine_->clock().steady();
    engine_->manual_clock()->advance(ended_at_);
    register_builtin(engine_->registry());
    engine_->registry().per_thread(
        [&link = process_->link](Registry& registry) { register_models(registry, link); });
    ContextSpec spec;
    read_yaml(plan_.route_file(), "route.yaml", engine_->registry(), spec, engine_->diagnostics());
    engine_->add(std::move(spec));
    const bool built = engine_->build();
    for (const Diagnostic& problem : engine_->diagnostics().items())
      world_.note(problem.code + " " + problem.where.text() + ": " + problem.what);
    if (!built) return false;
    for (const RoutePlacement& route : engine_->placement()) {
      world_.note(route.text());
      spread_ = spread_ || route.threads > 1;
    }
    if (observed())
      for (BuildContext* const shard : shard_contexts(engine_->context()))
        ObserverBoard::of(*shard).add(spans_);
    const Result<void> started = engine_->start_now();
    if (!started) world_.note(started.error().message());
    return started.ok();
  }

  // A kill cuts the process off from the world, and its successor gets what is committed by now.
  void interrupt() {
    interrupted_ = true;
    world_.note(world_.faults.kill ? "the process is killed" : "the process is told to stop");
    if (!world_.faults.kill) return;
    process_->link.alive = false;
    ended_at_ = now();
    process_->inspector.query({"VACUUM INTO '" + (folder_ / "second.db").string() + "'"});
  }

  bool restart() {
    interrupted_ = false;
    engine_->stop_now();
    ended_at_ = (world_.faults.kill ? ended_at_ : now()) + milliseconds(100);
    engine_.reset();
    world_.disconnect();
    return start(world_.faults.kill ? "second.db" : "first.db");
  }

  bool run_until_quiet() {
    const milliseconds end = now() + kTimeMax;
    while (now() < end) {
      if (engine_->drive_until([this] { return interrupted_; }, kLookInterval)) {
        if (!restart()) return false;
      } else if (quiet()) {
        break;
      }
    }
    return true;
  }

  // Work can also wait in memory, so a run that has lost a message goes on for a while.
  bool quiet() {
    for (const Input& input : world_.inputs)
      if (input.state < Input::State::acknowledged) return false;
    const Violations violations = check(plan_, world_, stored());
    if (violations.contains("ends")) return false;
    return !violations.contains("accounted") || ++idle_looks_ > 20;
  }

  Stored stored() const {
    return {process_->inspector.query(book_.entries("dead")),
            process_->inspector.query(book_.entries("letters")),
            process_->inspector.query({"SELECT body FROM effects"}),
            !process_->inspector.query(book_.entries("pending")).empty()};
  }

  const Book& book_;
  const Plan& plan_;
  const fs::path folder_ =
      fs::temp_directory_path() / ("drom-combination-" + std::to_string(getpid()));
  World world_;
  std::shared_ptr<Process> process_;
  testing::SpanRecorder spans_;
  std::unique_ptr<Engine> engine_;
  SteadyTime origin_;
  milliseconds ended_at_{0};
  std::string said_at_start_;
  bool interrupted_ = false;
  bool spread_ = false;
  int idle_looks_ = 0;
};

}  // namespace

Report run(const Book& book, const Plan& plan) { return Run(book, plan).run(); }

}  // namespace drom::combination
