"""pip, npm and Yarn install the packages of both architectures, which are made from stand-in archives."""
import base64
import csv
import hashlib
import json
import os
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
import zipfile
from pathlib import Path
from typing import Any

from http_mock import HttpMock

REPACK = Path(__file__).resolve().parents[2] / "packaging/repack.py"
NPM_CPUS = {"x86_64": "x64", "aarch64": "arm64"}
OWN = platform.machine()
OTHER = next(cpu for cpu in NPM_CPUS if cpu != OWN)
FOLDER = Path(tempfile.mkdtemp())
PIP = [str(FOLDER / "venv/bin/pip"), "install", "--no-index", "--no-deps"]


def setUpModule() -> None:
    unittest.addModuleCleanup(shutil.rmtree, FOLDER)
    (FOLDER / "drom-1.2.2.tgz").touch()
    for cpu in NPM_CPUS:
        top = FOLDER / f"dromedary-1.2.3-linux-{cpu}"
        (top / "bin").mkdir(parents=True)
        (top / "bin/drom").write_text(f'#!/bin/sh\nprintf "%s|" {cpu} "$@" "$(cat "${{0%/*}}/link")"\n')
        (top / "bin/drom").chmod(0o755)
        (top / "bin/a, b").write_text("linked")
        (top / "bin/link").symlink_to("a, b")
        with tarfile.open(f"{top}.tar.gz", "w:gz") as archive:
            archive.add(top, top.name)
        subprocess.run([REPACK, f"{top}.tar.gz"], check=True, stdout=subprocess.DEVNULL)
    subprocess.run([sys.executable, "-m", "venv", FOLDER / "venv"], check=True)


def wheel_of(cpu: str) -> Path:
    return FOLDER / f"drom-1.2.3-py3-none-manylinux_2_36_{cpu}.whl"


def npm_package_of(cpu: str) -> Path:
    return FOLDER / f"drom-1.2.3-linux-{NPM_CPUS[cpu]}.tgz"


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.here = Path(tempfile.mkdtemp(dir=FOLDER))
        self.variables = {"PATH": os.environ["PATH"], "HOME": str(self.here)}

    def output(self, *command: str | Path, code: int = 0) -> str:
        done = subprocess.run(command, cwd=self.here, env=self.variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def expect_program(self, command: str, cpu: str) -> None:
        self.assertEqual(self.output(self.here / command, "a b", "", "*"), f"{cpu}|a b||*|linked|")


class Wheel(Case):
    def test_each_installs_for_its_platform_and_for_no_other(self) -> None:
        for cpu, other in (OWN, OTHER), (OTHER, OWN):
            self.output(*PIP, f"--target={cpu}", f"--platform=manylinux_2_36_{cpu}", wheel_of(cpu))
            self.variables["PYTHONPATH"] = cpu
            self.expect_program(f"{cpu}/bin/drom", cpu)
            for wrong in f"manylinux_2_36_{other}", f"manylinux_2_35_{cpu}", f"musllinux_1_2_{cpu}", "macosx_14_0_arm64":
                self.assertIn("not a supported wheel", self.output(*PIP, "--target=wrong", f"--platform={wrong}", wheel_of(cpu), code=1))

    def test_the_record_has_each_file_with_its_hash(self) -> None:
        record = "drom-1.2.3.dist-info/RECORD"
        with zipfile.ZipFile(wheel_of(OWN)) as wheel:
            files = {name: wheel.read(name) for name in wheel.namelist()}
        rows = list(csv.reader(files.pop(record).decode().splitlines()))
        expected = [[name, "sha256=" + base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode()[:43], str(len(data))]
                    for name, data in files.items()]
        self.assertCountEqual(rows, [*expected, [record, "", ""]])


class Npm(Case):
    def setUp(self) -> None:
        super().setUp()
        (self.here / "package.json").write_text("{}")
        self.registry = self.enterContext(HttpMock(self.answer))
        self.variables |= {"npm_config_registry": self.registry.url, "npm_config_audit": "false", "npm_config_update_notifier": "false"}

    def answer(self, request: Any) -> tuple[int, Any]:
        if request.path.endswith(".tgz"):
            return 200, (FOLDER / Path(request.path).name).read_bytes()
        versions = {}
        for file in FOLDER.glob("drom-*.tgz"):
            manifest = json.loads(subprocess.check_output(["tar", "-xOf", file, "package/package.json"]))
            versions[manifest["version"]] = manifest | {"dist": {"tarball": f"{self.registry.url}/drom/-/{file.name}"}}
        return (200, {"name": "drom", "dist-tags": {"latest": "1.2.3"}, "versions": versions}) if request.path == "/drom" else (404, {})

    def pretend(self, command: str, answer: str) -> None:
        (self.here / command).write_text(f"#!/bin/sh\necho {answer}\n")
        (self.here / command).chmod(0o755)
        self.variables["PATH"] = f"{self.here}:{os.environ['PATH']}"

    def test_the_name_gives_the_program_of_this_architecture_only(self) -> None:
        self.output("npm", "install", "drom")
        self.expect_program("node_modules/.bin/drom", OWN)
        self.assertEqual([folder.name for folder in self.here.glob("node_modules/drom-*")], [f"drom-linux-{NPM_CPUS[OWN]}"])
        self.output("npm", "install", "--global", "--prefix=global", "drom")
        self.expect_program("global/bin/drom", OWN)

    def test_yarn_starts_it_with_each_of_its_linkers(self) -> None:
        lock = Path(__file__).with_name("yarn") / "package-lock.json"
        modules = subprocess.check_output([REPACK.parents[1] / "tests/support/node_modules.sh", lock], text=True).strip()
        self.variables |= {"YARN_NPM_REGISTRY_SERVER": self.registry.url, "YARN_UNSAFE_HTTP_WHITELIST": "127.0.0.1",
                           "YARN_ENABLE_TELEMETRY": "0", "YARN_NPM_MINIMAL_AGE_GATE": "0"}
        for linker in "pnp", "node-modules":
            self.variables["YARN_NODE_LINKER"] = linker
            self.output(f"{modules}/.bin/yarn", "add", "drom")
            self.assertEqual(self.output(f"{modules}/.bin/yarn", "drom", "a b", "", "*"), f"{OWN}|a b||*|linked|")

    def test_a_program_that_was_left_out_is_named(self) -> None:
        self.output("npm", "install", "--omit=optional", "drom")
        self.assertIn("is not installed", self.output("node_modules/.bin/drom", code=69))

    def test_the_file_of_the_other_architecture_is_refused_here_and_runs_there(self) -> None:
        self.assertIn("EBADPLATFORM", self.output("npm", "install", npm_package_of(OTHER), code=1))
        self.output("npm", "install", "--force", npm_package_of(OTHER))
        self.assertIn("is not installed", self.output("node_modules/.bin/drom", code=69))
        self.pretend("uname", f"Linux {OTHER}")
        self.expect_program("node_modules/.bin/drom", OTHER)

    def test_the_launcher_refuses_other_systems(self) -> None:
        self.output("npm", "install", npm_package_of(OWN))
        for libc in "glibc 2.4", "glibc 2.28", "glibc 2.35", "":
            self.pretend("getconf", libc)
            self.assertIn(f"with {libc or 'another C library'};", self.output("node_modules/.bin/drom", code=69))
        for libc in "glibc 2.36", "glibc 2.41":
            self.pretend("getconf", libc)
            self.expect_program("node_modules/.bin/drom", OWN)
        self.pretend("uname", "Darwin arm64")
        self.assertIn("but this is Darwin arm64", self.output("node_modules/.bin/drom", code=69))


if __name__ == "__main__":
    unittest.main()
