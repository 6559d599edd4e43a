"""A copy that `debezium-postgres:` keeps ends equal to its table, or the route says that it can differ.

A seed makes tables, writes and migrations, and stops or kills the reader between them. Only the migrations of UNTOLD excuse a
difference, and the printed statement must then cure it. Arguments: the program `drom`, and Quick or Long. DROM_SEED=N repeats a seed."""
import collections
import json
import os
import random
import re
import sys
import unittest

from capture import Capture, large
from rig import slowed

SCHEMA = """CREATE SCHEMA extensions; CREATE EXTENSION citext SCHEMA extensions; CREATE SCHEMA app;
    CREATE DOMAIN email AS extensions.citext; CREATE TABLE app.fence (id integer PRIMARY KEY);
    CREATE FUNCTION late() RETURNS bigint LANGUAGE sql AS $$ SELECT nextval('got_seq_seq') FROM pg_sleep(random() * 0.004) $$;
    ALTER TABLE got ALTER seq SET DEFAULT late(), SET UNLOGGED"""  # so that messages which run at once overtake each other
# By type: the key for the number g, and an equal key with another text.
MIXED = "CASE g % 2 WHEN 0 THEN 'K' ELSE 'k' END || g"
RECASED = "translate({}::text, 'Kk', 'kK')"
KEYS = {"integer": ("g", "{}"), "text": ("'a/' || g", "{}"), "uuid": ("md5(g::text)::uuid", "{}"), "numeric": ("g + 0.5", "{} * 1.0"),
        "extensions.citext": (MIXED, RECASED), "email": (MIXED, RECASED)}
WRITES = ("insert", "insert", "update", "update", "update", "enlarge", "delete", "move", "respell", "respell", "withdraw")
FOLLOWED = ("truncate", "swap", "away_and_back", "rename_column", "add_column", "drop_column", "switch_identity", "reload")
UNTOLD = ("widen_key", "retype", "add_default", "detach", "drop_partition", "attach", "truncate_partition")
Row = dict[str, str]


def comparable(row: dict[str, object]) -> Row:
    """The copy is migrated too: it knows a renamed column, and ignores the spare ones."""
    return {name.partition("_")[0]: re.sub(r"(\.5)0+$", r"\1", str(value)) for name, value in row.items()
            if value is not None and not name.startswith("spare")}


class Table:
    """The methods that WRITES, FOLLOWED and UNTOLD name return SQL. It is empty if the step does not fit."""

    def __init__(self, name: str, dice: random.Random):
        self.name, self.dice, self.serial = name, dice, 0
        self.key_type, self.partitioned, self.full = dice.choice(list(KEYS)), dice.random() < 0.4, dice.random() < 0.3
        self.key = dice.sample(["id", "part"], 2) if self.partitioned or dice.random() < 0.3 else ["id"]
        self.body_type = dice.choice(["text", "varchar", "tsvector"])
        self.names = {"id": "id", "body": "body", "part": "part", "n": "n"}
        self.spares, self.partitions, self.constraint = ["spare"], [], ""
        self.steps, self.copy, self.excused, self.seen = set(), [], False, []

    def fresh(self, stem):
        self.serial += 1
        return f"{stem}_{self.serial}"

    def sql(self, step):
        text = getattr(self, step)().format(t="app." + self.name, **self.names)
        if text:
            self.steps.add(step)
            self.excused |= step in UNTOLD
        return text

    def may_be_doubted(self):
        """The catalog does not tell a renamed column in a truncated table from a retyped one."""
        return self.steps & set(UNTOLD) or ("truncate" in self.steps and self.steps & {"rename_column", "add_column"})

    def primary_key(self):
        self.constraint = self.fresh(self.name + "_key")
        return f"CONSTRAINT {self.constraint} PRIMARY KEY ({', '.join(self.names[name] for name in self.key)})"

    def identity(self, *tables):
        return "".join(f"ALTER TABLE {table} REPLICA IDENTITY {'FULL' if self.full else 'DEFAULT'};" for table in tables)

    def build(self, name, columns):
        self.partitions = [self.fresh(self.name + "_part") for _ in range(3 * self.partitioned)]
        return (f"CREATE TABLE {name} ({columns}, {self.primary_key()})" + " PARTITION BY LIST (part)" * self.partitioned + ";"
                + "".join(f"CREATE TABLE {one} PARTITION OF {name} FOR VALUES IN ({n});" for n, one in enumerate(self.partitions))
                + self.identity(name, *self.partitions))

    def create(self):
        columns = [f"id {self.key_type}", "part integer", "n integer", "spare text", f"body {self.body_type} NOT NULL"]
        return self.build("{t}", ", ".join(self.dice.sample(columns, 5))) + ";".join([self.insert(), self.insert(), self.enlarge()])

    def some(self):
        return f" WHERE abs(hashtext({{id}}::text || {self.dice.randrange(99)})) % 3 = 0"

    def insert(self):
        first = self.dice.randrange(20)
        return (f"INSERT INTO {{t}} ({{id}}, part, n, {{body}}) SELECT {KEYS[self.key_type][0]}, g % 3, g, 'small' "
                f"FROM generate_series({first}, {first + 6}) AS g ON CONFLICT DO NOTHING")

    def update(self):
        return "UPDATE {t} SET n = n + 1" + self.some()

    def enlarge(self):
        words = f"regexp_replace({large(self.dice.random())}, '{'.' * 100}', '\\& ', 'g')"
        return f"UPDATE {{t}} SET {{body}} = left({words}, 4000)::{self.body_type}" + self.some()

    def delete(self):
        return "DELETE FROM {t}" + self.some()

    def withdraw(self):
        rows = self.some()
        return f"UPDATE {{t}} SET n = n + 1 {rows}; DELETE FROM {{t}} {rows}"

    def move(self):
        self.serial += 1
        return (f"UPDATE {{t}} SET {{id}} = {KEYS[self.key_type][0]}, part = g % 3 FROM (SELECT {100 + self.serial}) AS s(g) "
                f"WHERE (tableoid, ctid) = (SELECT tableoid, ctid FROM {{t}} {self.some()} LIMIT 1)")

    def respell(self):
        return "UPDATE {t} SET {id} = " + KEYS[self.key_type][1].format("{id}") + self.some()

    def truncate(self):
        return "TRUNCATE {t};" + self.insert()

    def swap(self):
        other = self.fresh(self.name + "_new")
        old = self.dice.choice(["DROP TABLE {t}", "ALTER TABLE {t} RENAME TO " + self.fresh(self.name + "_old")])
        return (self.build("app." + other, "LIKE {t} INCLUDING DEFAULTS") + f"INSERT INTO app.{other} SELECT * FROM {{t}} {self.some()} "
                f"AND part < 3; {old}; ALTER TABLE app.{other} RENAME TO {self.name}")

    def away_and_back(self):
        writes = ";".join([self.update(), self.delete(), self.insert()]).replace("{t}", "app.away")
        pause = self.dice.choice(["", "COMMIT; BEGIN;", "COMMIT; SELECT pg_sleep(0.15); BEGIN;"])
        return f"ALTER TABLE {{t}} RENAME TO away; {writes}; {pause} ALTER TABLE app.away RENAME TO {self.name}"

    def rename_column(self):
        column = self.dice.choice(["id", "body"])
        old, self.names[column] = self.names[column], self.fresh(column)
        return f"ALTER TABLE {{t}} RENAME {old} TO {self.names[column]}"

    def add_column(self):
        self.spares.append(self.fresh("spare"))
        return f"ALTER TABLE {{t}} ADD {self.spares[-1]} text"

    def drop_column(self):
        return "ALTER TABLE {t} DROP " + self.spares.pop(0) if self.spares else ""

    def switch_identity(self):
        self.full = not self.full
        return self.identity("{t}", *self.partitions)

    def reload(self):
        return "UPDATE drom_capture_shop_tables SET requested = now() WHERE name = '{t}'"

    def widen_key(self):
        column = self.fresh("tenant").replace("_", "")
        self.names[column] = column
        self.key.insert(0, column)
        return f"ALTER TABLE {{t}} ADD {column} integer DEFAULT 1, DROP CONSTRAINT {self.constraint}, ADD {self.primary_key()}"

    def retype(self):
        self.body_type = "tsvector" if self.body_type != "tsvector" else "text"
        return f"ALTER TABLE {{t}} ALTER {{body}} TYPE {self.body_type} USING {{body}}::{self.body_type}"

    def add_default(self):
        return f"ALTER TABLE {{t}} ADD {self.fresh('more').replace('_', '')} integer DEFAULT 7"

    def detach(self):
        if not self.partitioned:
            return ""
        old, self.partitions[0] = self.partitions[0], self.fresh(self.name + "_part")
        return (f"COMMIT; BEGIN; ALTER TABLE {{t}} DETACH PARTITION {old};"
                f"CREATE TABLE {self.partitions[0]} PARTITION OF {{t}} FOR VALUES IN (0);" + self.identity(self.partitions[0]))

    def drop_partition(self):
        """Only one that the reader has seen: another leaves no trace."""
        if not self.partitioned or self.partitions[0] not in self.seen:
            return ""
        old = self.partitions[0]
        return self.detach() + "DROP TABLE " + old

    def attach(self):
        if not self.partitioned:
            return ""
        self.partitions.append(new := self.fresh(self.name + "_part"))
        fill = self.insert().replace("{t}", new).replace("g % 3", str(self.serial))
        return (f"CREATE TABLE {new} (LIKE {{t}} INCLUDING DEFAULTS); {self.identity(new)} {fill};"
                f"{self.dice.choice(['', 'COMMIT; BEGIN;'])} ALTER TABLE {{t}} ATTACH PARTITION {new} FOR VALUES IN ({self.serial})")

    def truncate_partition(self):
        return "TRUNCATE " + self.dice.choice(self.partitions) if self.partitioned else ""

    def apply(self, operation, key, body):
        """As DELETE and upsert by the key of the message do it in a table with the same types."""
        assert operation in "td" or "body" in comparable(body) or self.excused, f"{self.name} gets null in a NOT NULL column"
        if key or operation == "t":
            wanted = comparable(key or {}).items()
            self.copy = [row for row in self.copy if any(row.get(name, "").lower() != value.lower() for name, value in wanted)]
        if body:
            self.copy.append(comparable(body))


class Copies(Capture):
    def drain(self):
        """The end of a load is stored when all earlier changes are delivered. The second follows a whole look at the catalog."""
        for _ in range(2):
            self.sql("UPDATE drom_capture_shop_tables SET requested = now() WHERE name = 'app.fence'")
            self.until(lambda: not self.cluster.count("drom_capture_shop_tables WHERE begun IS DISTINCT FROM requested OR position > ''"),
                       "the loads end")
        for (row,) in self.sql("WITH d AS (DELETE FROM got RETURNING *) SELECT jsonb_build_array(topic, op, key::jsonb, body::jsonb) "
                               "FROM d WHERE topic <> 'shop.app.fence' ORDER BY seq"):
            topic, *message = json.loads(row)
            self.tables[topic.rpartition(".")[2]].apply(*message)

    def difference(self, table):
        rows = [comparable(json.loads(row)) for (row,) in self.sql(f"SELECT to_jsonb(t) FROM app.{table.name} AS t")]
        real, copy = (collections.Counter(tuple(sorted(row.items())) for row in side) for side in (rows, table.copy))
        return [(side, {name: value[:30] for name, value in row}) for side, only in (("table", real - copy), ("copy", copy - real))
                for row in only]

    def check(self, table, holds, what):
        script = "\n".join(text for name, text in self.script if name in (table.name, None))
        said = "\n".join(line for line in self.engine.log().splitlines() if re.search(rf"app\.{table.name}\b", line))
        self.assertTrue(holds, f"{table.name}: {what}\n{script}\n{said}")

    def judge(self, log_from):
        self.drain()
        cures = dict(re.findall(r"a copy of table app\.(\w+) can differ.*(UPDATE .*;)", self.engine.log()[log_from:]))
        for name, table in self.tables.items():
            difference = self.difference(table)
            self.check(table, not difference or (name in cures and table.excused), f"only one side has {difference}")
            self.check(table, name not in cures or table.may_be_doubted(), "a warning without a cause")
            self.outcomes["differs and warned" if difference else "equal and warned" if name in cures else "equal"] += 1
            table.excused, table.seen = False, list(table.partitions)
        if cures:
            self.sql("".join(cures.values()))
            self.drain()
        for name in cures:
            self.check(self.tables[name], not self.difference(self.tables[name]), "the cure has failed")

    def take_steps(self, table, *steps):
        self.script.append((table.name, "BEGIN;" + ";".join(map(table.sql, steps)) + "; COMMIT;"))
        return self.script[-1][1]

    def add_table(self, dice):
        table = Table(f"t{len(self.tables)}", dice)
        self.tables[table.name] = table
        return self.take_steps(table, "create")

    def run_seed(self, seed, rounds):
        dice, self.tables, self.script = random.Random(seed), {}, []
        self.sql(SCHEMA + ";" + "".join(self.add_table(dice) for _ in range(6)))
        if dice.random() < 0.3:
            self.sql("CREATE PUBLICATION dbz_publication FOR ALL TABLES WITH (publish_via_partition_root)")
        engine = self.start(r"app.t\d+,app.fence", truncateBeforeLoad=True, incrementalSnapshotChunkSize=dice.choice([3, 8]),
                            signalPollIntervalMs=100, lease=slowed(1000))
        for _ in range(rounds):
            log_from = len(engine.log())
            for end in dice.sample([None, None, engine.stop, engine.stop, engine.kill], 3):
                self.script.append((None, f"-- the reader: {end.__name__ if end else 'runs'}"))
                if end:
                    end()
                script = self.add_table(dice) if dice.random() < 0.2 else ""
                for table in dice.choices(list(self.tables.values()), k=20):
                    kinds = 2 * WRITES + FOLLOWED + UNTOLD * (int(table.name[1:]) % 2)
                    script += self.take_steps(table, *dice.choices(kinds, k=dice.randint(1, 3)))
                self.sql(script)
                if end:
                    starts = engine.log().count("reads replication slot")
                    engine.start()
                    self.until(lambda starts=starts: engine.log().count("reads replication slot") > starts, "the stream begins")
            self.judge(log_from)

    def run_seeds(self, seeds, rounds):
        self.outcomes = collections.Counter()
        for n, seed in enumerate(map(int, os.environ.get("DROM_SEED", "").split() or seeds)):
            if n > 0:
                self.doCleanups()
                self.setUp()
            with self.subTest(DROM_SEED=seed):
                self.run_seed(seed, rounds)
        print(dict(self.outcomes))


class Quick(Copies):
    def test_one_seed(self):
        self.run_seeds([1], 1)


class Long(Copies):
    def test_many_seeds(self):
        self.run_seeds(range(1, 16), 3)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
