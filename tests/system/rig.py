"""How the Python tests wait, and how they start and end processes. A wait that times out shows the logs of those processes.

DROM_TEST_SLOWDOWN is a factor for slow machines and sanitizers. It stretches short leases, and the limit of each wait."""
import atexit
import contextlib
import os
import re
import subprocess
import time

SLOWDOWN = float(os.environ.get("DROM_TEST_SLOWDOWN") or 1)
TIMEOUT_S = round(60 * SLOWDOWN)  # far above the need: no test asserts a duration
LOG_TAIL = 6000

_last_started = {}  # by the path of the log


def slowed(milliseconds):
    """A short lease or timeout, as the value of an option."""
    return f"{round(milliseconds * SLOWDOWN)}ms"


def logs():
    """The ends of the logs that exist. Those of earlier test cases have gone with their folders."""
    parts = []
    for path, one in list(_last_started.items()):
        with contextlib.suppress(FileNotFoundError):
            state = "running" if one.running() else f"exit code {one.process.returncode}"
            parts.append(f"\n--- {path} ({state})\n{one.log()[-LOG_TAIL:]}")
    return "".join(parts)


def poll(condition, seconds, pause=0.02):
    """The first true result of `condition`, or its last result when the time is over."""
    began = time.monotonic()
    while True:
        asked = time.monotonic()
        if (found := condition()) or (now := time.monotonic()) >= began + seconds:
            return found
        # A look that starts a program takes the processor from what it waits for. So the longer the wait, the rarer such looks.
        time.sleep(max(pause, min(3 * (now - asked), (now - began) / 4, 0.5)))


def until(condition, what="the awaited state", pause=0.02, seconds=TIMEOUT_S):
    """The first true result of `condition`. `what` names it in the failure, as a text or a function that gives one."""
    if found := poll(condition, seconds, pause):
        return found
    raise AssertionError(f"never happened: {what() if callable(what) else what}{logs()}")


def until_equal(look, expected=True, tolerated=(), pause=0.02, seconds=TIMEOUT_S):
    """Waits until `look` returns `expected`. An exception of the types `tolerated` counts as another result."""
    found = None

    def is_equal():
        nonlocal found
        try:
            found = look()
        except tolerated as error:
            found = error
        return found == expected

    until(is_equal, lambda: f"{expected!r}; the last result was {found!r}", pause, seconds)


class Process:
    """A command whose output is appended to the file `log_path`. `options` are those of Popen.

    It can be started again after its end. As a context it is started and killed, and it never outlives the test program."""

    def __init__(self, command, log_path, **options):
        self.command, self.log_path, self.process = list(map(str, command)), log_path, None
        self._options = options
        atexit.register(self.kill)

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.kill()

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.command, **{"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log} | self._options)
        _last_started[os.fspath(self.log_path)] = self
        return self

    def running(self):
        return self.process is not None and self.process.poll() is None

    def log(self):
        with open(self.log_path, errors="replace") as log:
            return log.read()

    def while_running(self, condition, what, pause=0.02):
        """As `until`, but fails as soon as the process has ended without it."""
        def holds():
            running, found = self.running(), condition()
            assert running or found, f"ended with exit code {self.process.returncode} before: {what}\n{self.log()[-LOG_TAIL:]}"
            return found

        return until(holds, what, pause)

    def until_match(self, pattern):
        """The first match of the regular expression in the log."""
        return self.while_running(lambda: re.search(pattern, self.log()), f"the log matches {pattern!r}", 0.01)

    def stop(self, seconds=TIMEOUT_S):
        """Sends SIGTERM, and returns the exit code."""
        self.process.terminate()
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"never happened: the end after SIGTERM{logs()}") from None
        finally:
            self.kill()

    def kill(self):
        """Returns the exit code, also of a process that had ended before."""
        if self.process is None:
            return None
        self.process.kill()
        return self.process.wait()
