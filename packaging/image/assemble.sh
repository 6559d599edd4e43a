#!/usr/bin/env bash
# assemble.sh DEB OUTPUT: decides what the image contains, for the Dockerfile and for `./dev image`.
# Runs as root in a throwaway Debian 13, where it upgrades and installs packages. Writes OUTPUT/system, the image's
# root, and OUTPUT/state, the part of /var/lib that belongs to the image's user.
set -euo pipefail
shopt -s inherit_errexit
umask 022
export LC_ALL=C DEBIAN_FRONTEND=noninteractive
deb=$1 root=$2/system state=$2/state
info=$root/var/lib/dpkg/info

# What no dependency on a library leads to.
extras=(
  tini ca-certificates
  tzdata tzdata-legacy         # the second has names such as US/Eastern
  netbase                      # names of ports and protocols
  openssl-provider-legacy      # older PKCS12 files
  libsasl2-modules-gssapi-mit  # Kerberos for Kafka
  tdsodbc                      # the ODBC driver for SQL Server
)
unwanted='^/usr/share/(doc|man|info|locale|lintian|bug|gdb)/|^/usr/sbin/|^/usr/bin/tini-static$'

# Reads dependency fields and prints the libraries in them. The rest serves maintainer scripts, which never run here.
libraries() {
  tr ',' '\n' | sed -nE 's/^ *((lib|zlib)[a-z0-9.+-]+).*/\1/p'
}

# Reads names, which can be virtual, and prints the installed packages that they mean.
installed() {
  awk -F '[ ,]+' 'NR == FNR { for (i = 1; i <= NF; i++) if (i == 1 || !($i in means)) means[$i] = $1; next }
    { print ($1 in means) ? means[$1] : $1 }' <(dpkg-query -W -f '${Package} ${Provides}\n') -
}

# with_libraries PACKAGE...: these, and the libraries that they depend on at any depth.
with_libraries() {
  local all
  all=$({ printf '%s\n' "$@"; dpkg-query -W -f '${Pre-Depends},${Depends},' "$@" | libraries | installed; } | sort -u)
  # shellcheck disable=SC2086
  if [[ $all == "$(printf '%s\n' "$@")" ]]; then echo "$all"; else with_libraries $all; fi
}

# record PACKAGE: reads the paths of its files. Scanners learn from dpkg's database what an image contains.
record() {
  local path
  tee "$info/$1.list" | while IFS= read -r path; do
    [[ -L $root$path || ! -f $root$path ]] || printf '%s\0' "${path#/}"
  done | (cd "$root" && xargs -0r md5sum) >"$info/$1.md5sums"
}

# copy_package PACKAGE [PATTERN]: its files, or those that match, with its licence.
copy_package() {
  local path licence=/usr/share/doc/$1/copyright files
  files=$(dpkg -L "$1" | grep -E "${2:-^/}" | grep -vE "$unwanted" | while IFS= read -r path; do
    if [[ -L $path || -f $path ]]; then echo "$path"; fi
  done)
  [[ -z $files ]] || xargs -d '\n' cp -a --parents -t "$root" <<<"$files"
  install -D -m 644 "$licence" "$root$licence"
  printf '%s\n' ${files:+"$files"} "$licence" | record "$1"
  { dpkg -s "$1"; echo; } >>"$root/var/lib/dpkg/status"
}

copy_program() {
  dpkg-deb --extract "$deb" "$root"
  rm -r "$root"/usr/lib/systemd "$root"/usr/share/{man,bash-completion}
  (cd "$root" && find usr ! -type d -printf '/%p\n' | sort) | record dromedary
  { dpkg-deb --field "$deb" | sed '1a Status: install ok installed'; echo; } >"$root/var/lib/dpkg/status"
}

# What maintainer scripts would write.
configure() {
  cp -a --parents -t "$root" /etc/ssl/certs
  ln -s /usr/share/zoneinfo/Etc/UTC "$root/etc/localtime"
  printf '%s\n' root:x:0:0::/:/nonexistent drom:x:65532:65532::/var/lib/drom:/nonexistent >"$root/etc/passwd"
  printf '%s\n' root:x:0: drom:x:65532: >"$root/etc/group"
  printf '%s\n' 'passwd: files' 'group: files' 'hosts: files dns' >"$root/etc/nsswitch.conf"
  install -d "$root"/{dev,proc,sys,run,etc/drom}
  install -d -m 1777 "$root/tmp"
  install -d -m 770 "$state/drom"
  ldconfig -X -r "$root"
  rm -rf "$root/var/cache"
}

# A plugin that lacks a library would fail only when somebody logs in with it.
check_libraries() {
  local file missing=0
  for file in $(find "$root/usr" -type f \( -name '*.so' -o -name '*.so.*' -o -path '*/bin/*' \) ! -path '*/gconv/*' \
    -exec ldd {} + 2>/dev/null | awk '$2 == "=>" { print $3 == "not" ? $1 : $3 }' | sort -u); do
    [[ -e $root/${file#"$root"} ]] || { echo "assemble.sh: the image lacks $file" >&2; missing=1; }
  done
  return "$missing"
}

# shellcheck disable=SC2016
mapfile -t wanted < <(dpkg-deb --show --showformat '${Depends},${Recommends},${Suggests}' "$deb" | libraries)
apt-get -q update
apt-get -qy upgrade
apt-get -qy install --no-install-recommends "${wanted[@]}" "${extras[@]}"

rm -rf "$root" "$state"
mkdir -p "$info"
copy_program
copy_package base-files '^/(bin|lib|lib64|etc/(os-release|debian_version)|usr/lib/os-release|usr/share/common-licenses/.*)$'
copy_package openssl '^/(etc|usr/lib)/ssl/(openssl\.cnf|certs|cert\.pem)$'
packages=$(with_libraries "${wanted[@]}" "${extras[@]}")
for package in $packages; do
  copy_package "$package"
done
configure
check_libraries
