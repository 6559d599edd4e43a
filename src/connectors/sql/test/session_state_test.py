"""What a statement leaves in its pooled connection, on the real servers. Argument: the program `drom`."""
import concurrent.futures
import json
import os
import sys
import unittest

from durable_nodes import Cluster, Node, available

PROGRAM = sys.argv.pop(1)

# A statement that leaves state, and one that counts what is left of it.
LEAVES = {
    "postgres": [
        ("SET app.tenant = 'acme'", "SELECT count(*) WHERE current_setting('app.tenant', true) = 'acme'"),
        ("SELECT set_config('app.user', lower('ADA'), false)",
         "SELECT count(*) WHERE current_setting('app.user', true) = 'ada'"),
        ("DO $$ BEGIN EXECUTE 'SET app.role = 7'; END $$", "SELECT count(*) WHERE current_setting('app.role', true) = '7'"),
        ("CREATE TEMP TABLE IF NOT EXISTS cart (n int)", "SELECT count(to_regclass('pg_temp.cart'))"),
        ("SELECT pg_try_advisory_lock(pg_backend_pid())",
         "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()")],
    "mysql": [
        ("SET @tenant = 'acme'", "SELECT count(@tenant)"),
        ("SET SESSION group_concat_max_len = 77", "SELECT @@group_concat_max_len = 77"),
        ("SELECT get_lock(concat('a', connection_id()), 0)", "SELECT count(is_used_lock(concat('a', connection_id())))")],
    "sqlserver": [("CREATE TABLE #cart (n int)", "SELECT count(object_id('tempdb..#cart'))")],
}
# What a statement's text does not show: the definitions, a call that sets the tenant, and a query for it.
HIDDEN = {
    "postgres": ("""CREATE FUNCTION put(t text) RETURNS text LANGUAGE sql AS $$ SELECT set_config('app.tenant', t, false) $$;
                    CREATE FUNCTION enter(t text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN put(t); END $$;
                    CREATE FUNCTION keep(t text) RETURNS text LANGUAGE sql RETURN put(t);
                    CREATE FUNCTION dark(t text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
                      EXECUTE concat('SE', 'T app.tenant = ', t); RETURN t; END $$;
                    CREATE FUNCTION pure(t text) RETURNS text LANGUAGE sql SET search_path = public RETURN t""",
                 "SELECT count(*) WHERE current_setting('app.tenant', true) = 'acme'"),
    "mysql": ("""DELIMITER //
                 CREATE FUNCTION enter(t text) RETURNS text NO SQL BEGIN SET @tenant = t; RETURN t; END //
                 CREATE FUNCTION keep(t text) RETURNS text NO SQL BEGIN SELECT t INTO @tenant; RETURN t; END //
                 OTHERS FUNCTION dark(t text) RETURNS text NO SQL BEGIN SELECT t INTO @tenant; RETURN t; END //
                 CREATE FUNCTION pure(t text) RETURNS text NO SQL RETURN t //""", "SELECT count(@tenant)"),
}
SESSION = {"postgres": "SELECT pg_backend_pid()", "mysql": "SELECT connection_id()"}


def route(path, *statements, block=True):
    steps = [{"to": {"uri": f"sql:{text}", "parameters": {"outputType": "SelectOne", "placeholder": "~"}}} for text in statements]
    return "\n- " + json.dumps({"from": {"uri": f"platform-http:/{path}", "steps": [{"transacted": {"steps": steps}}] if block else steps}})


def routes_of(kind):
    return "".join(route(f"set{i}", sets, reads) + route(f"read{i}", reads) + route(f"alone{i}", sets, block=False)
                   for i, (sets, reads) in enumerate(LEAVES[kind]))


def define(cluster, routines):
    """MariaDB shows a definition only to its definer."""
    if cluster.kind == "mysql":
        user = cluster.url.split("@")[0].split("/")[-1]
        routines = routines.replace("CREATE ", f"CREATE DEFINER = `{user}` ").replace("OTHERS", "CREATE")
    cluster.sql(routines)


def hidden_routes(kind):
    reads = HIDDEN[kind][1]
    return route("read0", reads) + route("session", SESSION[kind]) + "".join(
        route(name, f"SELECT {name}('acme')", reads) + route(f"{name}-alone", f"SELECT {name}(lower('ACME'))", reads, block=False)
        + route(f"{name}-last", f"SELECT {name}(concat('ac', 'me'))", block=False) for name in ("enter", "keep", "dark", "pure"))


class SessionState(unittest.TestCase):
    def start(self, cluster, options):
        file = cluster.folder / "routes.yaml"
        file.write_text(file.read_text().replace("properties: {", f"properties: {{{options}, ", 1))
        node = Node(cluster)
        cluster.until(lambda: node.request("/read0")[0] == 200, "the service answers")
        return node

    def check_that_it_stays(self, kind):
        with Cluster(PROGRAM, kind, routes_of(kind)) as cluster:
            node = self.start(cluster, "poolSize: 1, cleanSessions: false")
            for i, (sets, _) in enumerate(LEAVES[kind]):
                self.assertEqual([node.request(f"/{path}{i}")[1] for path in ("read", "set", "read")], ["0", "1", "1"], sets)
            self.assertNotIn("E08", cluster.log())

    def check_that_it_ends(self, kind):
        with Cluster(PROGRAM, kind, routes_of(kind)) as cluster, concurrent.futures.ThreadPoolExecutor(6) as pool:
            node = self.start(cluster, "poolSize: 1")
            # With callers in line, a transaction is sent right behind the one before it.
            paths = [f"/{path}{i}" for i in range(len(LEAVES[kind])) for path in ("set", "read") * 3]
            self.assertEqual([text for _, text in pool.map(node.request, paths)], ["1", "0"] * (len(paths) // 2), cluster.log())
            self.assertNotIn("E0821", cluster.log())
            self.assertEqual([node.request("/alone0")[0] < 300, node.request("/read0")[1]], [False, "0"])
            cluster.until(lambda: "put these steps into one transacted block" in cluster.log(), "the refusal")

    def test_without_the_cleaning_it_stays(self):
        for kind in filter(available, LEAVES):
            with self.subTest(kind):
                self.check_that_it_stays(kind)

    def test_it_reaches_no_other_message(self):
        for kind in filter(available, LEAVES):
            with self.subTest(kind):
                self.check_that_it_ends(kind)

    def test_what_a_function_leaves_ends_and_the_connection_stays(self):
        for kind in filter(available, HIDDEN):
            with self.subTest(kind), Cluster(PROGRAM, kind, hidden_routes(kind)) as cluster:
                define(cluster, HIDDEN[kind][0])
                node = self.start(cluster, "poolSize: 1")
                session = node.request("/session")
                for name in "enter", "keep", "dark":
                    answers = [node.request(path)[1] for path in (f"/{name}", "/read0", f"/{name}-last", "/read0", "/pure-alone")]
                    self.assertEqual(answers, ["1", "0", "acme", "0", "0"], name)
                self.assertNotIn("E08", cluster.log())
                self.assertEqual([node.request(path)[1] for path in ("/enter-alone", "/keep-alone")], ["0", "0"])
                self.assertEqual(node.request("/session"), session)
                node.stop()
                self.assertEqual(cluster.log().count("put these steps into one transacted block"), 2, cluster.log())

    def test_a_failure_leaves_nothing_and_the_own_settings_stay(self):
        cases = {
            "postgres": (("SET statement_timeout = 1000", "SET search_path = nowhere", "SET ROLE pg_monitor"),
                         "SELECT pg_advisory_lock(7), 1 / (random() * 0)::int",
                         "SELECT concat(current_setting('statement_timeout'), current_setting('search_path'), current_user, "
                         "current_setting('app.url'), (SELECT count(*) FROM pg_locks WHERE objid = 7 AND pid = pg_backend_pid()))"),
            "mysql": (("SET sql_mode = '', innodb_lock_wait_timeout = 1, time_zone = '+05:00'", "SET NAMES latin1"), "CALL fails()",
                      "SELECT concat_ws(' ', @@sql_mode, @@innodb_lock_wait_timeout, @@time_zone, @@collation_connection, "
                      "@@character_set_client, database(), @failed)")}
        for kind in filter(available, cases):
            changes, fails, facts = cases[kind]
            routes = route("read0", facts) + route("change", *changes) + route("fail", fails) + route("fail-alone", fails, block=False)
            with self.subTest(kind), Cluster(PROGRAM, kind, routes + route("session", SESSION[kind])) as cluster:
                options = "poolSize: 1, statementTimeout: 7s"
                if kind == "mysql":
                    define(cluster, "DELIMITER //\nCREATE PROCEDURE fails() BEGIN SET @failed = 1; SIGNAL SQLSTATE '45000'; END //")
                else:
                    file, options = cluster.folder / "routes.yaml", options + ", storeSchema: drom"
                    file.write_text(file.read_text().replace("sslmode=disable", "sslmode=disable options=-capp.url=kept"))
                node = self.start(cluster, options)
                before = node.request("/read0"), node.request("/session")
                for path, fine in ("/change", True), ("/fail", False), ("/fail-alone", False):
                    self.assertEqual(node.request(path)[0] < 300, fine, cluster.log())
                    self.assertEqual((node.request("/read0"), node.request("/session")), before, path)

    @unittest.skipUnless("DROM_TEST_POSTGRES_POOLER" in os.environ, "no PgBouncer")
    def test_behind_a_pooler_it_is_refused(self):
        with Cluster(PROGRAM, "postgres", route("read0", "SELECT 1") + route("set", "SET app.unread = 1")) as cluster:
            file = cluster.folder / "routes.yaml"
            file.write_text(file.read_text().replace(os.environ["DROM_TEST_POSTGRES"], os.environ["DROM_TEST_POSTGRES_POOLER"]))
            node = self.start(cluster, "poolSize: 1")
            self.assertNotIn("warning", cluster.log())
            self.assertGreaterEqual(node.request("/set")[0], 400)
            cluster.until(lambda: "the next client meets it" in cluster.log(), "the cause")

    def test_a_temporary_table_of_sqlite_ends_with_its_block(self):
        cart = route("read0", "CREATE TEMP TABLE IF NOT EXISTS cart (n int UNIQUE)", "INSERT INTO cart SELECT n FROM own",
                     "SELECT count(*) FROM cart")
        with Cluster(PROGRAM, "sqlite", cart) as cluster:
            node = self.start(cluster, "init: CREATE TEMP TABLE own AS SELECT 1 AS n")
            self.assertEqual([node.request("/read0")[1] for _ in range(2)], ["1", "1"])
            self.assertNotIn("warning", cluster.log())

    @unittest.skipUnless(available("postgres"), "no PostgreSQL")
    def test_what_ends_with_its_transaction_is_refused_outside_of_one(self):
        statements = ("SELECT 1 FROM pg_am WHERE pg_try_advisory_xact_lock(1) LIMIT 1", "SET LOCAL app.tenant = 'acme'",
                      "SELECT set_config('app.user', lower('ADA'), true::boolean)",
                      "SELECT pg_advisory_xact_lock(1)")
        with Cluster(PROGRAM, "postgres", "".join(route(f"read{i}", text, block=False) for i, text in enumerate(statements))) as cluster:
            node = self.start(cluster, "poolSize: 1")
            for i in range(len(statements)):
                status, text = node.request(f"/read{i}")
                self.assertEqual((status, "E0821" in text), (400, True) if i else (200, False), text)


if __name__ == "__main__":
    unittest.main()
