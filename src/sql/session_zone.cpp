#include "sql/session_zone.hpp"

#include <algorithm>

namespace drom::sql {
namespace {

// Finds the days on which the offset changes, then the quarter of an hour. The LIMIT lowers the row
// estimate of PostgreSQL, which would otherwise compile the statement first (JIT).
constexpr const char* kPostgresZone = R"(WITH d AS MATERIALIZED (
  SELECT t FROM generate_series(0, 2145830400, 86400) AS t
  WHERE to_timestamp(t + 86400)::timestamp - to_timestamp(t)::timestamp <> interval '86400 seconds'
  LIMIT 500),
q AS (SELECT t + n * 900 AS t FROM d, generate_series(1, 96) AS n)
SELECT t, extract(epoch FROM to_timestamp(t)::timestamp)::bigint - t FROM (
  SELECT 0 AS t UNION ALL SELECT t FROM q
  WHERE to_timestamp(t)::timestamp - to_timestamp(t - 900)::timestamp <> interval '900 seconds') AS c
ORDER BY t)";

constexpr const char* kMysqlZone =
    R"(WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 999),
d (t) AS (SELECT (a.i * 1000 + b.i) * 86400 FROM n AS a CROSS JOIN n AS b
  WHERE a.i < 25 AND a.i * 1000 + b.i < 24835
    AND timestampdiff(SECOND, from_unixtime((a.i * 1000 + b.i) * 86400),
                      from_unixtime((a.i * 1000 + b.i + 1) * 86400)) <> 86400),
c (t) AS (SELECT 0 UNION ALL SELECT d.t + n.i * 900 FROM d CROSS JOIN n WHERE n.i BETWEEN 1 AND 96
  AND timestampdiff(SECOND, from_unixtime(d.t + n.i * 900 - 900),
                    from_unixtime(d.t + n.i * 900)) <> 900)
SELECT t, timestampdiff(SECOND, '1970-01-01', from_unixtime(t)) - t FROM c ORDER BY t)";

}  // namespace

std::string zone_rules(Dialect dialect) {
  return dialect == Dialect::mysql ? kMysqlZone : kPostgresZone;
}

SessionZone::SessionZone(const Rows& rules) {
  for (const List& row : rules.rows)
    changes_.push_back({WallTime(std::chrono::seconds(row.at(0).to_int().value_or(0))),
                        std::chrono::seconds(row.at(1).to_int().value_or(0))});
}

WallTime SessionZone::to_local(WallTime moment) const {
  if (changes_.empty()) return moment;
  const auto next = std::ranges::upper_bound(changes_, moment, {}, &Change::at);
  return moment + (next == changes_.begin() ? next : next - 1)->offset;
}

WallTime SessionZone::to_moment(WallTime local) const {
  if (changes_.empty()) return local;
  for (size_t i = changes_.size() - 1; i > 0; --i)
    if (local - changes_[i].offset >= changes_[i].at) return local - changes_[i].offset;
  return local - changes_.front().offset;
}

}  // namespace drom::sql
