#include "connectors/table/target.hpp"

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "connectors/table/moved_rows.hpp"
#include "expr/guess.hpp"
#include "expr/regex.hpp"
#include "spi/capabilities.hpp"
#include "sql/column_types.hpp"
#include "sql/failed_command.hpp"
#include "sql/schemas.hpp"
#include "sql/table_use.hpp"

namespace drom::tables {
namespace {

using Action = Change::Action;
using Mode = RowOptions::Mode;
using Write = Layout::Write;

constexpr Hazard kNoRow{Guess::no_effect, "update-finds-no-row", Certainty::uncertain};

// The table of the route, or one that a message chooses among those that the route allows.
struct TableNames {
  Result<std::string> of(const Exchange& exchange, const Change& change,
                         const EvalScope& scope) const {
    const size_t star = pattern.find('*');
    if (star == kNone) return pattern;
    const Headers& headers = exchange.message.headers;
    std::string part =
        change.table.empty() ? std::string(headers.text("table.name")) : change.table;
    for (const char* const topic : {"kafka.topic", "CamelDebeziumIdentifier"})
      if (part.empty()) part = headers.text(topic);
    part = sql::without_schema(part);
    if (expression) {
      const Result<Value> value = expression->evaluate(exchange, scope);
      if (!value) return value.error();
      part = value->to_text();
    }
    const auto matches = [&](const expr::Regex& one) {
      const Result<bool> found = one.matches_all(part);
      return found && *found;
    };
    std::string out = std::string(pattern).replace(star, 1, part);
    if (is_plain_name(part) && std::ranges::any_of(allowed, matches) &&
        !ascii_lower(sql::without_schema(out)).starts_with("drom_"))
      return out;
    return Error(ErrorKind::data,
                 "the message names the table " + in_quotes(part) + ", which is not allowed",
                 "see allowedNames and nameFrom; a name has only letters, digits, _, - and spaces");
  }

  std::string pattern;
  ExpressionPtr expression;
  std::vector<expr::Regex> allowed = {};
};

// The statements of the messages that share a transaction. They go to the database together.
struct Trip {
  struct Sender {
    Exchange* exchange;
    bool expects_row;
  };
  std::vector<sql::Command> commands;
  std::vector<Sender> senders;  // one for each command
};

class TableTarget final : public Producer, public sql::UsesTables {
 public:
  TableTarget(const Config& config, sql::Database& database, BuildContext& context,
              TableNames names, ChangeReader reader, RowOptions options)
      : database_(database),
        syntax_(sql::Syntax::of(database.dialect())),
        clock_(context.shard().clock),
        names_(std::move(names)),
        reader_(std::move(reader)),
        options_(std::move(options)),
        schemas_(database, context.shard()),
        creates_(config.flag("createTable")),
        adds_(config.flag("addColumns")) {}

  async<> close() override { return schemas_.close(); }
  bool takes_batches() const override { return true; }
  SendTraits traits() const override { return {.one_by_one = true}; }
  std::string data_source() const override { return database_.name(); }
  sql::TableUse table_use() const override {
    const std::string name = ascii_lower(sql::without_schema(names_.pattern));
    return {.names = {name},
            .written = name,
            .sets = {{name, ""}},
            .opaque = name.find('*') != kNone,
            .has_result = true,
            .changes = &database_};
  }

  async<> run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    const bool shared = shares_a_unit(batch);
    if (schemas_.is_changing()) co_await schemas_.await_changes();
    for (size_t first = 0, end = 0; first < batch.size(); first = end) {
      const std::string schema = sql::schema_for(batch[first], database_);
      ++end;
      while (shared && end < batch.size() && sql::schema_for(batch[end], database_) == schema)
        ++end;
      const std::span<Exchange> members(&batch[first], end - first);
      const bool written = co_await write(members, eval);
      if (written || !shared) continue;
      for (Exchange& later : std::span(batch).subspan(end)) later.stop();
      break;
    }
  }

 private:
  // False if one has failed; see sql::UsesTables for what becomes of the others.
  async<bool> write(std::span<Exchange> members, const EvalScope& eval) {
    Trip trip;
    for (Exchange& exchange : members) {
      Result<void> planned;
      if (reader_.has_registry()) planned = co_await reader_.fetch(exchange.message);
      Result<std::vector<Change>> changes =
          planned ? reader_.read(exchange.message) : planned.error();
      if (!changes) planned = std::move(changes.error());
      for (size_t i = 0; planned && i < changes->size(); ++i)
        planned = co_await plan(exchange, (*changes)[i], members, trip, eval);
      if (planned) continue;
      if (exchange.flow != Flow::running) co_return false;  // by a statement of the trip
      while (!trip.senders.empty() && trip.senders.back().exchange == &exchange) {
        trip.senders.pop_back();
        trip.commands.pop_back();
      }
      exchange.fail(std::move(planned.error()));
      for (Exchange& later : members.subspan(static_cast<size_t>(&exchange - members.data()) + 1))
        later.stop();
      members = members.first(static_cast<size_t>(&exchange - members.data()));
      co_await send(trip, members, eval);
      co_return false;
    }
    co_return co_await send(trip, members, eval);
  }

  async<Result<void>> plan(Exchange& exchange, const Change& change, std::span<Exchange> members,
                           Trip& trip, const EvalScope& eval) {
    const Result<std::string> name = names_.of(exchange, change, eval);
    if (!name) co_return name.error();
    LayoutPtr layout = schemas_.known(exchange, *name);
    Result<std::optional<RowChange>> row =
        layout ? resolve(change, *layout, options_, syntax_, eval) : Error();
    if (!row) {
      Result<LayoutPtr> fresh = co_await prepare(exchange, change, *name);
      if (!fresh) co_return std::move(fresh.error());
      layout = std::move(*fresh);
      if (!layout->exists()) co_return Result<void>();  // it has no row to delete
      row = resolve(change, *layout, options_, syntax_, eval);
      if (!row) co_return std::move(row.error());
    }
    if (!*row) co_return Result<void>();
    const bool deletes = (*row)->action == Action::remove;
    // The tombstone that follows such a delete has nothing left to keep.
    if (!change.other_key.is_null() && (deletes || !(*row)->unchanged.empty())) {
      const bool sent = co_await send(trip, members, eval);
      if (!sent) co_return Error();
      MovedRow moved{exchange, database_, schemas_, *layout, change, **row};
      if (deletes) {
        Result<std::vector<sql::Command>> kept = co_await keep_moved_row(moved, clock_.wall());
        if (!kept) co_return std::move(kept.error());
        for (sql::Command& command : *kept) {
          trip.commands.push_back(std::move(command));
          trip.senders.push_back({&exchange, false});
        }
      } else {
        Result<void> complete = co_await complete_moved_row(moved);
        if (!complete) co_return complete;
      }
    }
    add_statements(exchange, *layout, std::move(**row), trip);
    co_return Result<void>();
  }

  // Reads the table anew, and gives it the columns of the change as far as the options allow it.
  async<Result<LayoutPtr>> prepare(Exchange& exchange, const Change& change, std::string name) {
    Result<LayoutPtr> found = co_await schemas_.read(exchange, name);
    if (!found) co_return found;
    const Layout& layout = **found;
    if (!layout.exists() && !creates_)
      co_return Error(ErrorKind::denied,
                      "data source '" + database_.name() + "' has no table " + name,
                      "create it, or set createTable=true");
    if (layout.exists() && !adds_) co_return found;
    const Value described = exchange.properties.find(sql::kColumnTypes);
    Result<std::vector<Column>> columns = lacking_columns(change, described, layout, options_);
    if (!columns) co_return std::move(columns.error());
    if (columns->empty() && (layout.exists() || change.action >= Action::remove)) co_return found;
    std::vector<std::string> ddl;
    if (layout.exists()) {
      for (const Column& column : *columns) ddl.push_back(layout.add(column));
    } else {
      const Result<std::vector<std::string>> key = key_of_new_table(change, options_, *columns);
      if (!key) co_return key.error();
      if (columns->empty())
        co_return Error(ErrorKind::data, "the record has no field to write to " + name);
      ddl.push_back(layout.create(*columns, *key));
    }
    co_return co_await schemas_.read(exchange, name, std::move(ddl));
  }

  void add_statements(Exchange& exchange, Layout& layout, RowChange row, Trip& trip) const {
    const bool in_utc = layout.has_instants && sql::CopySql::of(syntax_.dialect).instants_need_utc;
    const auto add = [&](Write kind, const Layout::Positions& written, List values) {
      trip.commands.push_back(
          {layout.statement(kind, written, row.key), std::move(values), !in_utc});
      trip.senders.push_back({&exchange, kind == Write::update});
    };
    if (row.action >= Action::remove) return add(Write::remove, {}, std::move(row.key_values));
    // An INSERT would need the values that are left out, even if it became an update.
    const bool updates =
        !row.key.empty() && (options_.mode == Mode::update || !row.unchanged.empty());
    const bool moves = !row.old_key_values.empty() && options_.mode != Mode::insert;
    if (updates) {
      List values = row.values;
      for (const Value& part : moves ? row.old_key_values : row.key_values) values.push_back(part);
      return add(Write::update, row.written, std::move(values));
    }
    if (moves) add(Write::remove, {}, std::move(row.old_key_values));
    const bool is_new = !row.key.empty() && row.action == Action::insert;
    add(options_.mode == Mode::upsert ? Write::upsert
        : is_new                      ? Write::insert_if_new
                                      : Write::insert,
        row.written, std::move(row.values));
  }

  // If it fails, the member at fault gets the error, and the others stop.
  async<bool> send(Trip& trip, std::span<Exchange> members, const EvalScope& eval) {
    Trip sent = std::exchange(trip, {});
    if (sent.commands.empty()) co_return true;
    Result<std::vector<sql::Rows>> results =
        co_await run_for(*sent.senders.front().exchange, database_, std::move(sent.commands));
    std::optional<size_t> at_fault;
    if (!results) at_fault = sql::take_failed_command(results.error(), sent.senders.size());
    for (size_t i = 0; results && i < sent.senders.size(); ++i) {
      if (!sent.senders[i].expects_row || (*results)[i].affected > 0) continue;
      const Result<void> allowed =
          guessed(eval, kNoRow, "an update has found no row in " + names_.pattern,
                  "unless it is the replay of a row that was deleted later, load the table again");
      at_fault = i;
      if (!allowed) results = allowed.error();
    }
    if (results) co_return true;
    schemas_.forget();
    const sql::Piece<0>& conflict = sql::CopySql::of(syntax_.dialect).hidden_conflict;
    if (conflict && results.error().type == conflict())
      results.error().what +=
          "; the cause can also be another row with the same value in a unique column";
    for (Exchange& member : members)
      at_fault&& sent.senders[*at_fault].exchange != &member ? member.stop()
                                                             : member.fail(results.error());
    co_return false;
  }

  sql::Database& database_;
  const sql::Syntax& syntax_;
  Clock& clock_;
  TableNames names_;
  ChangeReader reader_;
  RowOptions options_;
  SchemaKeeper schemas_;
  bool creates_, adds_;
};

Result<TableNames> read_names(const Config& config) {
  TableNames out{config.text("table"), config.expression("nameFrom")};
  const auto stars = std::ranges::count(out.pattern, '*');
  if (stars > 1 || (stars == 1) != config.has("allowedNames") || (stars == 0 && out.expression))
    return Error(ErrorKind::config,
                 "a message can choose its table only with one * in the name, and allowedNames",
                 "write table:copy_*?allowedNames=orders|customers, or a fixed name alone");
  for (const std::string& text : config.list("allowedNames")) {
    Result<expr::Regex> regex = expr::Regex::compile(text);
    if (!regex) return Error(ErrorKind::config, "allowedNames: " + regex.error().what);
    out.allowed.push_back(std::move(*regex));
  }
  return out;
}

RowOptions read_row_options(const Config& config) {
  using From = RowOptions::KeyFrom;
  const std::string& from = config.text("keyFrom");
  const std::string &mode = config.text("mode"), &unit = config.text("timestampUnit");
  Spelling spelling{
      config.text("decimalHandlingMode"), config.text("binaryHandlingMode"), {}, unit == "column"};
  for (const auto& [name, digits] :
       {std::pair("seconds", 0), {"milliseconds", 3}, {"microseconds", 6}, {"nanoseconds", 9}})
    if (unit == name) spelling.time_digits = digits;
  return {.mode = mode == "insert"   ? Mode::insert
                  : mode == "update" ? Mode::update
                                     : Mode::upsert,
          .key_from = from == "key"   ? From::key
                      : from == "row" ? From::row
                                      : From::either,
          .key = config.list("key"),
          .included = config.list("includeFields"),
          .excluded = config.list("excludeFields"),
          .deletes = config.flag("deletes"),
          .truncates = config.flag(config.has("truncates") ? "truncates" : "deletes"),
          .names_deletes = config.given("deletes") || config.given("truncates"),
          .spelling = std::move(spelling),
          .placeholder = Placeholder(config.text("unavailableValuePlaceholder"))};
}

}  // namespace

Result<std::unique_ptr<Producer>> make_target(const Config& config, sql::Database& database,
                                              BuildContext& context) {
  Result<TableNames> names = read_names(config);
  if (!names) return std::move(names.error());
  Result<ChangeReader> reader = ChangeReader::make(config, context);
  if (!reader) return std::move(reader.error());
  if (config.flag("createTable") || config.flag("addColumns"))
    sql::ColumnTypes::of(context).are_wanted = true;
  return std::unique_ptr<Producer>(std::make_unique<TableTarget>(
      config, database, context, std::move(*names), std::move(*reader), read_row_options(config)));
}

}  // namespace drom::tables
