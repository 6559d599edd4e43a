#!/usr/bin/env bash
# run.sh SOURCE BUILD [PART...]: runs the compatibility suite of the releases, or the parts that match these patterns;
# exit code 77 when it is absent.
suite=$1/../shared/compat
[[ -f $suite/run.sh ]] || { echo "skipped: there is no $suite/run.sh"; exit 77; }
mapfile -t parts < <(cd "$suite" && for pattern in "${@:3}"; do compgen -G "$pattern" || echo "$pattern"; done)
exec bash "$suite/run.sh" "$1" "$2" "${parts[@]}"
