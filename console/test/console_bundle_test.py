"""The committed bundle is what the sources build, and these pass the type checker and the linter."""
import gzip
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CONSOLE = Path(__file__).resolve().parent.parent


def bundle(folder):
    return {file.relative_to(folder): file.read_bytes() for file in folder.glob("dist*/*")}


class Bundle(unittest.TestCase):
    def test_the_sources_are_clean_and_build_it(self):
        copy = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drom-console-")), "console")
        shutil.copytree(CONSOLE, copy, ignore=shutil.ignore_patterns("node_modules", "dist*", "test"))
        for command in ("ci --prefer-offline", "run check", "run build"):
            done = subprocess.run(["npm", *command.split()], cwd=copy, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, f"npm {command}\n{done.stdout}{done.stderr}")
        self.assertTrue(bundle(copy) == bundle(CONSOLE), "console/dist is stale: run `npm ci && npm run build` in console/")

    def test_it_is_below_150_kb(self):
        self.assertLess(sum(len(gzip.compress(content)) for content in bundle(CONSOLE).values()), 150_000)

    def test_versions_are_exact_and_name_no_registry(self):
        wanted = json.loads((CONSOLE / "package.json").read_text())
        for version in (wanted["dependencies"] | wanted["devDependencies"]).values():
            self.assertRegex(version, r"^\d+\.\d+\.\d+$")
        for name, package in json.loads((CONSOLE / "package-lock.json").read_text())["packages"].items():
            self.assertNotIn("resolved", package, name)
            self.assertTrue(not name or "integrity" in package, name)


if __name__ == "__main__":
    if not shutil.which("npm"):
        print("needs the package npm")
        sys.exit(1 if os.environ.get("DROM_CI") else 77)
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
