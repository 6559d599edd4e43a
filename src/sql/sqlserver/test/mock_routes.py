"""Runs the program on a data source of SQL Server."""
import json
import subprocess
import tempfile
import threading
from pathlib import Path
from typing import Any

from service import PATIENCE_S

END = "all steps have run"


def route_file(source: dict[str, str], steps: list[Any], *more: Any) -> str:
    """The route runs once, and logs the failure of each step."""
    caught = {"exception": ["java.lang.Exception"], "steps": [{"log": "failed with ${exception.kind}: ${exception.message}"}]}
    tried = [{"doTry": {"steps": [step], "doCatch": [caught]}} for step in steps]
    return json.dumps([{"beans": [{"name": "db", "type": "drom.sqlserver", "properties": source}]}, *more,
                       {"from": {"uri": "timer:once?delay=0&repeatCount=1", "steps": [*tried, {"log": END}]}}], indent=1)


def run_once(program: Path, source: dict[str, str], steps: list[Any], *more: Any) -> str:
    """The log, until the route has run, the data source has failed to open, or the program has ended."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "routes.yaml").write_text(route_file(source, steps, *more))
        with subprocess.Popen([program, "run", "routes.yaml", "--log-level", "trace"], cwd=folder, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            limit = threading.Timer(PATIENCE_S, process.kill)
            limit.start()
            log = ""
            for line in process.stdout or ():
                log += line
                if END in line or "waiting for data source" in line:
                    break
            limit.cancel()
            process.kill()
            return log
