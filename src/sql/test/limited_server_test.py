"""Global limits of MariaDB, on a server of its own. Arguments: the program `drom`, and tests."""
import os
import sys
import unittest
from pathlib import Path

from limited_database_test import STORES, Case, query

VALUES = ("SELECT kinds.*, :#${body[text]} AS a, :#${body[real]} AS b, :#${body[whole]} AS c, :#${body[none]} AS d, "
          ":#${body[list]} AS e, :#${convertTo(${body[time]},Date)} AS f FROM kinds WHERE word = :#${body[word]} LIMIT :#${body[one]}")
BODY = (r'{"text": "\\\u0000\u00e4\ud83d\udc2a\u0027?", "real": 1.25, "whole": -7, "none": null, "list": [1], '
        '"time": "2026-11-30T12:00:00.25Z", "word": "TEA", "one": 1}')


class Mariadb(Case):
    kind = "mysql"

    def set_global(self, name, value):
        self.sql(f"SET GLOBAL {name} = {value}")
        self.addCleanup(self.sql, f"SET GLOBAL {name} = DEFAULT")

    def test_safe_updates_hold_for_routes_only(self):
        self.sql("CREATE TABLE ledger (n integer)")
        self.set_global("sql_safe_updates", 1)
        self.set_global("sql_select_limit", 2)
        self.set_global("sql_mode", "ANSI_QUOTES")
        self.start(STORES + query("all", "DELETE FROM ledger", 'transacted: {}, to: "outbox:x", '))
        self.load(6)
        self.assertNotIn("safe update", self.cluster.log())
        self.assertEqual([self.post(0, "/all"), self.cluster.count("ledger")], [503, 6])
        self.assertIn("sql_mode ANSI_QUOTES", self.cluster.log())

    @unittest.skipIf("DROM_PREFIX_MARIADB" in os.environ, "MySQL has no EXECUTE IMMEDIATE")
    def test_results_are_the_same_without_prepared_statements(self):
        self.sql("CREATE TABLE ledger (n integer); CREATE TABLE kinds (word text COLLATE utf8mb4_unicode_ci, g bool, h bigint unsigned, "
                 "i float, j decimal(5, 2), k datetime(3), l date, m time(1), n bit(9), o blob, p json); INSERT INTO kinds VALUES "
                 "('tea', 1, ~0, 0.1, 1.5, '2026-01-02 03:04:05.06', '2026-01-02', '-100:02:03.4', 257, x'ff00', '[1]')")
        answers = []
        for limit in (1000, 0):
            self.set_global("max_prepared_stmt_count", limit)
            self.start(STORES + query("values", VALUES, "unmarshal: { json: {} }, "))
            answers.append(self.node.request("/values", BODY, {"Content-Type": "application/json"}))
            if limit:
                self.node.stop()
        self.assertIn('"tea"', answers[0][1], self.cluster.log())
        self.assertEqual(*answers, self.cluster.log())
        self.load(6)

    @unittest.skipIf("DROM_PREFIX_MARIADB" in os.environ, "MySQL has no EXECUTE IMMEDIATE")
    def test_a_large_poll_without_prepared_statements_has_all_rows_or_fails(self):
        self.set_global("max_prepared_stmt_count", 0)
        poll = '\n- from: { uri: "sql:SELECT seq, repeat(seq %% 10, 300000) AS t, %s AS n FROM seq_1_to_40", steps: [log: "%s"] }'
        self.start(STORES + poll % (0, "got ${body[seq]} of ${exchangeProperty.CamelBatchSize}") + poll % ("~0 - 39 + seq", "a part"))
        self.node.until_match("got 40 of 40")
        self.node.until_match("out of range")
        self.assertNotIn("a part", self.cluster.log())


if __name__ == "__main__":
    if "DROM_TEST_OWN_SERVER" not in os.environ:
        script = Path(__file__).resolve().parents[3] / "tests/support/with_servers.sh"
        os.execve(script, [script, sys.executable, "-B", *sys.argv], os.environ | {"DROM_SERVERS": "mariadb", "DROM_TEST_OWN_SERVER": "1"})
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
