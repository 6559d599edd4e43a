# Debian systems in folders, to build and to try packages. Sourced at the top of the repository; needs root.
roots=$(realpath -m "${DROM_ROOTS:-build/roots}")
declare -A codenames=([12]=bookworm [13]=trixie)
native=$(dpkg --print-architecture)
. tools/toolchain.sh

# gnu_cpu ARCHITECTURE: the name that compilers, qemu and the archive have for this Debian architecture.
gnu_cpu() {
  [[ $1 == arm64 ]] && echo aarch64 || echo x86_64
}

# system_of RELEASE ARCHITECTURE: the end of a system's name, such as 13 for this machine's architecture and else 13-arm64.
system_of() {
  [[ $2 == "$native" ]] && echo "$1" || echo "$1-$2"
}

# make_root NAME RELEASE [MMDEBSTRAP OPTION...]: a minimal system from this machine's mirror, unless it exists.
# One of another architecture is made and entered under emulated.sh, whose rule mmdebstrap's own check does not find.
make_root() {
  local root=$roots/$1 mirror security proxy
  [[ ! -d $root ]] || return 0
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  [[ -n $mirror ]] || { echo "apt knows no Debian mirror; run 'apt-get update'" >&2; return 1; }
  # Debian 12 has clang 22 only among its security updates.
  # shellcheck disable=SC2016
  security=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian-Security' | sed -n 1p)
  proxy=$(apt-config dump Acquire::http Acquire::https)
  echo "making a Debian $2 system in $root" >&2
  mkdir -p "$roots"
  rm -rf --one-file-system "$root.partial"
  unshare --mount mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io --skip=check/qemu "${@:3}" \
    ${proxy:+--aptopt="$proxy"} "${codenames[$2]}" "$root.partial" "$mirror" \
    ${security:+"deb $security ${codenames[$2]}-security main"}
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

# in_build_root SYSTEM COMMAND...: in a system that is kept. It sees the repository as /src, with a build folder of its own.
# In one like 13-arm64 the tools are this machine's, the libraries are for arm64, and ./dev cross-builds.
in_build_root() {
  local release=${1%-*} target=$native options=('--include=git,dpkg-dev') cross=() cpu=()
  if [[ $1 == *-* ]]; then
    target=${1#*-}
    options=("--architectures=$native,$target" "--include=git,dpkg-dev,crossbuild-essential-$target")
    cpu=("$(gnu_cpu "$target")")
    cross=(CMAKE_TOOLCHAIN_FILE=/src/cmake/cross.cmake CC="$(gnu_cpu "$target")-linux-gnu-gcc" dpkg-architecture -a "$target" -c)
  fi
  make_root "build-$1" "$release" "${options[@]}"
  mkdir -p build "$roots/build-$1"/{src,build}
  tools_for_root "$roots/build-$1" "${cpu[@]}"
  in_root "build-$1" env -C /src PATH=/src/build/tools/bin:/usr/sbin:/usr/bin:/sbin:/bin "${cross[@]}" "${@:2}"
}
