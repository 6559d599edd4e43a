// What a database can do and how it is written, as one constant table in the folder of each dialect.
// All exist in every build, with or without their drivers. Arguments are SQL: checked names,
// expressions or parameters such as $1, never values. Pure; any thread.
#pragma once

#include <optional>
#include <vector>

#include "drom/sql/database.hpp"
#include "sql/dialect/piece.hpp"

namespace drom::sql {

struct CatalogSql;
struct ServerChecks;
struct StoreSql;

enum class ColumnKind : uint8_t {
  unknown,  // not resolved yet, or of no further interest
  integer,  // as a time: milliseconds since 1970
  boolean,
  bytes,
  instant,     // a time with its zone
  local_time,  // a time without one: UTC is meant, unless a zone is named
  guid,        // whose text the database writes in upper case
};

// One clock reading for a whole SELECT. SQLite reads the clock again for each row that it returns,
// so two comparisons with the same stored time could disagree. The servers read it once.
// A join with the reading would make SQLite sort all rows instead of following an index.
struct OneMoment {
  Piece<0> with;  // before SELECT
  Piece<1> is_past;
};

// Each takes a checked name or offset of a time zone as its last argument.
struct ZoneSql {
  Piece<2> moment;  // of the local time {0}; null or an error in an unknown zone
  Piece<1> now;     // as a value for a column of local times
};

// An INSERT that updates the rows whose key exists. The lists have a comma and a space.
struct Upsert {
  std::string table, columns;
  std::string rows;  // VALUES or SELECT, with no key twice
  std::string key;
  std::vector<std::string> overwritten;  // get what the INSERT would have given them
  std::string changes = {};              // further assignments
};

// What a statement leaves in its session when its transaction has ended.
struct SessionState {
  enum class Kind : uint8_t {
    none,
    local,    // it ends with the transaction
    unseen,   // its words do not tell, as with a procedure
    kept,     // as long as the connection
    context,  // the driver clears it
  };
  Kind kind = Kind::none;
  const char* what = "";
};

struct Syntax {
  static const Syntax& of(Dialect dialect);

  std::string quoted(std::string_view word) const;
  // sql::fill(), with casts written as $1{text}, {integer}, {bigint} or {bytea}, limit() as
  // {LIMIT count}, any_order as {ANY ORDER}, and same() as {EXACT a = b}.
  std::string fill(std::string text, Words words = {}) const;
  // Follows ORDER BY or any_order, with a space before it. The count is not 0.
  std::string limit(std::string_view count) const { return " " + first_rows(count); }
  std::string limit(uint64_t count) const { return limit(std::to_string(count)); }
  // Whether two texts are equal, also in trailing blanks.
  std::string same(const std::string& a, const std::string& b) const;
  std::string upsert(const Upsert& upsert) const;
  // Locks the rows that `where` selects until the transaction ends. `column` can be written.
  std::string lock_rows(const std::string& table, const std::string& column,
                        const std::string& where) const;
  const ZoneSql& zone(std::string_view text) const;
  // The current time as a value for a column; true for a boolean column.
  std::string now_for(ColumnKind kind) const;
  std::string older_than_ms(const std::string& column, ColumnKind kind,
                            const std::string& parameter) const;

  Dialect dialect;
  Required<const char*> name;  // in options, and in the type of its bean
  Piece<0> telemetry_name;     // db.system.name of OpenTelemetry
  const CatalogSql& catalog;
  const StoreSql& stores;
  Required<const ServerChecks*> checks;  // null if it is embedded

  Flag embedded;       // runs in this process, on a file or in memory, and has no users
  Flag single_writer;  // a transaction that writes locks the whole database
  Flag pipelines;      // the statements of a transaction can share a round trip
  // Each statement takes a round trip, so a frozen client would keep the locks of a transaction.
  Flag one_statement_per_trip;
  Flag replicates;       // has what log mode, CDC and minStandbys of the outbox need
  Flag search_path;      // a name without a schema can mean a table in one of several
  Flag sqlstates;        // the type of an error is its SQLSTATE
  Flag dynamic_types;    // any column can hold any value, and times are texts
  Flag rowids;           // rows have a rowid, with which all indexes end
  Flag partial_indexes;  // else indexes are a part of CREATE TABLE, and hold all rows
  Flag compares_pairs;   // an index serves (a, b) > (x, y)
  Flag writable_ctes;    // WITH can insert, update and delete
  Flag arrays;           // a parameter can be an array, for = ANY
  Flag pads;             // comparisons ignore trailing blanks of texts, and zeros of bytes
  Required<size_t> rows_per_write;  // the most that one statement should change

  // How the statements of routes are read.
  Required<char> quote;     // of names; unless it is ", that one encloses a text
  Flag backslash_escapes;   // in every text
  Flag tagged_texts;        // $tag$ ... $tag$, and E'...' with backslash escapes
  Flag hash_comments;       // # begins one, and -- does only before a blank
  Flag nested_comments;     // of the form /* ... */
  Flag code_comments;       // /*! ... */ is executed
  Flag user_variables;      // @name is a variable, and $ can begin a name
  Flag declared_variables;  // but only after DECLARE, or as the name of an argument
  Flag bracket_names;       // [a name]
  Flag sign_operators;      // ? and @ are operators
  Flag drops_offsets;       // of a text, in the usual type for times
  Flag tells_types;         // of parameters, so that the driver can write a value for its column
  Flag inner_commits;       // a procedure or DDL can commit the transaction in which it runs
  Required<SessionState (*)(const std::vector<std::string_view>& tokens)> state_left;

  Piece<0> script_start;  // begins a printed script, for the defaults of the database's own client

  Piece<0> now;
  Piece<0> now_ms;            // since 1970
  Piece<0> statement_now_ms;  // advances inside a transaction, and can be compared by an index
  Piece<0> now_utc;           // as a value for a column of local times
  Piece<0> never;             // later than every other time
  Piece<1> after_ms;          // the time so many milliseconds from now; null for null
  Piece<1> from_ms;           // the time so many milliseconds after 1970
  Piece<1> is_past;
  Piece<3> is_older;  // whether {0} is more than {2} milliseconds before {1}, which is now
  Piece<1> ms_until;  // null for a time that is null or infinitely far ahead
  Piece<1> age_ms;    // null for a time that is null or infinite
  OneMoment one_moment;
  ZoneSql named_zone;
  ZoneSql zone_offset;  // like +02:00

  Piece<2> cast;  // gives the parameter {0} the PostgreSQL type {1}, if its value does not say it
  Piece<0> yes;   // as a value for a boolean column
  Piece<1> boolean;     // true or false, as such a value
  Piece<1> is_not_yes;  // of such a column
  Piece<1> is_true;     // a condition that is never null, and that no index serves
  Piece<0> uuid;        // a new one, as a text
  Piece<1> as_text;     // compares byte by byte
  Piece<1> whole;       // a text whose trailing blanks count
  Piece<2> begins;      // whether the text {0} begins with the text {1}
  Piece<2> has_bit;     // whether the number {0} has the bit {1}
  Piece<2> contains;    // whether the bytes {0} contain the bytes {1}

  Piece<2> in_ids;     // whether {0} is in the parameter {1}, an id_list()
  Piece<3> ids_table;  // the id_list() {0} as the table {1}, with the column `value` of type {2}
  Piece<1> in_texts;   // follows `whole` and IN; from a parameter with a JSON list of texts
  Piece<1> in_query;   // IN with a short SELECT, which runs first and once
  Piece<0> empty_set;  // inside of IN ()
  Piece<0> unpack;     // inside of IN (), before a parameter with a JSON list and a ")"

  Piece<1> first_rows;
  Piece<1> row_after;     // as limit(), to skip {0} rows and return one
  Piece<0> any_order;     // stands for ORDER BY where a limit needs one
  Piece<1> returning;     // ends an INSERT, UPDATE or DELETE
  Piece<0> insert_new;    // begins an INSERT that skips rows whose key exists
  Piece<0> unless_known;  // ends it
  Piece<1> on_conflict;   // between an INSERT and its assignments; takes the columns of the key
  Piece<1> inserted;      // in these assignments: the value that the INSERT had for a column
  Required<std::string (*)(const Upsert&)> own_upsert;  // null if these two serve
  Piece<5> delete_some;  // from the table {0} with the key {1}: where {2}, by {3}, at most {4}
  Piece<0> for_update;   // ends a SELECT that locks its rows
  Piece<0> latest_rows;  // ends a SELECT of locked rows, if its snapshot can be older than they are
  Piece<1> force_index;  // follows a table
  // A table whose rows are locked by primary key, and "DELETE FROM" it. A scan of a small table
  // would wait for the rows of unrelated transactions.
  Piece<1> by_key;
  Piece<1> delete_by_key;
};

extern const Syntax kSqlite, kPostgres, kMysql, kSqlserver;

std::vector<std::string> dialect_names();

// By Syntax::name, else the embedded one.
Dialect dialect_named(std::string_view name);
// By the scheme of a server's URL, also as in jdbc:mysql:// and postgresql+psycopg://.
std::optional<Dialect> dialect_of_url(std::string_view url);
// The file of jdbc:sqlite:PATH or sqlite:///PATH.
std::optional<std::string> file_of_url(std::string_view url);
// The same for --url, which can also be a connection string of libpq or ADO.NET, or a file.
Dialect dialect_of_place(std::string_view place);

// The value to bind for Syntax::in_ids: an array literal, or else JSON.
std::string id_list(Dialect dialect, const std::vector<int64_t>& ids);

struct NameRules {
  size_t part_max = std::string_view::npos;
  size_t total_max = std::string_view::npos;
  bool digit_after_dot = false;  // MySQL accepts sales.2024_inbox
};
// `name` or `schema.name` of ASCII letters, digits and underscores, and so safe in a statement.
bool is_table_name(std::string_view text, const NameRules& rules);
std::string without_schema(std::string_view table);

}  // namespace drom::sql
