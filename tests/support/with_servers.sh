#!/usr/bin/env bash
# with_servers.sh COMMAND [ARGS]: runs a command while the real servers of the plugins and drivers run,
# each in a private folder on a private port, and stops them whatever happens. They start and stop at the
# same time, each in a shell of its own.
#
# Each src/*/*/test/NAME.sh defines
#   server_packages        prints the Debian packages that it needs
#   server_start DIR       starts it below DIR, waits until it answers, exports DROM_TEST_NAME (and PATH);
#                          long-lived programs are started by `as_child USER PROGRAM ARGS... &`
#   server_stop DIR        stops it; must be harmless when it was never started
#   server_on_request=1    optional: it starts only where DROM_SERVERS names it
# DROM_SERVERS="a b" starts only those; DROM_SERVERS="" none. What does not start is named in
# DROM_SERVERS_FAILED, and its variables are not set: tests that need it are skipped. When nothing of
# what DROM_SERVERS asks for has started, the command is not run, and the exit code is 77, which ctest
# takes for a skip. Under DROM_CI it is a failure when anything that DROM_SERVERS asks for is missing.
set -uo pipefail
src=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../src

# as_child USER PROGRAM ARGS...: becomes the program, as USER when we are root, and dies with us even
# when we are killed. SIGINT is a fast stop for all servers that we run.
as_child() {
  local user=$1 switch=()
  shift
  trap - INT QUIT  # bash ignores them in background jobs
  [[ $EUID -ne 0 ]] || switch=(--reuid "$user" --regid "$user" --init-groups)
  exec setpriv --pdeathsig INT "${switch[@]}" -- "$@"
}

# run_as USER PROGRAM ARGS...: the same for a program that ends by itself.
run_as() {
  (as_child "$@")
}

# keep_running DIR USER PROGRAM ARGS...: as_child, and again whenever it dies, so that tests may kill it;
# until DIR/stopped is there, or with_servers.sh is gone. Its process id is in DIR/pid.
keep_running() {
  local dir=$1 guard
  shift
  tail --pid=$$ -f /dev/null &
  guard=$!
  while [[ ! -e $dir/stopped ]] && kill -0 $$ 2>/dev/null; do
    (as_child "$@") &
    echo $! >"$dir/pid"
    wait -n
    kill -0 $$ 2>/dev/null || kill -KILL "$(cat "$dir/pid")"
  done
  kill "$guard" 2>/dev/null
}

# free_port: the next port of the range that this server owns (tests/system/ports.py), in ascending order.
free_port() {
  local port
  read -r -t 60 -u "$own_ports" port && echo "$port"
}

# wait_until SECONDS COMMAND...: true as soon as the command is.
wait_until() {
  local deadline=$((SECONDS + $1)) slower=$((SECONDS + 2))
  shift
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || return 1
    if ((SECONDS < slower)); then sleep 0.05; else sleep 0.25; fi
  done
}

# with_servers.sh --keep FOLDER NAME: starts one server, writes its variables to FOLDER/NAME.env, and stops it
# on TERM. This process is the parent with which the server dies.
if [[ ${1:-} == --keep ]]; then
  folder=$2 kept=$2/$3
  # shellcheck source=/dev/null
  . "$src"/*/*/test/"$3.sh"
  trap 'trap "" INT TERM HUP; server_stop "$kept"; exit' INT TERM HUP
  mkdir "$kept"
  exec {own_ports}< <(exec /usr/bin/python3 -IS "$src/../tests/system/ports.py")
  before=$(export -p)
  server_start "$kept" || touch "$kept.failed"
  export -p | grep -E '^declare -x (DROM_TEST_\w+|PATH)=' | grep -vxFf <(echo "$before") >"$kept.new"
  mv "$kept.new" "$kept.env"
  tail --pid=$$ -f /dev/null >/dev/null 2>&1 &  # unlike a trap's kill, this also works when TERM comes at once
  wait $!
  exit
fi

folder=$(mktemp -d "${TMPDIR:-/tmp}/drom-servers.XXXXXX")
chmod 755 "$folder"  # a server runs as its own user and must get through
declare -A keepers=()

stop_all() {
  trap '' INT TERM HUP
  if ((${#keepers[@]} > 0)); then
    kill -TERM "${keepers[@]}" 2>/dev/null
    wait "${keepers[@]}"
  fi
  rm -rf "$folder"
}
trap stop_all EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
trap 'exit 129' HUP

names=${DROM_SERVERS-$(grep -L '^server_on_request=1' "$src"/*/*/test/*.sh | xargs -rd '\n' basename -s .sh)}
DROM_SERVERS_FAILED=
running=0
for name in $names; do
  # Else a test that kills its server would kill that of a with_servers.sh around this one.
  # shellcheck disable=SC2046
  unset $(compgen -v "DROM_TEST_${name^^}")
done
for name in $names; do
  (trap - INT QUIT && exec setpriv --pdeathsig TERM -- "$BASH" "$0" --keep "$folder" "$name") &
  keepers[$name]=$!
done
for name in $names; do
  wait_until 900 eval '[[ -e $folder/$name.env ]] || ! kill -0 "${keepers[$name]}"'
  # shellcheck source=/dev/null
  if . "$folder/$name.env" && [[ ! -e $folder/$name.failed ]]; then
    running=$((running + 1))
  else
    echo "with_servers: $name did not start" >&2
    tail -n 20 "$folder/$name/log" >&2 2>/dev/null
    DROM_SERVERS_FAILED+="$name "
  fi
done
export DROM_SERVERS_FAILED
if [[ -n ${DROM_SERVERS:-} && -n $DROM_SERVERS_FAILED ]]; then
  [[ -z ${DROM_CI:-} ]] || exit 1
  ((running > 0)) || exit 77
fi

# In the background, so that a signal reaches our traps while the command runs.
(trap - INT QUIT && exec setpriv --pdeathsig TERM -- "$@") &
child=$!
trap 'kill -INT $child 2>/dev/null; wait $child; exit 130' INT
trap 'kill -TERM $child 2>/dev/null; wait $child; exit 143' TERM HUP
wait $child
