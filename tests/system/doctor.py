"""Runs `drom doctor` and reads its report: for the tests of the command and of each connector's checks."""
import json
import re
import subprocess
from pathlib import Path

from service import PATIENCE_S, data_folder


class Report:
    def __init__(self, ran):
        self.code, self.text = ran.returncode, ran.stdout + ran.stderr
        self.ok = "\n".join(re.findall(r"^ok +(.*)", ran.stdout, re.M))
        self.unchecked = "\n".join(re.findall(r"^not checked +(.*)", ran.stdout, re.M))
        self.problems = re.findall(r"^(?:error|warning)\[.*", ran.stdout, re.M)
        self.cures = re.findall(r"^ *(?:= )?hint: (.*)", ran.stdout, re.M)

    def expect(self, *patterns):
        """Each problem matches one of the regular expressions, and each of these one problem."""
        matched = [[problem for problem in self.problems if re.search(pattern, problem)] for pattern in patterns]
        assert sorted(map(len, matched)) == [1] * len(self.problems) and len({one[0] for one in matched}) == len(patterns), self.text
        assert (self.code != 0) == any(problem.startswith("error") for problem in self.problems), (self.code, self.text)
        return self


def doctor(program, routes, *options, folder=None, timeout=PATIENCE_S, **how):
    """`routes` is YAML or a list of items."""
    with data_folder() as own:
        file = Path(folder or own) / "routes.yaml"
        file.write_text(routes if isinstance(routes, str) else json.dumps(routes, indent=1))
        return Report(subprocess.run([program, "doctor", file.name, "--timeout", str(timeout), *options],
                                     cwd=file.parent, capture_output=True, text=True, timeout=3 * PATIENCE_S, **how))


def reading(uri):
    return {"from": {"uri": uri, "steps": [{"log": "got"}]}}


def sending(*targets):
    return {"from": {"uri": "timer:never?delay=24h", "steps": [one if isinstance(one, dict) else {"to": one} for one in targets]}}
