#!/usr/bin/env bash
# run.sh SOURCE BUILD: runs the compatibility suite of release 0.1.0; exit code 77 when it is absent.
suite=$1/../shared/compat/run.sh
[[ -f $suite ]] || { echo "skipped: there is no $suite"; exit 77; }
exec bash "$suite" "$@"
