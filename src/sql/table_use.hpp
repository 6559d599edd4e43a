// What a step does with tables, as far as the words of its statement tell. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace drom::sql {

class Database;
struct Syntax;

struct TableUse {
  static TableUse of(std::string_view statement, const Syntax& syntax);
  // True if it can matter which of the two runs first.
  bool meets(const TableUse& other) const;
  // True if it names what `other` changes, as far as both tell their columns.
  bool sees(const TableUse& other) const;
  // An empty `column` stands for any.
  bool can_change(std::string_view table, std::string_view column) const;

  std::set<std::string> names = {};  // all its words, in lower case and without a schema
  std::string written = {};          // the table that it changes
  std::set<std::pair<std::string, std::string>> sets =
      {};  // table and column; no column: whole rows
  // The words among which are all columns that it gives a value. Empty: it can change any.
  std::set<std::string> assigned = {};
  // The fields that it binds as single values, in lower case. An empty name stands for the body.
  std::set<std::string> bound = {};
  bool by_key = false;        // an UPDATE or DELETE that compares parameters only by = or IN
  bool opaque = false;        // it can depend on any statement, as a procedure or lastval() does
  bool has_odd_name = false;  // which the catalog can spell in another way than `names`
  bool is_own = false;        // a table of the engine, which no trigger or key connects with others
  bool has_result = false;    // which can still fail its message
  bool leaves_state = false;  // such as a setting, which the rest of its transaction sees
  bool ends_deferral = false;   // it makes all constraints immediate
  bool can_commit = false;      // the transaction around it
  Database* changes = nullptr;  // set by a step that can write to the user's tables
};

// A Producer whose exchanges share a round trip if they share a transaction. It reports a failure
// with fail_shared_call(), and writes nothing for the exchanges behind one that has failed.
// Unless it has a result, it leaves its commands to QueuedWrites where these are attached.
// An Endpoint has it for the statements with which its source marks a message; only `sets` counts then.
class UsesTables {
 public:
  virtual ~UsesTables() = default;
  virtual TableUse table_use() const = 0;
};

}  // namespace drom::sql
