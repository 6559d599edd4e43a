#!/usr/bin/env bash
# run.sh PROGRAM [REGEX]: runs main.py with the Python packages and the servers that it needs.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
python=$("$here/../../tests/support/python_env.sh" "$here/requirements.txt")
DROM_PROGRAM=$(readlink -f "$1") DROM_SERVERS=${DROM_SERVERS-postgres mariadb kafka rabbitmq} DROM_KAFKA_JVM="-Xmx1g -XX:+UseParallelGC" \
  exec "$here/../../tests/support/with_servers.sh" "$python" -Bu "$here/main.py" "${@:2}"
