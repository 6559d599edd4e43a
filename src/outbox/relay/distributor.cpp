#include "outbox/relay/distributor.hpp"

#include "outbox/table/log_status.hpp"
#include "outbox/table/prepare.hpp"
#include "outbox/table/subscribers.hpp"
#include "spi/capabilities.hpp"
#include "spi/forwarding.hpp"

namespace drom::outbox {
namespace {

constexpr size_t kTogether = 2000;  // events in one transaction
constexpr milliseconds kOpenAgain{1000};
constexpr milliseconds kCloseLimit{5000};
constexpr milliseconds kClosing{10};

// Derives the options of the main table's relay from a subscriber's. That relay never gives up an
// event, because no send has been tried yet.
OutboxOptions for_source(OutboxOptions options) {
  options.subscriber.clear();
  options.distributes = true;
  options.policy.attempts_max = 0;
  options.retry_dead = milliseconds(0);
  return options;
}

}  // namespace

Distributor::Distributor(const OutboxServices& services, OutboxOptions options)
    : s_(services),
      options_(for_source(std::move(options))),
      source_(make_consumer(services, options_)),
      again_(s_.clock.make_alarm()),
      tasks_(s_.io, s_.clock, s_.log) {}

void Distributor::expect(std::string subscriber) { expected_.push_back(std::move(subscriber)); }

async<Result<void>> Distributor::prepare_queue(std::string subscriber) {
  return prepare_tables(s_.database, subscriber_table(options_.table, subscriber),
                        options_.create_table, options_.table);
}

async<Result<void>> Distributor::join() {
  Result<void> prepared = co_await prepare();
  while (closing_) co_await s_.clock.sleep(kClosing);  // one route ends while another one begins
  if (prepared && ++members_ == 1) tasks_.spawn(options_.uri, run());
  co_return prepared;
}

async<> Distributor::leave() {
  if (--members_ > 0) co_return;
  closing_ = true;
  again_->ring();
  source_->stop();
  co_await tasks_.stop(kCloseLimit, milliseconds::max());
  co_await source_->close();
  closing_ = false;
}

DueWork Distributor::due_work() const {
  return unopened_.with(interface_of<KnowsDueWork>(*source_)->due_work());
}

async<Result<void>> Distributor::confirm_drained() {
  return interface_of<KnowsDueWork>(*source_)->confirm_drained();
}

async<Result<void>> Distributor::prepare() {
  std::vector<std::string> tables{options_.table};
  for (const std::string& name : expected_)
    tables.push_back(subscriber_table(options_.table, name));
  for (std::string& table : tables) {
    Result<void> ready =
        co_await prepare_tables(s_.database, table, options_.create_table, options_.table);
    if (ready && options_.mode != Mode::claim)
      ready = co_await prepare_log_tables(s_.database, table, options_.create_table);
    if (!ready) co_return ready;
    if (table == options_.table) continue;
    List none;
    std::string text = registration_sql(s_.database.dialect(), table);
    Result<sql::Rows> noted = co_await s_.database.execute(std::move(text), std::move(none));
    if (!noted) co_return std::move(noted.error());
  }
  co_return Result<void>();
}

async<> Distributor::run() {
  const bool opened = co_await open();
  unopened_ = DueWork();
  if (!opened) co_return;
  while (members_ > 0) {
    Result<Batch> polled = co_await source_->poll(kTogether);
    if (polled && !polled->empty()) co_await hand_on(std::move(*polled));
    if (!polled) co_await again_->wait(kOpenAgain);
  }
}

async<bool> Distributor::open() {
  bool told = false;
  while (members_ > 0) {
    Result<void> opened = co_await source_->open();
    if (opened) co_return true;
    if (!told)
      s_.log.warn(options_.uri, "no event reaches its subscribers: " + opened.error().message());
    told = true;
    unopened_ = unopened_.with({s_.clock.steady(), kNotWaiting, opened.error().message()});
    co_await again_->wait(kOpenAgain);
  }
  co_return false;
}

// The relay copies the events that are done.
async<> Distributor::hand_on(Batch batch) {
  std::vector<Receipt> receipts;
  for (Exchange& exchange : batch) receipts.push_back({std::move(exchange), Outcome::done});
  const Result<void> settled = co_await source_->settle(std::move(receipts));
  if (!settled) s_.log.debug(options_.uri, settled.error().message());
}

}  // namespace drom::outbox
