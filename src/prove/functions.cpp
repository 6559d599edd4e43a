// What a proof sees of C++ functions: their statements get the boundaries of a step `sql:`. Event loop thread only.
#include "engine/inside.hpp"
#include "engine/prepare/walk.hpp"
#include "model/attachment.hpp"
#include "prove/stage.hpp"
#include "sql/statement_watch.hpp"

namespace drom::prove {
namespace {

class OwnStatements final : public Producer {
 public:
  OwnStatements(sql::Database& database, std::vector<sql::Command> commands,
                std::vector<sql::Rows>& out)
      : database_(database), commands_(std::move(commands)), out_(out) {}
  std::string data_source() const override { return database_.name(); }
  async<> run(Batch& batch, Scope&) override {
    Exchange& exchange = batch.front();
    Result<std::vector<sql::Rows>> results =
        co_await sql::execute_all(exchange, database_, std::move(commands_));
    if (!results) co_return exchange.fail(std::move(results.error()));
    int64_t affected = 0;
    for (const sql::Rows& rows : *results) affected += rows.affected;
    exchange.message.headers.set("CamelSqlUpdateCount", affected);
    out_ = std::move(*results);
  }

 private:
  sql::Database& database_;
  std::vector<sql::Command> commands_;
  std::vector<sql::Rows>& out_;
};

async<Result<std::vector<sql::Rows>>> run_own_statements(Stage* stage, Scope scope,
                                                         Exchange& exchange,
                                                         sql::Database& database,
                                                         std::vector<sql::Command> commands) {
  std::string text;
  for (const sql::Command& command : commands)
    text.append(text.empty() ? "" : "; ").append(command.sql);
  std::vector<sql::Rows> out;
  const std::unique_ptr<Producer> target =
      watched(std::make_unique<OwnStatements>(database, std::move(commands), out), text,
              stage->place_of(std::string(scope.route).append("/").append(scope.step)), *stage);
  Exchange own = exchange.copy();
  attach<sql::StatementWatch>(own, nullptr);
  co_await run_one(*target, own, scope);
  if (!own.failed()) co_return out;
  if (own.unit) own.unit->mark_rollback_only();
  co_return *own.error;
}

class WatchedFunction final : public AsyncProcessor {
 public:
  WatchedFunction(std::unique_ptr<AsyncProcessor> real, Stage& stage)
      : real_(std::move(real)), stage_(stage) {}
  async<> run(Batch& batch, Scope& scope) override {
    const auto watch = std::make_shared<sql::StatementWatch>();
    watch->run = std::bind_front(run_own_statements, &stage_, scope);
    for (Exchange& exchange : batch) attach(exchange, watch);
    co_await real_->run(batch, scope);
    std::ranges::for_each(batch, detach<sql::StatementWatch>);
  }

 private:
  std::unique_ptr<AsyncProcessor> real_;
  Stage& stage_;
};

}  // namespace

Step Stage::watch_function(Step real, const Location& where) {
  functions.push_back(where);
  if (real.waiting)
    real.waiting = std::make_unique<WatchedFunction>(std::move(real.waiting), *this);
  return real;
}

std::string unseen_code(Engine& engine, std::vector<Location> functions) {
  walk(EngineInside{engine}.spec(), [&](const StepSpec& step) {
    const auto is_native = [](const OptionText& option) {
      return option.expression.native != nullptr;
    };
    if (std::ranges::any_of(step.options, is_native) ||
        std::ranges::any_of(step.parameters, is_native))
      functions.push_back(step.where);
  });
  std::set<std::pair<std::string, uint32_t>> lines;
  for (const Location& where : functions)
    if (where.file) lines.emplace(*where.file, where.line);
  std::string list;
  for (const auto& [file, line] : lines)
    list.append(list.empty() ? " (" : ", ").append(file).append(":").append(std::to_string(line));
  return "C++ functions" + list + (list.empty() ? "" : ")") +
         " act only on their message and through drom::sql::execute(): a proof cannot see their own connections, files, calls and "
         "variables, although it runs them in each trial";
}

}  // namespace drom::prove
