// One producer with a transactional id, which has one transaction at a time. librdkafka's blocking
// calls run on a lane; they are short and repeated, so that the engine can stop between them.
// Shard thread.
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
  // What became of the commit. `unknown`: the group's offsets will tell.
  enum class End : uint8_t { committed, aborted, unknown };
  // `source` may be null: a transaction without offsets.
  async<End> commit(Subscription* source, PartitionList offsets);
  async<> abort();
  // Offsets can only be committed where the group is. True when that is not known.
  bool has_cluster_of(const Subscription& source) const;
  // Ends the call that is under way, then the client, for good.
  async<> close();

 private:
  struct Failure;
  using Outcome = std::unique_ptr<Failure>;  // null: done
  using Call = std::function<rd_kafka_error_t*(rd_kafka_t*)>;

  static Outcome failure(const std::string& uri, rd_kafka_error_t* error);
  // Repeats the call while librdkafka says that this makes sense.
  async<Outcome> insist(Call call);
  async<Result<void>> initialise();
  // Says so when the last transaction was open for too long; else "".
  std::string overdue() const;

  Shard s_;
  Sender sender_;
  Lane lane_;
  std::string id_;
  milliseconds timeout_;
  SteadyTime begun_at_{};
  milliseconds took_{0};  // the last transaction, until we wanted to end it
  bool initialised_ = false;
  bool closing_ = false;
};

}  // namespace drom::kafka
