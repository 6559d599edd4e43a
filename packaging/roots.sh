# Debian systems in folders, to build and to try packages. Sourced at the top of the repository; needs root.
roots=$(realpath -m "${DROM_ROOTS:-build/roots}")
declare -A codenames=([12]=bookworm [13]=trixie)

# make_root NAME RELEASE [MMDEBSTRAP OPTION...]: a minimal system from this machine's mirror, unless it exists.
make_root() {
  local root=$roots/$1 mirror proxy
  [[ ! -d $root ]] || return 0
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  [[ -n $mirror ]] || { echo "apt knows no Debian mirror; run 'apt-get update'" >&2; return 1; }
  proxy=$(apt-config dump Acquire::http Acquire::https)
  echo "making a Debian $2 system in $root" >&2
  mkdir -p "$roots"
  rm -rf --one-file-system "$root.partial"
  unshare --mount mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "${@:3}" \
    ${proxy:+--aptopt="$proxy"} "${codenames[$2]}" "$root.partial" "$mirror"
  mv "$root.partial" "$root"
}

# in_root NAME COMMAND...: runs it there. Its mounts and processes end with it.
in_root() {
  env -u CCACHE_DIR -u TMPDIR LC_ALL=C.UTF-8 HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin \
    unshare --mount --pid --kill-child bash -ec '
      mount --rbind /dev "$0/dev"
      mount -t proc proc "$0/proc"
      cp /etc/hosts /etc/resolv.conf "$0/etc"
      if [[ -d $0/src ]]; then
        mount --bind -o ro . "$0/src"
        mount --bind "$0/build" "$0/src/build"
      fi
      chroot "$0" "$@" || exit  # no exec: process 1 would ignore signals
    ' "$roots/$1" "${@:2}"
}

# in_build_root RELEASE COMMAND...: in a system that is kept. It sees the repository as /src, with a
# build folder of its own.
in_build_root() {
  make_root "build-$1" "$1" --include=git,g++
  mkdir -p build "$roots/build-$1"/{src,build}
  in_root "build-$1" env -C /src "${@:2}"
}
