# Exim for with_servers.sh. It has no way to relay: each mail ends in a folder. See exim.conf for its users and refusals.
#   DROM_TEST_SMTP      the ports for STARTTLS and for TLS, with a blank between them
#   DROM_TEST_SMTP_DIR  has cert.pem, and the mails in mail/new
server_on_request=1

# Exim would replace another mail server of the machine.
server_packages() {
  [[ -e /usr/sbin/sendmail ]] || echo exim4-daemon-light
  echo openssl
}

server_start() {
  local dir=$1 user port tls_port
  [[ -x /usr/sbin/exim4 ]] || return 1
  user=$(id -un)
  [[ $EUID -ne 0 ]] || user=Debian-exim
  port=$(free_port) tls_port=$(free_port)
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$dir/key.pem" -out "$dir/cert.pem" 2>/dev/null || return 1
  {
    printf '%s = %s\n' FOLDER "$dir" ACCOUNT "$user" PLAIN_PORT "$port" SECURE_PORT "$tls_port"
    cat "$(dirname "${BASH_SOURCE[0]}")/exim.conf"
  } >"$dir/exim.conf"
  chown -R "$user" "$dir"
  # A copy is not setuid.
  cp /usr/sbin/exim4 "$dir/exim"
  as_child "$user" "$dir/exim" -C "$dir/exim.conf" -bdf >"$dir/log" 2>&1 &
  echo $! >"$dir/pid"
  wait_until 60 grep -q "daemon started" "$dir/mainlog" "$dir/log" || return 1
  export DROM_TEST_SMTP="$port $tls_port" DROM_TEST_SMTP_DIR=$dir
}

server_stop() {
  [[ ! -e $1/pid ]] || kill "$(cat "$1/pid")" 2>/dev/null
}
