# The mock of IBM MQ, for with_servers.sh.
server_on_request=1
. "$(dirname "${BASH_SOURCE[0]}")/../../../../tests/system/amqp_peer/serve.sh"

server_packages() { echo python3-qpid-proton openssl; }

server_start() { mock_start "$1" DROM_TEST_IBMMQ "$(dirname "${BASH_SOURCE[0]}")/ibmmq_mock.py"; }
