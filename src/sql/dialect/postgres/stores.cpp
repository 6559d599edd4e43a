#include "sql/dialect/poll_sql.hpp"
#include "sql/dialect/store_sql.hpp"

namespace drom::sql {

constexpr StoreSql kPostgresStores = {
    .create_table = "CREATE TABLE IF NOT EXISTS {0} {1}",
    .own_table = nullptr,
    .text = "text",
    .exact = "",
    .long_text = "text",
    .short_bytes = "bytea",
    .bytes = "bytea",
    .time = "timestamptz",
    .serial = "bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
    .counter = "bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
    .row_number = "bigint",
    .plain_table = "",
    .charset = "",
    .clustered = "",
    .busy_table = " WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.02)",
    .lease_table = R"(CREATE TABLE IF NOT EXISTS drom_lease (
  resource text NOT NULL,
  bucket integer NOT NULL,
  owner text NOT NULL,
  token bigint NOT NULL,
  expires_at timestamptz NOT NULL,
  PRIMARY KEY (resource, bucket)
) WITH (fillfactor = 50);
)",
    .server_number = "(extract(epoch FROM pg_postmaster_start_time()) * 1000)::bigint",
    .member = "$1::text || '@' || $2::text",
    .member_of = "{0} || '@' || {1}",
    .is_member = "substr(resource, 1, length($1::text) + 1) = $1::text || '@'",
    .past_locked = "",
    // After an outage, each owner locks its own expired rows and would wait for the other's.
    .skip_owners =
        " AND resource IN (SELECT resource FROM drom_lease WHERE bucket < 0 AND {expired} FOR "
        "UPDATE SKIP LOCKED)",
    .seed_buckets = "",
    // Skips locked rows for the same reason.
    .claim_buckets =
        R"(INSERT INTO drom_lease AS l (resource, bucket, owner, token, expires_at)
SELECT $1{text}, f.b, $2{text},
  (SELECT coalesce(max(x.token), 0) + 1 FROM drom_lease AS x WHERE x.resource = $1{text}), {expires}
FROM (SELECT b FROM generate_series(0, {last}) AS b WHERE NOT EXISTS (SELECT 1 FROM drom_lease AS o
        WHERE o.resource = $1{text} AND o.bucket = b AND )"
        "o.bucket <> ALL (ARRAY(SELECT bucket FROM drom_lease WHERE resource = $1{text} "
        "AND bucket >= 0 AND owner <> $2{text} AND ({expired} OR $5{integer} = 1) "
        R"(ORDER BY bucket LIMIT $4{bigint} FOR UPDATE SKIP LOCKED)))
      ORDER BY b LIMIT $4{bigint}) AS f
WHERE true
ON CONFLICT (resource, bucket) DO UPDATE SET owner = excluded.owner,
  token = greatest(l.token + 1, excluded.token), expires_at = excluded.expires_at
  WHERE {l_expired} OR $5{integer} = 1
RETURNING bucket, token)",
    .lock_buckets = "SELECT bucket FROM drom_lease{owned} ORDER BY bucket FOR SHARE",
    .keep_buckets = R"(WITH mine AS (
  SELECT bucket, token, expires_at BETWEEN {expires} AND {term} AS lasts FROM drom_lease{owned}),
renewed AS (UPDATE drom_lease SET expires_at = {term}{owned} AND EXISTS (SELECT 1 FROM mine WHERE NOT lasts)
  RETURNING bucket, token)
SELECT bucket, token FROM renewed
UNION ALL SELECT bucket, token FROM mine WHERE NOT EXISTS (SELECT 1 FROM mine WHERE NOT lasts))",
    // The upsert takes turns with that of an owner who returns, also if its heartbeat was deleted.
    // So either that owner finds its terms ended, or this statement finds it alive.
    .end_terms = R"(WITH ended AS (
  INSERT INTO drom_lease AS l (resource, bucket, owner, token, expires_at)
  SELECT resource || '@' || owner, -1, '', 0, now()
  FROM (SELECT resource, owner, max(expires_at) AS expires_at FROM drom_lease
        WHERE resource = $1{text} AND owner <> $2{text} AND NOT {expired} GROUP BY resource, owner) AS drom_lease
  WHERE {lease_end} <= now() ORDER BY owner
  ON CONFLICT (resource, bucket) DO UPDATE SET token = l.token WHERE {l_expired}
  RETURNING substr(resource, length($1{text}) + 2) AS owner, expires_at AS ended_at)
UPDATE drom_lease AS b SET expires_at = least(b.expires_at, e.ended_at) FROM ended AS e
WHERE b.resource = $1{text} AND b.owner = e.owner AND b.bucket = ANY (ARRAY(SELECT bucket FROM drom_lease
  WHERE resource = $1{text} AND owner IN (SELECT owner FROM ended) FOR UPDATE SKIP LOCKED)))",
    // An owner that has a witness has had a heartbeat.
    .lease_end =
        "least(drom_lease.expires_at, coalesce((SELECT h.expires_at FROM drom_lease AS h WHERE "
        "h.resource = drom_lease.resource || '@' || drom_lease.owner AND h.bucket = -1), "
        "(SELECT least(now(), w.expires_at - interval '24 hours') FROM drom_lease AS w "
        "WHERE w.resource = '#' || drom_lease.owner AND w.bucket = -2)))",
    .inbox_text = "text",
    .inbox_default = "now()",
    .inbox_counter = "",
    .inbox_duplicate = "",
    .inbox_created = "extract(epoch FROM created_at)::text",
    // These tables swing between empty and full, and the plan for the empty one would stay.
    // The timeout frees the locks of a frozen process.
    .follow_indexes =
        "SELECT 1 WHERE concat(set_config('enable_seqscan', 'off', true), "
        "set_config('enable_sort', 'off', true), set_config('enable_bitmapscan', 'off', true), "
        "set_config('jit', 'off', true), "
        "set_config('idle_in_transaction_session_timeout', '60s', true)) = ''",
    .only_lock = " WHERE false",
    .take_turn =
        "SELECT 1 FROM pg_advisory_xact_lock('drom_group'::regclass::oid::integer, "
        "hashint8($1::bigint))",
    .turn_by_number = true,
    .delete_members =
        "DELETE FROM drom_group_member WHERE group_id = ANY (ARRAY(SELECT id FROM drom_timer{0}))",
    .dead_order = "due_at, seq",
    .history_term = "(t.value >> 16)",
    .history_join = "CROSS JOIN",
    .history_keys =
        "LATERAL (SELECT * FROM drom_history_key WHERE part = p.part AND term = t.value OFFSET 0)",
    .history_row_bytes = 90,
    .acted_items = "jsonb_to_recordset($9::text::jsonb) AS j(item text, event text)",
    .claim_columns =
        "(ticket text COLLATE \"C\" PRIMARY KEY, label bytea NOT NULL, payload bytea NOT NULL)",
    .request_key = "text",
};

// now() is the start of a transaction, so one that has not written yet counts too. Each user can see
// these columns of all sessions. Autovacuum has no user.
constexpr PollSql kPostgresPolls = {
    .exact_times = "",
    .open_transactions =
        "SELECT l.virtualxid, l.pid FROM pg_locks AS l JOIN pg_stat_activity AS a USING (pid) WHERE "
        "l.locktype = 'virtualxid' AND l.mode = 'ExclusiveLock' AND l.pid <> pg_backend_pid() AND "
        "a.datname = current_database() AND a.usesysid IS NOT NULL",
};

}  // namespace drom::sql
