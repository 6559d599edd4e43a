# moto, an emulator of SNS and SQS, behind front.py. Exports DROM_TEST_AWS2_SNS as front.bash specifies.
# The contract is in with_servers.sh.
server_on_request=1
. "$(dirname "${BASH_SOURCE[0]}")/../../../net/aws/test/moto.sh"
eval "moto_$(declare -f server_start)"
. "$(dirname "${BASH_SOURCE[0]}")/front.bash"

server_start() {
  local port
  mkdir "$1/emulator" && moto_server_start "$1/emulator" || return 1
  port=${DROM_TEST_MOTO##*:}
  export -n DROM_TEST_MOTO
  front_start "$1" DROM_TEST_AWS2_SNS "$port"
}
