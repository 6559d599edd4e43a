CREATE TABLE orders (id integer PRIMARY KEY, quantity integer NOT NULL);
CREATE TABLE shipments (id serial PRIMARY KEY, order_id integer NOT NULL);
CREATE TABLE inbox (
  consumer text NOT NULL,
  message_id text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (consumer, message_id)
);
