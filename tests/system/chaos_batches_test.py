"""Kills a process in which each kind of batch follows the next: the parts of a file, the rows of a poll with their sends and marks, a
computed topic, and records behind an inbox. Argument: the program `drom`. DROM_SEED repeats the moments of the kills."""
import os
import random
import sys
import time
import unittest
import uuid

from durable_nodes import Cluster, Node, available
from kafka_topics import make_topic
from rig import poll, until

PROGRAM = sys.argv.pop(1)
SEED = int(os.environ.get("DROM_SEED") or random.randrange(1_000_000))
KILLS, ROWS, KEYS = 12, 400, 50
ROUTES = """
- beans: [{ name: inbox, type: drom.sqlIdempotentRepository }]
- onException:
    exception: [rejected, data]
    handled: { constant: true }
    steps: [to: "sql:INSERT INTO refused VALUES (:#id)"]
- route:
    id: parts
    from:
      uri: "file:{{in}}?initialDelay=0&delay=20&delete=true&sortBy=file:name"
      steps:
        - unmarshal: { csv: { useMaps: true, lazyLoad: true } }
        - split:
            simple: ${body}
            streaming: true
            steps:
              - transacted: { batch: 50 }
              - idempotentConsumer:
                  simple: ${body[id]}
                  idempotentRepository: inbox
                  steps: [to: "sql:INSERT INTO work (id, k) VALUES (:#id, :#k)"]
- from:
    uri: sql:SELECT id, k FROM work ORDER BY id LIMIT 200
    parameters: { initialDelay: 0, delay: 20, onConsume: "DELETE FROM work WHERE id = :#id" }
    steps:
      - transacted: { batch: 50 }
      - setHeader: { name: k, simple: "${body[k]}" }
      - setHeader: { name: side, jq: ".k % 2" }
      - marshal: { json: {} }
      - to: "kafka:{{topic}}?brokers={{kafka}}&key=${header.k}"
- from:
    uri: "kafka:{{topic}}?brokers={{kafka}}&groupId={{topic}}&groupInstanceId=one&autoOffsetReset=earliest"
    steps: [toD: "kafka:{{topic}}${header.side}?brokers={{kafka}}"]
- route:
    id: records
    from:
      uri: "kafka:{{topic}}0,{{topic}}1?brokers={{kafka}}&groupId={{topic}}0&groupInstanceId=one&autoOffsetReset=earliest"
      steps:
        - unmarshal: { json: {} }
        - transacted: { batch: 50 }
        - idempotentConsumer:
            simple: ${body[id]}
            idempotentRepository: inbox
            steps: [to: "sql:INSERT INTO effects (id, k) VALUES (:#id, :#k)"]
"""


class Batches(unittest.TestCase):
    def campaign(self, kind, counter):
        if not available(kind) or "DROM_TEST_KAFKA" not in os.environ:
            self.assertNotIn("DROM_CI", os.environ)
            self.skipTest("a server is missing")
        dice, topic = random.Random(SEED), "q" + uuid.uuid4().hex[:12]
        db = self.enterContext(Cluster(PROGRAM, kind, ROUTES))
        for name in (topic, topic + "0", topic + "1"):
            make_topic(name)
        db.sql("CREATE TABLE work (id integer PRIMARY KEY CHECK (id % 97 <> 0), k integer)")
        db.sql(f"CREATE TABLE effects (at {counter} PRIMARY KEY, id integer CHECK (id % 89 <> 0), k integer)")
        db.sql("CREATE TABLE refused (id integer)")
        (folder := db.folder / "in").mkdir()
        node = Node(db, topic=topic, kafka=os.environ["DROM_TEST_KAFKA"], **{"in": folder})
        everything = range(KILLS * ROWS)
        for first in everything[::ROWS]:
            # Each life gets something done, so that no message is set aside as the cause of the crashes.
            until(lambda first=first: db.count(f"effects WHERE id >= {first - ROWS // 4}") or not first, "progress")
            (db.folder / "next").write_text("id,k\n" + "".join(f"{n},{n % KEYS}\n" for n in range(first, first + ROWS)))
            (db.folder / "next").rename(folder / f"{first:06}.csv")
            table = dice.choice(["refused", "work", "effects"])
            poll(lambda first=first, table=table: db.count(f"{table} WHERE id >= {first}"), 2, 0.005)
            time.sleep(dice.uniform(0, 0.03))
            node.kill()
            node.start()
        good = [n for n in everything if n % 97 and n % 89]
        until(lambda: db.count("effects") >= len(good) and not db.count("work"), f"all effects, with seed {SEED}", 0.2)
        self.assertEqual(node.stop(), 0)
        self.assertEqual([int(n) for n, in db.sql("SELECT id FROM effects ORDER BY k, at")], sorted(good, key=lambda n: n % KEYS), SEED)
        self.assertEqual({int(n) for n, in db.sql("SELECT id FROM refused")}, set(everything) - set(good), SEED)
        print(f"{kind}, seed {SEED}: {KILLS} kills, {len(good)} effects", flush=True)

    def test_sqlite(self):
        self.campaign("sqlite", "integer")

    def test_postgres(self):
        self.campaign("postgres", "serial")

    def test_mariadb(self):
        self.campaign("mysql", "integer AUTO_INCREMENT")


if __name__ == "__main__":
    unittest.main()
