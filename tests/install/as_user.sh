# as_user.sh FUNCTION [ARGS]: what a user does with the packages in /opt. try_packages.sh runs it in a
# throwaway system. It needs only bash: curl or Python would install libraries and hide missing ones. Where pip or npm
# brings such libraries, `uses_own_libraries` shows that the program takes none of them.
set -Eeuo pipefail
scratch=$(mktemp -d)
trap 'echo "as_user.sh:$LINENO: failed: $BASH_COMMAND" >&2; tail -20 "$scratch/log" >&2' ERR
cd "$scratch"
export HOME=$scratch
touch log
apt=(env DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends)

# Only on x86-64 are the client libraries loaded on first use. Elsewhere the program links them, and the package requires them.
is_lazy() {
  [[ ${DEB_HOST_GNU_CPU:-$HOSTTYPE} == x86_64 ]]
}

eventually() {
  for _ in {1..300}; do
    if "$@"; then return; fi
    sleep 0.1
  done
  echo "never true: $*" >&2
  false
}

# answers PORT PATH BODY EXPECTED: by POST if there is a body.
answers() {
  local method=${3:+POST}
  exec 3<>"/dev/tcp/127.0.0.1/$1"
  printf '%s\r\n' "${method:-GET} $2 HTTP/1.1" "Host: localhost" "Connection: close" \
    "Content-Type: application/json" "Content-Length: ${#3}" "" >&3
  printf %s "$3" >&3
  [[ $(timeout 30 tail -1 <&3) == "$4" ]]
}

# quickstart README COMMAND...: each curl of the README gets the answer shown there, with no library loaded
# that the routes do not use; SIGTERM exits with 0.
quickstart() {
  local pid port request expected count=0 curl="localhost:8080([^ ]*)(.* -d '(.*)')?"
  : >"$scratch/log"
  "${@:2}" -D port=0 -D drom.http.host=127.0.0.1 -D data=. 2>>"$scratch/log" &
  pid=$!
  eventually grep -q 'listening on' "$scratch/log"
  port=$(grep -oPm1 'listening on http://[^:]+:\K\d+' "$scratch/log")
  while read -r request && read -r expected; do
    [[ $request =~ $curl ]]
    eventually answers "$port" "${BASH_REMATCH[1]}" "${BASH_REMATCH[3]}" "$expected"
    count=$((count + 1))
  done < <(grep -A1 --no-group-separator '^ *\$ curl' "$1")
  ((count >= 2))
  ! is_lazy || [[ $(<"/proc/$pid/maps") == */libsqlite3.* && ! $(<"/proc/$pid/maps") =~ /lib(ssl|pq|rdkafka)\. ]]
  kill "$pid"
  wait "$pid"
}

# loads_clients PROGRAM: validates a file that uses every client library; the log lists what was loaded.
loads_clients() {
  cat >clients.yaml <<END
- beans:
    - { name: a, type: drom.sqlite, properties: { file: a.db } }
    - { name: b, type: drom.postgres, properties: { url: "postgresql://localhost:1/b" } }
    - { name: c, type: drom.mysql, properties: { url: "mysql://c@localhost:1/c" } }
    - { name: d, type: drom.sqlserver, properties: { url: "sqlserver://d@localhost:1/d" } }
- route:
    from:
      uri: timer:t
      steps: [to: "kafka:a?brokers=localhost:1", to: "rabbitmq:a", to: "https://localhost:1/"]
END
  LD_DEBUG=libs "$1" validate clients.yaml >log 2>&1
  [[ $(grep -cE 'calling init: .*/lib(sqlite3|pq|mariadb|odbc|rdkafka|rabbitmq|ssl)\.' log) == 7 ]]
}

# names_package COMMAND...: it fails for want of Kafka's client, and works after the command that it names.
names_package() {
  local status=0 package
  "$@" >log 2>&1 || status=$?
  ((status == 78))
  grep -q 'E0402.*needs the library librdkafka' log
  package=$(grep -oP 'sudo apt install \K[a-z0-9.+-]+' log)
  "${apt[@]}" install "$package" >log 2>&1
  "$@" >log 2>&1
}

# completes EXPECTED WORD...
completes() {
  COMP_WORDS=("${@:2}") COMP_CWORD=$(($# - 2))
  _drom drom
  [[ ${COMPREPLY[*]} == "$1" ]]
}

# uses_own_libraries PROGRAM FOLDER: what it loads from outside the folder belongs to glibc.
uses_own_libraries() {
  local file
  loads_clients "$1"
  # The log begins with the libraries of the launcher, and the program's first search is in its own folder.
  sed -i "\|search path=.*$2.*/lib/drom|,\$!d" log
  grep -q "calling init: .*$2.*/libssl" log
  for file in $(grep -v "$2" log | grep -oP 'calling init: .*/\K.*'); do
    [[ $(dpkg -S "*/$file") == *libc6:* ]]
  done
}

archive() {
  local doc='any folder/share/doc/dromedary'
  mkdir 'any folder'
  tar -xf /opt/dromedary-*.tar.gz -C 'any folder' --strip-components 1
  ln -s 'any folder/bin/drom' drom
  quickstart "$doc/README.md" ./drom run "$doc/examples/quickstart/orders.yaml"
  uses_own_libraries ./drom 'any folder'
  [[ -s $doc/licences/librdkafka1 && -s $doc/licences/common-licenses/LGPL-3 ]]
}

# prepare pip|npm: installs it. The system then keeps its authorities as Fedora does for pip, and as SUSE does for npm.
prepare() {
  local package=python3-venv bundle=/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
  [[ $1 == pip ]] || package=npm bundle=/etc/ssl/ca-bundle.pem
  "${apt[@]}" update >log 2>&1
  "${apt[@]}" install "$package" tzdata >log 2>&1
  if [[ $1 == pip ]]; then  # the pip of Debian 13 does not start without Debian's certificates
    install -d -o nobody '/opt/any folder'
    setpriv --reuid nobody --regid nogroup --clear-groups env -C '/opt/any folder' \
      sh -c 'python3 -m venv . && bin/pip install --no-index --no-cache-dir /opt/drom-*.whl' >log 2>&1
  fi
  rm -rf /usr/lib/ssl /etc/ssl
  install -D -m 644 /opt/certificate.pem "$bundle"
}

# does_work COMMAND: TLS to a server that only the system's bundle vouches for, a time zone, and PostgreSQL.
does_work() {
  local pid port
  cat >work.yaml <<'END'
- beans: [{ name: db, type: drom.postgres, properties: { url: "{{env:DROM_TEST_POSTGRES}}" } }]
- from:
    uri: platform-http:/work
    steps:
      - to: sql:SELECT 6 * 7?outputType=SelectOne
      - setHeader: { name: time, constant: "2024-07-01T12:00:00Z" }
      - setBody: { simple: "${body} at ${date-with-timezone:header.time:Europe/Paris:HH:mm}" }
END
  : >log
  "$1" run work.yaml -D drom.http.host=127.0.0.1 -D drom.http.port=0 \
    -D drom.http.certificateFile=/opt/certificate.pem -D drom.http.keyFile=/opt/key.pem 2>>log &
  pid=$!
  eventually grep -q 'listening on' log
  port=$(grep -oPm1 'listening on https://[^:]+:\K\d+' log)
  echo "- from: {uri: 'timer:t?delay=0', steps: [to: 'https://127.0.0.1:$port/work', log: 'got \${body}']}" >call.yaml
  "$1" run call.yaml >>log 2>&1 &
  eventually grep -q 'got 42 at 14:00' log
  kill $! "$pid"
  wait $!
  wait "$pid"
}

slow_route() {
  echo '- from: {uri: "timer:t?delay=0&repeatCount=1", steps: [log: begun, delay: {constant: '"$1"'}, log: finished]}' >slow.yaml
  : >log
}

# in_terminal COMMAND: it runs on a terminal, whose keys are the standard input.
in_terminal() {
  SHELL=/bin/bash timeout 60 script --quiet --return --flush --command "exec $1" log >/dev/null
}

# stops_on_ctrl_c COMMAND: the first Ctrl-C lets the message finish, and only a second one ends the program at once.
stops_on_ctrl_c() {
  local status=0
  slow_route 2000
  { eventually grep -q begun log && printf '\3' && eventually grep -q finished log; } | in_terminal "$1 run slow.yaml"
  slow_route 20000
  { eventually grep -q begun log && printf '\3' && sleep 1 && printf '\3'; } | in_terminal "$1 run slow.yaml" || status=$?
  [[ $status == 130 && $(<log) != *finished* ]]
}

# stops_on SIGNAL process|group COMMAND...: without a terminal. systemd and `timeout` signal each process of the group.
stops_on() {
  local pid
  slow_route 2000
  setsid env --default-signal=INT "${@:3}" run slow.yaml >>log 2>&1 &
  pid=$!
  eventually grep -q begun log
  if [[ $2 == group ]]; then kill "-$1" -- "-$pid"; else kill "-$1" "$pid"; fi
  eventually test ! -e "/proc/$pid"
  wait "$pid"
  grep -q finished log
}

# passes_exit_code COMMAND...
passes_exit_code() {
  local status=0
  echo '- from: {uri: "nothing:a", steps: [log: a]}' >'wrong route.yaml'
  "$@" run 'wrong route.yaml' >log 2>&1 || status=$?
  ((status == 78))
  grep -q 'wrong route.yaml:1' log
}

# launches FOLDER: the command `drom` on the PATH starts the program of this folder.
launches() {
  local doc=$1/share/doc/dromedary
  unset SSL_CERT_FILE SSL_CERT_DIR
  quickstart "$doc/README.md" drom run "$doc/examples/quickstart/orders.yaml"
  cp -r "$doc/examples/quickstart" proof
  drom prove proof >log 2>&1
  does_work drom
  uses_own_libraries drom "$1"
  passes_exit_code drom
  stops_on_ctrl_c drom
  stops_on INT process drom
  stops_on TERM group drom
}

with_pip() {
  PATH="/opt/any folder/bin:$PATH"
  launches /opt/any\ folder/lib/python3*/site-packages/drom
  passes_exit_code python3 -m drom
}

with_npm() {
  export npm_config_offline=true npm_config_audit=false npm_config_update_notifier=false
  npm install --global --prefix 'any folder' /opt/drom-*.tgz >log 2>&1
  PATH="$PWD/any folder/bin:$PATH" launches any\ folder/lib/node_modules/drom/linux-*

  echo '{}' >package.json
  npm install --ignore-scripts /opt/drom-*.tgz >log 2>&1
  passes_exit_code npx drom
  # Fedora's and SUSE's sh is bash. Unlike Debian's it gives way to the command, which then gets the signals of npm.
  export npm_config_script_shell=/bin/bash
  passes_exit_code npx drom
  stops_on_ctrl_c 'npx drom'
  stops_on INT process npx drom
  stops_on TERM process npx drom
}

deb() {
  local doc=/usr/share/doc/dromedary unit=/usr/lib/systemd/system/drom.service
  "${apt[@]}" update >log 2>&1
  "${apt[@]}" install /opt/dromedary_*.deb >log 2>&1
  [[ -z $(command -v cc c++ || true) && -z $(dpkg --verify dromedary) ]]
  . /usr/share/bash-completion/completions/drom
  completes validate drom val
  completes init drom ini
  completes doctor drom doct
  completes status drom outbox st
  completes --dev drom run a.yaml --dev

  # No systemd runs here: the unit's command is started as its user in its folder.
  cp "$doc"/examples/quickstart/{orders.yaml,application.properties} /etc/drom
  # shellcheck disable=SC2046
  quickstart "$doc/README.md" env -C "$(sed -n 's/^WorkingDirectory=//p' $unit)" \
    setpriv --reuid "$(sed -n 's/^User=//p' $unit)" --regid drom --init-groups $(sed -n 's/^ExecStart=//p' $unit)
  [[ $(stat -c %U /var/lib/drom/shop.db) == drom ]]

  echo '- from: {uri: "timer:t", steps: [to: "kafka:a?brokers=localhost:1"]}' >kafka.yaml
  ! is_lazy || names_package drom validate kafka.yaml
  "${apt[@]}" satisfy "$(dpkg-query -W -f '${Recommends}' dromedary)" >log 2>&1
  loads_clients drom

  "${apt[@]}" install systemd groff-base >log 2>&1
  systemd-analyze verify --man=no $unit >log 2>&1
  [[ $(zcat /usr/share/man/man1/drom.1.gz | groff -k -man -ww -Tutf8 2>>log) == *'drom outbox retry [OPTIONS]'* ]]
  [[ ! -s log && $(zgrep -cE '^\.SS "drom (init|doctor)"' /usr/share/man/man1/drom.1.gz) == 2 ]]
  systemctl --root=/ --quiet enable drom
  dpkg --install /opt/dromedary_*.deb >log
  dpkg --purge dromedary >log 2>&1
  [[ ! -e /usr/bin/drom && -z $(find /etc/systemd -name drom.service) ]]
  [[ -s /var/lib/drom/shop.db && -s /etc/drom/orders.yaml ]]
}

# With GCC and CMake from /opt, the package needs none of the recommended libraries. It refuses Debian's older ones.
library() {
  "${apt[@]}" update >log 2>&1
  "${apt[@]}" install /opt/dromedary{,-dev}_*.deb >log 2>&1
  [[ -z $(dpkg --verify dromedary-dev) ]]
  ! is_lazy || [[ -z $(find /usr/lib -name 'librdkafka*' -o -name 'libpq*') ]]
  drom init cpp shop >log 2>&1
  "${apt[@]}" install g++ >log 2>&1
  if /opt/bin/cmake -S shop -B old -DCMAKE_CXX_COMPILER=/usr/bin/g++ >log 2>&1; then false; fi
  grep -q 'g++ 16 or later' log
  PATH=/opt/bin:$PATH
  cmake -S shop -B shop/build >log 2>&1
  cmake --build shop/build >log 2>&1
  quickstart /usr/share/doc/dromedary/README.md shop/build/quickstart_cpp
  PATH=/bin:$PATH CXX=/opt/bin/g++ /opt/bin/cmake -S shop -B through_link >log 2>&1  # CMake then finds it below the link /lib
}

"$@"
