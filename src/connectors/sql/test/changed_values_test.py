"""Values that depend on the settings or the zone of a session, on real servers. Argument: the program `drom`."""
import json
import os
import sys
import unittest

from durable_nodes import Cluster, available
from service import Service

BERLIN = "options='-ctimezone=Europe/Berlin'"


class ChangedValues(unittest.TestCase):
    def setUp(self):
        self.postgres = self.enterContext(Cluster(PROGRAM, "postgres", ""))
        self.postgres.sql("CREATE TABLE t (v timestamp)")

    def start(self, beans, steps):
        items = [{"beans": [{"name": name, "type": "drom." + name, "properties": options} for name, options in beans.items()]},
                 {"from": {"uri": "platform-http:/go", "steps": steps}}]
        file = self.postgres.folder / "routes.yaml"
        file.write_text(json.dumps(items))
        options = ["-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}"]
        self.service = Service([PROGRAM, "run", file, *options], str(self.postgres.folder))
        self.addCleanup(self.service.kill)

    def post(self, body=""):
        return self.service.request("POST", "/go", body, {"Content-Type": "text/plain"})

    def test_a_text_that_loses_its_offset_is_stored_with_a_warning(self):
        self.start({"postgres": {"url": self.postgres.url}}, [{"to": "sql:INSERT INTO t VALUES (:#${body})"}])
        for text in ("2026-03-05 10:00:00", "2026-03-05T10:00:00Z", "2026-03-05T10:00:00+00:00"):
            self.post(text)
        self.assertNotIn("E0826", self.service.log())
        self.post("2026-03-05T10:00:00+02:00")
        self.service.until_match("E0826 .*routes.yaml.*offset")
        self.assertEqual(self.postgres.sql("SELECT v FROM t"), [["2026-03-05 10:00:00"]] * 4)

    def test_a_cast_reads_a_text_as_json_and_a_domain_is_reported(self):
        self.postgres.sql("CREATE DOMAIN document AS jsonb; CREATE TABLE d (v document)")
        read = {"to": """sql:SELECT '"12"'::jsonb?outputType=SelectOne"""}
        for steps, warnings in (([], 0), ([read], 1)):
            self.start({"postgres": {"url": self.postgres.url}}, [{"setBody": {"constant": "12"}}, *steps,
                                                                  {"to": "sql:SELECT jsonb_typeof(:#${body}::jsonb)?outputType=SelectOne"}])
            self.assertEqual(self.post()[2], b"number")
            self.assertEqual(self.service.log().count("E0826"), warnings)
        self.start({"postgres": {"url": self.postgres.url}}, [read, {"to": "sql:INSERT INTO d VALUES (:#${body})"}])
        self.post()
        self.service.until_match("E0826.*domain")

    def test_a_datetime_that_gets_another_hour_is_reported(self):
        mariadb = self.enterContext(Cluster(PROGRAM, "mysql", ""))
        steps = [{"to": "sql:SELECT CAST(:#${body} AS DATETIME)?dataSource=#mariadb&outputType=SelectOne"},
                 {"to": "sql:INSERT INTO t VALUES (:#${body})?dataSource=#postgres"}]
        beans = {"postgres": {"url": f"{self.postgres.url} {BERLIN}"}, "mariadb": {"url": mariadb.url, "timeZone": "+01:00"}}
        self.start(beans, steps)
        self.assertEqual(self.post("2026-01-05 10:00:00")[0], 200)
        self.assertNotIn("E0826", self.service.log())
        self.post("2026-07-05 10:00:00")
        self.service.until_match("E0826.*another hour")
        self.assertEqual(self.postgres.sql("SELECT v FROM t"), [["2026-01-05 10:00:00"], ["2026-07-05 11:00:00"]])

    def test_floats_keep_their_digits_and_an_odd_interval_style_is_named(self):
        name = self.postgres.sql("SELECT current_database()")[0][0]
        self.postgres.sql(f"ALTER DATABASE {name} SET extra_float_digits = 0; ALTER DATABASE {name} SET IntervalStyle = sql_standard")
        query = "sql:SELECT 12345.67::real AS n, current_setting('IntervalStyle') AS style, current_setting('TimeZone') AS zone"
        for pooler in (False, True):
            self.start({"postgres": {"url": f"{self.postgres.url} {BERLIN}", "pooler": pooler}}, [{"to": query}])
            self.assertEqual(json.loads(self.post()[2]), [{"n": 12345.67, "style": "sql_standard", "zone": "Europe/Berlin"}])
        self.assertEqual(self.service.log().count("SET intervalstyle"), 2)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    if not (available("postgres") and available("mysql")):
        print("skipped: it needs DROM_TEST_POSTGRES and DROM_TEST_MARIADB")
        sys.exit(77)
    unittest.main()
