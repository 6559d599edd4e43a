"""Runs many generated routes in one process, through outages of their targets, kills and stops, and judges their effects."""
import collections
import contextlib
import json
import pathlib
import random
import re
import subprocess
import time
import uuid

from durable_nodes import Cluster
from http_mock import HttpMock
from kafka_topics import make_topic
from ports import free_port
from rig import SLOWDOWN, Process, poll, until

from .routes import Writer

TOKEN = re.compile(r"r\d+k\d+n\d+[ab]")
BOUNDARIES = ("publish.before", "publish.acked_no_mark", "mark.before_commit", "mark.after_commit", "inbox.before_insert",
              "inbox.inserted_no_effect", "inbox.effect_no_commit", "inbox.committed_no_ack", "uow.before_commit", "uow.after_commit")
OUTAGE_S, SILENCE_S = 1.5 * SLOWDOWN, 45 * SLOWDOWN
BEANS = """
- beans:
    - { name: inbox, type: drom.sqlIdempotentRepository }
    - { name: joined, type: drom.joinedText, properties: { delimiter: "," } }
"""
COUNTERS = {"sqlite": "INTEGER PRIMARY KEY", "postgres": "serial PRIMARY KEY", "mysql": "int AUTO_INCREMENT PRIMARY KEY"}


class Trial(contextlib.ExitStack):
    """`faults` has a text for each shape that has broken the law, and `refused` one for each that does not load."""

    def __init__(self, program, kind, shapes, seed):
        super().__init__()
        self.program, self.shapes, self.dice = program, list(shapes), random.Random(seed)
        self.cluster = self.enter_context(Cluster(program, kind, BEANS))
        self.folder, self.port = self.cluster.folder, free_port()
        self.calls, self.status, self.server, self.node = [], 200, None, None
        self.faults, self.refused, self.kills, self.log = {}, {}, 0, ""
        self.callback(self.close_server)

    def run(self):
        self.write_routes()
        if not self.shapes:
            return self
        self.start()
        self.write_inputs()
        for status in self.dice.sample((None, 503, 500, 401), 2):
            self.serve(status)
            time.sleep(OUTAGE_S)
            self.restart(graceful=self.dice.random() < 0.5)
        self.serve(200)
        self.cluster.sql("ALTER TABLE absent RENAME TO effects")
        self.kill_at_boundaries()
        self.await_effects()
        self.judge()
        return self

    def files(self):
        return [self.folder / "routes.yaml", *(self.folder / f"{shape.name}.yaml" for shape in self.shapes)]

    def write_routes(self):
        counter, place = COUNTERS[self.cluster.kind], "law" + uuid.uuid4().hex[:8]
        for table in ("absent", "notes", "kept"):
            self.cluster.sql(f"CREATE TABLE {table} (id {counter}, body text)")
        self.cluster.sql(f"CREATE TABLE polled (id {counter}, route varchar(20), body text, done int DEFAULT 0)")
        for shape in self.shapes:
            writer = Writer(shape, f"http://127.0.0.1:{self.port}", self.folder, place)
            (self.folder / f"{shape.name}.yaml").write_text("".join(f"- {json.dumps(item)}\n" for item in writer.write()))
            for topic in writer.topics:
                make_topic(topic)
        while (load := subprocess.run([self.program, "validate", *self.files()], capture_output=True, text=True, check=False)).returncode:
            errors = re.findall(r"^error\[E051\d\] \S*/(r\d+)\.yaml\S* (.*)", load.stdout + load.stderr, re.MULTILINE)
            assert errors, load.stdout + load.stderr
            self.refused |= {shape: error for name, error in errors for shape in self.shapes if shape.name == name}
            self.shapes = [shape for shape in self.shapes if shape not in self.refused]

    def write_inputs(self):
        polled = []
        for shape in self.shapes:
            inputs = shape.inputs()
            if shape.source == "file":
                for number, (_, text) in enumerate(inputs):
                    (self.folder / "next").write_text(text)
                    (self.folder / "next").rename(self.folder / shape.name / f"{number}.txt")
            elif shape.source == "poll":
                polled += [f"('{shape.name}', '{text}')" for _, text in inputs]
            else:
                key = "`key`" if self.cluster.kind == "mysql" else "key"
                self.cluster.sql(f"INSERT INTO outbox_{shape.name} ({key}, payload) VALUES " + ", ".join(map(repr, inputs)))
        if polled:
            self.cluster.sql("INSERT INTO polled (route, body) VALUES " + ", ".join(polled))

    def start(self, failpoints=""):
        """Only the program of the campaigns has failpoints."""
        chaos = pathlib.Path(self.program).with_name("drom-chaos")
        command = ["env", f"DROM_FAILPOINTS={failpoints}", chaos, "engine"] if failpoints and chaos.exists() else [self.program]
        starts = self.cluster.log().count("running: ")
        self.node = self.enter_context(Process([*command, "run", *self.files(), "--shutdown-timeout", "3"], self.folder / "log"))
        until(lambda: self.cluster.log().count("running: ") > starts or not self.node.running(), "the start", 0.1)
        assert failpoints or self.node.running(), self.cluster.log()[-3000:]

    def restart(self, graceful=False, failpoints=""):
        self.kills += not graceful
        self.node.stop() if graceful else self.node.kill()
        self.start(failpoints)

    def close_server(self):
        if self.server:
            self.server.close()
        self.server = None

    def serve(self, status):
        """None refuses connections."""
        self.status = status
        if status is None:
            self.close_server()
        elif not self.server:
            self.server = HttpMock(self.answer, self.port)

    def answer(self, request):
        status = self.status or 503
        if status == 200:
            self.calls.append(request.body.decode())
        return status

    def kill_at_boundaries(self):
        for _ in range(2):
            self.restart(failpoints=f"{self.dice.choice(BOUNDARIES)}=kill:#{self.dice.randint(1, 12)}")
            poll(lambda: not self.node.running(), self.dice.uniform(0.2, 1))
        self.restart(graceful=self.node.running())

    def tokens(self):
        """Those that have had their effect, in the order of arrival at each target, and those that a handler has stored."""
        texts = self.calls + [row[0] for row in self.cluster.sql("SELECT body FROM effects ORDER BY id")]
        files = sorted((path.stat().st_mtime_ns, path.read_text()) for path in self.folder.glob("out/[!.]*"))
        kept = " ".join(row[0] for row in self.cluster.sql("SELECT body FROM kept"))
        return TOKEN.findall(" ".join(texts + [text for _, text in files])), set(TOKEN.findall(kept))

    def missing(self):
        arrived, kept = self.tokens()
        return {token for shape in self.shapes for _, text in shape.inputs() for token in text.split(",")} - set(arrived) - kept

    def await_effects(self):
        left = self.missing()
        while left and poll(lambda left=left: self.missing() != left, SILENCE_S, 0.25):
            left = self.missing()

    def judge(self):
        assert self.node.running(), self.cluster.log()[-3000:]
        arrived, missing = collections.defaultdict(list), self.missing()
        for token in self.tokens()[0]:
            arrived[token.partition("k")[0]].append(token)
        for shape in self.shapes:
            own = arrived[shape.name]
            firsts = collections.defaultdict(list)
            for token in dict.fromkeys(own):
                key, _, number = token[:-1].partition("n")
                firsts[key].append(int(number))
            if lost := sorted(token for token in missing if token.startswith(shape.name + "k")):
                self.faults[shape] = f"no effect of {lost}"
            elif shape.runs_once and len(set(own)) < len(own):
                self.faults[shape] = f"effects behind an inbox repeat: {own}"
            elif shape.keeps_order and shape.target != "file" and any(numbers != sorted(numbers) for numbers in firsts.values()):
                self.faults[shape] = f"a key has lost its order: {own}"
        self.log = self.cluster.log()
