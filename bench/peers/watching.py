"""What it costs to watch: spans, history, and pages of dead letters."""
import http.server
import re
import sqlite3
import statistics
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import partial

from commits import Sqlite, order_rate, quickstart
from programs import Program, drom, free_port
from results import Race, require_equal
from web import serve

TOKEN = "a-token-for-the-benchmark"


def with_options(*options: str, variables: tuple[str, ...] = ()) -> Callable[..., Program]:
    return lambda *arguments: drom(*arguments, *options, variables=variables)


class Collector(http.server.BaseHTTPRequestHandler):
    """Reads and drops what it gets."""
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def collector() -> Iterator[str]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Collector) as server:
        server.handle_error = lambda *_: None  # type: ignore[method-assign]  # the sender is killed
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def page(port: int, path: str) -> bytes:
    request = urllib.request.Request(f"http://127.0.0.1:{port}/{path}", headers={"Authorization": f"Bearer {TOKEN}"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
        return bytes(reply.read())


def rate_without_drops(*options: str, variables: tuple[str, ...] = ()) -> float:
    port = free_port()

    def check() -> None:
        dropped = re.findall(rb"^\w+_dropped_total\S* (\S+)$", page(port, "metrics"), re.MULTILINE)
        require_equal("dropped", {float(count) for count in dropped}, {0})

    return order_rate(Sqlite, with_options("--management-port", str(port), *options, variables=variables), check)


def spans() -> Iterator[Race]:
    with collector() as address:
        yield Race("quickstart with all spans, orders/s", "everything off", 0.85).run(
            partial(rate_without_drops, "-D", "drom.tracing.steps=true", variables=(f"OTEL_EXPORTER_OTLP_ENDPOINT={address}",)),
            partial(order_rate, Sqlite))


def history() -> Iterator[Race]:
    yield Race("quickstart with history, orders/s", "everything off", 0.7).run(
        partial(rate_without_drops, "-D", "drom.history.enabled=true"), partial(order_rate, Sqlite))


@contextmanager
def dead_rows(count: int) -> Iterator[Callable[[], float]]:
    """Gives a function that times what the console asks for its overview, its dead letters, a page and one event."""
    db, port = Sqlite(), free_port()
    options = with_options("--management-port", str(port), "-D", f"drom.management.token={TOKEN}")
    paths = ("stores", "dead-letters", "items?store=outbox:orders&phase=dead", f"item?store=outbox:orders&id={count}")

    def milliseconds() -> float:
        start = time.perf_counter()
        for path in paths:
            page(port, "api/v1/" + path)
        return (time.perf_counter() - start) * 1000

    with serve(options, free_port(), db.bean, *quickstart()) as program:
        program.wait_for_line("http listening")
        with closing(sqlite3.connect(db.file)) as file, file:
            file.executemany("INSERT INTO outbox_orders (key, payload, status, last_error) VALUES (?, '{}', 'dead', ?)",
                             ((key, f"no stock for {key}") for key in range(count)))
        yield lambda: statistics.median(milliseconds() for _ in range(21))


def pages() -> Iterator[Race]:
    with dead_rows(1_000_000) as many, dead_rows(1000) as few:
        yield Race("pages with a million dead rows, ms", "a thousand", 0.9, less_is_better=True).run(many, few)


RACES: dict[str, Callable[[], Iterator[Race]]] = {"watch-spans": spans, "watch-history": history, "watch-pages": pages}
