#include "connectors/webhook/customers/delivery.hpp"

#include "base/utf8.hpp"
#include "durable/letter_label.hpp"
#include "durable/stored_message.hpp"
#include "durable/work_support.hpp"
#include "generated/header_names.hpp"
#include "spi/attachments/expiry.hpp"
#include "spi/trace_context.hpp"

namespace drom::webhooks {
namespace {

constexpr std::string_view kQueuedAt = "queuedAt", kExpiresAt = "expiresAt";  // stored properties

}  // namespace

Result<Value> queued_form(const Service& service, const Event& event, const Exchange& origin) {
  const WallTime now = service.now();
  Exchange out(Message{event.content.body, {}});
  out.key = event.key;
  Headers& headers = out.message.headers;
  headers.append(std::string(kStoredEventId), event.id);
  headers.append("eventType", event.type);
  headers.append("customer", event.customer);
  headers.append("Content-Type", event.content.type);
  for (const std::string_view name : {kTraceparent, kTracestate})
    if (const Value* const value = origin.message.headers.find(name)) headers.set(name, *value);
  out.properties.set(kQueuedAt, now);
  if (const auto expiry = attached<EventExpiry>(origin))
    out.properties.set(kExpiresAt,
                       WallTime(now + std::chrono::ceil<milliseconds>(
                                          expiry->at - service.shard().clock.steady())));
  if (TracePtr trace = trace_of(origin)) set_trace(out, std::move(trace));
  Result<std::string> bytes = durable::store_message(out);
  if (!bytes) return bytes.error();
  return durable::blob(std::move(*bytes));
}

durable::QueueWriter::Row queue_row(Service& service, const Event& event, const Value& message,
                                    int64_t endpoint, const std::string& endpoint_id) {
  return {.id = service.new_row_id(),
          .key = event.key,
          .bytes = std::ssize(message.raw()),
          .message = message,
          .line = endpoint,
          .label =
              durable::LetterLabel{event.key, event.id, event.customer + "/" + endpoint_id}.text()};
}

Event queued_event(const Exchange& delivery) {
  const auto header = [&](std::string_view name) {
    return std::string(delivery.message.headers.text(name));
  };
  return {header(kStoredEventId),
          header("eventType"),
          delivery.key,
          header("customer"),
          {delivery.message.body, header("Content-Type")}};
}

WallTime queued_at(const Exchange& delivery) {
  const Value* const time = delivery.properties.find(kQueuedAt);
  return time && time->as_time() ? *time->as_time() : WallTime();
}

milliseconds time_left(const Exchange& delivery, WallTime now) {
  const Value* const time = delivery.properties.find(kExpiresAt);
  if (!time || !time->as_time()) return milliseconds::max();
  return std::chrono::ceil<milliseconds>(*time->as_time() - now);
}

async<Result<void>> enqueue(Service& service, Exchange& caller,
                            std::vector<durable::QueueWriter::Row> rows, durable::Trip trip) {
  if (rows.empty()) co_return Result<void>();
  service.queue().insert(std::move(rows), trip);
  const Result<std::vector<sql::Rows>> done =
      co_await sql::execute_all(caller, service.tables().database(), std::move(trip.commands));
  if (!done) co_return done.error();
  service.queue().announce(caller.unit);
  co_return Result<void>();
}

durable::ListSql log_statement(const Tables& tables) {
  return {
      tables.text("INSERT INTO {attempts} (endpoint, customer, endpoint_id, event_id, event_type, "
                  "event_key, attempt, outcome, sent_at, status, duration, error, answer, "
                  "body, content_type, url) VALUES "),
      "(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", ""};
}

List log_record(const EndpointRow& endpoint, const Event& event, const Attempt& attempt,
                int64_t number, const char* outcome) {
  // A row that the table refuses would hold up the outcomes of all endpoints.
  const auto id = [](const std::string& text, size_t bytes_max) {
    return std::string(utf8_prefix(sql::storable_error(text), bytes_max));
  };
  const Value& body = event.content.body;
  return {endpoint.number,
          id(event.customer, kIdBytesMax),
          id(endpoint.id, kIdBytesMax),
          id(event.id, http::kWebhookIdMax),
          id(event.type, kIdBytesMax),
          durable::blob(event.key.substr(0, durable::kKeyBytesMax)),
          number,
          outcome,
          stored_time(attempt.at),
          attempt.status,
          int64_t{attempt.took.count()},
          sql::storable_error(attempt.error ? attempt.error->what : ""),
          sql::storable_error(attempt.answer),
          durable::blob(std::string(body.raw())),
          sql::storable_error(event.content.type),
          sql::storable_error(endpoint.url)};
}

std::string LoggedAttempt::select(bool with_body) {
  return std::string(
             "SELECT seq, endpoint, endpoint_id, event_id, event_type, event_key, customer, attempt, "
             "outcome, sent_at, status, duration, error, answer, content_type, url") +
         (with_body ? ", body" : "") + " FROM {attempts} ";
}

LoggedAttempt::LoggedAttempt(const List& columns)
    : seq(sql::integer(columns[0])),
      endpoint(sql::integer(columns[1])),
      endpoint_id(columns[2].raw()),
      event{std::string(columns[3].raw()),
            std::string(columns[4].raw()),
            std::string(columns[5].raw()),
            std::string(columns[6].raw()),
            {columns.size() > 16 ? columns[16] : Value(), std::string(columns[14].raw())}},
      number(sql::integer(columns[7])),
      outcome(columns[8].raw()),
      at(durable::moment_of(columns[9])),
      status(sql::integer(columns[10])),
      duration(sql::integer(columns[11])),
      error(columns[12].raw()),
      answer(columns[13].raw()),
      url(columns[15].raw()) {}

}  // namespace drom::webhooks
