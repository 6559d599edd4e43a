"""Runs the program on a data source of SQL Server."""
import json
import re
import tempfile
from pathlib import Path
from typing import Any

from rig import Process, until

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
        with Process([program, "run", "routes.yaml", "--log-level", "trace"], Path(folder, "log"), cwd=folder) as drom:
            last_line = re.compile(f"(?:{END}|waiting for data source).*\n")
            until(lambda: not drom.running() or last_line.search(drom.log()), "the end of the route")
        log = drom.log()
        return log[:found.end()] if (found := last_line.search(log)) else log
