#!/usr/bin/env bash
# debian13_server.sh: prints the path of Debian 13's nats-server (2.10.27), which also runs on Debian 12. It is unpacked
# once, outside the tree, from this machine's Debian mirror. Nothing is installed.
set -euo pipefail
cache=${XDG_CACHE_HOME:-$HOME/.cache}/dromedary/nats-debian13
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
if [[ ! -x $cache/nats-server ]]; then
  work=$(mktemp -d "$cache/apt.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  mkdir -p lists/partial
  mirror=$(apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
    awk '!found && $1 ~ /^(bookworm|trixie|(old)*stable)$/ && $2 ~ /debian/ { print found = $2 }')
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
  apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists"
    -o "Dir::Cache=$work" -o Acquire::Languages=none -o Acquire::Retries=3)
  "${apt[@]}" update >&2
  "${apt[@]}" download nats-server/trixie >&2
  dpkg-deb -x nats-server_*.deb .
  mv usr/sbin/nats-server "$cache"
fi
echo "$cache/nats-server"
