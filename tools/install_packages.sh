#!/usr/bin/env bash
# install_packages.sh PACKAGE...: installs Debian packages, as root, and neither starts nor enables their services:
# the tests start private servers.
set -euo pipefail
ours=()
trap 'rm -f "${ours[@]}"' EXIT
trap 'exit 130' INT TERM HUP

# hold FILE MODE TEXT: FILE exists while this script runs. One that the machine has already stays as it is.
hold() {
  [[ ! -e $1 ]] || return 0
  ours+=("$1")
  install -D -m "$2" <(printf '%b' "$3") "$1"
}

export DEBIAN_FRONTEND=noninteractive
apt=(apt-get -y -q -o DPkg::Lock::Timeout=600 -o Dpkg::Use-Pty=0)
"${apt[@]}" update
hold /usr/sbin/policy-rc.d 755 '#!/bin/sh\nexit 101\n'            # invoke-rc.d and deb-systemd-invoke ask it
hold /run/systemd/system-preset/00-drom.preset 644 'disable *\n'  # deb-systemd-helper asks it, for new units only
# --no-remove: another Boost or compiler of yours is a reason to stop and ask, not to delete it.
"${apt[@]}" install --no-install-recommends --no-remove "$@"
