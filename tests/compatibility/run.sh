#!/usr/bin/env bash
# run.sh SOURCE BUILD [api|cli|routes|data]: runs the compatibility suite of release 0.1.0, or one kind of its checks;
# exit code 77 when it is absent.
suite=$1/../shared/compat
[[ -f $suite/run.sh ]] || { echo "skipped: there is no $suite/run.sh"; exit 77; }
parts=()
[[ -z ${3:-} ]] || mapfile -t parts < <(cd "$suite" && printf '%s\n' "$3" */"$3")
exec bash "$suite/run.sh" "$1" "$2" "${parts[@]}"
