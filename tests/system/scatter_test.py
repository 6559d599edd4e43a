"""examples/scatter_gather, examples/csv_import and streaming splits as their users meet them.
Argument: the program `drom`."""
import contextlib
import sqlite3
import sys
import unittest
from pathlib import Path

from service import Service, data_folder

PROGRAM = ""
EXAMPLES = Path(__file__).resolve().parents[2] / "examples"
SERVICES = ["profile", "orders", "invoices", "tickets", "points", "offers"]
STREAMS = """
- from:
    uri: platform-http:/lines?useStreaming=true&maxBodySize=20MB
    steps:
      - to: direct:lines
      - setBody: {simple: "${exchangeProperty.CamelSplitSize}"}
- from:
    uri: "file:{{data}}/lines?maxBodySize=10&initialDelay=0"
    steps:
      - to: direct:lines
      - log: "${file:name} has ${exchangeProperty.CamelSplitSize} lines"
- from:
    uri: direct:lines
    steps:
      - doTry:
          steps:
            - split: {tokenize: '\\r?\\n', streaming: true, parallelProcessing: true}
          doCatch:
            - exception: [data]
              steps: [{log: "caught ${exception.message}"}]
"""


class Scatter(unittest.TestCase):
    def setUp(self):
        self.data = Path(self.enterContext(data_folder()))

    def start(self, *arguments):
        command = [PROGRAM, "run", *map(str, arguments), "-D", "drom.http.host=127.0.0.1"]
        service = Service(command, str(self.data))
        self.addCleanup(service.kill)
        return service

    def start_streams(self, files):
        for name, content in {"streams.yaml": STREAMS.encode(), **files}.items():
            (self.data / name).parent.mkdir(exist_ok=True)
            (self.data / name).write_bytes(content)
        return self.start(self.data / "streams.yaml", EXAMPLES / "csv_import", "-D", "drom.http.port={{port}}")

    def test_six_queries_make_one_json_though_one_fails(self):
        service = self.start(EXAMPLES / "scatter_gather", "-D", "broken=points", "-D", "patience=1m")
        customer = {name: {"from": name, "id": "7"} for name in SERVICES} | {"points": None}
        self.assertEqual(service.json("/customers/7"), {"customer": customer, "missing": ["points"]})
        self.assertEqual(service.terminate(), 0)

    def test_the_answer_does_not_wait_for_late_services(self):
        service = self.start(EXAMPLES / "scatter_gather", "-D", "latency=600000", "-D", "patience=50ms")
        self.assertEqual(service.json("/customers/7"), {"customer": dict.fromkeys(SERVICES), "missing": SERVICES})

    def test_a_large_csv_commits_whole_or_not_at_all(self):
        name = "Tee;\r\ngrün" + "." * 500

        def table(prefix):
            return "Items;\r\nsku;name\r\n" + "".join(f'{prefix}{i};"{name}"\r\n' for i in range(2500))

        files = {f"inbox/{code}.csv": table(code).encode(code) for code in ("utf-8-sig", "utf-16", "utf-8")}
        service = self.start_streams(files | {"inbox/cut.csv": table("cut").encode()[:-9]})
        service.until(lambda: len(list(self.data.glob("inbox/*/*.csv"))) == 4, "all files are moved")
        self.assertTrue((self.data / "inbox/failed/cut.csv").exists())
        self.assertIn("line 5001: a quoted field is not closed", service.log())
        with contextlib.closing(sqlite3.connect(self.data / "shop.db")) as shop:
            self.assertEqual(shop.execute("SELECT name, count(*) FROM items GROUP BY 1").fetchall(), [(name, 7500)])

    def test_streams_may_be_larger_than_a_body(self):
        service = self.start_streams({"lines/a": b"line\r\n" * 9, "lines/b": "ü\n".encode() * 30000 + b"\xff"})
        service.until(lambda: "a has 9 lines" in service.log(), "the file is split")
        service.until(lambda: "caught 'b': line 30001: the text is not UTF-8" in service.log(), "the error is named")
        status, _, body = service.request("POST", "/lines", (b"x" * 9999 + b"\n") * 1200)
        self.assertEqual((status, body), (200, b"1200"))


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()
