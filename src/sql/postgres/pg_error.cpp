#include "sql/postgres/pg_error.hpp"

#include "sql/driver_error.hpp"

namespace drom::sql {
namespace {

Meaning pg_meaning(std::string_view state) {
  const std::string_view type = state.substr(0, 2);
  if (ends_session(state)) return {ErrorKind::not_connected, "the server is stopping or starting"};
  if (state == "53300")
    return {ErrorKind::not_connected, "raise max_connections or lower poolSize"};
  if (state == "57014")
    return {ErrorKind::transient,
            "the statement was cancelled; raise statementTimeout if it may take longer"};
  if (state == "55P03") return {ErrorKind::transient, "another transaction holds the lock"};
  if (state == "25006")
    return {ErrorKind::transient,
            "this server is read-only: connect to the primary (target_session_attrs=read-write)"};
  if (state == "53100") return {ErrorKind::transient, "free disk space on the server"};
  // Deadlock, serialization failure; lack of resources; trouble of the operating system.
  if (type == "40" || type == "53" || type == "58") return {ErrorKind::transient, ""};
  if (type == "28") return {ErrorKind::denied, "check the user name, the password and pg_hba.conf"};
  if (state == "42501") return {ErrorKind::denied, "the user needs more rights: GRANT"};
  if (state == "42P01" || state == "42703" || state == "3F000")
    return {ErrorKind::denied, "the schema is not the one that the statement is for"};
  if (state == "3D000") return {ErrorKind::denied, "check the name of the database"};
  return {ErrorKind::rejected, ""};
}

}  // namespace

bool ends_session(std::string_view state) {
  return state == "57P01" || state == "57P02" || state == "57P03" || state == "57P05" ||
         (state.starts_with("08") && state != "08P01");
}

bool has_lost_names(std::string_view state, std::string_view message) {
  return (state == "26000" || state == "42P05") &&
         message.find("\"drom_") != std::string_view::npos;
}

Error pg_error(std::string_view state, std::string_view message, std::string_view hint) {
  const Meaning meaning = pg_meaning(state);
  Error error(meaning.kind, "PostgreSQL: " + std::string(message),
              std::string(meaning.hint.empty() ? hint : meaning.hint));
  error.type = std::string(state);
  // Read-only, out of resources, disk full, I/O error: the server fails every write.
  if (state == "25006" || state == "53000" || state == "53100" || state == "58030")
    error.blame = Blame::nobody;
  if (has_lost_names(state, message)) {
    error.kind = ErrorKind::transient;
    error.hint =
        "the session has forgotten its prepared statements (DISCARD ALL, or a pooler); from now on "
        "it does without them";
  }
  return error;
}

Error pg_not_connected(std::string what, std::string_view reason, const std::string& password) {
  std::string text(reason);
  std::erase(text, '\t');  // libpq indents its second line
  while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.pop_back();
  for (char& c : text)
    if (c == '\n') c = ' ';
  if (!password.empty()) {
    for (size_t at = text.find(password); at != std::string::npos; at = text.find(password, at + 3))
      text.replace(at, password.size(), "***");
  }
  if (!text.empty()) what += ": " + text;
  return Error(ErrorKind::not_connected, std::move(what));
}

}  // namespace drom::sql
