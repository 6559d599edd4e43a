#!/usr/bin/env bash
# download.sh: fetches the jars, Python and npm packages that tests would fetch on first use, so that this can
# overlap with the build. It finds them in the folders test/: each requirements.txt and package-lock.json, and each quoted list
# of Maven coordinates. What fails here is tried again, and reported, by the test that needs it.
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." || exit
exec >/dev/null 2>&1 </dev/null
grep -IohsP '"\K([a-z]+\.[\w.]+:[a-z][\w.-]+:\d[\d.]* ?)+(?=")' src/*/*/test/* | sort -ru |
  xargs -rL 1 tests/support/maven_jars.sh &
for file in console/test/requirements.txt console/test/requirements.txt src/*/test/requirements.txt src/*/*/test/requirements.txt; do
  tests/support/python_env.sh "$file"
done
for file in src/*/*/test/package-lock.json; do tests/support/node_modules.sh "$file"; done
wait
