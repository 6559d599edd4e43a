"""Programs in the background. A file names each one, so that a later command finds it again."""
import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

children: list[subprocess.Popen[bytes]] = []


class Failure(Exception):
    """Ends the command with this text."""


def wait_until(what: str, condition: Callable[[], object], pause: float = 0.1) -> float:
    """Returns the seconds that it took. The limit is far above the need."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > 240:
            raise Failure(f"waited in vain until {what}")
        time.sleep(pause)
    return time.monotonic() - began


def stat(pid: int) -> list[str]:
    """State, parent and further fields of proc(5); empty for a process that has ended."""
    children[:] = [child for child in children if child.poll() is None]
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return []
    return [] if fields[0] == "Z" and fields[17] == "1" else fields  # other threads can still hold files


class Process:
    def __init__(self, folder: Path, name: str) -> None:
        self.name = name
        self.folder = folder
        self.log = folder / f"{name}.log"
        self.file = folder / f"{name}.pid"

    def pid(self) -> int | None:
        """The start time tells our process from a later one with its number."""
        try:
            pid, started = self.file.read_text().split()
        except (OSError, ValueError):
            return None
        return int(pid) if stat(int(pid))[19:20] == [started] else None

    def state(self) -> str:
        pid = self.pid()
        return "stopped" if not pid else "frozen" if stat(pid)[:1] == ["T"] else "running"

    def spawn(self, command: list[str], environment: dict[str, str]) -> None:
        with self.log.open("ab") as log:
            child = subprocess.Popen(command, cwd=self.folder, env=os.environ | environment, start_new_session=True,
                                     stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.file.write_text(" ".join([str(child.pid), *stat(child.pid)[19:20]]))
        children.append(child)

    def send(self, number: int) -> list[int]:
        """Signals the process and its children, such as the sessions of PostgreSQL."""
        pid = self.pid()
        if not pid:
            return []
        family = [pid]
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGSTOP)  # so that it starts no further child
        family += [int(one) for one in os.listdir("/proc") if one.isdigit() and stat(int(one))[1:2] == [str(pid)]]
        for member in family:
            with contextlib.suppress(ProcessLookupError):
                os.kill(member, number)
        return family

    def kill(self) -> None:
        family = self.send(signal.SIGKILL)
        wait_until(f"{self.name} has ended", lambda: not any(map(stat, family)), 0.01)

    def end(self) -> None:
        """An orderly end, for which it has five seconds."""
        if pid := self.pid():
            self.send(signal.SIGCONT)
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGINT)
            limit = time.monotonic() + 5
            wait_until(f"{self.name} has ended", lambda: not self.pid() or time.monotonic() > limit, 0.02)
        self.kill()

    def tail(self) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-12:])
