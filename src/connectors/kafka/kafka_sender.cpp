#include "connectors/kafka/kafka_sender.hpp"

#include "connectors/kafka/kafka_error.hpp"
#include "connectors/kafka/kafka_flight.hpp"
#include "connectors/kafka/kafka_message.hpp"
#include "connectors/kafka/kafka_serde.hpp"
#include "rt/lane.hpp"
#include "spi/call_id.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/kept_form.hpp"

namespace drom::kafka {
namespace {

constexpr milliseconds kRoomWait{1000};
constexpr milliseconds kEndWait{10'000};
// Limits cached topics, because messages can choose them. Topics in use are always kept.
constexpr size_t kTopicsKept = 1000;
constexpr int kAll = RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT;

// Settings for resending records singly. The queue must never fill, because no caller can wait.
Settings one_by_one() {
  return {{"batch.num.messages", "1"},
          {"queue.buffering.max.messages", "10000000"},
          {"queue.buffering.max.kbytes", "2147483647"}};
}

}  // namespace

Sender::Sender(const Shard& services, std::string uri, ClientSettings settings, Settings extra)
    : s_(services),
      uri_(std::move(uri)),
      settings_(std::move(settings)),
      extra_(std::move(extra)),
      turns_(std::make_shared<Gate>(s_.clock)),
      tasks_(s_.io, s_.clock, s_.log) {}

Sender::~Sender() {
  for (const auto& [name, topic] : topics_) rd_kafka_topic_destroy(topic.handle);
}

Result<void> Sender::open() {
  if (client_) return {};
  Result<std::unique_ptr<Client>> made = Client::make(
      RD_KAFKA_PRODUCER, uri_, settings_, extra_, RD_KAFKA_EVENT_DR | RD_KAFKA_EVENT_ERROR, s_.io);
  if (!made) return made.error();
  client_ = std::move(*made);
  broken_ = closing_ = worked_ = false;
  creations_ = 0;
  trouble_.reset();
  tasks_.spawn(uri_, pump());
  return {};
}

async<Result<void>> Sender::ready() {
  while (reopening_ || (client_ && closing_)) co_await changed_.wait(s_.clock, milliseconds::max());
  if (usable()) co_return Result<void>();
  struct Done {  // also when the call is cancelled
    Sender& sender;
    ~Done() {
      sender.reopening_ = false;
      sender.changed_.ring_all();
    }
  };
  const Done done{*this};
  reopening_ = true;
  if (client_) co_await close(milliseconds(0));
  co_return open();
}

async<> Sender::leave(milliseconds limit) {
  if (--users_ == 0) co_await close(limit);
}

// Records without headers are submitted as a batch, which is cheaper than one by one.
async<> Sender::issue(Flight& flight, const Batch& batch, const Options& target,
                      const Scope& scope) {
  std::vector<Place> places;  // the records point into them
  places.reserve(batch.size());
  std::forward_list<Message> serialized;
  Texts texts;
  Records records;
  records.reserve(batch.size());
  for (size_t i = 0; i < batch.size(); ++i) {
    Part& part = flight.parts[i];
    Result<Place> place = place_of(batch[i], target, scope);
    const Message* message = &batch[i].message;
    if (place && target.serde) {
      message = &serialized.emplace_front(*message);
      Result<void> written = co_await target.serde->convert(serialized.front(), place->key);
      if (!written) place = std::move(written.error());
    }
    if (!place) {
      part.error = std::make_unique<Error>(std::move(place.error()));
      continue;
    }
    auto& [chosen, key, partition, time_ms] = places.emplace_back(std::move(*place));
    part.topic = std::move(chosen);
    part.time_ms = time_ms;
    if (target.creation && may_be_missing(part.topic_or(target)))
      co_await create_topic(part.topic_or(target), *target.creation);
    const Value& body = message->body;
    const List* const list = body.as_list();
    if (list && records.empty()) records.reserve(list->size());
    const List* const keys = key.as_list();
    HeadersPtr headers = to_headers(*message);
    auto members = grouped_bodies(batch[i]);
    if (members && members->form != GroupedMessages::Form::records) members = nullptr;
    if (!headers && (time_ms != 0 || members))
      headers.reset(rd_kafka_headers_new(0));                        // a batch has no times
    if (headers && !records.empty()) co_await put(records, target);  // preserves the order
    const size_t count = list ? list->size() : 1;
    for (size_t at = 0; at < count && !part.error; ++at) {
      const std::string_view record_key = label_form(keys ? (*keys)[at] : key, texts);
      std::string_view value = sent_form(list ? (*list)[at] : body, texts);
      if (!value.data() && target.empty_for_null) value = "";  // null is a tombstone
      rd_kafka_message_t record = {};
      record.partition = partition;
      record.payload = const_cast<char*>(value.data());
      record.len = value.size();
      record.key = const_cast<char*>(record_key.data());
      record.key_len = record_key.size();
      record._private = &part;
      if (!headers) {
        records.push_back(record);
        continue;
      }
      HeadersPtr own;
      if (!members) {
        own =
            at + 1 == count ? std::move(headers) : HeadersPtr(rd_kafka_headers_copy(headers.get()));
      } else {
        const Message item = members->item(message->headers, at).message;
        own = to_headers(item);
        if (target.keeps_envelope && !target.timestamp)
          part.time_ms = received_time_ms(item.headers);
        if (!own) own.reset(rd_kafka_headers_new(0));
      }
      if (const std::string id = item_event_id(*message, at); !id.empty()) {
        const std::string name(kEventId);
        rd_kafka_header_remove(own.get(), name.c_str());
        rd_kafka_header_add(own.get(), name.c_str(), -1, id.data(), std::ssize(id));
      }
      while (!try_put(record, own, target)) co_await space_.wait(s_.clock, kRoomWait);
    }
  }
  co_await put(records, target);
}

// Leaves `records` empty.
async<> Sender::put(Records& records, const Options& target) {
  for (size_t next = 0; next < records.size();) {
    Part& first = *static_cast<Part*>(records[next]._private);
    if (refuse_when_closed(first, target)) {
      ++next;
      continue;
    }
    // One call for each run of records to one partition: librdkafka 2.0 leaks the queue space of a
    // record whose per-record partition it refuses.
    const int32_t partition = records[next].partition;
    size_t end = next;
    while (end < records.size() && records[end].partition == partition &&
           static_cast<Part*>(records[end]._private)->topic == first.topic)
      ++end;
    Topic& to = topic(first.topic_or(target));
    rd_kafka_produce_batch(to.handle, partition, RD_KAFKA_MSG_F_COPY, &records[next],
                           static_cast<int>(end - next));
    bool room = true;
    while (room && next < end) {
      room = records[next].err != RD_KAFKA_RESP_ERR__QUEUE_FULL;
      if (!took(to, records[next], records[next].err)) break;
      ++next;
    }
    if (!room && outstanding_ > 0) co_await space_.wait(s_.clock, kRoomWait);
  }
  records.clear();
}

// False if the queue is full.
bool Sender::try_put(const rd_kafka_message_t& record, HeadersPtr& headers, const Options& target) {
  Part& part = *static_cast<Part*>(record._private);
  if (refuse_when_closed(part, target)) return true;
  Topic& to = topic(part.topic_or(target));
  rd_kafka_resp_err_t answer = produce(to, record, headers);
  // Tracing must not make a record too large.
  for (const char* const name : {"tracestate", "traceparent"})
    if (answer == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE &&
        !rd_kafka_header_remove(headers.get(), name))
      answer = produce(to, record, headers);
  return took(to, record, answer);
}

// librdkafka owns the headers once it accepts the record.
rd_kafka_resp_err_t Sender::produce(Topic& to, const rd_kafka_message_t& record,
                                    HeadersPtr& headers) {
  rd_kafka_vu_t fields[8] = {};
  fields[0].vtype = RD_KAFKA_VTYPE_RKT;
  fields[0].u.rkt = to.handle;
  fields[1].vtype = RD_KAFKA_VTYPE_PARTITION;
  fields[1].u.i32 = record.partition;
  fields[2].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
  fields[2].u.i = RD_KAFKA_MSG_F_COPY;
  fields[3].vtype = RD_KAFKA_VTYPE_OPAQUE;
  fields[3].u.ptr = record._private;
  fields[4].vtype = RD_KAFKA_VTYPE_VALUE;
  fields[4].u.mem = {record.payload, record.len};
  fields[5].vtype = RD_KAFKA_VTYPE_HEADERS;
  fields[5].u.headers = headers.get();
  fields[6].vtype = RD_KAFKA_VTYPE_TIMESTAMP;
  fields[6].u.i64 = static_cast<Part*>(record._private)->time_ms;
  fields[7].vtype = RD_KAFKA_VTYPE_KEY;
  fields[7].u.mem = {record.key, record.key_len};
  rd_kafka_error_t* const error = rd_kafka_produceva(client_->get(), fields, record.key ? 8 : 7);
  const rd_kafka_resp_err_t answer = rd_kafka_error_code(error);
  if (error) rd_kafka_error_destroy(error);
  if (!answer) (void)headers.release();
  return answer;
}

bool Sender::refuse_when_closed(Part& part, const Options& target) const {
  if (usable()) return false;
  if (!part.error)
    part.error =
        std::make_unique<Error>(ErrorKind::not_connected, target.uri + ": the client has ended");
  return true;
}

// Handles librdkafka's result for a record. False if the queue is full.
bool Sender::took(Topic& to, const rd_kafka_message_t& record, rd_kafka_resp_err_t answer) {
  Part& part = *static_cast<Part*>(record._private);
  if (!answer) {
    ++to.outstanding;
    ++part.outstanding;
    ++part.flight->outstanding;
    ++outstanding_;
    return true;
  }
  const Options* const target = part.flight->target;
  const bool full = answer == RD_KAFKA_RESP_ERR__QUEUE_FULL;
  if (full && outstanding_ > 0) return false;
  if (answer == RD_KAFKA_RESP_ERR__FATAL) broken_ = true;
  if (part.error) return true;
  part.error = std::make_unique<Error>(
      full ? Error(ErrorKind::data, target->uri + ": the record is larger than the buffer",
                   "raise bufferMemorySize, or send less")
           : refusal(answer, target, to));
  return true;
}

Error Sender::refusal(rd_kafka_resp_err_t code, const Options* target, const Topic& to) const {
  Error out = kafka_error(std::string("kafka:") + rd_kafka_topic_name(to.handle), code);
  if (code == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION && target && target->fixed_partition) {
    out.kind = ErrorKind::denied;  // the endpoint chose the partition, not the record
    out.hint = "the topic has fewer partitions than partitionNumber says";
  }
  const bool unknown = code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
                       code == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC ||
                       code == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION;
  if (unknown && to.exists) out.kind = ErrorKind::transient;
  return out;
}

Sender::Topic& Sender::topic(std::string_view name) {
  const auto known = topics_.find(name);
  if (known != topics_.end()) return known->second;
  if (topics_.size() >= kTopicsKept) forget_topics();
  client_->watch_cluster(settings_, name, s_.log);
  Topic& made = topics_[std::string(name)];
  made.handle = rd_kafka_topic_new(client_->get(), std::string(name).c_str(), nullptr);
  return made;
}

Sender::Topic& Sender::topic_of(const rd_kafka_message_t& record) {
  if (record.rkt != last_handle_) {
    last_handle_ = record.rkt;
    last_topic_ = &topic(rd_kafka_topic_name(record.rkt));
  }
  return *last_topic_;
}

void Sender::forget_topics() {
  last_handle_ = nullptr;
  std::erase_if(topics_, [](const auto& entry) {
    if (entry.second.outstanding > 0) return false;
    rd_kafka_topic_destroy(entry.second.handle);
    return true;
  });
}

async<> Sender::pump() {
  while (true) {
    while (const EventPtr event = client_->next()) handle_event(event.get());
    if (outstanding_ == 0) idle_.ring_all();
    if (closing_ && outstanding_ == 0) break;
    co_await client_->wait(milliseconds::max());
  }
}

void Sender::handle_event(rd_kafka_event_t* event) {
  switch (rd_kafka_event_type(event)) {
    case RD_KAFKA_EVENT_DR: {
      while (const rd_kafka_message_t* record = rd_kafka_event_message_next(event))
        delivered(*record);
      space_.ring_all();
      break;
    }
    case RD_KAFKA_EVENT_ERROR: on_trouble(event); break;
    case RD_KAFKA_EVENT_CREATETOPICS_RESULT: on_created(event); break;
    default: break;
  }
}

void Sender::delivered(const rd_kafka_message_t& record) {
  Part& part = *static_cast<Part*>(record._private);
  Topic& to = topic_of(record);
  if (record.err && extra_.empty() && is_refused_together(record.err)) {
    send_alone(record, part);
  } else if (record.err) {
    Error error = refusal(record.err, part.flight->target, to);
    if (record.err == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP && part.time_ms != 0) {
      error.kind = ErrorKind::data;
      error.hint =
          "the time that the route has set is outside message.timestamp.before.max.ms or "
          "message.timestamp.after.max.ms of the topic";
    }
    const bool unexplained = record.err == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT ||
                             record.err == RD_KAFKA_RESP_ERR__PURGE_QUEUE ||
                             record.err == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
    if (unexplained && trouble_) {
      error.what += "; before that: " + trouble_->what;
      error.hint = trouble_->hint;
      // No broker was available, so the record is not at fault.
      if (trouble_->refused() || trouble_->kind == ErrorKind::not_connected) {
        error.kind = trouble_->kind;
        error.blame = trouble_->blame;
      }
    }
    if (!part.error) part.error = std::make_unique<Error>(std::move(error));
  } else {
    if (!worked_) client_->connected();
    worked_ = to.exists = true;
    trouble_.reset();
    if (part.wants_metadata) {
      rd_kafka_timestamp_type_t type;
      part.partition = record.partition;
      part.offset = record.offset;
      part.timestamp = rd_kafka_message_timestamp(&record, &type);
    }
  }
  finish(part, to);
}

// A broker refuses a request as a whole, whichever of its records is to blame.
void Sender::send_alone(const rd_kafka_message_t& record, Part& part) {
  if (!part.flight->target || part.error) return;  // abandoned or already failed
  part.sent_alone = true;
  if (!alone_) alone_ = std::make_unique<Sender>(s_, uri_, settings_, one_by_one());
  const Result<void> opened = alone_->open();
  if (!opened || !alone_->usable()) {
    broken_ = true;  // both clients are recreated
    part.error = std::make_unique<Error>(ErrorKind::transient,
                                         part.flight->target->uri +
                                             ": a request was refused, and its records "
                                             "could not be sent one by one");
    return;
  }
  rd_kafka_headers_t* theirs = nullptr;
  rd_kafka_message_headers(&record, &theirs);
  HeadersPtr headers(theirs ? rd_kafka_headers_copy(theirs) : nullptr);
  Topic& to = alone_->topic(rd_kafka_topic_name(record.rkt));
  if (alone_->took(to, record, alone_->produce(to, record, headers))) return;
  part.error = std::make_unique<Error>(
      ErrorKind::transient, part.flight->target->uri + ": too many records were refused");
}

void Sender::finish(Part& part, Topic& to) {
  --to.outstanding;
  --outstanding_;
  --part.outstanding;
  Flight* const flight = part.flight;
  if (--flight->outstanding > 0) return;
  if (flight->waiting) {
    flight->waiting->ring();
  } else if (!flight->target) {
    delete flight;
  }
}

void Sender::on_trouble(rd_kafka_event_t* event) {
  const rd_kafka_resp_err_t code = rd_kafka_event_error(event);
  if (code == RD_KAFKA_RESP_ERR__FATAL) {
    char text[512] = {};
    const rd_kafka_resp_err_t cause = rd_kafka_fatal_error(client_->get(), text, sizeof text);
    s_.log.error(uri_, "the producer cannot go on and is made anew: " +
                           kafka_error(uri_, cause, text).message());
    broken_ = true;
    rd_kafka_purge(client_->get(), kAll | RD_KAFKA_PURGE_F_NON_BLOCKING);
    return;
  }
  Error error = client_->trouble(event);
  // "All brokers down" is less informative than the preceding error.
  if (trouble_ && code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) return;
  if (!trouble_) s_.log.warn(uri_, error.message());
  // A login that stays held back says nothing new, and the records can still go after its pause.
  const bool refused = error.refused() && !(trouble_ && error.reason == ErrorReason::login_paused);
  trouble_ = std::make_unique<Error>(std::move(error));
  // Waiting cannot fix a wrong password, so fail queued sends immediately.
  if (refused && !worked_)
    rd_kafka_purge(client_->get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
}

async<> Sender::close(milliseconds limit) {
  if (!client_) co_return;
  const SteadyTime deadline = s_.clock.steady() + limit;
  while (outstanding_ > 0 && s_.clock.steady() < deadline && !broken_)
    co_await idle_.wait(s_.clock, std::chrono::ceil<milliseconds>(deadline - s_.clock.steady()));
  if (std::exchange(closing_, true)) {  // another call does it
    while (client_) co_await changed_.wait(s_.clock, milliseconds::max());
    co_return;
  }
  if (outstanding_ > 0) {
    s_.log.warn(uri_, std::to_string(outstanding_) + " records were not acknowledged in time");
    // Waits for threads that may be looking up the name of a host.
    Lane lane(s_.io, "kafka-purge");
    auto purge = [handle = client_->get()] { return rd_kafka_purge(handle, kAll); };
    co_await lane.call(purge);
  }
  client_->interrupt();
  co_await tasks_.stop(kEndWait, milliseconds::max());
  if (alone_) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - s_.clock.steady());
    co_await alone_->close(std::max(milliseconds(0), left));
    alone_.reset();
  }
  last_handle_ = nullptr;
  for (const auto& [name, topic] : topics_) rd_kafka_topic_destroy(topic.handle);
  topics_.clear();
  std::unique_ptr<Client> client = std::move(client_);
  space_.ring_all();
  changed_.ring_all();
  co_await client->destroy();
}

std::shared_ptr<Sender> Senders::get(const Options& target, ClientSettings settings) {
  std::erase_if(by_settings_, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<Sender>& known = by_settings_[target.producer_settings];
  std::shared_ptr<Sender> out = known.lock();
  if (!out) {
    out = std::make_shared<Sender>(s_, target.uri, std::move(settings), Settings());
    known = out;
  }
  return out;
}

}  // namespace drom::kafka
