// The tables of one bean drom.webhooks. That of the endpoints is a public contract
// (docs/guide/customer-webhooks.md). Times are milliseconds since 1970. Event loop thread only.
#pragma once

#include "durable/batch_sql.hpp"

namespace drom::webhooks {

inline constexpr size_t kIdBytesMax = 200;  // of customers, endpoints and event types

class Tables {
 public:
  Tables(sql::Database& database, std::string name);

  // `name` becomes a part of the names of tables.
  static Result<void> check_name(const std::string& name);
  // With those of the durable queue.
  static std::vector<sql::Table> all(const std::string& name);
  // The same as release 0.3.0 has made them, without the columns and the table that prepare() adds.
  static std::vector<sql::Table> first_form(const std::string& name);
  static std::string init_command(const std::string& name) {
    return "drom webhooks init --name " + name;
  }

  sql::Database& database() const { return database_; }
  const sql::Syntax& syntax() const { return syntax_; }
  const std::string& name() const { return name_; }
  std::string queue() const;
  std::string table(const char* kind) const { return "drom_" + name_ + "_" + kind; }
  // durable::statement(), with the words {endpoints}, {attempts}, {links} and {home}.
  std::string text(std::string pattern) const;

  // Checks the tables, and with `create` adds what is missing. An error names the statements to run.
  async<Result<void>> prepare(bool create) const;

  // These join the unit of work of `caller`, if it has one.
  durable::Trip trip(const Exchange& caller) const;
  async<Result<std::vector<List>>> read(Exchange& caller, durable::Trip trip) const;
  async<Result<std::vector<List>>> read(Exchange& caller, std::string pattern, List params) const;
  // Without a unit of work it is repeated after a deadlock, as with the deliveries of an endpoint.
  async<Result<std::vector<sql::Rows>>> write(Exchange& caller,
                                              std::vector<sql::Command> commands) const;
  // Adds what `select` finds of `keys` to `rows`. Returns why more endpoints can exist, if they can.
  async<Result<std::optional<Error>>> read_endpoints(Exchange& caller,
                                                     const durable::ListSql& select, List keys,
                                                     std::vector<List>& rows) const;
  // Call it before the absence of endpoints counts. Returns why they can exist all the same, if they
  // can. It adds what `select` finds of `missing` to `rows`, as a policy can have just gone.
  async<Result<std::optional<Error>>> doubt_absence(Exchange& caller,
                                                    const durable::ListSql& select, List missing,
                                                    std::vector<List>& rows) const;

 private:
  sql::Database& database_;
  const sql::Syntax& syntax_;
  std::string name_;
};

inline int64_t stored_time(WallTime time) { return time.time_since_epoch() / milliseconds(1); }
// Whether it can name a customer, an endpoint or an event type.
bool is_id(std::string_view text);

}  // namespace drom::webhooks
