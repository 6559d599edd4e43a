"""The law for values: what a route only copies arrives equal, is refused, or is reported as a guess. Argument: the program `drom`.

Generated values go from each source along each way to each kind of target,  and another client reads them there.
DROM_SEED chooses other values, DROM_TRIPS the number of random combinations, and DROM_WRITE=1 writes the tables of the reference anew."""
import base64
import contextlib
import http.client
import itertools
import json
import os
import random
import re
import sys
import unittest
from pathlib import Path
from typing import NamedTuple

from copied_values import EXACT_WAYS, ON, OTHER_WAYS, Csv, Json, Mariadb, Postgres, Sample, Sqlite, Xml, is_equal, samples, set_body
from durable_nodes import Cluster, available
from service import Service, free_port

SEED = int(os.environ.get("DROM_SEED", "1"))
RANDOM_TRIPS = int(os.environ.get("DROM_TRIPS", "500"))
PAGE = Path(__file__).parents[2] / "docs/reference/values.md"
WAYS = EXACT_WAYS | OTHER_WAYS
EQUAL, CHANGED = "equal", "CHANGED"


class Trip(NamedTuple):
    sample: Sample
    source: object
    way: str
    target: object
    as_json_text: bool = False  # the target's statement has jsonText()

    def __str__(self):
        return f"{self.sample.value!r} ({self.sample.name}) from {self.source.title} through {self.way} to {self.target.title}"

    def is_possible(self):
        sample, source, target = self.sample, self.source, self.target
        if not source.holds(sample) or (isinstance(target, Csv) | isinstance(target, Xml) and not target.holds(sample)):
            return False
        is_document = sample.kind == "document" and sample.value is not None
        if hasattr(target, "format"):
            # A format shows the kind of a value, and SQLite has no kinds for these.
            untyped = isinstance(source, Sqlite) and sample.kind in ("document", "boolean")
            return self.way in EXACT_WAYS and not untyped and not self.as_json_text
        # A text is bound as it is, so a JSON column takes it for JSON. Only a value from such a column is known to be none.
        if self.as_json_text:
            return is_document and not isinstance(source, Sqlite)
        return not (is_document and isinstance(source, Json))


def route(uri, *steps):
    return {"from": {"uri": uri, "steps": list(steps)}}


def outcome(text):
    return [set_body("simple", "outcome ${header.trip} " + text), {"to": "stream:out"}]


def routes_for(databases, formats):
    def sql(name, text, more=""):
        return {"to": f"sql:{text}?dataSource=#{name}{more}"}

    def call(name):
        return {"routingSlip": {"simple": "direct:" + name}}

    out = [{"onException": {"exception": ["java.lang.Exception"], "handled": {"constant": "true"},
                            "steps": outcome("failed ${base64Encode(${exception.message})}")}},
           route("platform-http:/copy", call("from-${header.source}"), call("way-${header.way}")),
           route("direct:from-JSON", {"unmarshal": {"json": {}}}),
           route("seda:stored?durable=true&dataSource=#store", ON),
           route("direct:write", call("to-${header.target}"), *outcome("done ${base64Encode(${body})}"))]
    out += [route(f"direct:way-{number}", *steps) for number, steps in enumerate(WAYS.values())]
    out += [route(f"direct:to-{one.title}", {"marshal": one.format}) for one in formats]
    for one in databases:
        for kind in one.columns:
            query = f"SELECT id, v FROM source_{kind} WHERE id = :#${{int:header.sample}}"
            read = [sql(one.title, query, "&outputType=SelectOne"), set_body("simple", "${mapRemove(id)}")]
            out.append(route(f"direct:from-{one.title}-{kind}", *read))
        for name, kind, value in [*((kind, kind, ":#v") for kind in one.columns), ("jsonText", "document", ":#${jsonText(${body[v]})}")]:
            insert = f"INSERT INTO target_{kind} VALUES (:#${{int:header.trip}}, {value})"
            out.append(route(f"direct:to-{one.title}-{name}", sql(one.title, insert), set_body("constant", "-")))
    return out


def table(corner, verdicts):
    """`verdicts` has sets of outcomes by row and column. Rows and columns in which all is equal are left out."""
    lost = {key: sorted(found - {EQUAL}) for key, found in verdicts.items() if found - {EQUAL}}
    rows = [row for row in dict.fromkeys(row for row, _ in verdicts) if any(key[0] == row for key in lost)]
    columns = [column for column in dict.fromkeys(column for _, column in verdicts) if any(key[1] == column for key in lost)]
    lines = [[corner, *columns], ["---"] * (len(columns) + 1)]
    lines += [[row, *(" or ".join(lost.get((row, column), [EQUAL if (row, column) in verdicts else "-"])) for column in columns)]
              for row in rows]
    return "".join("| " + " | ".join(line) + " |\n" for line in lines).replace(" --- ", "---")


class CopiedValues(unittest.TestCase):
    maxDiff = None

    def start(self):
        postgres, mariadb, sqlite = (self.enterContext(Cluster(PROGRAM, kind, "")) for kind in ("postgres", "mysql", "sqlite"))
        self.databases, self.formats = [Postgres(postgres), Mariadb(mariadb), Sqlite(sqlite)], [Json(), Csv(), Xml()]
        for one in self.databases:
            one.fill(self.samples)
        # The engine's sessions meet settings that change the texts of values.
        settings = "-cextra_float_digits=0 -cDateStyle=German -cbytea_output=escape -ctimezone=Europe/Berlin"
        beans = [("PostgreSQL", "postgres", {"url": f"{postgres.url} options='{settings}'"}),
                 ("MariaDB", "mariadb", {"url": mariadb.url, "timeZone": "Europe/Berlin"}),
                 ("SQLite", "sqlite", {"file": sqlite.url, "synchronous": "off"}),
                 ("store", "sqlite", {"file": sqlite.url + ".store", "synchronous": "off"}),
                 ("groups", "sqlAggregationRepository", {"dataSource": "#store"}), ("claims", "sqlClaimStore", {"dataSource": "#store"})]
        items = [{"beans": [{"name": name, "type": "drom." + kind, "properties": options} for name, kind, options in beans]}]
        file = sqlite.folder / "routes.yaml"
        file.write_text(json.dumps(items + routes_for(self.databases, self.formats)))
        self.management = free_port()
        options = ["-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}", "--management-port", self.management]
        self.service = Service([PROGRAM, "run", file, *options], str(sqlite.folder))
        self.addCleanup(self.service.kill)

    def verdicts(self, trips):
        link, metrics = (self.enterContext(contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port), timeout=60)))
                         for port in (self.service.port, self.management))
        log, text, guesses = self.enterContext(open(self.service.log_path, errors="replace")), [""], [0]

        def has_ended(number):
            text[0] = text[0][-100_000:] + log.read()
            return f"outcome {number} " in text[0]

        for number, trip in enumerate(trips):
            kind = trip.sample.kind
            source, target = (one.title + (f"-{name}" if one in self.databases else "")
                              for one, name in ((trip.source, kind), (trip.target, "jsonText" if trip.as_json_text else kind)))
            query = f"trip={number}&sample={self.samples.index(trip.sample)}&way={list(WAYS).index(trip.way)}"
            body = trip.source.body(trip.sample) if source == "JSON" else "{}"
            link.request("POST", f"/copy?{query}&source={source}&target={target}", body, {"Content-Type": "application/json"})
            link.getresponse().read()
            self.service.while_running(lambda number=number: has_ended(number), "the outcome of a trip", 0.001)
            metrics.request("GET", "/metrics")  # the log has each guess only once
            guesses.append(sum(map(int, re.findall(rb"^drom_guesses_total\S* (\d+)$", metrics.getresponse().read(), re.M))))

        def outcomes():
            found = re.findall(r"^outcome (\d+) (\w+) (\S*)\n", self.service.log(), re.M)
            return len(found) == len(trips) and {int(number): (word, base64.b64decode(data)) for number, word, data in found}

        ended = self.service.until(outcomes, "each trip has one outcome")
        stored = {number: value for one in self.databases for number, value in one.arrived().items()}
        for number, trip in enumerate(trips):
            word, data = ended[number]
            if guesses[number + 1] > guesses[number]:
                yield "reported", data
            elif word == "failed":
                yield "refused", data
            else:
                found = stored[number] if trip.target in self.databases else trip.target.read(trip.sample, data)
                yield EQUAL if is_equal(trip.sample, found) else CHANGED, found

    def test_a_copied_value_is_equal_refused_or_reported(self):
        chance = random.Random(SEED)
        self.samples = samples(chance)
        self.start()
        sources, targets = [*self.databases, self.formats[0]], self.databases + self.formats
        every = [trip for parts in itertools.product(self.samples, sources, WAYS, targets, (False, True))
                 if (trip := Trip(*parts)).is_possible()]
        direct = [trip for trip in every if trip.way == "no step"]
        along = [trip for trip in every if trip.source is trip.target is sources[0] and not trip.as_json_text]
        trips = list(dict.fromkeys(direct + along + chance.sample(every, min(RANDOM_TRIPS, len(every)))))
        results = dict(zip(trips, self.verdicts(trips), strict=True))

        changed = [f"{trip} became {found!r}" for trip, (verdict, found) in results.items() if verdict == CHANGED]
        self.assertFalse(changed, f"DROM_SEED={SEED}:\n" + "\n".join(changed[:60]))
        self.assertGreater(sum(verdict == EQUAL for verdict, _ in results.values()), 0.8 * len(trips))
        cured = [(str(trip), results[trip]) for trip in direct if trip.as_json_text and results[trip][0] != EQUAL]
        self.assertEqual(cured, [], "jsonText() keeps every document")

        by_target, by_way, by_source = {}, {}, {}
        for trip in direct + along:
            name, verdict = trip.sample.name, results[trip][0]
            # PostgreSQL is the source and the target that loses least.
            if trip.way != "no step":
                by_way.setdefault((name, trip.way), set()).add(verdict)
            elif not trip.as_json_text:
                if trip.source is (sources[0] if sources[0].holds(trip.sample) else sources[1]):
                    by_target.setdefault((name, trip.target.title), set()).add(verdict)
                if trip.target is sources[0] and sources[0].holds(trip.sample):
                    by_source.setdefault((name, trip.source.title), set()).add(verdict)
        tables = iter([table("Value", verdicts) for verdicts in (by_source, by_way, by_target)])
        page = re.sub(r"^\| Value \|.*\n(\|.*\n)+", lambda _: next(tables), PAGE.read_text(), flags=re.M)
        if os.environ.get("DROM_WRITE"):
            PAGE.write_text(page)
            print(*(f"{trip}: {found}" for trip, (verdict, found) in results.items() if verdict != EQUAL), sep="\n")
        self.assertIsNone(next(tables, None))
        self.assertEqual(PAGE.read_text(), page, f"DROM_SEED={SEED}: if this is right, run the test with DROM_WRITE=1")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    if not (available("postgres") and available("mysql")):
        print("skipped: it needs DROM_TEST_POSTGRES and DROM_TEST_MARIADB")
        sys.exit(77)
    unittest.main()
