"""The ports of the tests on 127.0.0.1. They lie below those of outgoing connections, so a restarted server finds its port free.

A process owns a range while it has the first port of that range bound, and takes another range when one is used up. The kernel
is the only record, so any number of runners and of tests started by hand share the ports, and a killed test leaves no lock.
tests/chaos/http_io.cpp and examples/shop lock the same ranges in the same way.

As a program it prints the ports of one range, and owns that range until nobody has its output open."""
import contextlib
import os
import random
import select
import signal
import socket
import sys
import threading

FIRST, END, RANGE_SIZE = 10_000, 20_000, 20

_unused, _lock = [], threading.Lock()


def take_range():
    """The ports of a range that this process owns from now on. Nothing is bound to any of them."""
    firsts = range(FIRST, END, RANGE_SIZE)
    for first in random.SystemRandom().sample(firsts, len(firsts)):
        ports = range(first + 1, first + RANGE_SIZE)
        with socket.socket() as owner, contextlib.suppress(OSError):
            owner.bind(("127.0.0.1", first))
            for port in ports:
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
            owner.detach()
            return ports
    raise RuntimeError(f"no range of ports from {FIRST} to {END} is free")


def free_port():
    """A port that no other call and no other test gets while this process runs."""
    with _lock:
        if not _unused:
            _unused.extend(take_range())
        return _unused.pop()


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    print(*take_range(), sep="\n", flush=True)
    os.close(sys.stderr.fileno())  # ctest waits for all who have it open
    closed = select.poll()
    closed.register(sys.stdout, select.POLLERR)
    closed.poll()
