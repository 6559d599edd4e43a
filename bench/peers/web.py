"""Start, memory and HTTP beside Camel, two threads beside one, and the client beside Beast. The load comes from wrk."""
import json
import re
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import documents
from programs import Program, camel, drom, filled, free_port, new_file, paired_rates
from results import SCALE, Race, require_equal

TURN = 1  # seconds; wrk knows no shorter run


def serve(start: Callable[..., Program], port: int, *arguments: str | Path) -> Program:
    return start(*arguments, "-D", "drom.http.host=127.0.0.1", "-D", f"drom.http.port={port}")


def wait_for_port(program: Program, port: int) -> None:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    program.wait_until(listens)


def answer(port: int, path: str, body: str = "") -> bytes:
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body.encode() or None, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
        return bytes(reply.read())


def load(port: int, path: str, connections: int, seconds: float, body: str = "") -> float:
    """Requests a second, all of which must succeed."""
    post = f'wrk.method = "POST"; wrk.body = {json.dumps(body)}; wrk.headers["Content-Type"] = "application/json"'
    script = ["-s", str(new_file(".lua", post))] if body else []
    said = subprocess.check_output(["wrk", "-t1", f"-c{connections}", f"-d{max(1, round(seconds))}", "--timeout", "10", *script,
                                    f"http://127.0.0.1:{port}{path}"], text=True)
    rate = re.search(r"Requests/sec: +([\d.]+)", said)
    if not rate or "Non-2xx" in said or "Socket errors" in said:
        raise RuntimeError(f"requests have failed:\n{said}")
    return float(rate[1])


def start_and_memory() -> Iterator[Race]:
    def took(start: Callable[..., Program], sizes: list[float]) -> float:
        with start(filled("start.yaml")) as program:
            arrival = program.wait_for_line("first message")[0]
            time.sleep(0.3)
            sizes.append(program.megabytes())
            return 1000 * (arrival - program.started)

    memory = Race("idle memory, MB", "Camel", 7, less_is_better=True)
    yield Race("start to the first message, ms", "Camel", 100, less_is_better=True).run(
        partial(took, drom, memory.ours), partial(took, camel, memory.theirs))
    yield memory


def http() -> Iterator[Race]:
    path, ours, theirs = "/order?id=7&kind=a", free_port(), free_port()
    with serve(drom, ours, filled("http.yaml")) as native, camel(filled("http.yaml"), port=theirs) as jvm:
        wait_for_port(native, ours)
        jvm.wait_for_line(") started in ")
        require_equal("HTTP", answer(ours, path), answer(theirs, path))
        load(theirs, path, 32, 25 * SCALE)
        yield Race("HTTP, requests/s", "Camel", 1.7).run(partial(load, ours, path, 32, TURN), partial(load, theirs, path, 32, TURN))


def threads() -> Iterator[Race]:
    order, route, one, two = documents.order_json("7", 1000), filled("http-split.yaml"), free_port(), free_port()
    with serve(drom, one, route) as single, serve(drom, two, route, "--threads", "2") as double:
        wait_for_port(single, one)
        wait_for_port(double, two)
        require_equal("threads", answer(two, "/order", order), answer(one, "/order", order))
        yield Race("HTTP and a large split on two threads, requests/s", "one thread", 1.8).run(
            partial(load, two, "/order", 16, TURN, order), partial(load, one, "/order", 16, TURN, order))


def client() -> Iterator[Race]:
    with paired_rates("http_client") as sides:
        yield Race("a route that posts to an HTTP service, requests/s", "a Beast client", 0.7).run(*sides)


RACES: dict[str, Callable[[], Iterator[Race]]] = {"start": start_and_memory, "http": http, "threads": threads, "post": client}
