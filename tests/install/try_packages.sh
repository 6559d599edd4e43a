#!/usr/bin/env bash
# try_packages.sh ARCHITECTURE 12|13|source|source-here...: the slow installation tests behind `./dev try-install`; needs root.
#   12, 13   the archive, the wheel, the npm package and the .deb files of build/package in a clean system of that Debian release
#   source   the last commit, built by g++ on Debian 13 through FetchContent, without optional libraries
#   source-here   the same, by the g++ and the CMake of this machine
set -euo pipefail
cd "$(dirname "$(realpath "$0")")/../.."
. packaging/roots.sh
target=$1
shift
as_nobody=(setpriv --reuid nobody --regid nogroup --clear-groups)
export PYTHONPATH=tests/system:src/sql/sqlserver/test
[[ $target == "$native" ]] || export DROM_TEST_SLOWDOWN=${DROM_TEST_SLOWDOWN:-4}

# fresh_trial SYSTEM FILE...: a clean system with these files in /opt.
fresh_trial() {
  rm -rf --one-file-system "$roots/trial-$1"
  cp -a "$roots/clean-$1" "$roots/trial-$1"
  install -m 644 -t "$roots/trial-$1/opt" "${@:2}" tests/install/as_user.sh
}

# try_cross_library SYSTEM DEB: a compiler is too slow under qemu, so clang cross-builds a program with the unpacked library.
try_cross_library() {
  local work=$roots/build-$1/build/trial gcc
  in_build_root "$1" ./dev deps
  gcc=/src/$(cd "$roots/build-$1" && echo build/tools/gcc-*/lib/gcc/*/*)
  rm -rf "$work"
  dpkg-deb --extract "$2" "$work"
  in_build_root "$1" cmake -S examples/quickstart_cpp -B /build/trial/shop -G Ninja -DCMAKE_PREFIX_PATH=/build/trial/usr \
    -DCMAKE_CXX_COMPILER=clang++-22 -DCMAKE_CXX_FLAGS="--gcc-install-dir=$gcc" -DCMAKE_BUILD_RPATH="$gcc"
  in_build_root "$1" ninja -C /build/trial/shop quickstart_cpp
  in_build_root "$1" bash tests/install/as_user.sh quickstart /src/README.md /build/trial/shop/quickstart_cpp
}

# try_launcher SYSTEM pip|npm FILE: an ordinary user installs the file, in a system that has only this installer and what it needs.
try_launcher() {
  local keys=$roots/trial-$1/opt
  fresh_trial "$1" "$3"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=localhost \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$keys/key.pem" -out "$keys/certificate.pem" 2>/dev/null
  chmod a+r "$keys"/*.pem
  in_root "trial-$1" bash /opt/as_user.sh prepare "$2"
  DROM_CI=1 DROM_SERVERS=postgres tests/support/with_servers.sh bash -c '. packaging/roots.sh && in_root "$@"' - \
    "trial-$1" "${as_nobody[@]}" bash /opt/as_user.sh "with_$2"
  echo "$2: ok"
}

try_release() {
  local system file files=(build/package/dromedary{,-dev}_*deb"$1"_"$target".deb)
  files+=(build/package/dromedary-*-"$(gnu_cpu "$target")".tar.gz build/package/drom-*_"$(gnu_cpu "$target")".whl)
  files+=(build/package/drom-*-linux-"${target/amd64/x64}".tgz)
  system=$(system_of "$1" "$target")
  for file in "${files[@]}"; do
    [[ -f $file ]] || { echo "no $file; './dev package $target' makes it" >&2; exit 1; }
  done
  make_root "clean-$system" "$1" --architectures="$target"
  try_launcher "$system" pip "${files[3]}"
  try_launcher "$system" npm "${files[4]}"
  fresh_trial "$system" "${files[@]}"
  # The archive comes first, while none of the package's dependencies is installed.
  in_root "trial-$system" "${as_nobody[@]}" bash /opt/as_user.sh archive
  python3 -B tests/install/authorities_test.py "$roots/trial-$system" "${files[2]}"
  in_root "trial-$system" bash /opt/as_user.sh deb
  if [[ $target == "$native" ]]; then
    fresh_trial "$system" "${files[@]}"
    install_tool "$roots/trial-$system/opt" /opt gcc
    install_tool "$roots/trial-$system/opt" /opt cmake
    in_root "trial-$system" bash /opt/as_user.sh library
  else
    try_cross_library "$system" "${files[1]}"
  fi
  rm -rf --one-file-system "$roots/trial-$system"
}

# try_source SYSTEM SOURCE [COMMAND...]: COMMAND runs others in the folder SYSTEM, where the repository is SOURCE.
try_source() {
  local system=$1 source=$2 within=("${@:3}") top=/ plugins off
  [[ $# -gt 2 ]] || top=$system/
  "${within[@]}" ./dev deps
  git init --quiet --bare "$system/origin.git"
  git -C "$system/origin.git" fetch --quiet "$PWD" +HEAD:refs/heads/tried
  plugins=$(grep -lw LIBRARY src/*/*/CMakeLists.txt | cut -d/ -f3)
  # shellcheck disable=SC2086
  mapfile -t off < <(printf -- '-DDROM_%s=OFF\n' POSTGRES MYSQL BROTLI SNAPPY ZSTD PROTOBUF ${plugins^^})
  "${within[@]}" cmake -S tests/install/fetch -B "${top}build/fetch" -G Ninja -DCMAKE_CXX_COMPILER=g++ "${off[@]}" \
    -DURL="file://${top}origin.git" -DTAG="$(git rev-parse HEAD)" -DMAIN="$source/examples/quickstart_cpp/main.cpp"
  "${within[@]}" ninja -C "${top}build/fetch" -k 0 -j "${DROM_JOBS:-$(nproc)}"
  "${within[@]}" bash tests/install/as_user.sh quickstart "$source/README.md" "${top}build/fetch/consumer"
}

for what in "$@"; do
  case $what in
    12 | 13) try_release "$what" ;;
    source) try_source "$roots/build-13" /src in_build_root 13 ;;
    source-here) try_source "$roots/here" "$PWD" ;;
    *) echo "cannot try '$what': expected 12, 13, source or source-here" >&2; exit 2 ;;
  esac
  echo "try-install $what: ok"
done
