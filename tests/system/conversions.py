"""For tests that compare a data format with its reference library: that library, and routes that convert a request."""
import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

from service import Service, data_folder

SEED = int(os.environ.get("DROM_SEED", "1"))
JSON = {"json": {}}


def restart_with(requirements):
    """Restarts the test in an interpreter that has these packages, and returns its first argument, the program."""
    if "DROM_OWN_PYTHON" not in os.environ:
        script = Path(__file__).resolve().parents[1] / "support/python_env.sh"
        made = subprocess.run([script, requirements], stdout=subprocess.PIPE, text=True, check=False)
        if made.returncode != 0:
            print(f"the packages of {requirements} cannot be installed")
            sys.exit(1 if os.environ.get("DROM_CI") else 77)
        python = made.stdout.strip()
        os.execve(python, [python, "-B", *sys.argv], os.environ | {"DROM_OWN_PYTHON": "1"})
    return os.path.abspath(sys.argv.pop(1))


def convert(*formats):
    """Steps that unmarshal and marshal in turn."""
    return [{"marshal": one} if i % 2 else {"unmarshal": one | {"allowNullBody": True}} for i, one in enumerate(formats)]


class Conversions(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))

    def serve(self, program, routes, *more):
        """`routes` has the steps for each path."""
        items = [{"from": {"uri": f"platform-http:/{path}", "steps": steps}} for path, steps in routes.items()]
        items += more
        items.append({"onException": {"exception": ["java.lang.Exception"], "handled": {"constant": "true"},
                                      "steps": [{"setBody": {"simple": "failed: ${exception.message}"}}]}})
        (self.folder / "routes.yaml").write_text(json.dumps(items))
        self.service = Service([program, "run", str(self.folder / "routes.yaml"), "-D", "drom.http.port={{port}}",
                                "-D", "drom.http.host=127.0.0.1"], str(self.folder))
        self.addCleanup(self.service.kill)

    def post(self, path, body):
        return self.service.request("POST", f"/{path}", body, {"Content-Type": "application/octet-stream"})[2]

    def converted(self, path, body):
        answer = self.post(path, body)
        self.assertFalse(answer.startswith(b"failed: "), f"seed {SEED}, {path}: {answer}")
        return answer
