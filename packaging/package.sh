#!/usr/bin/env bash
# package.sh BUILD OUTPUT: the .deb for this Debian release, from the targets drom_exe and drom_eager.
# On Debian 12 also the archive, because it needs the glibc that it was built with or a later one.
set -euo pipefail
shopt -s inherit_errexit
umask 022
here=$(dirname "$(realpath "$0")")
mkdir -p "$2"
build=$(realpath "$1") output=$(realpath "$2")
release=$(. /etc/os-release && echo "$VERSION_ID")
version=$("$build/bin/drom" --version | cut -d' ' -f2)
libraries=/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH 2>/dev/null)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# A file of each library whose code is inside the program.
built_in=(/usr/include/{boost/version.hpp,yaml-cpp/yaml.h,spdlog/spdlog.h,fmt/format.h,CLI/CLI.hpp}
  "$libraries/libstdc++.so.6")
[[ ! -e $libraries/libprotobuf.a ]] || built_in+=("$libraries/libprotobuf.a")

# owner FILE: its package. dpkg knows some files by their path before /usr was merged.
owner() {
  local path
  path=$(realpath "$1")
  { dpkg -S "$path" 2>/dev/null || dpkg -S "${path#/usr}"; } | tail -1 | cut -d: -f1
}

# stage PREFIX FILE...: program, docs and man page, and the licences of the packages of these files.
stage() {
  local doc=$1/share/doc/dromedary file package
  cmake --install "$build" --component program --strip --prefix "$work/$1" >/dev/null
  mkdir -p "$1/share/man/man1" "$doc/licences"
  "$here/man_page.sh" "$build/bin/drom" | gzip -9n >"$1/share/man/man1/drom.1.gz"
  for file in "${@:2}"; do
    package=$(owner "$file")
    cp "/usr/share/doc/$package/copyright" "$doc/licences/$package"
    dpkg-query -W -f '${Package}: Debian source package ${source:Package} ${source:Version}\n' "$package"
  done | sort -u >"$doc/licences/SOURCES"
}

make_deb() {
  local architecture depends units=deb/usr/lib/systemd/system
  architecture=$(dpkg --print-architecture)
  stage deb/usr "${built_in[@]}"
  cp deb/usr/share/doc/dromedary/{LICENSE,copyright}
  install -D -m 644 -t "$units" "$here/drom.service"
  install -D -t deb/DEBIAN "$here"/debian/*
  mkdir -p deb/etc/drom debian
  touch debian/control  # dpkg-shlibdeps insists on one
  cp "$build/bin/drom_eager" deb
  depends=$(dpkg-shlibdeps -O --warnings=0 deb/usr/bin/drom deb/drom_eager)
  rm deb/drom_eager
  cat >deb/DEBIAN/control <<END
Package: dromedary
Version: $version-1~deb$release
Architecture: $architecture
Maintainer: ${DEBFULLNAME:-Dromedary project} <${DEBEMAIL:-nobody@example.invalid}>
Installed-Size: $(du -sk deb | cut -f1)
Depends: ${depends#*=}, passwd
Recommends: ca-certificates, tzdata
Section: net
Priority: optional
Description: integration engine with transactional guarantees
 Runs routes written in Apache Camel's YAML between HTTP, databases, brokers
 and files, with a transactional outbox and inbox.
END
  (cd deb && find usr -type f -exec md5sum {} + | sort -k2 >DEBIAN/md5sums)
  rm -f "$output"/dromedary_*deb"${release}_$architecture.deb"
  dpkg-deb --root-owner-group --build deb "$output"
}

make_archive() {
  local name file needed bundled=() plugins=()
  name=dromedary-$version-linux-$(uname -m)
  # MariaDB's client loads these to log in, for example to MySQL 8.
  [[ $(ldd "$build/bin/drom_eager") != *libmariadb* ]] || plugins=("$libraries"/libmariadb3/plugin/*.so)
  needed=$(ldd "$build/bin/drom_eager" "${plugins[@]}" | awk '$2 == "=>" { print $3 }' | sort -u)
  for file in $needed; do
    [[ $(owner "$file") == libc6 ]] || bundled+=("$file")
  done
  stage "$name" "${built_in[@]}" "${bundled[@]}"
  cp -rL /usr/share/common-licenses "$name/share/doc/dromedary/licences"
  install -D -m 644 -t "$name/lib/drom" "${bundled[@]}"
  [[ ${#plugins[@]} -eq 0 ]] || install -D -m 644 -t "$name/lib/drom/mariadb-plugins" "${plugins[@]}"
  # RPATH, unlike RUNPATH, also applies to what the libraries load.
  # shellcheck disable=SC2016
  patchelf --force-rpath --set-rpath '$ORIGIN/../lib/drom' "$name/bin/drom"
  rm -f "$output"/dromedary-*-linux-"$(uname -m)".tar.gz
  tar --sort=name --owner=0 --group=0 -czf "$output/$name.tar.gz" "$name"
  echo "archive: $output/$name.tar.gz"
}

make_deb
[[ $release != 12 ]] || make_archive
