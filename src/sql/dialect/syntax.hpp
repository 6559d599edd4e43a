// The pieces of SQL that differ between dialects, as one constant table per dialect. All three
// exist in every build, with or without their drivers. Arguments are SQL: checked names,
// expressions or parameters such as $1, never values. Pure; any thread.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drom/sql/database.hpp"

namespace drom::sql {

enum class ColumnKind : uint8_t {
  unknown,  // not resolved yet, or of no further interest
  integer,  // as a time: milliseconds since 1970
  boolean,
  bytes,
  instant,     // a time with its zone
  local_time,  // a time without one: UTC is meant, unless a zone is named
};

using Words = std::initializer_list<std::pair<std::string_view, std::string>>;
// Replaces every {word}, in the order of `words`: a value can contain later words.
std::string fill(std::string text, Words words);

// A text that is called like a function: {0} and {1} are its arguments. It has no default, so a
// dialect that lacks a piece does not compile.
template <int Arguments>
class Piece {
 public:
  constexpr Piece(const char* text) : text_(text) {}  // NOLINT(*-explicit-*)

  template <class... Texts>
  std::string operator()(const Texts&... texts) const {
    static_assert(sizeof...(texts) == Arguments);
    const std::string given[2] = {std::string(texts)...};
    return fill(text_, {{"0", given[0]}, {"1", given[1]}});
  }

 private:
  const char* text_;
};

// One clock reading for a whole SELECT. SQLite reads the clock again for each row that it returns,
// so two comparisons with the same stored time could disagree. The servers read it once.
// A join with the reading would make SQLite sort all rows instead of following an index.
struct OneMoment {
  Piece<0> with;  // before SELECT
  Piece<1> is_past;
};

struct Syntax {
  static const Syntax& of(Dialect dialect);

  bool sqlite() const { return dialect == Dialect::sqlite; }
  bool postgres() const { return dialect == Dialect::postgres; }
  bool mysql() const { return dialect == Dialect::mysql; }

  std::string quoted(std::string_view name) const;
  // Gives a parameter a PostgreSQL type. The other databases take the type from the bound value.
  std::string cast(std::string_view parameter, std::string_view type) const;
  // sql::fill(), with casts written as $1{text}, {integer}, {bigint} or {bytea}.
  std::string fill(std::string text, Words words = {}) const;
  // A checked name or offset of a time zone, as an argument of from_zone and now_in_zone.
  std::string zone(const std::string& name) const;
  // The current time as a value for a column; true for a boolean column.
  std::string now_for(ColumnKind kind) const;
  std::string older_than_ms(const std::string& column, ColumnKind kind,
                            const std::string& parameter) const;

  Dialect dialect;
  // Each statement takes a round trip, so a frozen client would keep the locks of a transaction.
  bool one_statement_per_trip;

  Piece<0> now;
  Piece<0> now_ms;    // since 1970
  Piece<0> never;     // later than every other time
  Piece<1> after_ms;  // the time so many milliseconds from now; null for null
  Piece<1> from_ms;   // the time so many milliseconds after 1970
  Piece<1> is_past;
  Piece<1> ms_until;  // null for a time that is null or infinitely far ahead
  Piece<1> age_ms;    // null for a time that is null or infinite
  OneMoment one_moment;
  Piece<2> from_zone;  // the moment of the local time {0} in the zone {1}; null in an unknown zone
  Piece<1> now_in_zone;  // as a value for a column of local times

  Piece<0> uuid;         // a new one, as a text
  Piece<1> as_text;      // compares byte by byte
  Piece<2> in_ids;       // whether {0} is in the parameter {1}, an id_list()
  Piece<1> in_texts;     // the right side of IN, from a parameter with a JSON list of texts
  Piece<1> on_conflict;  // between an INSERT and its assignments; takes the columns of the key
  Piece<1> inserted;     // in these assignments: the value that the INSERT had for a column
};

extern const Syntax kSqlite, kPostgres, kMysql;

// The value to bind for Syntax::in_ids: an array literal for PostgreSQL, JSON for the others.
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
