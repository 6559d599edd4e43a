#include "connectors/kafka/kafka_transactional_client.hpp"

#include "connectors/kafka/kafka_error.hpp"
#include "connectors/kafka/kafka_subscription.hpp"

namespace drom::kafka {
namespace {

constexpr int kCallMs = 1000;
constexpr int kOffsetsCallMs = 5000;  // a repeated call starts over
constexpr milliseconds kPatience{60'000};
constexpr milliseconds kPause{100};

// "": not known yet.
std::string cluster_of(rd_kafka_t* handle) {
  char* const id = rd_kafka_clusterid(handle, 0);
  const std::string out = id ? id : "";
  if (id) rd_kafka_mem_free(handle, id);
  return out;
}

}  // namespace

struct TransactionalClient::Failure {
  Error error;
  bool fatal = false;
  bool abortable = false;
  bool retriable = false;
};

TransactionalClient::TransactionalClient(const Shard& services, const std::string& uri,
                                         ClientSettings settings, const std::string& id,
                                         milliseconds timeout)
    : s_(services),
      sender_(services, uri, std::move(settings), {{"transactional.id", id}}),
      lane_(services.io, "kafka-tx"),
      id_(id),
      timeout_(timeout) {}

TransactionalClient::Outcome TransactionalClient::failure(const std::string& uri,
                                                          rd_kafka_error_t* error) {
  if (!error) return nullptr;
  auto out = std::make_unique<Failure>();
  out->fatal = rd_kafka_error_is_fatal(error) == 1;
  out->abortable = rd_kafka_error_txn_requires_abort(error) == 1;
  out->retriable = rd_kafka_error_is_retriable(error) == 1;
  out->error = take_error(uri, error);
  return out;
}

async<TransactionalClient::Outcome> TransactionalClient::insist(Call call) {
  const SteadyTime deadline = s_.clock.steady() + kPatience;
  while (!closing_) {
    rd_kafka_t* const handle = sender_.handle();
    auto work = [&call, handle, &uri = sender_.uri()] { return failure(uri, call(handle)); };
    Outcome out = co_await lane_.call(std::move(work));
    if (!out || !out->retriable || out->abortable || s_.clock.steady() >= deadline) co_return out;
    co_await s_.clock.sleep(kPause);
  }
  auto out = std::make_unique<Failure>();
  out->error = Error(ErrorKind::cancelled, sender_.uri() + ": stopped");
  co_return out;
}

std::string TransactionalClient::overdue() const {
  if (took_ < timeout_) return "";
  return "; it was open for " + to_string(took_) + ", and the broker ends a transaction after " +
         to_string(timeout_) + ": raise transactionTimeoutMs, or do less in one";
}

async<Result<void>> TransactionalClient::initialise() {
  if (closing_) co_return Error(ErrorKind::cancelled, sender_.uri() + ": stopped");
  if (sender_.is_open() && sender_.broken()) {
    const std::string late = overdue();
    s_.log.warn(sender_.uri(), "the producer with the transactional id " + id_ + " is made anew" +
                                   (late.empty() ? "; is another process running with the same "
                                                   "transactionalIdPrefix?"
                                                 : " after its last transaction" + late));
    co_await sender_.close(milliseconds(0));
    initialised_ = false;
  }
  Result<void> opened = sender_.open();
  if (!opened || initialised_) co_return opened;
  const Outcome failed = co_await insist(
      [](rd_kafka_t* handle) { return rd_kafka_init_transactions(handle, kCallMs); });
  if (failed) {
    sender_.mark_broken();
    co_return failed->error;
  }
  initialised_ = true;
  co_return Result<void>();
}

async<Result<void>> TransactionalClient::begin() {
  Result<void> ready = co_await initialise();
  if (!ready) co_return ready;
  const Outcome failed = co_await insist(&rd_kafka_begin_transaction);
  begun_at_ = s_.clock.steady();
  if (!failed) co_return Result<void>();
  sender_.mark_broken();
  co_return failed->error;
}

async<TransactionalClient::End> TransactionalClient::commit(Subscription* source,
                                                            PartitionList offsets) {
  took_ = std::chrono::ceil<milliseconds>(s_.clock.steady() - begun_at_);
  if (offsets) {
    Call send = [reader = source->handle(), list = offsets.get()](rd_kafka_t* handle) {
      rd_kafka_consumer_group_metadata_t* group = rd_kafka_consumer_group_metadata(reader);
      rd_kafka_error_t* const out =
          rd_kafka_send_offsets_to_transaction(handle, list, group, kOffsetsCallMs);
      rd_kafka_consumer_group_metadata_destroy(group);
      return out;
    };
    const Outcome failed = co_await insist(std::move(send));
    if (failed) {
      s_.log.warn(sender_.uri(),
                  "a transaction is aborted: " + failed->error.message() + overdue());
      if (failed->fatal) sender_.mark_broken();
      co_await abort();
      co_return End::aborted;
    }
  }
  const Outcome failed = co_await insist(
      [](rd_kafka_t* handle) { return rd_kafka_commit_transaction(handle, kCallMs); });
  if (!failed) co_return End::committed;
  s_.log.warn(sender_.uri(),
              "a transaction could not be committed: " + failed->error.message() + overdue());
  if (failed->abortable) {
    co_await abort();
    co_return End::aborted;
  }
  // The broker might have received the commit. The next client resolves the transaction.
  sender_.mark_broken();
  co_return End::unknown;
}

async<> TransactionalClient::abort() {
  took_ = std::chrono::ceil<milliseconds>(s_.clock.steady() - begun_at_);
  if (sender_.broken()) co_return;  // the next client with this id aborts it
  const Outcome failed = co_await insist(
      [](rd_kafka_t* handle) { return rd_kafka_abort_transaction(handle, kCallMs); });
  if (failed) sender_.mark_broken();
}

bool TransactionalClient::has_cluster_of(const Subscription& source) const {
  const std::string theirs = cluster_of(source.handle());
  const std::string ours = cluster_of(sender_.handle());
  return theirs.empty() || ours.empty() || theirs == ours;
}

async<> TransactionalClient::close() {
  closing_ = true;
  auto nothing = [] { return true; };
  co_await lane_.call(nothing);  // the client must outlive any running call
  // Do not flush: pending records can no longer be committed.
  co_await sender_.close(milliseconds(0));
}

}  // namespace drom::kafka
