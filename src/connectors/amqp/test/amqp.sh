# ActiveMQ Artemis for tests, with a journal, on 127.0.0.1. Exports DROM_TEST_AMQP (an amqp url), _TLS
# (an amqps url that wants a client certificate), _PEM (the certificate and key of both sides) and _PID
# (a file with its process id). The contract is in with_servers.sh.
server_on_request=1
. "$(dirname "${BASH_SOURCE[0]}")/jvm.bash"

server_start() {
  local dir=$1 port tls
  port=$(free_port) && tls=$(free_port) || return 1
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -keyout "$dir/key" -out "$dir/certificate" 2>"$dir/log" || return 1
  cat "$dir/certificate" "$dir/key" >"$dir/both.pem"
  openssl pkcs12 -export -in "$dir/both.pem" -passout pass:secret -out "$dir/store.p12" || return 1
  jvm_start "$dir" Artemis \
    "org.apache.artemis:artemis-jakarta-server:2.57.0 org.apache.artemis:artemis-amqp-protocol:2.57.0" \
    "$port" "$tls" || return 1
  export DROM_TEST_AMQP="amqp://127.0.0.1:$port" DROM_TEST_AMQP_TLS="amqps://localhost:$tls"
  export DROM_TEST_AMQP_PEM="$dir/both.pem" DROM_TEST_AMQP_PID="$dir/pid"
}
