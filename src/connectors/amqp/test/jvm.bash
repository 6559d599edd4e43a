# Shared by the scripts of the Java brokers.

# jvm_start DIR CLASS "JARS" ARGS...: compiles CLASS.java of this folder and keeps it running. The
# class writes DIR/ready when it listens.
jvm_start() {
  local dir=$1 class=$2 here jars
  here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
  # shellcheck disable=SC2086
  jars=$("$here/../../../../tests/support/maven_jars.sh" $3 2>>"$dir/log") || return 1
  shift 3
  javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "$jars/*" -d "$dir" "$here/$class.java" 2>>"$dir/log" || return 1
  (cd "$dir" && keep_running "$dir" root java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -noverify \
    -cp "$jars/*:$dir" "$class" "$@") >>"$dir/log" 2>&1 </dev/null &
  wait_until 240 test -e "$dir/ready"
}

server_packages() {
  echo default-jdk-headless maven openssl curl python3-qpid-proton
}

server_stop() {
  touch "$1/stopped"
  [[ ! -e $1/pid ]] || kill -KILL "$(cat "$1/pid")" 2>/dev/null
  return 0
}
