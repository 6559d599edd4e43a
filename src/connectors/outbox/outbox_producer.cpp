// Inserts rows: in the exchange's unit of work when it has one, else in a transaction of its own.
#include "base/error_reason.hpp"
#include "base/hex.hpp"
#include "base/moment.hpp"
#include "base/value_wire.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "expr/time_guess.hpp"
#include "generated/header_names.hpp"
#include "outbox/relay/relay.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/prepare.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/batch_cut.hpp"
#include "spi/envelope.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/step_ids.hpp"
#include "spi/trace_context.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/failed_command.hpp"
#include "sql/last_statement.hpp"
#include "sql/many_rows.hpp"
#include "sql/queued_writes.hpp"
#include "sql/table_use.hpp"

namespace drom::outbox {
namespace {

// Of a payload whose row can share a statement. The server limits a statement to 1 GB.
constexpr size_t kJoinedBytesMax = size_t{1} << 20;

// The delay in milliseconds for the statement; null if none was given.
Result<Value> wait_ms(const char* option, const Value& value, WallTime now, const EvalScope& eval) {
  if (value.is_null()) return Value();
  if (Result<void> kept = expr::check_due_time(value, option, eval); !kept) return kept.error();
  Result<milliseconds> wait = time_until(value, now);
  if (wait) return Value(int64_t{wait->count()});
  wait.error().what = std::string(option) + ": " + wait.error().what;
  return std::move(wait.error());
}

std::string insert_statement(sql::Dialect dialect, const OutboxOptions& options) {
  if (options.tableless) return message_statement(options.table);
  const std::string table = options.mode == Mode::claim ? options.table : log_table(options.table);
  return make_statements(dialect, table, SentPolicy::mark).insert;
}

// A UUID that is the same when a source delivers its message again; null for other messages. All that the
// row says counts, because tenants and tables with a counter use an event id twice.
Value repeatable_id(const Exchange& exchange, const Scope& scope, const HeaderFilter& stored,
                    const Value& key, const Value& type, const Value& body) {
  const Headers& headers = exchange.message.headers;
  const bool is_event = headers.find("outbox.eventId") != nullptr;
  std::string facts = is_event || exchange.redeliverable ? step_id(exchange, scope) : "";
  if (facts.empty()) return {};
  if (exchange.from_route) facts += *exchange.from_route;
  // The copies of an event with a UUID have other times.
  constexpr size_t kUuidBytes = 36;
  const bool unique = headers.text("outbox.eventId").size() == kUuidBytes;
  for (const Value* const part : {headers.find("outbox.tenant"),
                                  unique ? nullptr : headers.find("outbox.createdAt"), &key, &type})
    facts += '\n' + (part ? part->to_text() : "");
  // The headers of a broker can count the deliveries.
  for (const auto& [name, value] : headers)
    if (is_event && stored.passes(name) && !iequals(name, kTraceparent) &&
        !iequals(name, kTracestate))
      facts += '\n' + name + ':' + value.to_text();
  std::string id = call_digest(facts, body.raw());
  id[12] = '4';
  id[16] = '8';
  return with_uuid_dashes(std::move(id));
}

class OutboxProducer final : public Producer, public sql::UsesTables {
 public:
  OutboxProducer(const OutboxServices& services, const OutboxOptions& options)
      : database_(services.database),
        clock_(services.clock),
        services_(services),
        options_(options),
        filter_(options.headers, options.keeps_envelope),
        channel_(wake_channel(options.table)) {}

  // All routes wait for this, so it leaves a slot that takes long to the relay or the first message.
  async<Result<void>> open() override { return prepare(milliseconds(2000)); }

  bool takes_batches() const override { return true; }
  std::string data_source() const override { return database_.name(); }
  sql::TableUse table_use() const override {
    sql::TableUse out =
        sql::TableUse::of("INSERT INTO " + options_.table, sql::Syntax::of(database_.dialect()));
    out.names.merge(
        sql::TableUse::of(log_table(options_.table), sql::Syntax::of(database_.dialect())).names);
    out.is_own = true;
    out.has_result = options_.tableless;
    return out;
  }
  async<> run(Batch& batch, Scope& scope) override {
    if (!prepared_) {  // the database was unreachable when the route started
      Result<void> opened = co_await prepare(std::nullopt);
      if (!opened) {
        for (Exchange& exchange : batch) exchange.fail(opened.error());
        co_return;
      }
    }
    // Adjacent exchanges that share a unit of work (or have none) use one round trip.
    size_t first = 0;
    while (first < batch.size()) {
      size_t end = first + 1;
      while (end < batch.size() && batch[end].unit == batch[first].unit) ++end;
      co_await insert(batch, first, end, scope);
      first = end;
    }
  }

 private:
  async<Result<void>> prepare(std::optional<milliseconds> slot_limit) {
    if (prepared_) co_return Result<void>();
    follow_relay(services_, options_);
    insert_ = insert_statement(database_.dialect(), options_);
    Result<void> prepared =
        co_await prepare_tables(database_, options_.table, options_.create_table);
    if (prepared && options_.mode != Mode::claim)
      prepared = co_await prepare_log_tables(database_, options_.table, options_.create_table);
    if (prepared && options_.tableless) prepared = co_await prepare_slot(slot_limit);
    if (prepared) prepared = co_await read_id_index();
    prepared_ = prepared.ok();
    co_return prepared;
  }

  std::string find_event() const {
    return "SELECT 1 FROM " + options_.table + " WHERE event_id = $1";
  }

  // Under a unique index, an event that comes again has to be looked up, or it would fail for ever.
  async<Result<void>> read_id_index() {
    const Result<std::vector<sql::CatalogIndex>> indexes =
        co_await sql::read_indexes(database_, options_.table);
    if (!indexes && indexes.error().retryable()) co_return indexes.error();
    if (!indexes)
      services_.log.warn(options_.uri,
                         "events that are sent on get random ids, because the indexes of " +
                             options_.table + " cannot be read: " + indexes.error().message());
    refuses_repeats_ = indexes && std::ranges::any_of(*indexes, [](const sql::CatalogIndex& one) {
                         return one.unique_column && iequals(one.first_column, "event_id");
                       });
    repeats_ids_ = indexes && !refuses_repeats_;
    if (!refuses_repeats_ || options_.mode != Mode::claim) co_return Result<void>();
    const Result<sql::Rows> readable = co_await database_.execute(find_event(), List(1, Value()));
    if (!readable && !is_known_refusal(readable.error())) co_return readable.error();
    repeats_ids_ = readable.ok();
    co_return Result<void>();
  }

  // Events written before the slot exists are never streamed.
  async<Result<void>> prepare_slot(std::optional<milliseconds> limit) {
    std::string& slot = options_.cdc.slot;
    Result<void> ready = co_await prepare_cdc(database_, options_.table, options_.cdc.publication,
                                              &slot, options_.create_table);
    if (!ready) co_return ready;
    const Result<std::optional<SlotState>> found = co_await slot_state(database_, slot);
    if (found && !*found)
      services_.log.info(options_.uri,
                         "creates replication slot " + slot +
                             ", which waits for the open write transactions of the server");
    co_return co_await require_slot(database_, slot, limit);
  }

  async<> insert(Batch& batch, size_t first, size_t end, Scope& scope) {
    std::vector<sql::Command> commands;
    std::vector<Exchange*> members;
    BatchCut unwritten, refused;
    for (size_t i = first; i < end; ++i) {
      if (!unwritten.admits(batch[i])) continue;
      Result<sql::Command> command = row(batch[i], scope);
      if (command && refuses_repeats_ && !options_.event_id && !command->params[0].is_null()) {
        const Result<sql::Rows> known =
            co_await sql::execute(batch[i], database_, find_event(), List(1, command->params[0]));
        if (known && !known->rows.empty()) continue;
        if (!known) command = known.error();
      }
      if (!command) {
        unwritten.fail(batch[i], std::move(command.error()));
        for (size_t later = i + 1; batch[i].unit && later < end; ++later) batch[later].stop();
        continue;
      }
      commands.push_back(std::move(*command));
      members.push_back(&batch[i]);
    }
    if (members.empty()) co_return;
    if (const auto queue = attached<sql::QueuedWrites>(*members.front())) {
      for (sql::Command& command : commands)
        queue->add(*members.front(), database_, std::move(command), scope);
      co_return announce(*members.front());
    }
    if (members.size() == 1 && !options_.tableless &&
        sql::run_with_commit(*members.front(), database_, scope, commands.front()))
      co_return announce(*members.front());
    std::vector<sql::Command> again;
    if (members.size() > 1 && !members.front()->unit) again = commands;
    const std::vector<Exchange*> firsts = join_rows(commands, members);
    Result<std::vector<sql::Rows>> inserted =
        co_await sql::execute_all(*members.front(), database_, std::move(commands));
    if (inserted) {
      announce(*members.front());
      for (size_t i = 0; i < members.size(); ++i) check_written(*members[i], *inserted, i);
      co_return;
    }
    if (again.empty()) {
      if (firsts.size() < members.size()) std::ranges::for_each(members, &Exchange::stop);
      co_return sql::fail_shared_call(firsts, std::move(inserted.error()));
    }
    // Insert the rows singly, so that a bad row fails alone.
    for (size_t i = 0; i < members.size(); ++i) {
      if (!refused.admits(*members[i])) continue;
      std::vector<sql::Command> one;
      one.push_back(std::move(again[i]));
      Result<std::vector<sql::Rows>> single =
          co_await sql::execute_all(*members[i], database_, std::move(one));
      if (!single) {
        refused.fail(*members[i], std::move(single.error()));
        continue;
      }
      announce(*members[i]);
      check_written(*members[i], *single, 0);
    }
  }

  // Returns the first member of each command. Since an error then names only that one, rows are joined
  // only in a shared attempt, whose messages run again after a failure.
  std::vector<Exchange*> join_rows(std::vector<sql::Command>& commands,
                                   const std::vector<Exchange*>& members) {
    const auto is_large = [](const sql::Command& one) {
      return footprint(one.params[3]) + footprint(one.params[4]) > kJoinedBytesMax;
    };
    const auto member = attached<BatchMember>(*members.front());
    if (!member || !member->plain_tables || options_.tableless ||
        std::ranges::any_of(commands, is_large))
      return members;
    std::vector<Exchange*> out;
    for (size_t at = 0; const size_t count : many_rows_.join(commands))
      out.push_back(members[std::exchange(at, at + count)]);
    return out;
  }

  void check_written(Exchange& exchange, const std::vector<sql::Rows>& results, size_t i) const {
    if (!options_.tableless || !results.at(i).rows.empty()) return;
    exchange.fail(Error(
        ErrorKind::not_connected,
        "a tableless event would be lost, because replication slot " + options_.cdc.slot +
            " is missing, invalid, still being created, of another database or plugin, or has no publication",
        "`drom doctor` examines it; the relay makes a lost slot anew, which waits for the open transactions; "
        "if the relay has another `slot`, write that here too"));
  }

  // Wakes the relays of this process once the row is committed.
  void announce(Exchange& exchange) {
    if (!exchange.unit) {
      database_.signal(channel_);
      return;
    }
    exchange.unit->on_commit(
        [&database = database_, channel = channel_] { database.signal(channel); });
  }

  Result<sql::Command> row(const Exchange& exchange, const Scope& scope) {
    const EvalScope eval = scope.eval();
    const envelope::Target table{
        .holds = ~(envelope::kProperties | envelope::kEmptyKey) | (envelope::kProperties),
        .keep = options_.keeps_envelope,
        .names_key = options_.key != nullptr};
    if (!options_.payload)
      if (Result<void> kept = envelope::check(exchange, table, eval); !kept) return kept.error();
    Value key(exchange.key), type, event_id, delay, time_to_live, payload;
    for (auto& [expression, target] :
         {std::pair(&options_.key, &key), std::pair(&options_.type, &type),
          std::pair(&options_.event_id, &event_id), std::pair(&options_.delay, &delay),
          std::pair(&options_.time_to_live, &time_to_live),
          std::pair(&options_.payload, &payload)}) {
      if (!*expression) continue;
      Result<Value> value = (*expression)->evaluate(exchange, eval);
      if (!value) return std::move(value.error());
      *target = std::move(*value);
    }
    Result<Value> ms = wait_ms("delay", delay, clock_.wall(), eval);
    if (!ms) return std::move(ms.error());
    Result<Value> live = wait_ms("timeToLive", time_to_live, clock_.wall(), eval);
    if (!live) return std::move(live.error());
    if (options_.payload && payload.is_null())
      return Error(ErrorKind::data, "the option payload has given nothing",
                   "for a tombstone, remove it and send a null body");
    StoredBody body = store_body(options_.payload ? payload : exchange.message.body);
    if (!options_.event_id && repeats_ids_)
      event_id = repeatable_id(exchange, scope, filter_, key, type,
                               body.text.is_null() ? body.bytes : body.text);
    if (!options_.event_id && exchange.message.headers.find(kReusableId) &&
        !std::exchange(told_of_new_ids_, true))
      services_.log.info(
          options_.uri,
          "an event that is sent on gets a new id in each attempt, because a later row of its table "
          "can have its id again; if none can, give `eventId` a value that is made of "
          "${header[outbox.eventId]}");
    std::optional<Headers> untyped;
    if (options_.payload && exchange.message.headers.find("content-type"))
      untyped.emplace(exchange.message.headers).erase("content-type");
    Value headers = store_headers(untyped ? *untyped : exchange.message.headers, filter_, body.json,
                                  exchange.caught.get(), tenant_of(exchange).get());
    sql::Command out;
    out.sql = insert_;
    out.params = {text_or_null(event_id), store_key(key),        text_or_null(type),
                  std::move(body.text),   std::move(body.bytes), std::move(headers),
                  std::move(*ms),         std::move(*live)};
    if (options_.tableless)
      out.params.insert(out.params.end(), {options_.cdc.slot, options_.cdc.publication});
    return out;
  }

  static Value text_or_null(const Value& value) {
    std::string text = value.to_text();
    return text.empty() ? Value() : Value(std::move(text));
  }

  sql::Database& database_;
  Clock& clock_;
  OutboxServices services_;
  OutboxOptions options_;
  HeaderFilter filter_;
  std::string channel_;
  bool repeats_ids_ = false;
  bool refuses_repeats_ = false;  // the table
  bool told_of_new_ids_ = false;
  std::string insert_;  // once open
  sql::ManyRows many_rows_;
  bool prepared_ = false;
};

}  // namespace

void follow_relay(const OutboxServices& services, OutboxOptions& options) {
  const RelayModes::key_type table{&services.database, options.table};
  if (!options.mode_given && services.modes && services.modes->contains(table))
    options.mode = services.modes->at(table);
  if (options.cdc.slot.empty() && services.slots && services.slots->contains(table))
    options.cdc = services.slots->at(table);
}

std::unique_ptr<Producer> make_producer(const OutboxServices& services,
                                        const OutboxOptions& options) {
  return std::make_unique<OutboxProducer>(services, options);
}

}  // namespace drom::outbox
