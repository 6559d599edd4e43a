# Sourced by ./dev: GCC, CMake and Python of the required releases. Debian has older ones, so those that the machine lacks
# come from conda-forge, into build/tools. Only the programs that are linked into its bin/ go on the PATH, because an
# environment also has an openssl and others that must not hide the system's.
declare -A tool_releases=([gcc]=16 [cmake]=4.4 [python]=$(<.python-version))

has_tool() {
  local version
  case $1 in
    gcc) version=$(g++ -dumpversion) ;;
    cmake) version=$(cmake --version | grep -oPm1 '\d[\d.]+') ;;
    python) version=$(python3 --version | cut -d' ' -f2) ;;
  esac 2>/dev/null || return 1
  printf '%s\n' "${tool_releases[$1]}" "$version" | sort --version-sort --check=quiet
}

# from_conda FOLDER SEEN NAME ARGUMENT...: the environment FOLDER/NAME, whose programs see FOLDER as SEEN.
from_conda() {
  rm -rf "${1:?}/$3"
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$1/$3" --relocate-prefix "$2/$3" "${@:4}" >&2
}

# install_tool FOLDER SEEN NAME
install_tool() {
  local cpu release=${tool_releases[$3]} program system
  cpu=$(uname -m)
  mkdir -p "$1/bin"
  case $3 in
    gcc)
      from_conda "$1" "$2" gcc "gxx_impl_linux-${cpu#x86_}=$release" || return
      # It is to take Debian's libraries, whose folders it does not know.
      system="--sysroot=/ -idirafter /usr/include/$cpu-linux-gnu -B/usr/lib/$cpu-linux-gnu -Wl,-rpath-link,/usr/lib/$cpu-linux-gnu"
      for program in gcc c++ g++; do
        printf '#!/bin/bash\nexec %q %s "$@"\n' "$2/gcc/bin/$cpu-conda-linux-gnu-$program" "$system" >"$1/bin/$program"
        chmod +x "$1/bin/$program"
      done
      ;;
    cmake)
      from_conda "$1" "$2" cmake "cmake=$release" || return
      # CMake also searches its own prefix, and would take a library of conda-forge for one that Debian's system lacks.
      rm -rf "$1"/cmake/{include,lib/cmake,lib/pkgconfig}
      find "$1/cmake/lib" -maxdepth 1 \( -name '*.a' -o -name '*.so' -type l \) -delete
      ln -sf -t "$1/bin" ../cmake/bin/{cmake,ctest}
      ;;
    python) from_conda "$1" "$2" python "python=$release" && ln -sf -t "$1/bin" ../python/bin/python{3,"$release"} ;;
  esac
}

# need_tools NAME...: gcc, cmake or python.
need_tools() {
  local name folder=$PWD/build/tools missing=()
  [[ :$PATH: == *:"$folder/bin":* ]] || export PATH=$folder/bin:$PATH
  for name; do
    has_tool "$name" || missing+=("$name")
  done
  for name in "${missing[@]}"; do
    command -v micromamba >/dev/null ||
      fail "needs GCC 16, CMake 4.4 and Python 3.15, or micromamba (https://mamba.readthedocs.io) to install them; missing: ${missing[*]}"
    quietly "installing $name ${tool_releases[$name]} from conda-forge" install_tool "$folder" "$folder" "$name" ||
      fail "micromamba could not install $name ${tool_releases[$name]}"
  done
  # A version manager's python3 is a script, which would add a tenth of a second to each of thousands of starts.
  if [[ " $* " == *" python "* && ! -e $folder/bin/python3 ]]; then
    mkdir -p "$folder/bin"
    ln -sf "$(python3 -c 'import sys; print(sys.executable)')" "$folder/bin/python3"
  fi
  hash -r
  # clang finds only a GCC of the system by itself. A cross build has the libraries of its target in gcc-CPU.
  for name in "$folder/gcc${DEB_HOST_GNU_CPU:+-$DEB_HOST_GNU_CPU}"/lib/gcc/*/*/libgcc.a; do
    [[ ! -e $name ]] || export DROM_GCC_FOLDER=${name%/*}
  done
  [[ -v DROM_GCC_FOLDER || " $* " != *" gcc "* ]] || ! command -v clang++-22 >/dev/null ||
    [[ $(clang++-22 -print-libgcc-file-name) -ef $(g++ -print-libgcc-file-name) ]] ||
    export DROM_GCC_FOLDER=$(dirname "$(g++ -print-libgcc-file-name)")
}

# tools_for_root ROOT [CPU]: all of them for a Debian system in a folder, which sees its /build as /src/build. For a cross build
# conda-forge has GCC's libraries for CPU, but no compiler of that release.
tools_for_root() {
  local name folder=$1/build/tools
  [[ ! -e $folder/complete ]] || return 0
  command -v micromamba >/dev/null || { echo "a Debian system for builds needs micromamba, for GCC 16 and CMake 4.4" >&2; return 1; }
  for name in gcc cmake python; do
    install_tool "$folder" /src/build/tools "$name"
  done
  [[ $# -eq 1 ]] || from_conda "$folder" /src/build/tools "gcc-$2" --platform "linux-${2#x86_}" \
    {libgcc,libstdcxx}{,"-devel_linux-${2#x86_}"}="${tool_releases[gcc]}"
  touch "$folder/complete"
}
