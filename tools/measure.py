"""measure.py FILE NICENESS COMMAND...: runs the command and writes its wall and CPU seconds to FILE. The CPU time
includes all descendants, also the servers whose parents did not wait for them. After the time DROM_LATEST_START it only
leaves FILE.late, and exits with 77."""

import ctypes
import os
import signal
import sys
import time

PR_SET_CHILD_SUBREAPER = 36


def main(file: str, niceness: str, *command: str) -> int:
    if time.time() > float(os.environ.pop("DROM_LATEST_START", "inf")):
        open(f"{file}.late", "w").close()
        return 77
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    os.nice(int(niceness))
    began = time.monotonic()
    child = os.posix_spawnp(command[0], command, os.environ, setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
    while (ended := os.wait())[0] != child:
        pass
    wall = time.monotonic() - began
    try:
        while time.monotonic() < began + wall + 1:  # a server that was killed last needs a moment to end
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.02)
    except ChildProcessError:
        pass  # all have ended
    times = os.times()
    with open(file, "w", encoding="utf-8") as out:
        print(wall, times.children_user + times.children_system, file=out)
    code = os.waitstatus_to_exitcode(ended[1])
    if code < 0:
        print(f"{command[0]}: {signal.strsignal(-code)}", file=sys.stderr)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
