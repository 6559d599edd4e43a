"""Follows a page as its reader does: saves its files, types the commands of its `console` blocks into one shell, and compares the output.

Only the ports are replaced. A command that changes nothing is repeated until it prints what the page shows."""
import os
import re
import select
import shlex
import signal
import subprocess
from contextlib import suppress

from pages import FENCE, NAMED
from rig import poll

END = "end of the command: "
READS = re.compile(r"cat |psql \w+ -c 'SELECT |drom (?:status|trace|outbox list)")
# What differs between two runs.
VARYING = [(re.compile(pattern, re.MULTILINE), same) for pattern, same in (
    (r"^\S*bash: line \d+: +\d+ (?:Killed|Terminated).*", ""),
    (r"pid \d+", "pid"),
    (r"drom-[0-9a-f]+-\d+", "exchange"),
    (r"\d{4}-\d\d-\d\dT[\d:.]+Z", "time"),
    (r"  (?:\d+(?:ms|s|m))+  ", " age "),
    (r"^(\d+ +)waiting ", r"\1due "),
    (r"\d+ failures? since", "failures since"),
    (r"retry by \S+", "retry by"),
    (r"\s+", " "),
)]


def steady(text):
    for pattern, same in VARYING:
        text = pattern.sub(same, text)
    return text.strip()


class Reader:
    """A shell in `folder`. Leaving the `with` ends everything that it has started."""

    def __init__(self, folder, environment, patience_s=60):
        self.folder, self.patience_s = folder, patience_s
        self.shell = subprocess.Popen(["bash"], cwd=folder, env=environment, bufsize=0, start_new_session=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        with suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.__exit__(*error)

    def type(self, command):
        """Exit code and output."""
        self.shell.stdin.write(f'{{ {command}\n}} </dev/null\necho "{END}$?"\n'.encode())
        output = b""
        while not (ended := re.search(rf"{END}(\d+)\n".encode(), output)):
            ready = select.select([self.shell.stdout], [], [], 2 * self.patience_s)[0]
            if not (more := ready and self.shell.stdout.read(65536)):
                self.fail(f"$ {command}\ndoes not end, or ends the shell:\n{output.decode()}")
            output += more
        return int(ended[1]), output[:ended.start()].decode()

    def check(self, command, shown):
        wanted = 2 if command == "drom status" and "needs attention" in shown and "nothing needs" not in shown else 0
        code, output = None, ""

        def is_as_shown():
            nonlocal code, output
            code, output = self.type(command)
            return (code, steady(output)) == (wanted, steady(shown))

        if not poll(is_as_shown, self.patience_s if READS.match(command) else 0, 0.2):
            self.fail(f"$ {command}\nThe page shows:\n{shown}\nIt exits with {code} and prints:\n{output}")

    def follow(self, page, ports):
        """`ports` maps those of the page to free ones. Returns the number of commands."""
        text = re.sub(r"\b\d{4}\b", lambda number: str(ports.get(int(number[0]), number[0])), page)
        count = 0
        for language, block in FENCE.findall(text):
            if named := NAMED.match(block):
                self.check(f"printf %s {shlex.quote(block)} >{named[1]}", "")
            elif language == "console" and block.startswith("$ "):
                for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                    command, _, shown = step.partition("\n")
                    self.check(command, shown)
                    count += 1
            else:
                self.fail(f"neither a file nor commands:\n{block}")
        return count

    def fail(self, text):
        logs = "".join(f"\n{log.name}:\n{log.read_text()[-3000:]}" for log in self.folder.rglob("*.log"))
        raise AssertionError(text + logs)
