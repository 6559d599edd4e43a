#!/usr/bin/env bash
# man_page.sh PROGRAM: prints drom(1), with a section for the --help of each verb.
set -euo pipefail
program=$1
. "$(dirname "$0")/completion.bash"

section() {
  local help verb
  help=$("$program" "$@" --help)
  printf '.SS "drom %s"\n.nf\n' "$*"
  sed "s/\\\\/\\\\e/g; s/-/\\\\-/g; s/'/\\\\(aq/g; s/^\./\\\\\&./" <<<"$help"
  echo .fi
  for verb in $(_drom_verbs <<<"$help"); do
    # A listed word that has no help of its own is a value, like the templates of init.
    [[ $("$program" "$@" "$verb" --help) == "$help" ]] || section "$@" "$verb"
  done
}

cat <<END
.TH DROM 1 "" "$("$program" --version)"
.SH NAME
drom \- integration engine with transactional guarantees
.SH SYNOPSIS
.B drom
.I verb
.RI [ options ]
.SH DESCRIPTION
Dromedary runs routes written in Apache Camel's YAML, with a transactional outbox and inbox.
$(section)
.SH FILES
.TP
.I /etc/drom
Routes and application.properties of drom.service.
.TP
.I /var/lib/drom
Working directory of drom.service.
.TP
.I /usr/share/doc/dromedary
Guides, reference and examples.
END
