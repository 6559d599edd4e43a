"""Types commands as a newcomer does, and checks what they do. Variables and the current folder pass from each command to the next.

A command that logs the start of its routes is a service. It runs on in a terminal of its own, until Ctrl-C or the end of the commands."""
import contextlib
import os
import re
import signal
import sys
import urllib.request
from pathlib import Path

from rig import SLOWDOWN, TIMEOUT_S, Process, poll, until
from told_commands import CTRL_C

sys.path.append(str(Path(__file__).resolve().parents[1] / "docs"))
from transcript import steady  # noqa: E402

STARTED = re.compile(r"^\S+ info +\[drom\] running: .*\n", re.MULTILINE)
ERROR = re.compile(r"^(?:\S+Z )?(?:error|critical)\b.*", re.MULTILINE)
EXCHANGE = re.compile(r"drom-[0-9a-f]+-\d+")
CONSOLE = re.compile(r"^console: (\S+)", re.MULTILINE)
# These change nothing, so they are repeated until work in the background has caught up.
READS = re.compile(r"curl (?!.* -[dX] )|sqlite3 \S+ 'SELECT |drom (?:status|trace)\b")
WATCHED_S = 2 * SLOWDOWN  # `--dev` looks at the files twice a second


class Job(Process):
    """A shell with one command, in a process group that gets signals as the foreground of a terminal does."""

    def __init__(self, text, variables, log_path):
        self.text, self.variables_path = text, log_path.with_suffix(".env")
        script = f'trap : INT; trap \'env -0 >"$0"\' EXIT\n{text}'
        super().__init__(["bash", "-c", script, self.variables_path], log_path, env=variables, cwd=variables["PWD"], process_group=0)

    def variables(self):
        return dict(pair.split("=", 1) for pair in self.variables_path.read_text().split("\0") if pair)

    def fault(self, shown):
        """What is wrong with a command that has ended; empty if nothing is."""
        if self.process.returncode != 0:
            return f"exits with {self.process.returncode}"
        if shown is not None:
            return "" if steady(self.log()) == steady(shown) else f"should print\n{shown}\nbut prints"
        if self.text.startswith("drom ") and not self.log():
            return "prints nothing"
        return "prints an error" if ERROR.search(self.log()) else ""

    def expect(self, holds, what):
        assert holds, f"`{self.text}` {what}:\n{self.log()}"

    def kill(self):
        if self.running():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
        return super().kill()


class Newcomer:
    """`home` takes the logs. `after_stop` is called when a service has ended. Leaving the `with` kills what still runs."""

    def __init__(self, home, folder, variables, after_stop):
        self.home, self.after_stop, self.jobs, self.service = home, after_stop, [], None
        self.timeout_s = TIMEOUT_S  # for each command
        self.variables = variables | {"HOME": str(home), "XDG_RUNTIME_DIR": str(home), "PWD": str(folder)}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for job in self.jobs:
            job.kill()

    def follow(self, commands):
        for command in commands:
            if command.text == CTRL_C or command.text.startswith("drom run "):  # a second service would want the port of the first
                self.interrupt()
            if command.text != CTRL_C:
                self.check(command)

    def type(self, text):
        """The job, when it has ended or has started its routes."""
        job = Job(text, self.variables, self.home / f"{len(self.jobs)}.log")
        self.jobs.append(job)
        job.start()
        until(lambda: not job.running() or STARTED.search(job.log()), f"`{text}` ends, or starts its routes", seconds=self.timeout_s)
        return job

    def check(self, command):
        job = self.type(command.text)
        if STARTED.search(job.log()):
            self.service = job
            job.expect("not yet: " not in STARTED.search(job.log())[0], "does not open all its sources")
            if "--console" in command.text:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(job.until_match(CONSOLE)[1]) as page:
                    job.expect(b"<script" in page.read(), "prints a link that does not lead to the console")
            return
        if job.fault(command.shown) and READS.match(command.text):
            poll(lambda: not self.type(command.text).fault(command.shown), TIMEOUT_S, 0.2)
            job = self.jobs[-1]
        job.expect(not job.fault(command.shown), job.fault(command.shown))
        self.variables = job.variables()

    def interrupt(self):
        """Presses Ctrl-C if a service runs, and checks its whole life."""
        if not (job := self.service):
            return
        self.service = None

        def has_restarted():
            return len(STARTED.findall(job.log())) > 1

        poll(has_restarted, WATCHED_S if "--dev" in job.text else 0)
        job.expect(not has_restarted(), "reloads although nothing was saved")
        job.expect(job.running(), "has ended by itself")
        os.killpg(job.process.pid, signal.SIGINT)
        until(lambda: not job.running(), f"`{job.text}` ends at Ctrl-C")
        job.expect(job.process.returncode == 0, f"exits with {job.process.returncode} at Ctrl-C")
        # A request that a README shows as refused gets the id of its exchange in the answer.
        refused = {name for other in self.jobs if other.text.startswith("curl ") for name in EXCHANGE.findall(other.log())}
        job.expect(all(refused.intersection(EXCHANGE.findall(line)) for line in ERROR.findall(job.log())), "logs an error")
        self.after_stop()
