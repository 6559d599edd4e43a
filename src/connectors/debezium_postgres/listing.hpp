// Reads what the catalog says about all tables and the publication. It reads only the catalog's own
// tables: pg_partition_tree(), pg_publication_tables and the like lock the application's tables.
// Event loop thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/options.hpp"
#include "drom/sql/database.hpp"

namespace drom::capture {

// The members that end in _by are ids of transactions; 0: none.
struct Listed {
  struct Column {
    std::string name;
    uint32_t altered_by = 0;
    bool filled = false;  // it was added with a default, and the table was not rewritten since
    uint32_t number = 0;
    std::string
        form{};  // its type, and behind a space the oid of its default, which ALTER TYPE renews
    bool generated = false;
  };
  bool has_column(const std::string& column) const;
  std::vector<std::string> key_names() const;
  bool has_columns(const std::vector<std::string>& names) const;

  uint32_t id = 0;
  std::string schema, table;
  std::string name;  // SCHEMA.TABLE
  std::string sql_name;
  bool partitioned = false, logged = true;
  uint32_t parent = 0;             // of a partition
  std::vector<uint32_t> children;  // by partitioning or INHERITS
  uint32_t created_by = 0, attached_by = 0;
  std::string entry;  // its oid in pg_publication_rel; can be empty
  uint32_t published_by = 0;
  bool covered = false;  // the publication has all tables, or all of its schema
  std::string cover;     // changes if the table leaves that schema, or the schema the publication
  bool filtered = false;
  std::vector<uint32_t> published_columns;  // their numbers; empty: all
  bool captured = false;
  bool seems_detached = false;

  // Only of captured tables, their partitions, and those that seem detached.
  std::vector<Column> columns;
  std::map<uint32_t, uint32_t> labels;  // of the enums in its columns: a hash for each oid
  bool readable = false, hides_rows = false, has_identity = false, identity_is_full = false;
  std::string generated;  // s or v if its key or identity has a stored or a virtual column
  std::string key;        // the numbers of its columns
  bool deferrable = false;
  uint32_t file = 0;
  uint32_t rewritten_by = 0;  // or truncated
  uint32_t renamed_by = 0;    // or given to another owner
};

struct Listing {
  const Listed* find(uint32_t id) const;
  // The partitions that have the rows of `table`, or itself.
  std::vector<const Listed*> leaves(const Listed& table) const;
  std::string looks_ddl() const {
    return "ALTER TABLE " + loads_name +
           " ADD IF NOT EXISTS seen text, ADD IF NOT EXISTS doubt text;";
  }

  std::map<uint32_t, Listed> tables;
  std::vector<uint32_t> detached;  // those that seem so
  std::string version;             // changes with all that is listed
  std::string user;                // quoted
  std::string publication;         // its oid; empty if there is none
  std::string operations;          // that it publishes, of c, u, d and t
  uint32_t altered_by = 0;         // its options
  bool via_root = true;
  bool can_publish_generated = false, publishes_generated = false;
  uint32_t loads_table = 0;   // its oid
  std::string loads_name;     // for a cure, whose session does not search the store schema
  bool stores_looks = false;  // it has the columns `seen` and `doubt`
  struct Row {
    std::string name, seen;
  };
  std::map<uint32_t, Row> known;  // its rows, by the oids of their tables
};

struct Look {
  std::shared_ptr<const Listing> listing;
  std::string snapshot;   // from before the listing
  uint32_t slot_xid = 0;  // the slot has passed all transactions before it; 0: there is no slot
};

// While the catalog is unchanged, this costs one pass over it and returns `last`, which can be null.
async<Result<Look>> look_at_catalog(sql::Database& database, const Options& options,
                                    std::shared_ptr<const Listing> last);

std::string oid_array(const std::vector<uint32_t>& ids);

}  // namespace drom::capture
