CREATE TABLE IF NOT EXISTS outbox_events (
  id bigserial PRIMARY KEY,
  event_id text NOT NULL DEFAULT gen_random_uuid()::text,
  key text,
  type text,
  payload jsonb,
  payload_bytes bytea,
  headers text,
  created_at timestamptz NOT NULL DEFAULT now(),
  available_at timestamptz,
  expires_at timestamptz,
  bucket integer GENERATED ALWAYS AS (
    CASE WHEN coalesce(key, '') = '' THEN (id & 63)::integer ELSE hashtext(key) & 63 END) STORED,
  status text NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'sent', 'dead', 'parked')),
  attempts integer NOT NULL DEFAULT 0,
  next_attempt_at timestamptz,
  last_error text,
  sent_at timestamptz
);
CREATE INDEX IF NOT EXISTS outbox_events_due ON outbox_events (id) WHERE status = 'due';
CREATE INDEX IF NOT EXISTS outbox_events_wait ON outbox_events (key, id) WHERE next_attempt_at IS NOT NULL;
CREATE INDEX IF NOT EXISTS outbox_events_dead ON outbox_events (status) WHERE status = 'dead';
