#!/usr/bin/env bash
# maven_jars.sh GROUP:ARTIFACT:VERSION...: prints a folder with these jars and their dependencies. The
# first call fetches them into a cache outside the tree. Needs the Debian package maven.
set -euo pipefail
cache=${XDG_CACHE_HOME:-$HOME/.cache}/dromedary/jars
jars=$cache/$(sha256sum <<<"$*" | head -c 16)
if [[ ! -d $jars ]]; then
  mkdir -p "$cache"
  exec 9>"$cache/lock"  # Maven does not lock its own repository
  flock 9
fi
if [[ ! -d $jars ]]; then
  export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"
  new=$(mktemp -d "$cache/new.XXXXXX")
  trap 'rm -rf "$new"' EXIT
  {
    echo '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>'
    echo '<groupId>dromedary</groupId><artifactId>jars</artifactId><version>1</version>'
    echo '<packaging>pom</packaging><dependencies>'
    for coordinates; do
      IFS=: read -r group artifact version <<<"$coordinates"
      echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$version</version></dependency>"
    done
    echo '</dependencies></project>'
  } >"$new/pom.xml"
  if ! timeout 300 mvn -B -q -f "$new/pom.xml" dependency:copy-dependencies -DincludeScope=runtime \
    -DoutputDirectory="$new/jars" >"$new/log" 2>&1; then
    head -n 3 "$new/log" >&2
    exit 1
  fi
  mv -T "$new/jars" "$jars"
fi
echo "$jars"
