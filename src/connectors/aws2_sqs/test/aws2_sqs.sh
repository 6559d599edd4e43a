# ElasticMQ, an emulator of SQS, behind front.py. Exports DROM_TEST_AWS2_SQS as front.bash specifies.
# The contract is in with_servers.sh.
server_on_request=1
. "$(dirname "${BASH_SOURCE[0]}")/front.bash"

server_packages() { echo default-jdk-headless maven curl; }

server_start() {
  local dir=$1 jars port
  jars=$("$sqs_tests/../../../../tests/support/maven_jars.sh" org.elasticmq:elasticmq-server_2.13:1.6.11 2>"$dir/log") &&
    port=$(free_port) && mkdir "$dir/emulator" || return 1
  as_child "$(id -un)" java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -noverify \
    -Drest-sqs.bind-hostname=127.0.0.1 "-Drest-sqs.bind-port=$port" -Dnode-address.host=127.0.0.1 \
    "-Dnode-address.port=$port" -Drest-stats.enabled=false -cp "$jars/*" org.elasticmq.server.Main >>"$dir/log" 2>&1 </dev/null &
  echo $! >"$dir/emulator/pid"
  wait_until 240 curl -fs --noproxy '*' -d Action=ListQueues "http://127.0.0.1:$port/" || return 1
  front_start "$dir" DROM_TEST_AWS2_SQS "$port"
}
