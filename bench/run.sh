#!/usr/bin/env bash
# run.sh BUILD [REGEX]: runs all benchmarks, or those whose name matches. A missed promise is a failure, except under
# DROM_BENCH_TRIAL, where the sizes are too small for one.
set -uo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
build=$1 wanted=${2:-.} status=0 ran=0
export DROM_PROGRAM=$(readlink -f "$build/bin/drom")  # some benchmarks run it in another folder

for program in "$build"/bin/*_bench "$here"/*_bench.py; do
  [[ -x $program && $(basename "$program") =~ $wanted ]] || continue
  echo "== $(basename "$program")"
  server=()
  # These servers start only on request.
  [[ ! $program =~ /(nats|sftp)_[^/]*$ ]] || server=(env DROM_SERVERS="${BASH_REMATCH[1]}" "$here/../tests/support/with_servers.sh")
  began=$SECONDS
  PYTHONDONTWRITEBYTECODE=1 "${server[@]}" "$program"
  code=$?
  echo "-- exit code $code after $((SECONDS - began)) s"
  [[ $code -eq 0 || ($code -eq 3 && -v DROM_BENCH_TRIAL) ]] || status=1
  ran=$((ran + 1))
done
((ran > 0)) || { echo "bench: nothing matches '$wanted'" >&2; status=1; }
exit $status
