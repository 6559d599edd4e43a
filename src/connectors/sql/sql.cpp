// sql: statements against a data source, as a step (producer) or as a polled source (consumer).
// Statements are parsed once; values are only ever bound; everything joins the unit of work.
#include <filesystem>

#include "base/utf8.hpp"
#include "connectors/sql/sql_claim_store.hpp"
#include "connectors/sql/sql_endpoint.hpp"
#include "connectors/sql/sql_marks.hpp"
#include "connectors/sql/sql_session_state.hpp"
#include "connectors/sql/sql_span.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/registry.hpp"
#include "expr/guess.hpp"
#include "rt/files/text_file.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/option_sides.hpp"
#include "spi/span_names.hpp"
#include "spi/traits.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/data_source.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

using sqlc::SqlOptions;
using sqlc::SqlServices;
using sqlc::SqlText;

// The sources are known only when all routes are built.
async<> unless_of_tenants(const TenantSources& tenants, std::string data_source,
                          std::function<async<>(Findings&)> examine, Findings& out) {
  if (tenants.data_sources.contains(data_source))
    out.skip("it can run in the schema of a tenant");
  else
    co_await examine(out);
}

class SqlEndpoint final : public Endpoint,
                          public Examined,
                          public OnDemand,
                          public sql::UsesTables,
                          public EndpointSpans {
 public:
  SqlEndpoint(BuildContext& context, SqlServices services, SqlOptions options)
      : context_(context), services_(services), options_(std::move(options)) {}
  std::string uri() const override { return options_.uri; }
  EndpointTraits traits() const override { return {.stored = true, .only_looks = only_reads()}; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    is_source_ = true;
    SqlServices services = services_;
    services.route = &RouteGraph::current(context_);
    services.polled_at.reset();
    return sqlc::make_consumer(services, options_);
  }
  bool only_reads() const override {
    return !options_.on_consume && !options_.on_consume_failed && !options_.on_batch_complete;
  }
  sql::TableUse table_use() const override {
    sql::TableUse out;
    for (const std::optional<SqlText>& mark : {options_.on_consume, options_.on_consume_failed})
      if (mark) out.sets.merge(sqlc::table_use_of(*mark).sets);
    return out;
  }
  Result<std::unique_ptr<Consumer>> make_poller() override {
    return sqlc::make_poller(services_, options_);
  }
  async<Result<Batch>> look(Consumer& poller, const Exchange& taker) override {
    return sqlc::poll_for(poller, taker);
  }
  DoctorCheck check(EndpointUse use) override {
    if (use == EndpointUse::computed) return {};
    std::vector<sql::Command> statements;
    for (const std::optional<SqlText>& text :
         {std::optional(options_.query), options_.on_consume, options_.on_consume_failed,
          options_.on_batch_complete})
      if (text) statements.push_back({text->fixed, List(text->parameters.size())});
    sql::Database& database = services_.database;
    auto examine = sql::statement_check(context_, database, std::move(statements));
    if (use == EndpointUse::target || !is_source_)
      examine = std::bind_front(unless_of_tenants, std::cref(TenantSources::of(context_)),
                                database.name(), std::move(examine));
    return sql::database_check(database, std::move(examine));
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return sqlc::make_producer(services_, options_);
  }
  // The span of a route covers one row, and not the query.
  SpanFacts fixed_facts(SpanLevel level) const override {
    if (level == SpanLevel::route) return {};
    return sqlc::statement_facts(options_.query, services_.database.name());
  }

 private:
  BuildContext& context_;
  SqlServices services_;
  SqlOptions options_;
  bool is_source_ = false;  // of a route
};

std::vector<OptionSpec> common_part() {
  return {
      {.name = "query",
       .doc = "The statement, or file:NAME / classpath:NAME of a file that holds it. Values: "
              ":#name from the fields of the body, the headers or the variables, :#${expression}, "
              "# by position, :#in:name for a list inside IN ( ). Of an HTTP request, only the "
              "path and query parameters count as headers here. Parameters of other tools (?, "
              "$1, :id, @id) are errors.",
       .example = "select * from orders where id = :#id",
       .required = true,
       .path = true},
      {.name = "dataSource",
       .type = OptionType::reference,
       .doc = "The data source; not needed when there is only one.",
       .example = "#orders"},
      flag("allowNamedParameters", "Whether :#name and :?name are parameters.", "true"),
      {.name = "placeholder",
       .doc = "The character that stands for a value by position.",
       .fallback = "#"},
      {.name = "separator",
       .doc = "Separates the elements when a list for IN, or the values by position, are one text; "
              "blanks around them do not count.",
       .fallback = ","},
  };
}

std::vector<OptionSpec> producer_part() {
  return {
      flag(
          "batch",
          "Whether the body is a list and the statement runs once per element, in one transaction.",
          "false"),
      {.name = "outputType",
       .type = OptionType::enumeration,
       .doc = "SelectList gives a list of objects, SelectOne an object, or the plain value when "
              "there is one column; StreamList is the same as SelectList. A source uses "
              "useIterator instead.",
       .fallback = "SelectList",
       .values = {"SelectList", "SelectOne", "StreamList"}},
      {.name = "outputHeader",
       .doc = "Header that takes the result; the body then stays as it is.",
       .example = "orderCount"},
      flag("noop", "Whether the result is ignored and the body stays as it is.", "false"),
      flag("failIfNoRow",
           "Whether the message fails with the error not_found when a query finds no row, or "
           "another statement changes none. platform-http answers 404.",
           "false"),
      for_both(flag("alwaysPopulateStatement",
                    "Accepted for compatibility with Camel; statements are always bound.",
                    "false")),
  };
}

std::vector<OptionSpec> consumer_part() {
  return {
      {.name = "maxMessagesPerPoll",
       .type = OptionType::integer,
       .doc = "How many rows of one poll are taken; 0 means all.",
       .fallback = "0",
       .minimum = 0},
      flag("useIterator",
           "Whether each row is a message of its own; else the whole list is one message.", "true"),
      flag("routeEmptyResultSet",
           "Whether a poll without rows sends an empty list (useIterator=false).", "false"),
      {.name = "onConsume",
       .doc =
           "Statement that runs after the route has handled a row, with the fields of the row "
           "as parameters; with useIterator=false, once for each row if it names fields. It can hold :#${...}.",
       .example = "update orders set seen = 1 where id = :#id"},
      {.name = "onConsumeFailed",
       .doc = "Statement that runs instead of onConsume when the route has failed, unless by "
              "an outage of its target. It can hold :#${...}.",
       .example = "update orders set failed = 1 where id = :#id"},
      {.name = "onConsumeBatchComplete",
       .doc =
           "Statement that runs after all rows of a poll have been handled. It can hold :#${...}."},
      {.name = "expectedUpdateCount",
       .type = OptionType::integer,
       .doc = "How many rows onConsume must change, else it counts as failed; -1 does not check.",
       .fallback = "-1",
       .minimum = -1},
      {.name = "onFailedRow",
       .type = OptionType::enumeration,
       .doc = "What a poll does at a row that must come again. stop: the later rows wait for it. "
              "skip: they go on. auto: stop, unless each mark changes only its own row.",
       .fallback = "auto",
       .values = {"skip", "stop", "auto"}},
      flag("breakBatchOnConsumeFail",
           "Whether a failed onConsume ends the poll, leaving its other rows for the "
           "next one.",
           "false"),
  };
}

ConfigSpec sql_spec() {
  ConfigSpec spec;
  spec.name = "sql";
  spec.title = "SQL";
  spec.doc =
      "Runs a statement as a step, or polls a query as a source. Values are always bound, never "
      "pasted into the text. In a transacted block the statement is part of its transaction. A "
      "query replaces the body by its rows and sets the header CamelSqlRowCount; other statements "
      "keep the body and set CamelSqlUpdateCount. Unlike Camel, no header can replace the "
      "statement (CamelSqlQuery is ignored).";
  spec.syntax = "sql:query";
  spec.consumes = spec.produces = true;
  add_group(spec.options, OptionSide::both, common_part());
  add_group(spec.options, OptionSide::target, producer_part());
  add_group(spec.options, OptionSide::source, consumer_part());
  PollOptions::declare(spec.options);
  end_group(spec.options, OptionSide::source);
  spec.options.push_back(
      for_both(inert_option("fetchSize", OptionType::integer, "all rows are fetched")));
  spec.options.push_back(for_both(inert_option("parametersCount", OptionType::integer,
                                               "the parameters of the text are counted")));
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: direct:find\n"
      "      steps:\n"
      "        - to: \"sql:select * from orders where id = :#${header.id}?outputType=SelectOne\"\n";
  spec.foreign.push_back(
      {"consumer.", "write the name without `consumer.`, as Camel does since version 3"});
  return spec;
}

// The text itself, or that of a file: as named, else beside the route file.
Result<std::string> query_text(const Config& config) {
  std::string_view text = config.text("query");
  bool resource = false;
  for (const std::string_view prefix : {"classpath:", "file:"}) {
    if (!text.starts_with(prefix)) continue;
    text.remove_prefix(prefix.size());
    resource = true;
    break;
  }
  if (!resource) return std::string(text);
  while (text.starts_with("//")) text.remove_prefix(1);
  std::filesystem::path path(text);
  std::error_code ignored;
  const Location where = config.where("query");
  if (path.is_relative() && !std::filesystem::exists(path, ignored) && where.file)
    path = std::filesystem::path(*where.file).parent_path() / path;
  std::optional<std::string> content = file::read_text(path.string());
  if (!content) return Error(ErrorKind::config, "cannot read the SQL file " + path.string());
  if (!is_plain_text(*content))
    return Error(ErrorKind::config, "the SQL file " + path.string() + " is no UTF-8 text",
                 "save it as UTF-8");
  return std::string(without_byte_order_mark(*content));
}

class TextReader {
 public:
  TextReader(const Config& config, sqlc::SqlTextOptions options, Diagnostics& diagnostics)
      : config_(config), options_(std::move(options)), diagnostics_(diagnostics) {}
  std::optional<SqlText> read(std::string_view option) {
    if (!config_.given(option)) return std::nullopt;
    return parse(config_.text(option), option);
  }
  std::optional<SqlText> parse(std::string_view text, std::string_view option) {
    Result<SqlText> parsed = sqlc::parse_sql(text, options_);
    if (parsed) {
      for (const sqlc::SqlDoubt& doubt : parsed->doubts)
        diagnostics_.warning("E0520", config_.where(option), doubt.what, doubt.hint);
      return std::move(*parsed);
    }
    if (!failure) {
      failure = std::move(parsed.error());
      failure->what = std::string(option) + ": " + failure->what;
    }
    return std::nullopt;
  }
  std::optional<Error> failure;

 private:
  const Config& config_;
  sqlc::SqlTextOptions options_;
  Diagnostics& diagnostics_;
};

Result<std::unique_ptr<Endpoint>> make_sql(const Config& config, BuildContext& context) {
  Result<sql::Database*> database =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (!database) return std::move(database.error());
  Result<std::string> text = query_text(config);
  if (!text) return std::move(text.error());
  for (const char* option : {"placeholder", "separator"})
    if (config.text(option).size() != 1)
      return Error(ErrorKind::config, std::string(option) + " must be one character");

  sqlc::SqlTextOptions how;
  how.named = config.flag("allowNamedParameters");
  how.placeholder = config.text("placeholder").front();
  how.dialect = (*database)->dialect();
  how.languages = &context.registry().languages();
  how.warnings = &context.diagnostics();
  how.where = config.where();
  TextReader reader(config, how, context.diagnostics());
  SqlOptions options;
  std::optional<SqlText> query = reader.parse(*text, "query");
  options.on_consume = reader.read("onConsume");
  options.on_consume_failed = reader.read("onConsumeFailed");
  options.on_batch_complete = reader.read("onConsumeBatchComplete");
  if (reader.failure) return std::move(*reader.failure);
  options.where = config.where();
  options.query = std::move(*query);
  options.uri = "sql:" + config.text("query");
  options.separator = config.text("separator").front();
  options.batch = config.flag("batch");
  options.noop = config.flag("noop");
  if (config.text("outputType") == "SelectOne") options.output = sqlc::OutputType::select_one;
  options.output_header = config.text("outputHeader");
  options.needs_row = config.flag("failIfNoRow");
  if (options.needs_row && options.batch)
    return Error(ErrorKind::config, "failIfNoRow cannot be with batch",
                 "use split, with the statement in it");
  Result<PollOptions> polling = PollOptions::read(config, context.diagnostics());
  if (!polling) return std::move(polling.error());
  options.polling = std::move(*polling);
  options.names_schedule = config.given("delay") || config.given("greedy") ||
                           options.polling.cron || options.polling.repeat_count > 0;
  options.messages_per_poll_max = static_cast<size_t>(config.integer("maxMessagesPerPoll"));
  options.use_iterator = config.flag("useIterator");
  options.route_empty = config.flag("routeEmptyResultSet");
  options.expected_update_count = config.integer("expectedUpdateCount");
  options.break_batch = config.flag("breakBatchOnConsumeFail");
  if (config.text("onFailedRow") == "stop") options.on_failed_row = sqlc::FailedRow::stop;
  if (config.text("onFailedRow") == "auto") options.on_failed_row = sqlc::FailedRow::automatic;
  return sqlc::make_endpoint(context, **database, std::move(options));
}

}  // namespace

std::unique_ptr<Endpoint> sqlc::make_endpoint(BuildContext& context, sql::Database& database,
                                              SqlOptions options) {
  plan_session_state(options.query, database);
  for (std::optional<SqlText>* const mark :
       {&options.on_consume, &options.on_consume_failed, &options.on_batch_complete})
    if (*mark) plan_session_state(**mark, database);
  const RouteGraph& graph = RouteGraph::of(context);
  const SqlServices services{
      context.shard(),  database, &CallSites::of(context), &graph, &RouteGraph::current(context),
      graph.next_call()};
  return std::make_unique<SqlEndpoint>(context, services, std::move(options));
}

void register_sql_connector(Registry& registry) {
  add_usage_rules(
      registry, "sql",
      {.needs = {{OptionSide::source, {"routeEmptyResultSet"}, {"useIterator=false"}}}});
  sqlc::register_jdbc(registry);
  registry.add(sqlc::claim_store_bean());
  registry.add(ComponentInfo{
      .scheme = "sql", .spec = sql_spec, .make = make_sql, .path_is_code = true, .local = true});
  registry.allow_copies(PartKind::component, "sql");
  registry.allow_copies(PartKind::bean_type, "drom.sqlClaimStore");
}

}  // namespace drom
