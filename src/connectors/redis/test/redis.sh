# A Redis server for with_servers.sh. It writes each change to its log before it replies, and is
# started again when a test kills it.
#   DROM_TEST_REDIS      host:port
#   DROM_TEST_REDIS_PID  the file with its process id
# DROM_PREFIX_REDIS names a conda prefix with Redis or Valkey to use instead of Debian's package.

server_packages() {
  echo redis-server openssl
}

server_start() {
  local dir=$1 port name=${DROM_PREFIX_REDIS:+$DROM_PREFIX_REDIS/bin/}redis
  if [[ -x ${DROM_PREFIX_REDIS:-/nonexistent}/bin/valkey-server ]]; then name=$DROM_PREFIX_REDIS/bin/valkey; fi
  command -v "$name-server" >/dev/null || return 1
  port=$(free_port)
  # The pause lets a test see that the server is away.
  keep_running "$dir" "$(id -un)" sh -c 'sleep 0.3; exec "$@"' - "$name-server" --bind 127.0.0.1 --port "$port" \
    --dir "$dir" --save '' --appendonly yes --appendfsync no --auto-aof-rewrite-percentage 0 >"$dir/log" 2>&1 &
  wait_until 60 "$name-cli" -e -p "$port" ping || return 1
  export DROM_TEST_REDIS=127.0.0.1:$port DROM_TEST_REDIS_PID=$dir/pid
}

server_stop() {
  touch "$1/stopped"
  [[ ! -e $1/pid ]] || kill -KILL "$(cat "$1/pid")" 2>/dev/null
}
