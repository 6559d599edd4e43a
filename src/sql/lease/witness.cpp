#include "sql/lease/witness.hpp"

#include "sql/column.hpp"
#include "sql/driver.hpp"
#include "sql/lease/leases.hpp"

namespace drom::sql {

// A statement that has timed out can still run later, and must not lower the serial.
Command Witness::advance() {
  const Syntax& syntax = Syntax::of(database_->dialect());
  const std::string in_a_day = syntax.after_ms("86400000");
  if (confirmed_ > 0)
    return {syntax.fill("UPDATE drom_lease SET token = $2{bigint}, expires_at = " + in_a_day +
                        " WHERE resource = $1{text} AND bucket = -2 AND token >= $3{bigint} AND "
                        "token < $2{bigint}"),
            {name_, ++serial_, confirmed_}};
  return {
      syntax.fill(upsert_lease(
          syntax, "VALUES ($1{text}, -2, '', $2{bigint}, " + in_a_day + ")", {"expires_at"},
          "token = CASE WHEN drom_lease.token < $2{bigint} THEN $2{bigint} ELSE drom_lease.token END")),
      {name_, ++serial_}};
}

bool Witness::confirm(const Rows& advanced) {
  if (confirmed_ > 0 && advanced.affected == 0) return false;
  confirmed_ = serial_;
  return true;
}

async<Result<int64_t>> Witness::restart() {
  Command read{Syntax::of(database_->dialect())
                   .fill("SELECT token FROM drom_lease WHERE resource = $1{text} AND bucket = -2"),
               {name_}};
  const Result<Rows> kept = co_await run_lease(*database_, std::move(read));
  if (!kept) co_return kept.error();
  confirmed_ = 0;
  co_return kept->rows.empty() ? 0 : integer(kept->rows[0][0]);
}

}  // namespace drom::sql
