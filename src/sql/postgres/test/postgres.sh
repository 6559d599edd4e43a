# PostgreSQL 15 for tests: a fresh cluster with fsync on, reachable by a unix socket and 127.0.0.1.
# Exports DROM_TEST_POSTGRES (a libpq conninfo). Where PgBouncer is installed it stands before the
# server, in transaction mode and with few sessions: DROM_TEST_POSTGRES_POOLER. With DROM_PREFIX_POSTGRES
# it is the PostgreSQL that is installed there. Only members of the role with_password need a password.
# The contract is in with_servers.sh.

server_packages() {
  echo postgresql pgbouncer
}

start_pgbouncer() {
  local dir=$1 port
  port=$(free_port) || return 1
  echo '"postgres" ""' >"$dir/pgbouncer.users"
  cat >"$dir/pgbouncer.ini" <<CONF
[databases]
* = host=127.0.0.1 port=$2
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $port
unix_socket_dir =
auth_type = trust
auth_file = $dir/pgbouncer.users
pool_mode = transaction
default_pool_size = 3
server_round_robin = 1
CONF
  chmod a+r "$dir"/pgbouncer.*
  (as_child postgres pgbouncer -q "$dir/pgbouncer.ini" >>"$dir/pgbouncer.log" 2>&1) &
  echo $! >"$dir/pgbouncer.pid"
  wait_until 20 psql -qtA -h 127.0.0.1 -p "$port" -U postgres postgres -c 'SELECT 1' || return 1
  export DROM_TEST_POSTGRES_POOLER="host=127.0.0.1 port=$port user=postgres dbname=postgres"
}

server_start() {
  local dir=$1 bin port
  bin=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -1)
  bin=${bin%/*}
  [[ -z ${DROM_PREFIX_POSTGRES:-} ]] || bin=$DROM_PREFIX_POSTGRES/bin
  [[ -x $bin/postgres ]] || { echo "postgres: postgresql is not installed" >&2; return 1; }
  # The server refuses to run as root.
  if [[ $EUID -eq 0 ]]; then chown postgres: "$dir"; fi
  run_as postgres "$bin/initdb" -D "$dir/data" -A trust -U postgres -E UTF8 --locale=C.UTF-8 --no-sync \
    >"$dir/log" 2>&1 || return 1
  port=$(free_port) || return 1
  sed -i '1i host all +with_password 127.0.0.1/32 scram-sha-256' "$dir/data/pg_hba.conf"
  cat >>"$dir/data/postgresql.conf" <<CONF
listen_addresses = '127.0.0.1'
port = $port
unix_socket_directories = '$dir'
fsync = on
wal_level = logical
max_connections = 400
log_timezone = UTC
timezone = UTC
CONF
  (as_child postgres "$bin/postgres" -D "$dir/data" >>"$dir/log" 2>&1) &
  echo $! >"$dir/pid"
  wait_until 120 "$bin/pg_isready" -q -h 127.0.0.1 -p "$port" -U postgres || return 1
  export PATH=$bin:$PATH  # the psql of /usr/bin is a slow wrapper in Perl
  export DROM_TEST_POSTGRES="host=127.0.0.1 port=$port user=postgres dbname=postgres"
  export DROM_TEST_POSTGRES_SOCKET="host=$dir port=$port user=postgres dbname=postgres"
  if command -v pgbouncer >/dev/null; then start_pgbouncer "$dir" "$port"; fi
}

server_stop() {
  local pid
  if pid=$(cat "$1/pgbouncer.pid" 2>/dev/null); then
    kill -KILL "$pid" 2>/dev/null
    wait "$pid" 2>/dev/null
  fi
  pid=$(cat "$1/pid" 2>/dev/null) || return 0
  # INT is a fast shutdown: it does not wait for clients. QUIT is the last resort.
  kill -INT "$pid" 2>/dev/null || return 0
  if ! wait_until 10 eval "! kill -0 $pid"; then kill -QUIT "$pid"; fi
  wait "$pid" 2>/dev/null
}
