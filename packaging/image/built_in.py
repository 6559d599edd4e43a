"""built_in.py SBOM DEB LOCK: adds the libraries inside the program to an SPDX file, because no scanner sees them there.

The Debian package DEB lists the C++ libraries, and npm's lock file LOCK those of the console."""
import io
import json
import re
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

Library = tuple[str, str, str, str]  # name, version, licence, package URL


def cpp_libraries(deb: str) -> Iterator[Library]:
    with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(["dpkg-deb", "--fsys-tarfile", deb]))) as tar:
        sources = tar.extractfile("./usr/share/doc/dromedary/licences/SOURCES")
        assert sources
        for line in sources.read().decode().splitlines():
            name, version = line.split()[-2:]
            yield name, version, "NOASSERTION", f"pkg:deb/debian/{quote(name)}@{quote(version)}?arch=source&distro=debian-13"


def console_libraries(lock: Path) -> Iterator[Library]:
    for path, package in json.loads(lock.read_bytes())["packages"].items():
        if path and not package.get("dev"):
            name, version = path.rpartition("node_modules/")[2], package["version"]
            yield name, version, package.get("license", "NOASSERTION"), f"pkg:npm/{quote(name)}@{version}"


def add(file: Path, libraries: set[Library]) -> None:
    sbom = json.loads(file.read_bytes())
    [program] = [package for package in sbom["packages"]
                 if package["name"] == "dromedary" and package["SPDXID"].startswith("SPDXRef-Package-deb")]
    program["licenseDeclared"] = "Apache-2.0"
    for name, version, licence, url in sorted(libraries):
        identifier = "SPDXRef-BuiltIn-" + re.sub(r"[^A-Za-z0-9.]", "-", f"{name}-{version}")
        sbom["packages"].append({
            "SPDXID": identifier, "name": name, "versionInfo": version, "licenseDeclared": licence,
            "downloadLocation": "NOASSERTION", "filesAnalyzed": False,
            "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": url}]})
        sbom["relationships"].append(
            {"spdxElementId": program["SPDXID"], "relationshipType": "STATIC_LINK", "relatedSpdxElement": identifier})
    file.write_text(json.dumps(sbom) + "\n")


if __name__ == "__main__":
    add(Path(sys.argv[1]), {*cpp_libraries(sys.argv[2]), *console_libraries(Path(sys.argv[3]))})
