#include "sql/postgres/pg_error.hpp"

#include "base/text.hpp"
#include "sql/driver_error.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// The classes of PostgreSQL's errcodes.txt that a statement or its values cause: data, constraints,
// syntax and limits; triggers, routines and PL/pgSQL; cursors, savepoints and dependent objects.
constexpr std::string_view kClassesOfBadRows =
    "20 21 22 23 42 44 54 09 27 2F 38 39 P0 0F 0L 0P 0Z 10 24 2B 2D 34 3B";

// Within these classes, the exceptions come first.
Meaning pg_table_meaning(std::string_view state, std::string_view function) {
  if (state == "2200H") return kNoNumberLeft;
  if (is_one_of(state, "42P01 42703")) return kNoTableOrColumn;
  if (is_one_of(state, "3F000 42702 42809 428C9 42P10 42P17")) return kOtherSchema;
  if (is_one_of(state, "XX001 XX002")) return kDamaged;
  if (state == "23514" && function == "ExecFindPartition") return kNoPartition;
  // A parameter that is too large fails in another function.
  if (state == "22003" && is_one_of(function, "int84 int82"))
    return {ErrorKind::rejected, "if a sequence has outgrown its column, widen the column",
            Blame::suspect};
  // The wraparound of ids; a table at its largest size, or without a replica identity.
  if (is_one_of(state, "54000 55000") &&
      is_one_of(function,
                "GetNewTransactionId GetNewMultiXactId mdextend mdzeroextend "
                "CheckCmdReplicaIdentity"))
    return {ErrorKind::denied, ""};
  // Proxies use these two for errors of their own, but name no function of the server.
  if (is_one_of(state, "0A000 XX000") && function.empty()) return kUnknownError;
  if (state == "0A000") return kBadRow;
  // The types of values take part in the choice of a function, and extensions raise XX000 for data.
  if (is_one_of(state, "42883 42704 42804 42846 55000 2F005 39P01 XX000")) return kRowOrTable;
  // These three are mistakes with a transaction.
  const bool known =
      is_one_of(state.substr(0, 2), kClassesOfBadRows) || is_one_of(state, "25001 25P01 25P02");
  return known ? kBadRow : kUnknownError;
}

// The server's functions by which PL/pgSQL and PL/Python raise an error with a state of their choice.
bool is_raised_by_application(std::string_view function) {
  return function == "exec_stmt_raise" || function == "PLy_elog_impl";
}

// An application borrows any state for its refusals. These few ask for another attempt or an operator.
bool asks_for_more_than_refusal(std::string_view state) {
  return (is_one_of(state.substr(0, 2), "08 28 40 53 58") && state != "08P01") ||
         is_one_of(state,
                   "57P01 57P02 57P03 57P05 57014 55P03 25006 42501 3D000 42P01 42703 3F000");
}

Meaning pg_meaning(std::string_view state, std::string_view function) {
  if (is_raised_by_application(function) && !asks_for_more_than_refusal(state)) return kBadRow;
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
  // Conflicts, resources, operators, the system, old snapshots, configuration files, foreign tables.
  if (is_one_of(type, "40 53 57 58 72 F0 HV") || state == "55006")
    return {ErrorKind::transient, ""};
  if (type == "28") return {ErrorKind::denied, "check the user name, the password and pg_hba.conf"};
  if (state == "42501")
    return {ErrorKind::denied, "the user needs more rights: GRANT", Blame::unclear,
            ErrorReason::no_right};
  if (state == "3D000") return {ErrorKind::denied, "check the name of the database"};
  return pg_table_meaning(state, function);
}

}  // namespace

bool ends_session(std::string_view state) {
  return is_one_of(state, "57P01 57P02 57P03 57P04 57P05 25P03 25P04") ||
         (state.starts_with("08") && state != "08P01");
}

bool has_lost_names(std::string_view state, std::string_view message) {
  return (state == "26000" || state == "42P05") &&
         message.find("\"drom_") != std::string_view::npos;
}

Error pg_error(std::string_view state, std::string_view message, std::string_view hint,
               std::string_view function) {
  Error error = pg_meaning(state, function).error("PostgreSQL: " + std::string(message));
  if (error.hint.empty()) error.hint = hint;
  error.type = std::string(state);
  // Read-only, out of resources, disk full, I/O error: the server fails every write.
  if (state == "25006" || state == "53000" || state == "53100" || state == "58030")
    error.blame = Blame::nobody;
  if (has_lost_names(state, message)) {
    error = Error(ErrorKind::transient, std::move(error.what),
                  "the session has forgotten its prepared statements (DISCARD ALL, or a pooler); "
                  "from now on it does without them");
    error.type = std::string(state);
  }
  return error;
}

Error pg_not_connected(std::string what, std::string_view reason, const std::string& password) {
  std::string text(reason);
  std::erase(text, '\t');  // libpq indents its second line
  while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.pop_back();
  text = replace_all(replace_all(text, "\n", " "), password, "***");
  if (!text.empty()) what += ": " + text;
  return Error(ErrorKind::not_connected, std::move(what));
}

// Only that form has the SQLSTATE, as in "FATAL:  53300: text". The rest of it is left out.
Error pg_login_error(std::string what, std::string_view reason, const std::string& password) {
  constexpr size_t kState = 5;
  std::string text;
  // PgBouncer and Supavisor
  bool full = reason.find("no more connections allowed") != kNone ||
              ascii_lower(reason).find("max client") != kNone;
  // PgBouncer has one state for all its errors.
  bool refuses_settings = reason.find("unsupported startup parameter") != kNone ||
                          reason.find("command-line options") != kNone;
  for (std::string line : fields_of<std::string>(reason, '\n')) {
    if (line.starts_with("LOCATION:")) continue;
    if (const size_t at = line.find(":  ");
        at != kNone && line.find(": ", at + 3) == at + 3 + kState) {
      full = full || line.substr(at + 3, kState) == kTooManySessions;
      refuses_settings = refuses_settings || line.substr(at + 3, kState) == kNotSupported;
      line.erase(at + 3, kState + 2);
    }
    text += line + '\n';
  }
  Error error = pg_not_connected(std::move(what), text, password);
  if (refuses_settings) error.type = kNotSupported;
  if (full) error.type = kTooManySessions;
  return error;
}

}  // namespace drom::sql
