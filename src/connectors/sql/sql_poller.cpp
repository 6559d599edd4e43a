// The consumer of a query for `poll` and `pollEnrich`. Each poll runs the query, so no row is stale.
#include <map>
#include <set>

#include "connectors/sql/sql_endpoint.hpp"
#include "connectors/sql/sql_repeats.hpp"
#include "expr/guess.hpp"
#include "sql/schemas.hpp"

namespace drom::sqlc {
namespace {

class SqlPoller final : public Consumer {
 public:
  SqlPoller(const SqlServices& services, SqlOptions options)
      : services_(services), options_(std::move(options)) {
    options_.polling = PollOptions::on_demand();
    if (options_.use_iterator) options_.messages_per_poll_max = 0;
  }

  async<Result<void>> open() override { co_return Result<void>(); }
  async<Result<Batch>> poll(size_t) override { return poll_in(""); }
  async<Result<Batch>> poll_for(const Exchange& taker) {
    return poll_in(sql::schema_for(taker, services_.database));
  }
  // With onConsume, a row that another exchange holds is skipped.
  async<Result<Batch>> poll_in(std::string schema) {
    if (!options_.use_iterator && !rows_.empty()) co_return Batch();
    // The query can still return a row that is consumed while it runs.
    const std::set<std::string> taken = rows_;
    options_.schema = schema;
    std::unique_ptr<Consumer> reader = make_consumer(services_, options_, repeats_);
    const Result<void> opened = co_await reader->open();
    if (!opened) co_return opened.error();
    while (true) {
      Result<Batch> polled = co_await reader->poll(1);
      if (!polled || polled->empty()) co_return polled;
      Exchange& exchange = polled->front();
      std::string row = options_.on_consume ? schema + exchange.message.body.to_text() : "";
      if (!taken.contains(row)) {
        if (options_.on_consume) rows_.insert(row);
        co_await reader->close();  // drops the other rows
        exchange.delivery = ++deliveries_;
        held_.emplace(deliveries_, Held{std::move(reader), std::move(row)});
        co_return polled;
      }
      if (*exchange.properties.find("CamelBatchComplete") == Value(true)) co_return Batch();
    }
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    Result<void> out;
    for (Receipt& receipt : receipts) {
      const Held held = std::move(held_.extract(receipt.exchange.delivery).mapped());
      if (receipt.outcome != Outcome::released) {
        std::vector<Receipt> one;
        one.push_back(std::move(receipt));
        Result<void> settled = co_await held.reader->settle(std::move(one));
        if (!settled) out = std::move(settled);
      }
      rows_.erase(held.row);
    }
    co_return out;
  }
  void stop() override {}
  async<> close() override { co_return; }

 private:
  struct Held {
    std::unique_ptr<Consumer> reader;
    std::string row;
  };

  SqlServices services_;
  SqlOptions options_;
  std::shared_ptr<RepeatWatch> repeats_ = std::make_shared<RepeatWatch>();
  std::map<uint64_t, Held> held_;
  std::set<std::string> rows_;  // held, as their schema and JSON
  uint64_t deliveries_ = 0;
};

}  // namespace

std::unique_ptr<Consumer> make_poller(const SqlServices& services, const SqlOptions& options) {
  return std::make_unique<SqlPoller>(services, options);
}

async<Result<Batch>> poll_for(Consumer& poller, const Exchange& taker) {
  return static_cast<SqlPoller&>(poller).poll_for(taker);
}

}  // namespace drom::sqlc
