// Sends exchanges through one librdkafka producer and waits for the delivery reports. Calls issue
// their records in call order, also when one has to wait for room. Shared by all endpoints with the
// same settings: each client has threads, connections and a buffer of its own. Shard thread.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "connectors/kafka/kafka_client.hpp"
#include "connectors/kafka/kafka_message.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/scope.hpp"
#include "rt/task_group.hpp"
#include "rt/wait_list.hpp"

namespace drom::kafka {

class Sender {
 public:
  Sender(const Shard& services, std::string uri, ClientSettings settings, Settings extra);
  ~Sender();

  // Makes the client; does not wait for a connection.
  Result<void> open();
  bool is_open() const { return client_ != nullptr; }
  bool usable() const { return client_ && !broken_ && !closing_; }
  // Opens the client where there is none, or none that can go on; one call at a time does it.
  async<Result<void>> ready();
  // Whoever joins must leave; the last one closes.
  void join() { ++users_; }
  async<> leave(milliseconds limit);
  // Each exchange of the batch fails or succeeds by its own reports. A list is a record each.
  async<> send(Batch& batch, const Options& target, const Scope& scope);
  // Waits for what is under way, at most `limit`; then gives it up.
  async<> close(milliseconds limit);
  // The client can do no more (fatal error, fenced): close it and open another one.
  bool broken() const { return broken_; }
  void mark_broken() { broken_ = true; }
  rd_kafka_t* handle() const { return client_->get(); }
  const std::string& uri() const { return uri_; }  // of the endpoint that made it

 private:
  struct Flight;
  struct Part;
  struct Topic {
    rd_kafka_topic_t* handle = nullptr;
    size_t outstanding = 0;  // records without a report
    // A record has arrived. A broker that has just started may deny the topic for a moment;
    // librdkafka then drops what is queued for it, and refuses more until the next look.
    bool exists = false;
  };
  // The key and the partition of an exchange's records.
  struct Place {
    Value key;
    int32_t partition = RD_KAFKA_PARTITION_UA;
  };
  // As librdkafka takes them, with the Part in `_private`.
  using Records = std::vector<rd_kafka_message_t>;

  async<> issue(Flight& flight, const Batch& batch, const Options& target, const Scope& scope);
  Result<Place> place_of(const Exchange& exchange, const Options& target, const Scope& scope) const;
  async<> put(Records& records, const Options& target);
  async<> put(const rd_kafka_message_t& record, HeadersPtr headers, const Options& target);
  rd_kafka_resp_err_t produce(Topic& to, const rd_kafka_message_t& record, HeadersPtr& headers);
  bool refuse_when_closed(Part& part, const Options& target) const;
  bool took(Topic& to, const rd_kafka_message_t& record, rd_kafka_resp_err_t answer);
  Topic& topic(std::string_view name);
  Topic& topic_of(const rd_kafka_message_t& record);
  void forget_topics();
  async<> pump();
  void handle_event(rd_kafka_event_t* event);
  void delivered(const rd_kafka_message_t& record);
  void send_alone(const rd_kafka_message_t& record, Part& part);
  Error refusal(rd_kafka_resp_err_t code, const Options* target, const Topic& to) const;
  void on_trouble(rd_kafka_event_t* event);
  void finish(Part& part, Topic& topic);

  Shard s_;
  std::string uri_;
  ClientSettings settings_;
  Settings extra_;
  std::unique_ptr<Client> client_;
  std::map<std::string, Topic, std::less<>> topics_;
  // Puts each record into a request of its own, for those that were refused together with others:
  // one of them may be to blame. Made when it is needed.
  std::unique_ptr<Sender> alone_;
  std::list<const Flight*> line_;  // calls that issue, in order; the first one has its turn
  // The topic of the last report, which is mostly that of the next one.
  const rd_kafka_topic_t* last_handle_ = nullptr;
  Topic* last_topic_ = nullptr;
  WaitList turn_;     // the first of the line has gone
  WaitList space_;    // reports came: there may be room
  WaitList changed_;  // the client was made or has gone
  bool reopening_ = false;
  size_t users_ = 0;
  std::vector<std::unique_ptr<Alarm>> alarms_;  // to be used again
  size_t outstanding_ = 0;                      // records without a report
  bool worked_ = false;                         // a broker has acknowledged something
  bool broken_ = false;
  bool closing_ = false;
  std::unique_ptr<Error> trouble_;  // the last one, to explain time-outs
  WaitList idle_;                   // nothing is outstanding
  TaskGroup tasks_;                 // last: its coroutine uses the members above
};

// The senders of an engine by their settings; those that nobody has are forgotten.
class Senders {
 public:
  explicit Senders(const Shard& services) : s_(services) {}
  std::shared_ptr<Sender> get(const Options& target, ClientSettings settings);
  bool knows(const Options& target) const {
    return by_settings_.contains(target.producer_settings);
  }

 private:
  Shard s_;
  std::map<Settings, std::weak_ptr<Sender>> by_settings_;
};

}  // namespace drom::kafka
