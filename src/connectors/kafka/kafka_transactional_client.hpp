// One producer with a transactional id, which has one transaction at a time. librdkafka's blocking
// calls run on a worker thread; they are short and repeated, so that the engine can stop between
// them. Event loop thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "connectors/kafka/kafka_sender.hpp"
#include "rt/lane.hpp"

namespace drom::kafka {

class Subscription;

class TransactionalClient {
 public:
  // `timeout`: how long the broker lets a transaction be open.
  TransactionalClient(const Shard& services, const std::string& uri, ClientSettings settings,
                      const std::string& id, milliseconds timeout);

  // Opens the client (again, when it was fenced) and begins a transaction.
  async<Result<void>> begin();
  Sender& sender() { return sender_; }
  // The outcome of a commit. After `unknown`, the group's offsets show the result.
  enum class End : uint8_t { committed, aborted, unknown };
  // `source` may be null: a transaction without offsets.
  async<End> commit(Subscription* source, PartitionList offsets);
  async<> abort();
  // Offsets can be committed only in the group's cluster. Also true if the cluster is unknown.
  bool has_cluster_of(const Subscription& source) const;
  // Ends the pending call, then closes the client permanently.
  async<> close();

 private:
  struct Failure;
  using Outcome = std::unique_ptr<Failure>;  // null: done
  using Call = std::function<rd_kafka_error_t*(rd_kafka_t*)>;

  static Outcome failure(const std::string& uri, rd_kafka_error_t* error);
  // Repeats the call while librdkafka reports a retriable error.
  async<Outcome> insist(Call call);
  async<Result<void>> initialise();
  // An explanation if the last transaction was open too long; else "".
  std::string overdue() const;

  Shard s_;
  Sender sender_;
  Lane lane_;
  std::string id_;
  milliseconds timeout_;
  SteadyTime begun_at_{};
  milliseconds took_{0};  // age of the last transaction when its end was requested
  bool initialised_ = false;
  bool closing_ = false;
};

}  // namespace drom::kafka
