// Outbox tables over the columns of SqlServerRecorder. Between them, the foreign ones have every
// kind of id and time, and every way to mark a row.
#pragma once

#include "outbox/table/shape.hpp"

namespace drom::testing {

inline std::vector<outbox::TableShape> table_shapes() {
  using outbox::TableShape;
  TableShape flagged = outbox::own_shape("events");
  flagged.format = outbox::TableFormat::debezium;
  flagged.event_id = {.name = "id"};
  flagged.key = {.name = "key"};
  flagged.type = {.name = "type"};
  flagged.payload = {.name = "payload"};
  flagged.sent = {.name = "done"};
  flagged.extras = {{.name = "type"}};
  TableShape guids = flagged;
  guids.format = outbox::TableFormat::mapped;
  guids.event_id = {.name = "guid"};
  guids.headers = {.name = "headers"};
  guids.created = guids.available = {.name = "local_at"};
  guids.sent = {.name = "sent_at"};
  guids.time_zone = "W. Europe Standard Time";
  TableShape texts = guids;
  texts.event_id = {.name = "event_id"};
  texts.created = {.name = "created_at"};
  texts.status = {.name = "status"};
  texts.due_values = {"new", "again"};
  texts.sent_value = "done";
  texts.time_zone = "+02:00";
  TableShape numbers = outbox::own_shape("sales.events");
  numbers.format = outbox::TableFormat::mapped;
  numbers.sequence = {.name = "id"};
  numbers.payload = {.name = "payload_bytes"};
  numbers.created = {.name = "local_at"};
  numbers.available = numbers.sent = {.name = "epoch"};
  numbers.status = {.name = "attempts"};
  numbers.sent_value = "2";
  TableShape bare = outbox::own_shape("bare");
  bare.format = outbox::TableFormat::mapped;
  bare.event_id = {.name = "binary_id"};
  bare.payload = {.name = "payload"};
  return {outbox::own_shape("outbox_orders"), flagged, guids, texts, numbers, bare};
}

}  // namespace drom::testing
