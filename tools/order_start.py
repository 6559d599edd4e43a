#!/usr/bin/env python3
"""order_start.py PROGRAM: writes cmake/start_symbols.txt, the functions that a release build runs for a start. Needs valgrind.

The linker puts them side by side. Linux maps a program in pieces of 64 kB or more, so scattered ones would double its idle memory.
A stale list costs only memory: run this when bench/start_bench.py shows more."""
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

LIST = Path(__file__).resolve().parent.parent / "cmake/start_symbols.txt"
ROUTE = '- from: {uri: "timer:tick?period=1h&delay=0", steps: [{log: tick}]}'


def functions_run(program: str, folder: Path) -> set[str]:
    (folder / "route.yaml").write_text(ROUTE)
    command = ["valgrind", "--quiet", "--tool=callgrind", "--demangle=no", "--compress-strings=no",
               f"--callgrind-out-file={folder / 'calls'}", program, "run", str(folder / "route.yaml")]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
        if not any(line.endswith("] tick\n") for line in process.stderr or ()):
            sys.exit("the program has ended before its route ran")
        process.send_signal(signal.SIGTERM)
        process.communicate()
    return set(re.findall(r"^fn=([^'\n]+)", (folder / "calls").read_text(), re.MULTILINE))


def main(program: str) -> None:
    defined = subprocess.run(["nm", "--defined-only", "--just-symbols", program], capture_output=True, text=True, check=True).stdout
    with tempfile.TemporaryDirectory() as folder:
        names = sorted(functions_run(program, Path(folder)) & set(defined.split()))
    LIST.write_text("# Written by tools/order_start.py.\n" + "".join(name + "\n" for name in names))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
