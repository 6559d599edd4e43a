"""Dead letters in real processes, on each database. Argument: the program."""

import sys
import unittest

import sqlserver
from durable_nodes import Cluster, Node, available

PROGRAM = sys.argv.pop(1)
ROUTES = """
- beans:
    - {name: inbox, type: drom.sqlIdempotentRepository}
    - {name: keys, type: drom.idempotencyKeys, properties: {required: true, transacted: false}}
- errorHandler: {deadLetterChannel: {deadLetterUri: "dead-letters:shop?lease=1s"}}
- from: {uri: "platform-http:/up", steps: [setBody: {constant: up}]}
- route:
    id: book
    from:
      uri: platform-http:/book?idempotencyKeys=keys
      steps:
        - setBody: {simple: "${body}!"}
        - transacted:
            steps:
              - idempotentConsumer:
                  id: once
                  header: Idempotency-Key
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO booked VALUES (:#${body})?noop=true"
                    - validate: {simple: "${body} != '{{bad:}}'"}
        - log: "committed ${body} as ${exchangeProperty.idempotencyKey}"
        - delay: {constant: "{{work:0}}"}
"""


class Sqlite(unittest.TestCase):
    kind = "sqlite"

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(PROGRAM, self.kind, ROUTES))
        self.cluster.sql("CREATE TABLE booked (what varchar(20))")

    def start(self, *options, **properties):
        node = Node(self.cluster, options, **properties)
        self.cluster.until(lambda: node.process.poll() or node.request("/up")[0] == 200, "the start", 0.02)
        self.assertIsNone(node.process.poll(), self.cluster.log())
        return node

    def dead(self):
        return self.cluster.sql("SELECT failures, last_error FROM drom_timer WHERE due_at IS NULL")

    def retry(self):
        self.cluster.sql("UPDATE drom_timer SET due_at = 1 WHERE due_at IS NULL")

    def test_a_retry_books_once_across_a_crash(self):
        cluster = self.cluster
        node = self.start("--threads", "2", bad="a!")
        for body in "aab":
            self.assertEqual(node.request("/book", body, {"Idempotency-Key": body})[0], 200, cluster.log())
        self.assertEqual([row[0] for row in self.dead()], ["1"])
        self.retry()
        cluster.until(lambda: [row[0] for row in self.dead()] == ["2"], "the second failure")
        self.assertEqual(cluster.sql("SELECT what FROM booked"), [["b!"]])
        self.assertEqual(node.stop(), 0)

        self.retry()
        node = self.start(work=600000)
        cluster.until(lambda: "committed a!" in cluster.log(), "the commit")
        node.kill()
        self.start()
        cluster.until(cluster.is_empty, "the end of the retry")
        self.assertEqual(cluster.sql("SELECT what FROM booked ORDER BY what"), [["a!"], ["b!"]])
        keys = [line.split(" as ")[1] for line in cluster.log().splitlines() if "committed a!" in line]
        self.assertEqual((len(keys), len(set(keys)), len(keys[0])), (2, 1, 32))

    def test_a_letter_says_that_its_route_is_gone(self):
        node = self.start(bad="a!")
        node.request("/book", "a", {"Idempotency-Key": "a"})
        node.stop()
        routes = self.cluster.folder / "routes.yaml"
        routes.write_text(routes.read_text().replace("id: book", "id: other"))
        self.retry()
        self.start()
        self.cluster.until(self.dead, "the refusal")
        self.assertIn("its route 'book' no longer exists", self.dead()[0][1])
        self.assertEqual(self.cluster.count("booked"), 0)


class Postgres(Sqlite):
    kind = "postgres"


class Mysql(Sqlite):
    kind = "mysql"


@sqlserver.cases
class SqlServer(Sqlite):
    kind = "sqlserver"


if __name__ == "__main__":
    unittest.main()
