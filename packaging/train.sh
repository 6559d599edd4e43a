#!/usr/bin/env bash
# train.sh PROGRAM PROFILE: runs the routes of training/ with an instrumented program, and writes the profile for the compiler.
# No benchmark uses these routes. They need no server, and end when their work is done.
set -euo pipefail
routes=$(dirname "$(realpath "$0")")/training program=$(realpath "$1") profile=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
for file in "$routes"/*.yaml; do
  # A route that fails would train the error paths, so any error ends the training.
  if ! env -i HOME="$work" XDG_RUNTIME_DIR="$work" LLVM_PROFILE_FILE="$work/%p.profraw" timeout 600 "$program" run "$file" \
    --max-idle-seconds 1 -D drom.http.host=127.0.0.1 -D "drom.http.port=$port" -D "port=$port" >log 2>&1 ||
    grep -q 'Z error ' log; then
    head -n 40 log >&2
    exit 1
  fi
done
# Without --sparse, all code that has not run here would count as cold, and become slower than it is without a profile.
llvm-profdata-22 merge --sparse -o "$profile" ./*.profraw
