#!/usr/bin/env bash
# counts.sh PROGRAM [REGEX [BASELINE]]: runs counts.py with the Python packages and the servers that it needs. BASELINE is a
# program, by default the last release of the compatibility suite.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
baseline=${3:-}
if [[ -z $baseline ]]; then
  last=$(printf '%s\n' "$here"/../../../shared/compat/program/drom-*.xz | sort -V | tail -1)
  [[ -f $last ]] || { echo "counts: skipped, because there is no release in ../shared/compat/program"; exit 0; }
  [[ $(uname -m) == x86_64 ]] || { echo "counts: skipped, because the releases there are for x86-64"; exit 0; }
  baseline=$("$here/release.sh" "$(basename "${last##*/drom-}" .xz)")
fi
python=$("$here/../../tests/support/python_env.sh" "$here/requirements.txt")
# The two programs run side by side. Valgrind starts one with symbols later, which has raised its count for Kafka by up to a fifth.
program=$(mktemp)
trap 'rm -f "$program"' EXIT
strip -o "$program" "$1"
chmod +x "$program"
export DROM_DEFAULTS=0.5 DROM_STRICT=0.5  # as the manual of 0.5.0 assumes; no later program reads them
DROM_PROGRAM=$program DROM_SERVERS=${DROM_SERVERS-postgres kafka} \
  "$here/../../tests/support/with_servers.sh" "$python" -Bu "$here/counts.py" "${2:-}" "$(readlink -f "$baseline")"
