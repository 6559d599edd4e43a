#include "connectors/webhook/customers/fan_out.hpp"

#include <set>

#include "connectors/webhook/customers/delivery.hpp"
#include "spi/batch_cut.hpp"

namespace drom::webhooks {
namespace {

constexpr int64_t kLineMax = (int64_t{1} << 32) - 1;

class FanOut final : public Producer, public Receiver {
 public:
  FanOut(Service& service, FanOutOptions options, BuildContext& context)
      : Receiver(context, {.endpoint = options.uri}),
        type_(context, options.uri),
        service_(service),
        o_(std::move(options)),
        endpoints_{service.tables().text(
            "SELECT customer, seq, id, event_types FROM {endpoints} WHERE customer IN (")} {}

  bool takes_batches() const override { return true; }
  std::string data_source() const override { return service_.tables().database().name(); }
  async<Result<void>> open() override { return service_.prepare(); }

  async<> run(Batch& batch, Scope& scope) override {
    const Result<void> ready = co_await service_.prepare();
    BatchCut cut;
    // Neighbours in one unit of work, or in none, share the trips.
    for (size_t next = 0; next < batch.size();) {
      std::vector<Sent> part;
      for (const UnitOfWork* const unit = batch[next].unit;
           next < batch.size() && batch[next].unit == unit; ++next) {
        if (!cut.admits(batch[next])) continue;
        Result<Sent> one = ready ? describe(batch[next], scope) : ready.error();
        if (one) part.push_back(std::move(*one));
        if (!one) cut.fail(batch[next], std::move(one.error()));
      }
      if (part.empty()) continue;
      const Result<void> stored = co_await store(part);
      for (const Sent& one : part)
        if (!stored && !one.exchange->failed()) one.exchange->fail(stored.error());
    }
  }

 private:
  struct Sent {
    Exchange* exchange;
    Event event;
    Value message;
  };

  // By exact texts and without repeats, as a database can ignore trailing blanks.
  using ByCustomer = std::map<std::string_view, std::map<int64_t, const List*>>;

  Result<Sent> describe(Exchange& exchange, const Scope& scope) const {
    if (Result<void> allowed = type_.check(exchange, scope.eval()); !allowed)
      return allowed.error();
    // A parameter of a request must not choose the customer.
    const auto header = [&](std::string_view name) {
      const Headers::Entry* const entry = sent_header(exchange.message.headers, name);
      return entry ? entry->second.to_text() : std::string();
    };
    Event event{.id = http::webhook_id(exchange, scope, *this),
                .type = header("eventType"),
                .key = exchange.key,
                .customer = header("customer"),
                .content = http::webhook_body(exchange, type_)};
    for (const auto& [option, text] :
         {std::pair(&o_.customer, &event.customer), std::pair(&o_.type, &event.type),
          std::pair(&o_.key, &event.key)}) {
      if (!*option) continue;
      const Result<Value> value = (*option)->evaluate(exchange, scope.eval());
      if (!value) return value.error();
      *text = value->to_text();
    }
    if (!is_id(event.customer))
      return Error(ErrorKind::data, "the event has no customer of 1 to 200 bytes in one line",
                   "give it the header customer, or set the option `customer`");
    if ((!event.type.empty() && !is_id(event.type)) || has_header_injection(event.id))
      return Error(ErrorKind::data, "the type or id of the event does not fit into a header",
                   "use up to 200 bytes in one line");
    service_.check_type(event.type);
    Result<Value> message = queued_form(service_, event, exchange);
    if (!message) return message.error();
    return Sent{&exchange, std::move(event), std::move(*message)};
  }

  async<Result<void>> store(const std::vector<Sent>& part) {
    Exchange& caller = *part.front().exchange;
    const Tables& tables = service_.tables();
    std::set<std::string_view> customers;
    for (const Sent& one : part) customers.insert(one.event.customer);
    std::vector<List> found;
    const Result<std::optional<Error>> doubt = co_await tables.read_endpoints(
        caller, endpoints_, List(customers.begin(), customers.end()), found);
    if (!doubt) co_return doubt.error();
    if (*doubt) co_return **doubt;
    ByCustomer by_customer;
    for (const List& row : found) by_customer[row[0].raw()][sql::integer(row[1])] = &row;
    std::vector<durable::QueueWriter::Row> rows;
    for (const Sent& one : part) {
      for (const auto& [number, row] : by_customer[one.event.customer]) {
        if (number < 1 || number > kLineMax)
          co_return Error(
              ErrorKind::denied,
              "an endpoint has the seq " + std::to_string(number) + ", not 1 to 4294967295",
              "leave this column of " + tables.table("endpoints") + " to the database");
        if (wants_type((*row)[3].raw(), one.event.type))
          rows.push_back(queue_row(service_, one.event, one.message, number, (*row)[2].to_text()));
      }
    }
    durable::Trip write(tables.syntax().dialect, durable::Trip::In::open_transaction);
    co_return co_await enqueue(service_, caller, std::move(rows), std::move(write));
  }

  SentType type_;
  Service& service_;
  FanOutOptions o_;
  durable::ListSql endpoints_;
};

}  // namespace

std::unique_ptr<Producer> make_fan_out(Service& service, FanOutOptions options,
                                       BuildContext& context) {
  return std::make_unique<FanOut>(service, std::move(options), context);
}

}  // namespace drom::webhooks
