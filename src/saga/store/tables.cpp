#include "saga/store/tables.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom::saga {

std::vector<durable::Table> tables() {
  return {
      {.name = "drom_saga",
       .columns = {"id varchar(36) NOT NULL", "service varchar(64) NOT NULL",
                   "name {name} NOT NULL", "correlation {name} NOT NULL", "bucket integer NOT NULL",
                   "definition varchar(20) NOT NULL", "status varchar(20) NOT NULL", "step {long}",
                   "steps bigint NOT NULL", "signals bigint NOT NULL", "version bigint NOT NULL",
                   "stamp bigint NOT NULL", "runner varchar(36)", "wake_at bigint",
                   "deadline_at bigint", "options {blob}", "last_error {long}",
                   "created_at bigint NOT NULL", "ended_at bigint"},
       .primary_key = "id",
       .indexes = {{.suffix = "key", .columns = "name, correlation, service", .unique = true},
                   {.suffix = "due", .columns = "wake_at", .where = "wake_at IS NOT NULL"},
                   {.suffix = "ended", .columns = "ended_at"},
                   {.suffix = "parked", .columns = "status, ended_at", .where = kIsParked}}},
      // Rows with a negative seq are the actions of operators.
      {.name = "drom_saga_step",
       .columns = {"saga_id varchar(36) NOT NULL", "seq bigint NOT NULL", "step {long} NOT NULL",
                   "state varchar(20) NOT NULL", "attempts bigint NOT NULL DEFAULT 0",
                   "doubt bigint NOT NULL DEFAULT 0", "targets {long}", "input {blob}",
                   "error {long}", "changed_at bigint NOT NULL"},
       .primary_key = "saga_id, seq"},
      {.name = "drom_saga_event",
       .columns = {"service varchar(64) NOT NULL", "name {name} NOT NULL",
                   "correlation {name} NOT NULL", "event varchar(64) NOT NULL",
                   "message_id {name} NOT NULL", "body {blob}", "created_at bigint NOT NULL"},
       .primary_key = "name, correlation, service, event, message_id"},
      {.name = "drom_saga_definition",
       .columns = {"hash varchar(20) NOT NULL", "steps {long} NOT NULL"},
       .primary_key = "hash"}};
}

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= kNameMax &&
         std::ranges::all_of(text, [](char c) { return is_letter_or_digit(c, "._-"); });
}

Result<void> check_key(const std::string& text, const std::string& what) {
  std::string finding;
  if (text.empty()) finding = "is empty";
  if (text.size() > kCorrelationMax) finding = "has " + std::to_string(text.size()) + " bytes";
  if (find_invalid_utf8(text) != std::string::npos || text.contains('\0')) finding = "is not text";
  if (finding.empty()) return {};
  return Error(ErrorKind::data, "the " + what + " " + finding,
               "its expression must give 1 to 200 bytes of UTF-8 without NUL");
}

}  // namespace drom::saga
