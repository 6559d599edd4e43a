#include "connectors/seda/seda_durable.hpp"

#include <format>

#include "base/moment.hpp"
#include "connectors/seda/seda_endpoint.hpp"
#include "durable/delivery.hpp"
#include "durable/queue_consumer.hpp"
#include "durable/stored_message.hpp"
#include "durable/stores.hpp"
#include "expr/time_guess.hpp"
#include "machines/group_ledger.hpp"
#include "model/attachment.hpp"
#include "spi/batch_cut.hpp"
#include "spi/capabilities.hpp"
#include "spi/former_key.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/option_sides.hpp"
#include "spi/span_names.hpp"
#include "spi/step_ids.hpp"
#include "spi/step_support.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::seda {
namespace {

// Stored. The delivery id of a message that its source can deliver, and the route store, again.
constexpr std::string_view kRepeatableId = "drom.deliveryId";
constexpr milliseconds kWaitMax = std::chrono::hours(24);
constexpr milliseconds kDelayMax = kWaitMax * 365 * 10'000;

struct Settings {
  durable::QueueOptions queue;
  durable::Recovery recovery;
  bool cancels = false;
  const TenantSources* tenants = nullptr;
  ExpressionPtr key = {}, timer_key = {}, delay = {};
};

// Attached to the exchange of a timer that has fired.
struct RunningTimer {
  std::string id;
};

// Where each queue of the engine is.
struct Places {
  struct Place {
    durable::QueueOptions queue;  // without a database: in memory
    int readers = 0;
    bool built = false;  // further endpoints are computed at run time
  };
  std::map<std::string, Place> by_name;
};

class DurableProducer final : public Producer {
 public:
  explicit DurableProducer(const Settings& settings)
      : s_(settings), database_(*s_.queue.database), writer_(s_.queue) {}

  // In batches, two steps that set and cancel one timer would act in another order.
  bool takes_batches() const override { return !s_.timer_key; }
  std::string data_source() const override { return database_.name(); }
  async<Result<void>> open() override {
    Result<void> ready = co_await durable::prepare_groups(database_, s_.queue.create_table);
    prepared_ = ready.ok();
    co_return ready;
  }

  async<> run(Batch& batch, Scope& scope) override {
    Result<void> ready;
    if (!prepared_) ready = co_await open();
    BatchCut cut;
    // Neighbours in one unit of work, or in none, share a trip.
    for (size_t next = 0; next < batch.size();) {
      std::vector<Exchange*> senders;
      std::vector<Row> rows;
      for (const UnitOfWork* const unit = batch[next].unit;
           next < batch.size() && batch[next].unit == unit; ++next) {
        if (!cut.admits(batch[next])) continue;
        std::optional<FormerKey> former;
        Result<Row> row = ready ? row_of(batch[next], scope, former) : ready.error();
        if (row && former) row = co_await with_stored_key(std::move(*row), *former, batch[next]);
        if (!row) {
          cut.fail(batch[next], std::move(row.error()));
          continue;
        }
        rows.push_back(std::move(*row));
        senders.push_back(&batch[next]);
      }
      if (!rows.empty()) co_await write(senders, std::move(rows));
    }
  }

 private:
  using Row = durable::QueueWriter::Row;

  async<> write(const std::vector<Exchange*>& senders, std::vector<Row> rows) {
    durable::Trip trip(database_.dialect(), durable::Trip::In::open_transaction);
    std::vector<size_t> deletes;
    if (s_.cancels) {
      for (const Row& row : rows) {
        writer_.cancel(row, trip);
        deletes.push_back(trip.commands.size() - 1);
      }
    } else {
      writer_.insert(std::move(rows), trip);
    }
    const Result<std::vector<sql::Rows>> done =
        co_await sql::execute_all(*senders.front(), database_, std::move(trip.commands));
    for (size_t i = 0; i < senders.size(); ++i) {
      if (!done) senders[i]->fail(done.error());
      if (done && s_.cancels)
        senders[i]->message.headers.set("CamelTimerCancelled", (*done)[deletes[i]].affected > 0);
    }
    if (done && !s_.cancels) writer_.announce(senders.front()->unit);
  }

  // A timer of the tenant that waits under its former key keeps that.
  async<Result<Row>> with_stored_key(Row row, const FormerKey& former, Exchange& sender) {
    const List params{durable::blob(former.key), durable::blob(row.timer_key), s_.queue.name};
    const Result<sql::Rows> found = co_await sql::execute(
        sender, database_,
        "SELECT message, timer_key FROM drom_timer WHERE timer_key IN ($1, $2) AND name = $3",
        params);
    if (!found) co_return found.error();
    const bool takes_shared = s_.cancels && tenant_of(sender) && found->rows.size() == 1;
    for (const List& timer : found->rows)
      if (const Result<Exchange> stored = durable::restore_message(timer[0].raw());
          stored && timer[1].raw() == former.key &&
          (former.owns(&*stored) || (takes_shared && FormerKey::is_shared(*stored))))
        row.timer_key = former.key;
    co_return row;
  }

  Result<Row> row_of(Exchange& exchange, const Scope& scope, std::optional<FormerKey>& former) {
    const auto value_of = [&](const ExpressionPtr& option, Value otherwise) {
      return option ? option->evaluate(exchange, scope.eval())
                    : Result<Value>(std::move(otherwise));
    };
    const Result<Value> key = value_of(s_.key, exchange.key);
    const Result<Value> timer_key = value_of(s_.timer_key, {});
    const Result<Value> delay = value_of(s_.delay, {});
    for (const Result<Value>* const value : {&key, &timer_key, &delay})
      if (!*value) return value->error();
    const WallTime now = scope.clock.wall();
    Row row{.id = ordered_id(now.time_since_epoch() / milliseconds(1), ids_.next()),
            .key = key->to_text(),
            .timer_key = timer_key->to_text()};
    if (!row.timer_key.empty()) {
      former = s_.cancels && !s_.tenants->places.empty()
                   ? FormerKey::addressed(exchange, row.timer_key)
                   : FormerKey::of(exchange, row.timer_key);
      row.timer_key = tenant_key(exchange, std::move(row.timer_key));
    }
    if (s_.timer_key && (row.timer_key.empty() || row.timer_key.size() > durable::kKeyBytesMax))
      return Error(
          ErrorKind::data,
          "timerKey gave " + std::to_string(row.timer_key.size()) + " bytes, not 1 to 1000",
          "use a value that every message has, such as its order number");
    if (row.timer_key.ends_with('\0') && sql::Syntax::of(database_.dialect()).pads)
      return durable::padded_key();
    if (const auto timer = s_.timer_key ? attached<RunningTimer>(exchange) : nullptr)
      row.sender = timer->id;
    if (s_.cancels) return row;
    if (!delay->is_null()) {
      if (Result<void> kept = expr::check_due_time(*delay, "delay", scope.eval()); !kept)
        return kept.error();
      const Result<milliseconds> wait = time_until(*delay, now);
      if (!wait) return Error(ErrorKind::data, "delay: " + wait.error().what, wait.error().hint);
      row.delay = std::clamp(*wait, milliseconds(0), kDelayMax);
      // The wait for a moment depends on the clock, and that of a server can differ from ours.
      const Result<milliseconds> later = time_until(*delay, now + milliseconds(1));
      if (later && *later != *wait && !sql::Syntax::of(database_.dialect()).embedded)
        row.moment =
            (now.time_since_epoch() / milliseconds(1)) + std::min(*wait, kDelayMax).count();
    }
    Headers& headers = exchange.message.headers;
    if (const std::string id = exchange.redeliverable ? step_id(exchange, scope) : "";
        !id.empty()) {
      const Value* const written = headers.find("outbox.createdAt");
      const std::string facts = std::format("{} {} {}", id, headers.text(durable::kDeliveryId),
                                            written ? written->to_text() : "");
      headers.set(kRepeatableId, call_digest(facts, exchange.message.body.to_text()));
    }
    std::swap(exchange.key, row.key);
    Result<std::string> message = durable::store_message(exchange);
    headers.erase(kRepeatableId);
    std::swap(exchange.key, row.key);
    if (!message) return message.error();
    // Nothing addresses this key, so it gets the prefix also if it has one, as the rows that wait did.
    if (!row.key.empty()) row.key.insert(0, tenant_prefix(exchange));
    row.bytes = std::ssize(*message);
    row.message = durable::blob(std::move(*message));
    return row;
  }

  Settings s_;
  sql::Database& database_;
  durable::QueueWriter writer_;
  Rng ids_{entropy_seed()};  // a seeded engine must not repeat the ids of its last run
  bool prepared_ = false;
};

class DurableEndpoint final : public Endpoint, public EndpointSpans {
 public:
  DurableEndpoint(Settings settings, Places::Place& place, BuildContext& context)
      : s_(std::move(settings)), place_(place), context_(context) {}

  std::string uri() const override { return s_.queue.name; }
  EndpointTraits traits() const override { return {.stable_name = uri(), .stored = true}; }
  SpanFacts fixed_facts(SpanLevel level) const override {
    return messaging::facts(level, {"drom.seda", uri().substr(uri().find(':') + 1)});
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    StepIdUsers::add(context_);
    return with_call_ids(std::unique_ptr<Producer>(std::make_unique<DurableProducer>(s_)), context_,
                         {.endpoint = uri(), .service = uri(), .stores = true}, TypeOf::nothing);
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (s_.key || s_.timer_key || s_.delay)
      return Error(ErrorKind::config, "delay, key and timerKey are options of the sender",
                   "move them to the `to` of this queue");
    ++place_.readers;
    const auto mark = [recovery = s_.recovery](Exchange& exchange, const durable::Delivery& one) {
      durable::mark(exchange, one, recovery);
      Headers& headers = exchange.message.headers;
      if (const std::string id(headers.text(kRepeatableId)); !id.empty())
        headers.set(durable::kDeliveryId, id);
      headers.erase(kRepeatableId);
      if (one.timer)
        attach_lasting(exchange, typeid(RunningTimer),
                       std::make_shared<RunningTimer>(RunningTimer{one.id}));
    };
    return durable::make_queue_consumer(
        {.queue = s_.queue, .recovery = s_.recovery, .poll_max = kPollMax, .mark = mark}, context_);
  }
  Result<void> verify() const override {
    place_.built = true;
    if (place_.readers <= 1) return {};
    return Error(
        ErrorKind::config, "several routes read the durable queue '" + uri() + "'",
        "raise concurrentConsumers, or use an outbox with subscribers to give each a copy");
  }

 private:
  Settings s_;
  Places::Place& place_;
  BuildContext& context_;
};

Result<void> check_options(const Config& config, bool is_durable) {
  if (!is_durable) {
    for (const std::string name : {"delay", "key", "timerKey", "operation", "dataSource", "lease",
                                   "createTable", "recoveryInterval", "maximumRedeliveries"})
      if (config.given(name))
        return Error(ErrorKind::config, name + " needs a durable queue",
                     "set durable=true on all endpoints of the queue");
    return {};
  }
  const auto refuse = [](const std::string& name) {
    return Error(
        ErrorKind::config, name + " does not apply to a durable queue",
        "leave it out: the queue has no limit, gives no reply, keeps each message for one route, and joins transactions");
  };
  for (const char* const name : {"multipleConsumers", "purgeWhenStopping", "discardWhenFull",
                                 "failIfNoConsumers", "discardIfNoConsumers"})
    if (config.flag(name)) return refuse(name);
  if (config.given("size")) return refuse("size");
  if (!config.flag("transacted")) return refuse("transacted=false");
  if (config.given("waitForTaskToComplete") && config.text("waitForTaskToComplete") != "Never")
    return refuse("waitForTaskToComplete");
  if (config.text("operation") == "cancel" && !config.has("timerKey"))
    return Error(ErrorKind::config, "operation=cancel needs a timerKey",
                 "give the one that the timer was set with");
  return {};
}

}  // namespace

void add_durable_options(ConfigSpec& spec) {
  spec.options.insert(
      spec.options.end(),
      {for_both(option(
           "durable", OptionType::boolean,
           "Keeps the queue in a database; set it on all its endpoints. The options below need it.",
           "false")),
       for_target(option("delay", OptionType::expression,
                         "When the message is due, as a duration or a moment.", "", "15m")),
       for_target(option(
           "key", OptionType::expression,
           "Messages with the same key keep their order; by default the key of the source.")),
       for_target(option("timerKey", OptionType::expression,
                         "Replaces the waiting message with this key, and makes it cancellable.")),
       for_target(enum_option(
           "operation", {"send", "cancel"},
           "cancel deletes the waiting message of timerKey, and sets the header CamelTimerCancelled.",
           "send")),
       for_source(bounded(option("recoveryInterval", OptionType::duration,
                                 "The wait before a failed message comes again.", "5s"),
                          1, kWaitMax.count())),
       for_source(bounded(
           option("maximumRedeliveries", OptionType::integer,
                  "A message is dead when this many redeliveries have failed. 0: no limit.", "0"),
           0, INT32_MAX))});
  durable::add_queue_options(spec);
}

Result<std::unique_ptr<Endpoint>> make_durable(const std::string& name, const Config& config,
                                               BuildContext& context) {
  const std::string uri = "seda:" + name;
  const auto [at, is_new] =
      context.shared<Places>(std::make_shared<Places>).by_name.try_emplace(name);
  Places::Place& place = at->second;
  // A target that a message names cannot have options.
  Result<durable::QueueOptions> queue = place.built ? place.queue : durable::QueueOptions();
  if (config.flag("durable")) queue = durable::read_queue_options(uri, config, context);
  if (!queue) return queue.error();
  if (is_new) place.queue = *queue;
  if (const Result<void> fits = check_options(config, queue->database != nullptr); !fits)
    return fits.error();
  if (place.queue.database != queue->database)
    return Error(ErrorKind::config, "the endpoints of '" + uri + "' disagree on where the queue is",
                 "set durable=true and the same dataSource on all of them");
  if (!queue->database) return std::unique_ptr<Endpoint>();
  if (is_new) durable::add_store(context, *queue->database, uri);
  Settings settings{.queue = *queue,
                    .recovery = {.interval = config.duration("recoveryInterval"),
                                 .redeliveries_max = config.integer("maximumRedeliveries")},
                    .cancels = config.text("operation") == "cancel",
                    .tenants = &TenantSources::of(context),
                    .key = config.expression("key"),
                    .timer_key = config.expression("timerKey"),
                    .delay = config.expression("delay")};
  settings.queue.consumers = static_cast<size_t>(config.integer("concurrentConsumers"));
  return std::unique_ptr<Endpoint>(
      std::make_unique<DurableEndpoint>(std::move(settings), place, context));
}

}  // namespace drom::seda
