#!/bin/sh
# link_in_start_order.sh TRACER PROGRAM LINK-COMMAND...: links PROGRAM, traces one start of it, and links it again with
# the functions of that start side by side. Linux maps a program in pieces of 64 kB or more, so scattered ones would
# double its idle memory. Where the start cannot be traced, the first link stays.
set -eu
tracer=$1 program=$2
shift 2
order=$program.order
rm -f "$order"
"$@"

work=$(mktemp -d "$program.XXXXXX")
trap 'rm -rf "$work"' EXIT
echo '- from: {uri: "timer:tick?period=1h&delay=0", steps: [{log: tick}]}' >"$work/route.yaml"
: >"$work/log"
ln -s "$tracer" "$work/tracer.so"  # LD_PRELOAD cannot name a path with a space
# The settings of the user stay out. The limit also ends the program if this script is killed. Without --foreground, timeout
# would send the stop twice, which cuts it short at a random point and so gives each build another order.
(cd "$work" && exec timeout --foreground -s KILL 60 env -i HOME="$work" XDG_RUNTIME_DIR="$work" \
  LD_LIBRARY_PATH="${LD_LIBRARY_PATH:-}" LD_PRELOAD=./tracer.so DROM_TRACE=trace "$program" run route.yaml) </dev/null >"$work/log" 2>&1 &
traced=$!
has_started() { grep -q '] tick$' "$work/log"; }
while kill -0 "$traced" 2>/dev/null && ! has_started; do sleep 0.1; done
kill "$traced" 2>/dev/null || true
wait "$traced" 2>/dev/null || true

if has_started && [ -s "$work/trace" ]; then
  LC_ALL=C sort -u "$work/trace" >"$order"
  "$@" -Wl,--no-warn-symbol-ordering -Xlinker --symbol-ordering-file="$order"
else
  reason=$(tail -n 1 "$work/log")
  echo "$program: warning: its start could not be traced${reason:+ ($reason)}, so it takes more memory when idle" >&2
fi
