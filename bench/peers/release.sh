#!/usr/bin/env bash
# release.sh VERSION: prints the optimised program of that release. The first call unpacks it from the compatibility suite, or
# else builds it, into a cache outside the tree. VERSION can also be a commit.
set -euo pipefail
program=${XDG_CACHE_HOME:-$HOME/.cache}/dromedary/releases/$1/drom
declare -A commits=([0.5.0]=3d17b4d6)
packed=$(dirname "${BASH_SOURCE[0]}")/../../../shared/compat/program/drom-$1.xz
if [[ ! -x $program && -f $packed ]]; then
  xz -dc "$packed" | install -D /dev/stdin "$program.new"
  # It may need the libraries of another Debian release.
  if "$program.new" --version >/dev/null; then mv "$program.new" "$program"; fi
fi
if [[ ! -x $program ]]; then
  echo "bench: building release $1, once" >&2
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git -C "$(dirname "${BASH_SOURCE[0]}")/../.." archive "${commits[$1]:-$1}" | tar -x -C "$source"
  (cd "$source" && cmake --preset release && cmake --build build/release --target drom_exe) >"$source/log" 2>&1 ||
    { tail "$source/log" >&2; exit 1; }
  install -D "$source/build/release/bin/drom" "$program"
fi
echo "$program"
