#!/usr/bin/env bash
# download.sh TIERS: fetches the jars, Python and npm packages that tests would fetch on first use, so that this can
# overlap with the build. It finds them in the folders test/: each requirements.txt and package-lock.json, and each quoted list
# of Maven coordinates. What fails here is tried again, and reported, by the test that needs it.
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." || exit
exec >/dev/null 2>&1 </dev/null
folders=(console/test src/*/test src/*/*/test)
[[ $1 != main ]] || folders=(src/{admin,otel}/test src/connectors/{kafka,platform_http,webhook}/test)
find "${folders[@]}" -maxdepth 1 -type f -print0 |
  xargs -0 grep -IohsP '"\K([a-z]+\.[\w.]+:[a-z][\w.-]+:\d[\d.]* ?)+(?=")' | sort -ru | xargs -rL 1 tests/support/maven_jars.sh &
for folder in "${folders[@]}"; do
  [[ ! -f $folder/requirements.txt ]] || tests/support/python_env.sh "$folder/requirements.txt"
  [[ ! -f $folder/package-lock.json ]] || tests/support/node_modules.sh "$folder/package-lock.json"
done
wait
