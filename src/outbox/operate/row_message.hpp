// The message of an outbox row for an operator, and the columns after an edit. `columns` are those
// of view_sql(). Members of the column `headers` that the engine keeps for itself are neither
// shown nor changed. Pure.
#pragma once

#include "spi/stored_work.hpp"

namespace drom::outbox {

// Empty if the column holds no JSON object.
Object stored_headers(const Object& columns);
void hide_members(Object& headers);

work::StoredMessage shown_message(const Object& columns);
// What shown_message() cannot express, as names and texts.
Object message_notes(const Object& columns);
// For the record of an edit. It also keeps a column `headers` that cannot be read.
work::StoredMessage original_message(const Object& columns);

// nullopt: the column stays as it is.
struct EditedColumns {
  std::optional<std::string> payload;
  std::optional<std::string> headers;
};
// Errors: data.
Result<EditedColumns> edited_columns(const Object& columns, const work::StoredMessage& replacement);

}  // namespace drom::outbox
