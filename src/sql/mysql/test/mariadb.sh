# MariaDB 10.11 for tests: a fresh data folder with fsync on, reachable by a unix socket and
# 127.0.0.1, with TLS by a certificate of its own for "localhost". Exports DROM_TEST_MARIADB (a url,
# user root without password), DROM_TEST_MARIADB_SOCKET (a path) and DROM_TEST_MARIADB_CA (a file).
# With DROM_PREFIX_MARIADB it is the MySQL that is installed there. The contract is in with_servers.sh.

server_packages() {
  echo mariadb-server openssl
}

server_start() {
  local dir=$1 port server=(/usr/sbin/mariadbd --no-defaults)
  local install=(mariadb-install-db --no-defaults --auth-root-authentication-method=normal --skip-test-db)
  if [[ -n ${DROM_PREFIX_MARIADB:-} ]]; then
    # Character set and collation are those of Oracle's builds.
    server=("$DROM_PREFIX_MARIADB/bin/mysqld" --no-defaults --character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci --mysqlx=OFF)
    install=("${server[@]}" --initialize-insecure)
  fi
  [[ -x ${server[0]} ]] || { echo "mariadb: ${server[0]} is not installed" >&2; return 1; }
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -keyout "$dir/key.pem" -out "$dir/cert.pem" 2>"$dir/log" || return 1
  # The server refuses to run as root.
  if [[ $EUID -eq 0 ]]; then chown -R mysql: "$dir"; fi
  # A server that starts deletes the temporary tables in its tmpdir, also those of other servers.
  run_as mysql "${install[@]}" --datadir="$dir/data" --tmpdir="$dir" >>"$dir/log" 2>&1 || return 1
  port=$(free_port) || return 1
  (as_child mysql setpriv --pdeathsig TERM -- "${server[@]}" --datadir="$dir/data" --bind-address=127.0.0.1 \
    --tmpdir="$dir" --port="$port" --socket="$dir/socket" --pid-file="$dir/server.pid" --max-connections=400 \
    --skip-name-resolve --max-allowed-packet=64M --innodb-flush-log-at-trx-commit=1 --log-bin="$dir/data/binlog" \
    --binlog-format=ROW --server-id=1 --ssl-cert="$dir/cert.pem" --ssl-key="$dir/key.pem" \
    >>"$dir/log" 2>&1) &
  echo $! >"$dir/pid"  # TERM is its orderly end; it takes no INT
  wait_until 120 mariadb-admin --no-defaults -S "$dir/socket" -uroot ping || return 1
  # One zone with summer time; a server knows none by itself. MySQL has no root for TCP, and takes only the INSERTs.
  {
    echo "CREATE USER IF NOT EXISTS root@'127.0.0.1'; GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;"
    mariadb-tzinfo-to-sql /usr/share/zoneinfo/Europe/Berlin Europe/Berlin | sed -n '/^INSERT INTO time_zone /,/^UNLOCK/p'
  } 2>>"$dir/log" | mariadb --no-defaults -S "$dir/socket" -uroot mysql || return 1
  export DROM_TEST_MARIADB="mysql://root@127.0.0.1:$port/"
  export DROM_TEST_MARIADB_SOCKET="$dir/socket"
  export DROM_TEST_MARIADB_CA="$dir/cert.pem"
}

server_stop() {
  local pid
  pid=$(cat "$1/pid" 2>/dev/null) || return 0
  kill -TERM "$pid" 2>/dev/null || return 0
  if ! wait_until 15 eval "! kill -0 $pid"; then kill -KILL "$pid"; fi
  wait "$pid" 2>/dev/null
}
