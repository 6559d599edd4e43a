# ActiveMQ Classic for tests, in memory, on 127.0.0.1. Exports DROM_TEST_ACTIVEMQ (an amqp url). The
# contract is in with_servers.sh.
server_on_request=1
. "$(dirname "${BASH_SOURCE[0]}")/jvm.bash"

server_start() {
  local port
  port=$(free_port) || return 1
  jvm_start "$1" Classic "org.apache.activemq:activemq-broker:6.3.3 org.apache.activemq:activemq-amqp:6.3.3" \
    "$port" || return 1
  export DROM_TEST_ACTIVEMQ="amqp://127.0.0.1:$port"
}
