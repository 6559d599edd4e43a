# shellcheck shell=bash disable=SC2154
# The verbs of ./dev that work in clean systems: packages, the image, and arm64. ./dev sources this file.

need_roots() {
  [[ $EUID -eq 0 ]] || fail "$1 needs root, to make and enter a Debian system in a folder; use sudo"
  need mmdebstrap
}

# emulated ARCHITECTURE COMMAND...: the command, which can be a function of packaging/roots.sh, can start programs of this architecture.
emulated() {
  [[ $1 == "$(dpkg --print-architecture)" ]] || need qemu-user-static
  packaging/emulated.sh "$1" bash -euo pipefail -c '. packaging/roots.sh; "$@"' - "${@:2}"
}

# take_architecture WORD...: sets $target to the architecture among the words, else to this machine's, and $words to the others.
take_architecture() {
  local word
  target=$architecture words=()
  for word; do
    if [[ $word == amd64 || $word == arm64 ]]; then target=$word; else words+=("$word"); fi
  done
}

# The archive bundles the C++ library that programs load here, and a later GCC can have replaced Debian's.
loads_debians_libstdcxx() {
  local library
  library=$(realpath "$(ldd /usr/bin/apt-get | awk '$1 == "libstdc++.so.6" { print $3 }')")
  dpkg -S "$library" &>/dev/null || dpkg -S "${library#/usr}" &>/dev/null
}

# This machine's release and architecture are packaged here if it has Debian's C++ library, and all else in a system of its own.
# A cross build is not trained.
verb_package() {
  local release target words system preset=tuned
  take_architecture "$@"
  . packaging/roots.sh
  for release in ${words[*]:-12 13}; do
    [[ -n ${codenames[$release]:-} ]] || fail "no package for '$release': expected Debian 12 or 13, and amd64 or arm64"
    if [[ $release == "$debian" && $target == "$architecture" ]] && loads_debians_libstdcxx; then
      need "${build_packages[@]}" dpkg-dev patchelf tdsodbc
      need_tools python
      [[ $architecture == "$(dpkg --print-architecture)" ]] || preset=release
      if [[ $preset == tuned ]]; then tuned_program; fi
      compile "$preset" drom_exe drom_eager drom_builders
      packaging/package.sh "build/$preset" build/package
    else
      need_roots "the package for Debian $release on $target"
      system=$(system_of "$release" "$target")
      emulated "$target" in_build_root "$system" ./dev package "$release"
      mkdir -p build/package
      mv "$roots/build-$system"/build/package/* build/package
    fi
  done
}

verb_try-install() {
  local target words
  need_roots try-install
  take_architecture "$@"
  [[ ${#words[@]} -gt 0 || $target == "$architecture" ]] || words=(12 13)
  [[ ${#words[@]} -gt 0 ]] || words=(12 13 source source-here)
  # shellcheck disable=SC2046
  [[ ${words[*]} == source* ]] || need openssl postgresql $(command -v npm >/dev/null || echo npm)
  need_tools gcc cmake python
  emulated "$target" tests/install/try_packages.sh "$target" "${words[@]}"
}

verb_image() {
  . packaging/image/make.sh "$@"
}

verb_try-image() {
  . tests/image/try.sh "$@"
}

# It calls itself in the system that makes the arm64 archive, and adds the tests to that build: qemu is too slow for unoptimised code.
verb_test-arm() {
  if [[ ! -v DEB_HOST_ARCH ]]; then
    [[ $architecture != arm64 ]] || { echo "test-arm: skipped, because this machine is arm64 and './dev test' needs no emulator"; return; }
    need_roots test-arm
    emulated arm64 in_build_root 12-arm64 ./dev test-arm "$@"
    return
  fi
  need "${build_packages[@]}" "${configure_packages[@]}" ca-certificates curl locales openssl sqlite3 tzdata
  need_tools gcc cmake python
  quietly configuring cmake --preset release -DDROM_TESTS=ON || fail "cmake --preset release failed"
  compile release quick_tests drom_chaos
  export DROM_TEST_SLOWDOWN=${DROM_TEST_SLOWDOWN:-4}
  local runner=(tools/run_tests.py build/release --jobs "$jobs")
  [[ $# -eq 0 ]] || exec "${runner[@]}" --tests "$1" --cases="${2:-}"
  # qemu-user ignores RLIMIT_AS, which limits the memory of scripts, and the last case needs more processor time than a script gets.
  "${runner[@]}" --quick --tests '^(unit|golden|conformance|chaos)\.' --cases='-*.EndsRunaway*AndContinues:SpansTest.APostponedScriptHasOneSpan'
  "${runner[@]}" --tests '^quickstart$'
  build/release/bin/drom-chaos --store sqlite --kills 10 --seed 1
}
