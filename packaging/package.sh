#!/usr/bin/env bash
# package.sh BUILD OUTPUT: the two .deb files for this Debian release, from the targets drom_exe, drom_eager and drom_builders.
# On Debian 12 also the archive, because it needs the glibc that it was built with or a later one. The wheel and the npm
# packages are made from the archive.
set -euo pipefail
shopt -s inherit_errexit
umask 022
here=$(dirname "$(realpath "$0")")
mkdir -p "$2"
build=$(realpath "$1") output=$(realpath "$2")
release=$(. /etc/os-release && echo "$VERSION_ID")
version=$("$build/bin/drom" --version | cut -d' ' -f2)
eval "$(dpkg-architecture 2>/dev/null)"  # DEB_HOST_*: what the program is for, which in a cross build is not this machine
libraries=/usr/lib/$DEB_HOST_MULTIARCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# A file of each library whose code is inside the program.
built_in=(/usr/include/{boost/version.hpp,yaml-cpp/yaml.h,CLI/CLI.hpp})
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
  chmod -R go=u-w "$1"  # the examples come with the modes of the checkout
  mkdir -p "$1/share/man/man1" "$doc/licences"
  "$here/man_page.sh" "$build/bin/drom" | gzip -9n >"$1/share/man/man1/drom.1.gz"
  for file in "${@:2}"; do
    package=$(owner "$file")
    cp "/usr/share/doc/$package/copyright" "$doc/licences/$package"
    dpkg-query -W -f '${Package}: Debian source package ${source:Package} ${source:Version}\n' "$package"
  done | sort -u >"$doc/licences/SOURCES"
  # The program contains the C++ library of GCC 16. Debian's has the same licence, the GPL with the runtime library exception.
  cp "/usr/share/doc/libstdc++6/copyright" "$doc/licences/gcc"
  echo "gcc: libstdc++ and libgcc of GCC $(g++ -dumpfullversion), from https://gcc.gnu.org" >>"$doc/licences/SOURCES"
}

# seal FOLDER PACKAGE: makes the .deb of the folder. Standard input has the fields that differ between the packages.
seal() {
  mkdir -p "$1/DEBIAN"
  cat - /dev/fd/3 3<&0 >"$1/DEBIAN/control" <<END
Package: $2
Version: $version-1~deb$release
Architecture: $DEB_HOST_ARCH
Maintainer: ${DEBFULLNAME:-Dromedary project} <${DEBEMAIL:-nobody@example.invalid}>
Installed-Size: $(du -sk "$1" | cut -f1)
Priority: optional
END
  (cd "$1" && find usr -type f -exec md5sum {} + | sort -k2 >DEBIAN/md5sums)
  rm -f "$output/$2"_*deb"${release}_$DEB_HOST_ARCH.deb"
  dpkg-deb --root-owner-group --build "$1" "$output"
}

# dependencies PROGRAM...: the packages of their libraries with the least versions, one a line.
dependencies() {
  dpkg-shlibdeps -O --warnings=0 "$@" | sed 's/^[^=]*=//; s/, /\n/g'
}

# The package requires what every start loads, and OpenSSL and SQLite, which few routes do without.
make_deb() {
  local required entry depends=passwd recommends='ca-certificates, tzdata' all
  stage deb/usr "${built_in[@]}"
  cp deb/usr/share/doc/dromedary/{LICENSE,copyright}
  install -D -m 644 -t deb/usr/lib/systemd/system "$here/drom.service"
  install -D -t deb/DEBIAN "$here"/debian/*
  mkdir -p deb/etc/drom debian
  touch debian/control  # dpkg-shlibdeps insists on one
  cp "$build/bin/drom_eager" deb
  all=$(dependencies deb/usr/bin/drom deb/drom_eager)
  rm deb/drom_eager
  required=$(dependencies deb/usr/bin/drom | cut -d' ' -f1; owner "$libraries/libssl.so"; owner "$libraries/libsqlite3.so")
  while read -r entry; do
    if grep -qxF "${entry%% *}" <<<"$required"; then depends+=", $entry"; else recommends+=", $entry"; fi
  done <<<"$all"
  seal deb dromedary <<END
Depends: $depends
Recommends: $recommends
Suggests: tdsodbc
Section: net
Description: integration engine with transactional guarantees
 Runs routes written in Apache Camel's YAML between HTTP, databases, brokers
 and files, with a transactional outbox and inbox.
 .
 The recommended libraries are loaded when a route needs them. SQL Server also
 needs an ODBC driver: tdsodbc, or Microsoft's msodbcsql18.
END
}

# It requires the packages without which find_package fails.
make_dev_deb() {
  local config=dev/usr/lib/cmake/dromedary/dromedary-config.cmake kinds='package|library' depends
  cmake --install "$build" --component library --prefix "$work/dev/usr" >/dev/null
  install -D -m 644 "$here/../LICENSE" dev/usr/share/doc/dromedary-dev/copyright
  [[ -e dev/usr/lib/libdrom_trampolines.a ]] || kinds+='|client_package|client_library'
  depends=$(grep -oP "^_drom_($kinds)\\(\"\\K[^\"]+" "$config" | xargs -n1 | sort -u | xargs)
  seal dev dromedary-dev <<END
Depends: dromedary (= $version-1~deb$release), ${depends// /, }, make | ninja-build
Section: libdevel
Description: integration engine with transactional guarantees - C++ library
 The static library, its headers and the CMake package, for programs that
 define routes and steps in C++23. It needs GCC 16 and CMake 4.4,
 which conda-forge has.
END
}

# loaded_by FILE...: the paths of their libraries. This is ldd, which knows only the loaders of this machine's architecture.
loaded_by() {
  local loader file
  loader=$(patchelf --print-interpreter "$build/bin/drom_eager")
  for file; do
    "$loader" --list "$file"
  done | awk '$2 == "=>" { print $3 }' | sort -u
}

make_archive() {
  local name file needed bundled=() plugins=() drivers=()
  name=dromedary-$version-linux-$DEB_HOST_GNU_CPU
  needed=$(loaded_by "$build/bin/drom_eager")
  # MariaDB's client loads these to log in, for example to MySQL 8.
  [[ $needed != *libmariadb* ]] || plugins=("$libraries"/libmariadb3/plugin/*.so)
  # ODBC finds FreeTDS among the libraries, unless the machine has its own.
  [[ $needed != *libodbc* ]] || drivers=("$libraries/odbc/libtdsodbc.so")
  needed=$(loaded_by "$build/bin/drom_eager" "${plugins[@]}" "${drivers[@]}")
  for file in $needed "${drivers[@]}"; do
    [[ $(owner "$file") == libc6 ]] || bundled+=("$file")
  done
  stage "$name" "${built_in[@]}" "${bundled[@]}"
  cp -rL /usr/share/common-licenses "$name/share/doc/dromedary/licences"
  install -D -m 644 -t "$name/lib/drom" "${bundled[@]}"
  [[ ${#plugins[@]} -eq 0 ]] || install -D -m 644 -t "$name/lib/drom/mariadb-plugins" "${plugins[@]}"
  # RPATH, unlike RUNPATH, also applies to what the libraries load.
  # shellcheck disable=SC2016
  patchelf --force-rpath --set-rpath '$ORIGIN/../lib/drom' "$name/bin/drom"
  rm -f "$output"/dromedary-*-linux-"$DEB_HOST_GNU_CPU".tar.gz
  tar --sort=name --owner=0 --group=0 -czf "$output/$name.tar.gz" "$name"
  echo "archive: $output/$name.tar.gz"
  python3 "$here/repack.py" "$output/$name.tar.gz"
}

make_deb
make_dev_deb
[[ $release != 12 ]] || make_archive
