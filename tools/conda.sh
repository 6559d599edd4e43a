# Sourced by ./dev: the compiler and the libraries from conda-forge, in build/conda. cmake/conda.cmake uses them.
# No version is fixed without a reason, so this build also meets the releases that Debian will have later.

conda_core=(clangxx lld "libstdcxx-devel_linux-$(uname -m | sed s/x86_//)>=16" "cmake>=4.4" ninja "python>=3.15" gtest
  libboost-devel openssl zlib yaml-cpp libunistring libxml2-devel pcre2 cli11 libsqlite libpq)
conda_optional=(brotli mariadb-connector-c unixodbc)
# Each plugin names its own in its CMakeLists.txt.
mapfile -t -O "${#conda_optional[@]}" conda_optional < <(
  grep -ohP 'CONDA \K[a-z0-9._=+ -]+' src/*/*/CMakeLists.txt | xargs -rn 1)

conda_create() {
  micromamba create --yes --prefix "$PWD/build/conda" --override-channels --channel conda-forge "$@"
}

# need_conda: makes the environment, anew if the list of packages has changed or the repository has moved.
need_conda() {
  export PATH=$PWD/build/conda/bin:$PATH
  local wanted="$PWD ${conda_core[*]} ${conda_optional[*]}" note=build/conda/wanted.txt
  [[ ! -f $note || $(<"$note") != "$wanted" ]] || return 0

  command -v micromamba >/dev/null ||
    fail "a build from conda-forge needs micromamba on the PATH; see https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
  local glibc platform package
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) ||
    fail "conda-forge's compiler needs Linux with glibc; use the container image (docs/guide/containers.md)"
  platform=$(uname -m)
  # A program does not start with an older C library than it was built for.
  local packages=("${conda_core[@]}" "sysroot_linux-${platform#x86_}<=${glibc#glibc }")

  rm -rf build/conda build/conda-dev build/conda-release
  if conda_create --dry-run "${packages[@]}" "${conda_optional[@]}" >/dev/null 2>&1; then
    packages+=("${conda_optional[@]}")
  else
    quietly "asking conda-forge" conda_create --dry-run "${packages[@]}" || fail "micromamba could not find the packages of the core"
    for package in "${conda_optional[@]}"; do
      if conda_create --dry-run "${packages[@]}" "$package" >/dev/null 2>&1; then
        packages+=("$package")
      else
        echo "dev: conda-forge has no $package that fits, so the build goes on without it" >&2
      fi
    done
  fi
  quietly "installing ${#packages[@]} packages from conda-forge" conda_create "${packages[@]}" ||
    fail "micromamba could not install: ${packages[*]}"
  echo "$wanted" >"$note"
}

# conda_test [TESTS [CASES]]: the unit tests that need no server, because the scripts of the servers know only Debian's.
conda_test() {
  local tests=${1:-'^(unit|golden|conformance|chaos)\.'} targets=quick_tests
  [[ $tests != all && $tests != more ]] || needs_debian "test $tests"
  if [[ $tests =~ ^unit\.([a-z_]+)$ ]]; then
    targets=${BASH_REMATCH[1]}_test
    tests="^unit\.${BASH_REMATCH[1]}$"
  fi
  need_conda
  compile conda-dev "$targets"
  echo "dev: running the unit tests that need no server; the other tests need Debian" >&2
  exec tools/run_tests.py build/conda-dev --jobs "$jobs" --quick --tests "$tests" --cases="${2:-}"
}
