#!/usr/bin/env python3
"""repack.py ARCHIVE: makes the wheel and the npm packages beside the archive. It runs nothing, so it serves each architecture.

npm has one file for each version of a name. So the package of an architecture is `drom` with a version like 1.2.3-linux-x64,
and can be installed by itself. The version 1.2.3 has only the launcher, and lets npm choose between the other two."""
import base64
import csv
import gzip
import hashlib
import io
import json
import os
import re
import stat
import sys
import tarfile
import time
import zipfile
from pathlib import Path
from typing import NamedTuple

LAUNCHERS = Path(__file__).resolve().parent / "launchers"
SUMMARY = "An integration engine with transactional guarantees, for routes in Apache Camel's YAML"
NPM_CPUS = {"x86_64": "x64", "aarch64": "arm64"}
TIMESTAMP = 499162500  # the one that npm gives to each file; the same archive then gives the same packages


class File(NamedTuple):
    data: bytes
    mode: int = 0o644


Files = dict[str, File]


def own_file(name: str, mode: int = 0o644) -> File:
    return File((LAUNCHERS / name).read_bytes(), mode)


def read_archive(path: Path) -> Files:
    """The files below its top folder. Neither pip nor npm installs links, so a link becomes a copy."""
    files = {}
    with tarfile.open(path) as archive:
        for member in archive:
            if member.isdir():
                continue
            content = archive.extractfile(member)
            if content is None:
                sys.exit(f"repack.py: {member.name} is neither a file nor a link to one")
            files[member.name.partition("/")[2]] = File(content.read(), 0o755 if member.mode & stat.S_IXUSR else 0o644)
    return files


def record(files: Files, own_name: str) -> File:
    text = io.StringIO()
    rows = csv.writer(text, lineterminator="\n")
    for name, file in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(file.data).digest()).rstrip(b"=").decode()
        rows.writerow([name, f"sha256={digest}", len(file.data)])
    rows.writerow([own_name, "", ""])
    return File(text.getvalue().encode())


def make_wheel(folder: Path, version: str, cpu: str, content: Files) -> Path:
    tag, info = f"py3-none-manylinux_2_36_{cpu}", f"drom-{version}.dist-info"
    metadata = (f"Metadata-Version: 2.1\nName: drom\nVersion: {version}\nSummary: {SUMMARY}\nLicense: Apache-2.0\n"
                "Classifier: Operating System :: POSIX :: Linux\nRequires-Python: >=3.8\nDescription-Content-Type: text/markdown\n\n")
    files = {f"drom/{name}": file for name, file in content.items()} | {
        "drom/__init__.py": File(b""),
        "drom/__main__.py": own_file("drom.py"),
        f"{info}/METADATA": File(metadata.encode() + own_file("README.md").data),
        f"{info}/WHEEL": File(f"Wheel-Version: 1.0\nGenerator: dromedary\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()),
        f"{info}/LICENSE": own_file("../../LICENSE"),
        f"{info}/entry_points.txt": File(b"[console_scripts]\ndrom = drom.__main__:main\n"),
    }
    files[f"{info}/RECORD"] = record(files, f"{info}/RECORD")
    path = folder / f"drom-{version}-{tag}.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for name, file in files.items():
            entry = zipfile.ZipInfo(name, time.gmtime(TIMESTAMP)[:6])
            entry.external_attr = (stat.S_IFREG | file.mode) << 16  # without the type, pip drops the right to execute
            wheel.writestr(entry, file.data, zipfile.ZIP_DEFLATED)
    return path


def make_npm_package(folder: Path, version: str, fields: dict[str, object], content: Files) -> Path:
    manifest = {"name": "drom", "version": version, "description": SUMMARY, "license": "Apache-2.0", "bin": {"drom": "drom.js"},
                "preferUnplugged": True,  # Yarn would leave the program in a ZIP file
                "os": ["linux"], "libc": ["glibc"], **fields}
    if repository := os.environ.get("GITHUB_REPOSITORY"):  # npm takes a package from a workflow only if it names the repository
        manifest["repository"] = {"type": "git", "url": f"git+https://github.com/{repository}.git"}
    files = {
        "package.json": File(json.dumps(manifest, indent=2).encode() + b"\n"),
        "drom.js": own_file("drom.js", 0o755),
        "drom.sh": own_file("drom.sh", 0o755),
        "below_npm.js": own_file("below_npm.js"),
        "README.md": own_file("README.md"),
        "LICENSE": own_file("../../LICENSE"),
    } | content
    path = folder / f"drom-{version}.tgz"
    with gzip.GzipFile(path, "wb", compresslevel=6, mtime=0) as packed, tarfile.open(fileobj=packed, mode="w") as package:
        for name, file in files.items():
            entry = tarfile.TarInfo(f"package/{name}")
            entry.size, entry.mode, entry.mtime = len(file.data), file.mode, TIMESTAMP
            package.addfile(entry, io.BytesIO(file.data))
    return path


def repack(archive: Path) -> None:
    parts = re.fullmatch(r"dromedary-(\d+\.\d+\.\d+)-linux-(x86_64|aarch64)\.tar\.gz", archive.name)
    if not parts or not archive.is_file():
        sys.exit(f"repack.py: {archive} is no archive of './dev package'")
    version, cpu = parts.groups()
    folder, content, system = archive.parent, read_archive(archive), f"linux-{NPM_CPUS[cpu]}"
    for earlier in folder.glob("drom-*"):
        if re.fullmatch(rf"drom-[\d.]+(-.*_{cpu}\.whl|(-{system})?\.tgz)", earlier.name):
            earlier.unlink()
    print("wheel:", make_wheel(folder, version, cpu, content))
    print("npm package:", make_npm_package(folder, f"{version}-{system}", {"cpu": [NPM_CPUS[cpu]]},
                                           {f"{system}/{name}": file for name, file in content.items()}))
    choices = {f"drom-linux-{one}": f"npm:drom@{version}-linux-{one}" for one in NPM_CPUS.values()}
    make_npm_package(folder, version, {"cpu": list(NPM_CPUS.values()), "optionalDependencies": choices}, {})


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    repack(Path(sys.argv[1]))
