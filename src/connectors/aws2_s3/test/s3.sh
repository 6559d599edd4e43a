# An S3 server for with_servers.sh, with the keys test and secret: small_s3.py, or SeaweedFS if
# DROM_PREFIX_S3 names a conda prefix with it. It is started again when a test kills it.
#   DROM_TEST_S3          its URL
#   DROM_TEST_S3_PID      the file with its process id
#   DROM_TEST_S3_JOURNAL  small_s3.py only: its writes and deletes, a line of JSON each
server_on_request=1
s3_tests=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

server_packages() { echo python3 curl; }

server_start() {
  local dir=$1 port part command
  port=$(free_port)
  if [[ -z ${DROM_PREFIX_S3:-} ]]; then
    export DROM_TEST_S3_JOURNAL=$dir/journal
    command=(env "PYTHONPATH=$src/../tests/system" python3 -B "$s3_tests/small_s3.py" "$port" "$dir/journal")
  else
    command=(env AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=secret AWS_EC2_METADATA_DISABLED=true
      "$DROM_PREFIX_S3/bin/weed" server -dir="$dir" -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false
      -master.volumeSizeLimitMB=256 -volume.max=1000 -s3 -s3.port="$port" -s3.port.grpc="$(free_port)" -s3.port.iceberg=0)
    for part in master volume filer; do
      command+=("-$part.port=$(free_port)" "-$part.port.grpc=$(free_port)")
    done
  fi
  # The pause lets a test see that the server is away.
  keep_running "$dir" "$(id -un)" sh -c 'sleep 0.3; exec "$@"' - "${command[@]}" >"$dir/log" 2>&1 &
  wait_until 180 curl -s --noproxy '*' "http://127.0.0.1:$port/up/up" || return 1
  export DROM_TEST_S3=http://127.0.0.1:$port DROM_TEST_S3_PID=$dir/pid
}

server_stop() {
  touch "$1/stopped"
  [[ ! -e $1/pid ]] || kill -KILL "$(cat "$1/pid")" 2>/dev/null
}
