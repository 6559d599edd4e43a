#!/bin/sh
# Starts the program (the argument) on a free port and an empty database, and orders as a client would. It needs curl.
set -eu
data=$(mktemp -d)
: >"$data/log"
"$1" -D drom.http.host=127.0.0.1 -D port=0 -D data="$data" 2>>"$data/log" &
program=$!
trap 'kill "$program"; wait; cat "$data/log"; rm -r "$data"' EXIT

until url=$(grep -o 'http://127.0.0.1:[0-9]*' "$data/log"); do
  kill -0 "$program"
  sleep 0.05
done

# order BODY: prints the answer and its status.
order() {
  curl -s -w ' %{http_code}' "$url/orders" -H 'Content-Type: application/json' -d "$1"
}

# expect PATTERN TEXT
expect() {
  printf '%s\n' "$2" | grep -q -- "$1" || { echo "FAILED: expected $1, got $2"; exit 1; }
}

expect '^{"id":1} 201$' "$(order '{"customer": "ada", "item": "tea"}')"
expect 'needs a customer and an item.* 400$' "$(order '{"customer": "ada"}')"

# The relay works in the background.
for _ in $(seq 600); do
  stats=$(curl -s "$url/stats")
  case $stats in *'"outbox_unsent":0'*) break ;; esac
  sleep 0.05
done
expect '"orders":1,"outbox_unsent":0,"shipments":1' "$stats"
