"""Runs a route with `drom run`, on a real database and against a partner that speaks HTTP, and collects the observations.

A *scenario* is a function that takes a Run, prepares and starts it, and waits until nothing is left to do."""
import contextlib
import http.client
import json
import os
import queue
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from databases import Postgres, Sqlite
from http_mock import HttpMock
from observations import as_text, normalised
from ports import free_port
from rig import TIMEOUT_S, Process
from service import data_folder

BENCHES = 4  # a run mostly waits
# They name the version, the connection or the time, or follow from the body.
UNCOMPARED_HEADERS = {"host", "user-agent", "date", "connection", "content-length", "webhook-timestamp", "webhook-signature"}
# The status and the kind of an error are results. Its sentence is for people, and may be improved.
ERROR_MESSAGE = re.compile(r',"message":"(?:[^"\\]|\\.)*"(?=,"exchangeId")')
HANG_UP = 0  # in place of a status


class Program(NamedTuple):
    version: str
    path: str


def headers_of(message):
    return {name.lower(): value for name, value in sorted(message.items()) if name.lower() not in UNCOMPARED_HEADERS}


class Run:
    def __init__(self, bench, program, folder, cleanups):
        self.program, self.folder, self.partner_url = program, folder, bench.partner.url
        self.seen, self.requests, self.given = {}, [], ""
        self.status_for = lambda _request: 200
        self._bench, self._cleanups, self._process = bench, cleanups, None
        self.db = self.bean = None

    def use(self, database):
        self.db = self._cleanups.enter_context(contextlib.closing(Sqlite(self.folder))) if database == "sqlite" else self._bench.postgres()
        self.bean = self.db.bean
        return self.db

    def answer(self, request):
        """The partner notes each request, and answers as `status_for` says."""
        noted = {"request": f"{request.command} {request.path}", "headers": headers_of(request.headers), "body": as_text(request.body)}
        noted["answer"] = status = self.status_for(noted)
        self.requests.append(noted)
        return None if status == HANG_UP else (status, {"status": status}, {"Content-Type": "application/json"})

    def start(self, *routes, beans=(), properties=()):
        """`routes` are the entries of a route file."""
        beans = [*([self.bean] if self.bean else []), *beans]
        (self.folder / "routes.yaml").write_text(json.dumps([{"beans": beans}] * bool(beans) + list(routes), indent=1, ensure_ascii=False))
        defines = [f"-D{one}" for one in ("drom.http.host=127.0.0.1", f"drom.http.port={self._bench.port}", *properties)]
        environment = os.environ | dict.fromkeys(("DROM_STATE_DIR", "XDG_RUNTIME_DIR"), str(self.folder))
        self._process = Process([self.program.path, "run", "routes.yaml", *defines], self.folder / "log", cwd=self.folder, env=environment)
        self._cleanups.enter_context(self._process).until_match("running: ")

    def until(self, condition, what):
        return self._process.while_running(condition, what, 0.03)

    def until_no_row(self, query):
        self.until(lambda: not self.db.rows(query), f"no row is left of {query}")

    def post(self, name, path, body, content_type="application/json"):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._bench.port, timeout=TIMEOUT_S)) as connection:
            connection.request("POST", path, body.encode(), {"Content-Type": content_type})
            reply = connection.getresponse()
            text = ERROR_MESSAGE.sub("", as_text(reply.read()))
            self.seen[name] = {"status": reply.status, "headers": headers_of(reply.headers), "body": text}

    def stop(self):
        self.seen["exit code"] = self._process.stop()


class Bench:
    """The ports and the database that runs use one after another."""

    def __init__(self):
        self.port, self._run, self._postgres = free_port(), None, None
        self.partner = HttpMock(lambda request: self._run.answer(request))

    def postgres(self):
        self._postgres = self._postgres or Postgres()
        return self._postgres.emptied()

    def observe(self, program, scenario):
        with data_folder() as folder, contextlib.ExitStack() as cleanups:
            run = self._run = Run(self, program, Path(folder), cleanups)
            scenario(run)
            seen = json.loads(re.sub(r"127\.0\.0\.1:\d+", "<address>", json.dumps(run.seen)))
            return normalised(seen, run.given, folder=folder)

    def close(self):
        self.partner.close()
        if self._postgres:
            self._postgres.close()


def on_benches(work, items):
    """The results of work(bench, item), in the order of the items."""
    idle = queue.SimpleQueue()

    def with_bench(item):
        bench = idle.get()
        try:
            return work(bench, item)
        finally:
            idle.put(bench)

    with contextlib.ExitStack() as cleanups:
        for _ in range(BENCHES):
            idle.put(cleanups.enter_context(contextlib.closing(Bench())))
        with ThreadPoolExecutor(BENCHES) as pool:
            return list(pool.map(with_bench, items))
