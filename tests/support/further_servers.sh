#!/usr/bin/env bash
# further_servers.sh BUILD JOBS [NAME...]: runs suites on the servers of tests/servers.tsv, or on the named ones.
# Each is installed once by micromamba, outside the tree. The server scripts find it in DROM_PREFIX_SERVER.
set -uo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." || exit
build=$1 jobs=$2
shift 2
export DROM_CHAOS_TIMES=${DROM_CHAOS_TIMES:-5}  # fault campaigns are longer here than in `./dev test`
cache=${XDG_CACHE_HOME:-$HOME/.cache}/dromedary/servers
[[ $EUID -ne 0 ]] || cache=/var/cache/dromedary/servers  # servers run as their own users, who cannot enter /root
mapfile -t known < <(grep -v '^#' tests/servers.tsv | cut -f1)
for name; do
  [[ " ${known[*]} " == *" $name "* ]] || { echo "no server '$name'; expected one of: ${known[*]}" >&2; exit 2; }
done
[[ $# -gt 0 ]] || set -- "${known[@]}"

# install PREFIX PACKAGE
install() {
  [[ ! -e $1/ready ]] || return 0
  command -v micromamba >/dev/null ||
    { echo "installing $2 needs micromamba on the PATH: https://mamba.readthedocs.io" >&2; return 1; }
  mkdir -p "$cache" && micromamba create -q -y -p "$1" --override-channels -c conda-forge "$2" >&2 && touch "$1/ready"
}

# Cases for other servers are skipped. A whole test that is skipped has tested nothing, which is a failure.
run_on() {
  local name server package tests log=$build/servers.$1.log
  IFS=$'\t' read -r name server package tests < <(awk -F'\t' -v name="$1" '$1 == name' tests/servers.tsv)
  local version='' prefix=
  if [[ $package != - ]]; then
    install "$cache/$name" "$package" || { echo "$name: cannot install $package"; return 1; }
    prefix=$cache/$name
    version=" $(basename "$cache/$name/conda-meta/${package%=*}"-[0-9]*.json | grep -oP -- '-\K[0-9][^-]*(?=-)')"
  fi
  env -u DROM_CI "DROM_PREFIX_${server^^}=$prefix" DROM_SERVERS="$server" \
    tests/support/with_servers.sh tools/run_tests.py "$build" --jobs "$jobs" --tests "^($tests)$" >"$log" 2>&1
  local status=$?
  grep '^failed: ' "$log"
  ! grep -E '^skipped: ([^:]+|server .*)$' "$log" || status=1
  echo "$name$version: $(tail -n 1 "$log") ($log)"
  return "$status"
}

failed=()
for name; do
  run_on "$name" || failed+=("$name")
done
((${#failed[@]} == 0)) || { echo "failed on: ${failed[*]}"; exit 1; }
