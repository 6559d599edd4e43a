#include "sql/inbox/sql_idempotent_repository.hpp"

#include <algorithm>
#include <map>
#include <numeric>

#include "base/error_reason.hpp"
#include "base/moment.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "drom/spi/build_context.hpp"
#include "spi/engine_task.hpp"
#include "spi/stored_keys.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/data_source.hpp"
#include "sql/dialect/table.hpp"
#include "sql/inbox/inbox_janitor.hpp"
#include "sql/inbox/leased_keys.hpp"
#include "sql/inbox/retention.hpp"
#include "sql/own_tables.hpp"

namespace drom {
namespace {

constexpr size_t kInboxClaimsMax = 100'000;

// Aliases are keys of this consumer, so they need no grant and expire with the keys before them.
constexpr std::string_view kAliases = "drom.aliases";

// Only a new key affects exactly one row.
std::string insert_key(const sql::Syntax& syntax, const std::string& table) {
  const std::string row = " " + table + " (consumer, message_id) VALUES ($1, $2)";
  if (syntax.stores.inbox_duplicate) return "INSERT INTO" + row + syntax.stores.inbox_duplicate();
  return syntax.insert_new() + row + syntax.unless_known();
}

class SqlIdempotentRepository final : public IdempotentRepository, public StoredKeys {
 public:
  SqlIdempotentRepository(sql::Database& database, const std::string& table,
                          std::string consumer = {})
      : database_(database),
        syntax_(sql::Syntax::of(database.dialect())),
        table_(table),
        consumer_(std::move(consumer)),
        insert_(insert_key(syntax_, table)),
        of_key_(" FROM " + table + " WHERE consumer = $1 AND " + syntax_.same("message_id", "$2")),
        remove_("DELETE" + of_key_),
        contains_("SELECT 1" + of_key_) {
    sql::add_own_table(database, table);
  }

  async<Result<bool>> add(std::string_view consumer, std::string_view key,
                          Exchange& exchange) override {
    if (!exchange.unit && !has_times_) {
      const Result<sql::Rows> probe =
          co_await database_.execute(select_created(), parameters(consumer, ""));
      if (!probe && !is_known_refusal(probe.error())) co_return probe.error();
      has_times_ = probe.ok();
    }
    if (!exchange.unit && has_times_ == true) co_return co_await claim(consumer, key, exchange);
    List params = parameters(consumer, key);
    Result<sql::Rows> rows = co_await sql::execute(exchange, database_, insert_, std::move(params));
    if (!rows) co_return std::move(rows.error());
    co_return rows->affected == 1;
  }

  std::string data_source() const override { return database_.name(); }

  // Inserts in key order, so that two batches with the same keys cannot deadlock.
  async<Result<std::vector<bool>>> add_all(std::string consumer, std::vector<std::string> keys,
                                           Batch& exchanges) override {
    std::vector<size_t> order(keys.size());
    std::iota(order.begin(), order.end(), size_t{0});
    std::ranges::sort(order, {},
                      [&](size_t i) { return std::pair<std::string_view, size_t>(keys[i], i); });
    std::vector<sql::Command> commands;
    commands.reserve(keys.size());
    for (const size_t i : order) commands.push_back({insert_, parameters(consumer, keys[i])});
    Result<std::vector<sql::Rows>> results =
        co_await sql::execute_all(exchanges.front(), database_, std::move(commands));
    if (!results) co_return std::move(results.error());
    std::vector<bool> out(keys.size());
    for (size_t i = 0; i < order.size(); ++i) out[order[i]] = (*results)[i].affected == 1;
    co_return out;
  }

  async<Result<void>> confirm(std::string_view consumer, std::string_view key,
                              Exchange& exchange) override {
    if (!claims_.empty()) claims_.erase(Claim(exchange.serial, consumer, key));
    co_return Result<void>();
  }

  // A rollback frees the key by itself. Deleting it afterwards could remove the key of another
  // delivery that has succeeded meanwhile.
  async<Result<void>> remove(std::string_view consumer, std::string_view key,
                             Exchange& exchange) override {
    if (exchange.unit && exchange.unit->rollback_only()) co_return Result<void>();
    List params = parameters(consumer, key);
    std::string text = remove_;
    if (const auto own = claims_.extract(Claim(exchange.serial, consumer, key))) {
      text += " AND " + syntax_.stores.inbox_created() + " = $3";
      params.emplace_back(own.mapped());
    }
    Result<sql::Rows> rows = co_await sql::execute(exchange, database_, text, std::move(params));
    if (!rows) co_return std::move(rows.error());
    co_return Result<void>();
  }

  async<Result<bool>> contains(std::string_view consumer, std::string_view key) override {
    List params = parameters(consumer, key);
    Result<sql::Rows> rows = co_await database_.execute(contains_, std::move(params));
    if (!rows) co_return std::move(rows.error());
    co_return !rows->rows.empty();
  }

  bool depends_on_names() const override { return consumer_.empty(); }
  IdempotentRepository& leasing(IdempotentRepository& self) override {
    return leased_ ? *leased_ : self;
  }
  LeasedKeys& enable_leases(BuildContext& context) {
    auto& leases = context.shared<LeasedKeys::LeasesOfTables>(
        [] { return std::make_shared<LeasedKeys::LeasesOfTables>(); });
    return leased_.emplace(*this, database_, LeasedKeys::Statements{insert_, remove_, consumer_},
                           leases[{&database_, table_}], context.clock());
  }

  void await_renewal() override { ++*awaited_renewals; }
  // By DELETE and INSERT, since the inbox needs no right to update. A young key can be in flight.
  async<Result<std::optional<milliseconds>>> renew(std::string consumer, Names keys,
                                                   bool are_last) override {
    if (retention.count() == 0) co_return std::optional<milliseconds>();
    const milliseconds age = retention / 4;
    std::vector<sql::Command> commands;
    for (const std::string& key : keys) {
      commands.push_back(
          {remove_ + " AND " + syntax_.older_than_ms("created_at", sql::ColumnKind::instant, "$3"),
           parameters(consumer, key)});
      commands.back().params.emplace_back(int64_t{age.count()});
    }
    if (!commands.empty()) {
      Result<std::unique_ptr<sql::Transaction>> transaction = co_await database_.begin();
      if (!transaction) co_return transaction.error();
      Result<std::vector<sql::Rows>> rows =
          co_await (*transaction)->execute_all(std::exchange(commands, {}));
      for (size_t i = 0; rows && i < keys.size(); ++i)
        if ((*rows)[i].affected > 0) commands.push_back({insert_, parameters(consumer, keys[i])});
      if (!commands.empty()) rows = co_await (*transaction)->execute_all(std::move(commands));
      if (!rows) {
        co_await (*transaction)->rollback();
        co_return rows.error();
      }
      const Result<void> committed = co_await (*transaction)->commit();
      if (!committed) co_return committed.error();
    }
    if (are_last && *awaited_renewals > 0) --*awaited_renewals;
    co_return std::optional(age);
  }
  milliseconds retention{0};
  std::shared_ptr<int> awaited_renewals = std::make_shared<int>(0);

  async<Result<std::optional<bool>>> has_keys(std::string consumer) override {
    const Result<sql::Rows> rows = co_await keys_of(consumer, syntax_.limit(1));
    if (!rows) co_return rows.error();
    co_return std::optional(!rows->rows.empty());
  }

  async<Result<Names>> aliases() override {
    const Result<sql::Rows> rows = co_await keys_of(kAliases, "");
    if (!rows) co_return rows.error();
    Names out;
    for (const List& row : rows->rows) out.push_back(row[0].to_text());
    co_return out;
  }

  async<Result<void>> add_alias(std::string alias) override {
    const Result<sql::Rows> rows = co_await database_.execute(insert_, parameters(kAliases, alias));
    if (!rows) co_return rows.error();
    co_return Result<void>();
  }

  async<Result<std::string>> source_of(std::string consumer) override {
    List key{Value(table_), Value(std::move(consumer))};
    const Result<sql::Rows> rows = co_await database_.execute(
        "SELECT source FROM drom_inbox_info WHERE inbox = $1 AND consumer = $2", std::move(key));
    // The table is optional.
    if (!rows && !is_known_refusal(rows.error())) co_return rows.error();
    co_return rows && !rows->rows.empty() ? rows->rows[0][0].to_text() : std::string();
  }

  async<Names> consumers_of(std::string source, std::string consumer) override {
    Result<Names> known =
        co_await record_inbox_consumer(database_, table_, std::move(consumer), std::move(source));
    if (!known) co_return Names();  // the table is optional
    co_return std::move(*known);
  }

  // Reads in the exchange's transaction if that is open or about to open, because it can hold
  // SQLite's only connection.
  async<Result<std::vector<bool>>> find(IdempotentRepository& self, const Names& consumers,
                                        const Names& keys, Exchange& exchange) override {
    const bool joins = exchange.unit && (keys.size() > 1 || is_open(*exchange.unit));
    if (!joins) co_return co_await StoredKeys::find(self, consumers, keys, exchange);
    std::vector<sql::Command> commands;
    for (const std::string& key : keys)
      for (const std::string& consumer : consumers)
        commands.push_back({contains_, parameters(consumer, key)});
    const Result<std::vector<sql::Rows>> results =
        co_await sql::execute_all(exchange, database_, std::move(commands));
    if (!results) co_return results.error();
    std::vector<bool> out(keys.size());
    for (size_t i = 0; i < results->size(); ++i)
      if (!(*results)[i].rows.empty()) out[i / consumers.size()] = true;
    co_return out;
  }

  // A table of the user's can lack the column, and a statement that names it would end the transaction.
  async<Result<std::optional<WallTime>>> stored_at(std::string consumer, std::string key,
                                                   Exchange& exchange) override {
    const std::string select = "SELECT *" + of_key_;
    const List params = parameters(consumer, key);
    const bool joins = exchange.unit && is_open(*exchange.unit);
    Result<sql::Rows> found = sql::Rows();
    if (joins) found = co_await sql::execute(exchange, database_, select, params);
    if (!joins) found = co_await database_.execute(select, params);
    if (!found) co_return found.error();
    std::optional<WallTime> out;
    for (size_t i = 0; !found->rows.empty() && i < found->columns.size(); ++i)
      if (iequals(found->columns[i], "created_at"))
        if (const Result<WallTime> at = to_moment(found->rows[0][i])) out = *at;
    co_return out;
  }

 private:
  using Claim = std::tuple<uint64_t, std::string, std::string>;  // exchange, consumer, key

  std::string select_created() const {
    return "SELECT " + syntax_.stores.inbox_created() + of_key_;
  }

  // Outside of a transaction, a failover can lose the key and another delivery store it again. Its
  // time keeps remove() from that row.
  async<Result<bool>> claim(std::string_view consumer, std::string_view key, Exchange& exchange) {
    const std::string insert = insert_ + syntax_.returning(syntax_.stores.inbox_created());
    const List params = parameters(consumer, key);
    const Claim own(exchange.serial, consumer, key);
    Result<sql::Rows> rows = co_await sql::execute(exchange, database_, insert, params);
    if (!rows && rows.error().refused()) has_times_.reset();  // the table can have changed
    if (!rows) co_return std::move(rows.error());
    if (rows->affected != 1) co_return false;
    if (!syntax_.returning) rows = co_await database_.execute(select_created(), params);
    claims_.erase(own);
    if (claims_.size() == kInboxClaimsMax) claims_.erase(claims_.begin());
    // Without the time, remove() goes by the key alone.
    if (rows && !rows->rows.empty() && !rows->rows[0][0].is_null())
      claims_[own] = rows->rows[0][0].raw();
    co_return true;
  }

  bool is_open(const UnitOfWork& unit) const {
    const Result<TransactionResource*> joined = unit.joined(&database_, database_.name());
    return joined && *joined;
  }

  // The order keeps the planner on the primary key.
  async<Result<sql::Rows>> keys_of(std::string_view consumer, const std::string& limit) {
    return database_.execute(
        "SELECT message_id FROM " + table_ + " WHERE consumer = $1 ORDER BY message_id" + limit,
        List(1, Value(consumer)));
  }

  List parameters(std::string_view consumer, std::string_view key) const {
    List out;
    out.emplace_back(consumer_.empty() ? consumer : std::string_view(consumer_));
    out.emplace_back(key);
    return out;
  }

  sql::Database& database_;
  const sql::Syntax& syntax_;
  std::string table_;
  std::string consumer_;  // empty: each step has its own
  std::string insert_;
  std::string of_key_;
  std::string remove_;
  std::string contains_;
  std::optional<LeasedKeys> leased_;
  std::optional<bool> has_times_;        // a table of the user's can lack created_at
  std::map<Claim, std::string> claims_;  // the times of the keys in flight
};

ConfigSpec bean_spec() {
  ConfigSpec spec;
  spec.name = "drom.sqlIdempotentRepository";
  spec.title = "SQL idempotent repository";
  spec.doc =
      "The inbox: remembers handled message ids in a table. Inside a transacted block the key "
      "commits together with what the steps have written, so that the effect of a message happens "
      "once, even when it is delivered again. Each consumer has its own "
      "keys.";
  OptionSpec source;
  source.name = "dataSource";
  source.type = OptionType::reference;
  source.doc = "Data source that holds the table; not needed when there is only one.";
  source.example = "#orders";
  OptionSpec table;
  table.name = "table";
  table.doc = "Name of the table.";
  table.fallback = "drom_inbox";
  OptionSpec create;
  create.name = "createTable";
  create.type = OptionType::boolean;
  create.doc = "Whether the table is created when it does not exist.";
  create.fallback = "true";
  OptionSpec retention;
  retention.name = "retention";
  retention.type = OptionType::duration;
  retention.doc =
      "How long keys are kept. A message that comes again later, also one that a person replays, "
      "has its effect again. 0 keeps them for ever.";
  retention.fallback = "30d";
  retention.minimum = 0;
  spec.options = {std::move(source), std::move(table), std::move(create), std::move(retention)};
  spec.options.push_back(
      {.name = "processorName",
       .doc =
           "The consumer under which all steps that use this bean keep their keys, so that they share them."});
  spec.options.push_back(
      {.name = "tableName", .doc = "Camel's name of table. The columns differ from Camel's."});
  spec.options.push_back({.name = "createTableIfNotExists",
                          .type = OptionType::boolean,
                          .doc = "Camel's name of createTable."});
  spec.example =
      "- beans:\n"
      "    - name: inbox\n"
      "      type: drom.sqlIdempotentRepository\n"
      "      properties: {dataSource: \"#orders\"}\n";
  return spec;
}

// Messages do not depend on drom_inbox_info, so a user without the right to write it goes on.
async<Result<void>> publish_retention(sql::Database& database, InboxRetention retention,
                                      bool creates, Log& log) {
  Result<void> prepared;
  if (creates) prepared = co_await prepare_inbox_info(database);
  // Another process can have created the table, so the write decides.
  const Result<void> recorded = co_await record_inbox_retention(database, std::move(retention));
  if (!recorded)
    log.debug("inbox", "the retention is not recorded: " +
                           (prepared ? recorded : prepared).error().message());
  co_return Result<void>();
}

Result<void> make_bean(const std::string& name, const Config& config, BuildContext& context) {
  Result<sql::Database*> database =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (!database) return std::move(database.error());
  const std::string& table = config.text(config.has("tableName") ? "tableName" : "table");
  if (!sql::is_table_name(table, {.total_max = 63, .digit_after_dot = true}))
    return Error(ErrorKind::config, "'" + table + "' cannot be the name of the inbox table",
                 "use letters, digits and underscores");
  const auto repository =
      std::make_shared<SqlIdempotentRepository>(**database, table, config.text("processorName"));
  context.registry().bind<IdempotentRepository>(name, repository);
  LeasedKeys& leases = repository->enable_leases(context);
  // Not on first use: that is inside a transaction, which would have to wait for itself.
  const bool creates =
      config.flag(config.has("createTableIfNotExists") ? "createTableIfNotExists" : "createTable");
  std::vector<std::string> rights = {"SELECT", "INSERT", "DELETE"};
  if (sql::Syntax::of((*database)->dialect()).stores.inbox_counter) rights.emplace_back("UPDATE");
  sql::add_table_check(context, **database, "inbox " + name, config.where(),
                       {{.name = table,
                         .creates = creates,
                         .rights = rights,
                         .columns = {"consumer", "message_id"},
                         .ddl = inbox_ddl((*database)->dialect(), table)},
                        {.name = "drom_inbox_info",
                         .rights = {"SELECT", "INSERT", "UPDATE"},
                         .ddl = inbox_info_ddl((*database)->dialect()),
                         .optional = true}});
  if (creates)
    context.on_start("inbox " + name,
                     [source = *database, table] { return prepare_inbox(*source, table); });
  const milliseconds retention = repository->retention = config.duration("retention");
  context.on_start("inbox " + name,
                   [source = *database, table, retention, creates, &log = context.log()] {
                     return publish_retention(*source, {table, retention}, creates, log);
                   });
  if (!sql::Syntax::of((*database)->dialect()).embedded)
    run_on_each_shard("leases of inbox " + name,
                      {.round = [&leases] { return leases.renew(); },
                       .category = "inbox",
                       .failure = "the keys of running messages are not reserved any longer: "},
                      milliseconds(1000), context);
  if (retention.count() > 0)
    run_with_engine(InboxJanitor{**database, table, retention}, "retention of inbox " + name,
                    context, repository->awaited_renewals);
  return {};
}

}  // namespace

std::string inbox_ddl(sql::Dialect dialect, const std::string& table) {
  const sql::Syntax& syntax = sql::Syntax::of(dialect);
  const sql::StoreSql& types = syntax.stores;
  sql::Table inbox{
      .name = table,
      .columns = {"consumer " + types.inbox_text("200") + types.exact() + " NOT NULL",
                  "message_id " + types.inbox_text("500") + types.exact() + " NOT NULL",
                  "created_at " + types.time() + " NOT NULL DEFAULT " + types.inbox_default()},
      .primary_key = "consumer, message_id",
      .indexes = {{"created", "created_at"}},
      .options = types.clustered()};
  if (types.inbox_counter) inbox.columns.push_back(types.inbox_counter());
  return table_ddl(syntax, inbox);
}

async<Result<void>> prepare_inbox(sql::Database& database, std::string table) {
  const std::string probe = "SELECT consumer, message_id FROM " + table + " WHERE 1 = 0";
  List none;
  Result<sql::Rows> there = co_await database.execute(probe, std::move(none));
  if (there) co_return Result<void>();
  if (!is_known_refusal(there.error())) co_return std::move(there.error());
  Result<void> created = co_await database.script(inbox_ddl(database.dialect(), table));
  if (created) co_return created;
  List again;  // another process may have been faster
  there = co_await database.execute(probe, std::move(again));
  if (there) co_return Result<void>();
  co_return created;
}

std::shared_ptr<IdempotentRepository> make_sql_idempotent_repository(sql::Database& database,
                                                                     const std::string& table) {
  return std::make_shared<SqlIdempotentRepository>(database, table);
}

void register_sql_idempotent(Registry& registry) {
  BeanInfo info;
  info.type = "drom.sqlIdempotentRepository";
  info.spec = bean_spec;
  info.make = make_bean;
  info.aliases = {
      "org.apache.camel.processor.idempotent.jdbc.JdbcMessageIdRepository",
      "org.apache.camel.processor.idempotent.jdbc.JdbcCachedMessageIdRepository",
      "org.apache.camel.processor.idempotent.jdbc.JdbcOrphanLockAwareIdempotentRepository"};
  info.constructor = {"dataSource", "processorName"};
  registry.add(std::move(info));
  registry.allow_copies(PartKind::bean_type, "drom.sqlIdempotentRepository");
}

}  // namespace drom
