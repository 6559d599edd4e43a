#!/usr/bin/env python3
"""examples/scatter_gather: a request that asks six services at once, beside a request to one of them.
Promise: at most 1.1 times the slowest branch (release build)."""
import http.client
import os
import socket
import statistics
import subprocess
import sys
import time
from pathlib import Path

from sizes import scaled, verdict

EXAMPLE = Path(__file__).resolve().parent.parent / "examples" / "scatter_gather"
RUNS = scaled(31)


def connect(port: int) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    for _ in range(1000):
        try:
            connection.connect()
        except OSError:
            time.sleep(0.01)
        else:
            return connection
    sys.exit("drom does not listen")


def median_ms(connection: http.client.HTTPConnection, path: str, replies: int) -> float:
    times = []
    for _ in range(RUNS):
        start = time.perf_counter()
        connection.request("GET", path)
        body = connection.getresponse().read()
        times.append((time.perf_counter() - start) * 1000)
        if body.count(b'"from"') != replies:
            sys.exit(f"{path} answered {body!r}")
    return statistics.median(times)


def main() -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    settings = ["-D", f"port={port}", "-D", "latency=50", "-D", "drom.http.host=127.0.0.1"]
    with subprocess.Popen([os.environ["DROM_PROGRAM"], "run", EXAMPLE, *settings], stderr=subprocess.DEVNULL) as drom:
        try:
            connection = connect(port)
            one = median_ms(connection, "/services/orders/7", 1)
            six = median_ms(connection, "/customers/7", 6)
        finally:
            drom.kill()
    print(f"slowest branch {one:.1f} ms, six at once {six:.1f} ms, ratio {six / one:.3f} (promise: 1.1)")
    return verdict(six <= 1.1 * one)


if __name__ == "__main__":
    sys.exit(main())
