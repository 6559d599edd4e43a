#!/bin/sh
# Starts the program of the npm package, for drom.js. The program takes the place of this shell, and so gets each signal itself.
# A launcher that stays would pass on a signal that was sent to both, and a second signal ends drom at once.

refuse() {
  echo "drom: $*" >&2
  exit 69
}

system=$(uname -sm)
# npm cannot check the version of glibc, and an older npm does not check the C library at all.
libc=$(getconf GNU_LIBC_VERSION 2>/dev/null)
needs="this package needs Linux on x86-64 or arm64 with glibc 2.36 or later, but this is $system with ${libc:-another C library}"
case $system in
  'Linux x86_64') cpu=x64 ;;
  'Linux aarch64') cpu=arm64 ;;
  *) refuse "$needs; use the container image" ;;
esac
case $libc in
  '' | 'glibc 2.'[0-9] | 'glibc 2.'[12][0-9] | 'glibc 2.3'[0-5]) refuse "$needs; use the container image" ;;
esac

# The package of one architecture has the program. That for both depends on it, and npm puts it below or beside.
here=$(readlink -f "$0")
here=${here%/*}
for folder in "$here" "$here/node_modules/drom-linux-$cpu" "$here/../drom-linux-$cpu" ''; do
  [ ! -x "$folder/linux-$cpu/bin/drom" ] || break
done
[ -n "$folder" ] || refuse "the program for linux-$cpu is not installed; install drom on this machine, without --omit=optional"
program=$folder/linux-$cpu/bin/drom

# npx and `npm run` are such launchers.
case $(cat "/proc/$PPID/comm" 2>/dev/null) in
  'npm '*) exec "${npm_node_execpath:-node}" "$here/below_npm.js" "$program" "$@" ;;
esac
exec "$program" "$@"
