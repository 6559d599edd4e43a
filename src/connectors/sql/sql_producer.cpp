#include "base/not_found.hpp"
#include "connectors/sql/sql_batch.hpp"
#include "connectors/sql/sql_endpoint.hpp"
#include "connectors/sql/sql_guesses.hpp"
#include "connectors/sql/sql_later.hpp"
#include "connectors/sql/sql_marks.hpp"
#include "connectors/sql/sql_session_state.hpp"
#include "spi/capabilities.hpp"
#include "spi/forwarding.hpp"
#include "sql/driver.hpp"
#include "sql/failed_command.hpp"
#include "sql/last_statement.hpp"
#include "sql/queued_writes.hpp"
#include "sql/route_call.hpp"
#include "sql/schemas.hpp"
#include "sql/table_use.hpp"

namespace drom::sqlc {
namespace {

class SqlProducer final : public Producer, public sql::UsesTables {
 public:
  SqlProducer(const SqlServices& services, const SqlOptions& options)
      : database_(services.database),
        sites_(services.sites),
        graph_(services.graph),
        options_(options) {}

  async<Result<void>> open() override {
    bool is_followed = false;
    // The steps that have one URI share their producer.
    const std::span<const RouteGraph::Call> calls = graph_->calls();
    for (size_t i = 0; i < calls.size(); ++i) {
      const RouteGraph::Call& call = calls[i];
      if (!call.producer || interface_of<sql::UsesTables>(*call.producer) != this) continue;
      LaterStatements later = LaterStatements::of(*graph_, *call.caller, i + 1);
      is_followed |= call.caller->is_inline ||
                     std::ranges::count(later.all, database_.name(),
                                        &LaterStatements::Statement::data_source) > 0;
      copied_[call.caller->id].merge(later.bound);
    }
    co_await learn_session_state(options_.query, database_, is_followed);
    co_return Result<void>();
  }

  bool takes_batches() const override { return true; }
  SendTraits traits() const override {
    const auto* const driver = dynamic_cast<const sql::Driver*>(&database_);
    return {.one_by_one = true,
            .written_timeout = driver ? driver->written_timeout : milliseconds(0)};
  }
  bool only_reads() const override { return sql::only_reads(options_.query.fixed); }
  std::string data_source() const override { return database_.name(); }
  sql::TableUse table_use() const override {
    sql::TableUse out = table_use_of(options_.query);
    out.has_result |= options_.needs_row || options_.batch;
    if (out.opaque || !out.written.empty()) out.changes = &database_;
    return out;
  }
  async<> run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    const auto in_one_schema = [&](const Exchange& one) {
      return schema_of(one) == schema_of(batch.front());
    };
    const bool shared = shares_a_unit(batch);
    if (shared && !attached<sql::QueuedWrites>(batch.front()) && !options_.batch &&
        std::ranges::all_of(batch, in_one_schema))
      co_return co_await run_together(batch, eval);
    bool behind_failure = false;
    for (Exchange& exchange : batch) {
      if (behind_failure)
        exchange.stop();
      else if (options_.batch)
        co_await run_list(exchange, eval);
      else
        co_await run_one(exchange, scope);
      behind_failure |= shared && exchange.failed();
    }
  }

 private:
  std::string_view count_header() const {
    return options_.jdbc ? "CamelJdbcUpdateCount" : "CamelSqlUpdateCount";
  }

  std::string schema_of(const Exchange& exchange) const {
    return sql::schema_for(exchange, database_);
  }

  async<Result<std::vector<sql::Rows>>> execute_all(Exchange& exchange,
                                                    std::vector<sql::Command> commands) {
    std::string schema = schema_of(exchange);
    if (schema.empty()) return sql::execute_all(exchange, database_, std::move(commands));
    return sql::execute_in_schema(exchange, database_, std::move(schema), std::move(commands));
  }

  SqlInput input_of(const Exchange& exchange, const EvalScope& eval) const {
    const Message& message = exchange.message;
    const Value* const given =
        options_.jdbc ? message.headers.find("CamelJdbcParameters") : nullptr;
    return {given ? *given : message.body, exchange, eval, options_.separator,
            given ? nullptr : sites_};
  }

  // The exchanges share one transaction, so they can share one round trip.
  async<> run_together(Batch& batch, const EvalScope& eval) {
    std::vector<sql::Command> commands;
    commands.reserve(batch.size());
    std::vector<Exchange*> members;
    members.reserve(batch.size());
    for (Exchange& exchange : batch) {
      Result<sql::Command> command = bind_sql(options_.query, input_of(exchange, eval));
      if (!command) {
        for (Exchange& later : std::span(batch).subspan(members.size())) later.stop();
        exchange.fail(std::move(command.error()));
        break;
      }
      commands.push_back(std::move(*command));
      members.push_back(&exchange);
    }
    if (members.empty()) co_return;
    Result<std::vector<sql::Rows>> results =
        co_await execute_all(batch.front(), std::move(commands));
    if (!results) co_return sql::fail_shared_call(members, std::move(results.error()));
    for (size_t i = 0; i < members.size(); ++i) take(batch[i], std::move((*results)[i]), eval);
  }

  async<> run_one(Exchange& exchange, const Scope& scope) {
    const EvalScope eval = scope.eval();
    const SqlInput input = input_of(exchange, eval);
    Result<sql::Command> command = bind_sql(options_.query, input);
    if (!command) {
      exchange.fail(std::move(command.error()));
      co_return;
    }
    if (const auto queue = attached<sql::QueuedWrites>(exchange))
      co_return queue->add(exchange, database_, std::move(*command), scope, count_header());
    if (!schema_of(exchange).empty()) {
      std::vector<sql::Command> one(1, *command);
      Result<std::vector<sql::Rows>> rows = co_await execute_all(exchange, std::move(one));
      if (!rows) co_return exchange.fail(std::move(rows.error()));
      co_return take(exchange, std::move(rows->front()), eval);
    }
    // These two can fail the step after the statement has worked.
    const bool judges = options_.needs_row || options_.output != OutputType::select_list;
    const auto finish = [this, eval](Exchange& ended, sql::Rows rows) {
      take(ended, std::move(rows), eval);
    };
    if (!judges && sql::run_with_commit(exchange, database_, scope, *command, finish)) co_return;
    Result<sql::Rows> rows = co_await sql::run(exchange, database_, std::move(*command));
    if (rows)
      take(exchange, std::move(*rows), eval);
    else
      exchange.fail(std::move(rows.error()));
  }

  void take(Exchange& exchange, sql::Rows rows, const EvalScope& eval) const {
    const bool none = rows.columns.empty() ? rows.affected == 0 : rows.rows.empty();
    if (Result<void> allowed = check_left_state(options_.query, rows, exchange, eval); !allowed)
      return exchange.fail(std::move(allowed.error()));
    if (options_.needs_row && none) {
      exchange.fail(not_found("there is no such row"));
      return;
    }
    if (rows.columns.empty()) {
      exchange.message.headers.set(count_header(), rows.affected);
      return;  // the body stays: an update has no result
    }
    if (options_.rows_max > 0 && rows.rows.size() > options_.rows_max)
      rows.rows.resize(options_.rows_max);
    if (options_.jdbc)
      exchange.message.headers.set("CamelJdbcColumnNames",
                                   List(rows.columns.begin(), rows.columns.end()));
    Result<Value> result = result_of(rows, eval);
    if (!result) {
      exchange.fail(std::move(result.error()));
      return;
    }
    const size_t count =
        options_.output == OutputType::select_one && rows.rows.empty() ? 0 : rows.rows.size();
    exchange.message.headers.set(options_.jdbc ? "CamelJdbcRowCount" : "CamelSqlRowCount",
                                 static_cast<int64_t>(count));
    if (!options_.output_header.empty()) {
      exchange.message.headers.set(options_.output_header, std::move(*result));
    } else if (!options_.noop) {
      exchange.message.body = std::move(*result);
      exchange.message.answer = true;
    }
  }

  // One statement, all elements of the body, one transaction.
  async<> run_list(Exchange& exchange, const EvalScope& eval) {
    if (!exchange.message.body.is_list()) {
      exchange.fail(Error(ErrorKind::data, "batch=true needs a list as the body",
                          "give one element per execution of the statement"));
      co_return;
    }
    Result<std::vector<sql::Command>> commands =
        bind_batch(options_.query, input_of(exchange, eval));
    if (!commands) co_return exchange.fail(std::move(commands.error()));
    int64_t total = 0;
    if (!commands->empty()) {
      Result<std::vector<sql::Rows>> results = co_await execute_all(exchange, std::move(*commands));
      if (!results) {
        exchange.fail(std::move(results.error()));
        co_return;
      }
      for (const sql::Rows& rows : *results) total += rows.affected;
    }
    exchange.message.headers.set("CamelSqlUpdateCount", total);
  }

  Result<Value> result_of(const sql::Rows& rows, const EvalScope& eval) const {
    if (!options_.noop || !options_.output_header.empty()) {
      const std::set<std::string> none;
      const auto own = rows.has_array_text ? copied_.find(eval.route) : copied_.end();
      if (Result<void> allowed =
              check_columns(rows, own == copied_.end() ? none : own->second, eval);
          !allowed)
        return std::move(allowed.error());
    }
    if (options_.output == OutputType::select_list) {
      List list;
      list.reserve(rows.rows.size());
      for (size_t i = 0; i < rows.rows.size(); ++i) list.emplace_back(rows.object(i));
      return Value(std::move(list));
    }
    if (rows.rows.size() > 1)
      return Error(ErrorKind::data,
                   "outputType=SelectOne got " + std::to_string(rows.rows.size()) + " rows",
                   "narrow the statement, or use outputType=SelectList");
    if (rows.rows.empty()) return Value();
    if (rows.columns.size() == 1) return rows.rows[0][0];
    return Value(rows.object(0));
  }

  sql::Database& database_;
  const CallSites* sites_;
  const RouteGraph* graph_;
  SqlOptions options_;
  std::map<std::string, std::set<std::string>, std::less<>>
      copied_;  // by route; see check_columns()
};

}  // namespace

std::unique_ptr<Producer> make_producer(const SqlServices& services, const SqlOptions& options) {
  return std::make_unique<SqlProducer>(services, options);
}

}  // namespace drom::sqlc
