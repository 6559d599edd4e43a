// An event for one endpoint in its two stored forms: a row of the durable queue while it waits, and
// a row of the log after each attempt. Event loop thread only.
#pragma once

#include "connectors/webhook/customers/service.hpp"

namespace drom::webhooks {

// The message of the event's rows in the queue. It carries the trace and the expiry of `origin` on.
Result<Value> queued_form(const Service& service, const Event& event, const Exchange& origin);
durable::QueueWriter::Row queue_row(Service& service, const Event& event, const Value& message,
                                    int64_t endpoint, const std::string& endpoint_id);
Event queued_event(const Exchange& delivery);
WallTime queued_at(const Exchange& delivery);
// Until its event expires; not positive once it has.
milliseconds time_left(const Exchange& delivery, WallTime now);
// Stores the rows in the unit of `caller`, with the statements that `trip` has.
async<Result<void>> enqueue(Service& service, Exchange& caller,
                            std::vector<durable::QueueWriter::Row> rows, durable::Trip trip);

// The values of the column `outcome`. A `failed` one becomes `resent` when it is queued again.
inline constexpr const char* kDelivered = "delivered";
inline constexpr const char* kRetrying = "retrying";
inline constexpr const char* kFailed = "failed";
inline constexpr const char* kTestFailed = "test_failed";

durable::ListSql log_statement(const Tables& tables);
// `number` counts the attempts of the delivery from 1.
List log_record(const EndpointRow& endpoint, const Event& event, const Attempt& attempt,
                int64_t number, const char* outcome);

struct LoggedAttempt {
  // Followed by a WHERE clause.
  static std::string select(bool with_body);
  explicit LoggedAttempt(const List& columns);

  int64_t seq, endpoint;
  std::string endpoint_id;
  Event event;
  int64_t number;
  std::string outcome;
  WallTime at;
  int64_t status, duration;
  std::string error, answer, url;
};

}  // namespace drom::webhooks
