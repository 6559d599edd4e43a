# Runs a mock peer for with_servers.sh, and again when a test kills it.

# mock_start DIR VARIABLE SCRIPT: exports VARIABLE as host:port, and VARIABLE_PID.
mock_start() {
  local port
  port=$(free_port)
  keep_running "$1" "$(id -un)" env "PYTHONPATH=$(dirname "${BASH_SOURCE[0]}")/.." /usr/bin/python3 -B "$3" "$port" "$1" >"$1/log" 2>&1 &
  wait_until 60 bash -c ": </dev/tcp/127.0.0.1/$port" || return 1
  export "$2=127.0.0.1:$port" "$2_PID=$1/pid"
}

server_stop() {
  touch "$1/stopped"
  [[ ! -s $1/pid ]] || kill -KILL "$(cat "$1/pid")" 2>/dev/null
  grep -A 12 -m 3 '^Traceback' "$1/log" >&2
}
