#!/usr/bin/env bash
# release.sh COMMIT: prints the optimised program of that commit. The first call builds it into a cache outside the tree.
set -euo pipefail
program=${XDG_CACHE_HOME:-$HOME/.cache}/dromedary/releases/$1/drom
if [[ ! -x $program ]]; then
  echo "bench: building release $1, once" >&2
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git -C "$(dirname "${BASH_SOURCE[0]}")/../.." archive "$1" | tar -x -C "$source"
  (cd "$source" && cmake --preset release && cmake --build build/release --target drom_exe) >"$source/log" 2>&1 ||
    { tail "$source/log" >&2; exit 1; }
  install -D "$source/build/release/bin/drom" "$program"
fi
echo "$program"
