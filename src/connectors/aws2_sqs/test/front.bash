# Shared by the scripts of the emulators.
sqs_tests=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

# front_start DIR VARIABLE PORT: keeps front.py running before the emulator at PORT. Exports VARIABLE as
# its host:port, VARIABLE_PID, and VARIABLE_EMULATOR, which is PORT.
front_start() {
  local port
  port=$(free_port) || return 1
  keep_running "$1" "$(id -un)" env "PYTHONPATH=$src/../tests/system" \
    /usr/bin/python3 -B "$sqs_tests/front.py" "$port" "$1" "$3" >>"$1/log" 2>&1 &
  wait_until 60 bash -c ": </dev/tcp/127.0.0.1/$port" || return 1
  export "$2=127.0.0.1:$port" "$2_PID=$1/pid" "$2_EMULATOR=$3"
}

server_stop() {
  local file
  touch "$1/stopped"
  for file in "$1/pid" "$1/emulator/pid"; do
    [[ ! -s $file ]] || kill -KILL "$(cat "$file")" 2>/dev/null
  done
  return 0
}
