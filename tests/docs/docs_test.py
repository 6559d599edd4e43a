"""What the docs show must work. Argument: the program `drom`.

Each YAML example of README.md and the guides is a file (pages.py says how) that passes `drom validate` without a warning, and does
what its test in tests/docs/PAGE/ says. One without a test is started and stopped, unless it needs somebody outside. Commands are run
in the folder of these files, code in SQL on real databases, the program of docs/guide/cpp.md by tests/install."""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import unittest
import urllib.error
import urllib.request
from contextlib import contextmanager
from pathlib import Path

from pages import PAGES, ROOT, STEPS, blocks, broken_links, files, name_of, write

sys.path.append(str(ROOT / "tests/system"))
from ports import free_port  # noqa: E402
from rig import Process, until, until_equal  # noqa: E402


PROGRAM = ""
TESTS = Path(__file__).resolve().parent
# Servers that an example takes for granted.
OUTSIDE = re.compile(r"https?://|(?:amqp|aws2-\w+|azure-servicebus|debezium-postgres|ibmmq|kafka|minio|nats|rabbitmq|redis|sftp|smtps?|webhook):"
                     r"|drom\.(?:postgres|sqlserver|aws|entra|s3)")
MISSING = "*,*missing"  # stubs what this build lacks, and nothing else
COMMAND = re.compile(r"^    (?:\$ )?(drom .*)", re.MULTILINE)
CURL = re.compile(r"^    \$ (curl .*)\n    (.*)", re.MULTILINE)
EXCHANGE_ID = re.compile(r"drom-[0-9a-f]+-\d+")
ORDERS = "CREATE TABLE orders (id INTEGER PRIMARY KEY, customer TEXT NOT NULL)"
WRITER = """
- from:
    uri: timer:once?repeatCount=1&delay=0
    steps:
      - setBody: { constant: c }
      - transacted: { steps: [to: "outbox:orders?createTable=false"] }
"""


def drom(*arguments, **options):
    return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, errors="replace", timeout=60, **options)


@contextmanager
def serving(*command, cwd=None, port=0):
    """Runs a program with routes of platform-http; its address."""
    options = ["-D", "drom.http.host=127.0.0.1", "-D", f"drom.http.port={port}"]
    with tempfile.NamedTemporaryFile() as log, Process([*command, *options], log.name, cwd=cwd) as running:
        yield running.until_match(r"listening on (http://\S+)\s")[1]
        running.stop()


def converse(test, page, url):
    """Asks by curl what the page asks there. The answers are those of the page, those without `-d` sooner or later."""
    asked = CURL.findall(page.read_text())
    test.assertTrue(asked)
    for command, shown in asked:
        command = command.replace("localhost:8080", url)
        until_equal(lambda command=command: EXCHANGE_ID.sub("", subprocess.check_output(["bash", "-c", command], text=True)),
                    EXCHANGE_ID.sub("", shown), seconds=0 if " -d " in command else 60)


def route_files(page):
    """Those of docs/guide/cpp.md belong to its own program. tests/system/tutorial_test.py runs those of two more pages together."""
    return {name: text for name, text in files(page).items()
            if re.search(r"(?<!_test)\.yaml$", name) and page.stem not in ("cpp", "tutorial", "webhooks")}


def answer(url, headers):
    request = urllib.request.Request(url, headers=headers)
    try:
        with urllib.request.urlopen(request, timeout=60) as got:
            return got.status, got.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.code, refused.read().decode()


class Docs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        """A folder for each page, with its files and their tests."""
        cls.folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(cls.folder.cleanup)
        cls.shown = Path(cls.folder.name)
        shutil.copytree(TESTS, cls.shown, dirs_exist_ok=True)
        for page in PAGES:
            write(page, cls.shown / name_of(page))
            (cls.shown / name_of(page) / "application.properties").write_text("drom.http.port = 0\ndrom.management.port = 0\n")

    def test_every_example_is_valid(self):
        for page in PAGES:
            for name, text in route_files(page).items():
                with self.subTest(page=page.name, example=name):
                    beside = ["../shop.yaml"] if text.startswith(STEPS) else []
                    result = drom("validate", name, *beside, "--stub", MISSING, cwd=self.shown / name_of(page))
                    self.assertEqual((result.stdout, result.stderr), ("OK\n", ""), text)

    def test_every_example_of_the_reference_is_valid(self):
        # Other routes, beans and variables that they name are not in them.
        elsewhere = {"E0209", "E0402", "E0407", "E0409", "E0502"}
        for page in set((ROOT / "docs").rglob("*.md")) - set(PAGES):
            folder = self.shown / "reference" / page.stem
            write(page, folder)
            for name, text in files(page).items():
                with self.subTest(page=page.name, example=name):
                    result = drom("validate", name, "--stub", MISSING, cwd=folder)
                    problems = set(re.findall(r"^(?:error|warning)\[(\w+)\]", result.stderr, re.MULTILINE))
                    self.assertLessEqual(problems, elsewhere, result.stderr + text)
                    self.assertIn(result.returncode, (0, 78), result.stderr)

    def test_every_example_does_what_its_page_says(self):
        for page in PAGES:
            folder = self.shown / name_of(page)
            tests = "".join(path.read_text() for path in folder.glob("*_test.yaml"))
            with self.subTest(page=page.name):
                if tests:
                    result = drom("test", ".", cwd=folder)
                    self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
                    if "warning:" not in tests:
                        self.assertNotIn("warning[E08", result.stdout + result.stderr)
            for name, text in route_files(page).items():
                if name not in tests and not OUTSIDE.search(text):
                    with self.subTest(page=page.name, example=name):
                        self.assertEqual(self.shell(f"drom run {name}", folder)[0], 0, text)

    def test_every_command_is_understood(self):
        for page in PAGES:
            folder = self.shown / name_of(page)
            drom("outbox", "init", "--name", "orders", "--url", "shop.db", "--apply", cwd=folder)
            for command in COMMAND.findall(page.read_text()):
                if "://" in command or "..." in command:
                    continue
                with self.subTest(page=page.name, command=command):
                    if re.match(r"drom doctor|drom init .* [/~]", command):  # would connect to the page's servers, or write anywhere
                        self.assert_has_options(command)
                        continue
                    where = Path(tempfile.mkdtemp(dir=self.shown)) if command.startswith("drom init") else folder
                    code, output = self.shell(command, where)
                    self.assertIn(code, range(64), output)  # from there on the call or a file is wrong

    def assert_has_options(self, command):
        verb = command.split()[1]
        usage = drom(verb, "--help").stdout
        self.assertIn(f"Usage: drom {verb}", usage)
        for option in re.findall(r" (--?[A-Za-z][\w-]*)", re.split(r" [#|&]", command)[0]):
            self.assertRegex(usage, rf"[ ,]{option}\b(?!-)")

    def test_the_finding_in_the_readme(self):
        page = ROOT / "README.md"
        [finding] = blocks(page, "text")
        result = drom("prove", "routes.yaml", "--body", '{"customer":"ada","item":"tea"}', cwd=self.shown / name_of(page))
        self.assertIn(textwrap.indent(finding, "  "), result.stdout)
        self.assertRegex(result.stdout, r"(?s)cure, with which this proof finds nothing:.*routes.yaml:12.*idempotencyKeys: keys")

    def shell(self, command, folder):
        """Exit code and output. What runs until it is stopped is stopped when its routes have started."""
        command = re.sub(r"(port[= ])\d+", r"\g<1>0", command)
        # In the user's own runtime directory, `drom dlq discard` would find the user's processes.
        environment = {**os.environ, "PATH": os.path.dirname(PROGRAM) + ":" + os.environ["PATH"], "XDG_RUNTIME_DIR": str(folder)}
        running = subprocess.Popen(["bash", "-c", "exec " + command], cwd=folder, env=environment, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        said = []
        if command.startswith("drom run"):
            for line in running.stdout:
                said.append(line)
                if listens := re.search(r"management listening on (\S+)", line):
                    until(lambda page=listens[1] + "/health/startup", running=running:
                          running.poll() is not None or answer(page, {})[0] == 200, "the start", 0.01)
                    running.terminate()
                    break
        output, _ = running.communicate(timeout=60)
        return running.returncode, "".join(said) + output

    def test_a_wrong_step_is_reported_as_the_first_route_shows(self):
        page = ROOT / "docs/guide/first-route.md"
        wrong = files(page)["hello.yaml"].replace("setBody", "setBdy")
        (self.shown / "hello.yaml").write_text(wrong)
        shown = re.search(r"^```\n(error.*?)^```", page.read_text(), re.MULTILINE | re.DOTALL)[1]
        self.assertTrue(drom("validate", "hello.yaml", cwd=self.shown).stderr.startswith(shown))

    def test_the_quickstart_answers_as_the_readme_says(self):
        with serving(PROGRAM, "run", ROOT / "examples/quickstart/orders.yaml", "-D", f"data={self.shown}") as url:
            converse(self, ROOT / "README.md", url)

    def test_the_templates_answer_as_their_readmes_say(self):
        for name in "quickstart", "webhooks", "booking", "rest_api":
            with self.subTest(name):
                folder = shutil.copytree(ROOT / "examples" / name, self.shown / "templates" / name, ignore=shutil.ignore_patterns("data"))
                with serving(PROGRAM, "run", ".", cwd=folder, port=free_port()) as url:
                    converse(self, folder / "README.md", url)

    def test_the_logins_answer_as_their_page_says(self):
        page = ROOT / "docs/guide/login.md"
        (self.shown / "prices.yaml").write_text(files(page)["prices.yaml"])
        with serving(PROGRAM, "run", self.shown / "prices.yaml") as url:
            converse(self, page, url)

    def test_doc_write_replaces_reference_pages_and_nothing_else(self):
        with tempfile.TemporaryDirectory() as folder:
            pages, mine = Path(folder) / "pages", Path(folder) / "mine"
            self.assertEqual(drom("doc", "--write", str(pages)).returncode, 0)
            names = ["components/gone.md", "components/mine.md", "notes.txt", "../outside.md"]
            for name in names:
                (pages / name).write_text("text")
            (pages / "README.md").write_text("- [gone](components/gone.md): Old.\n- [x](components/../../outside.md): Mine.\n")
            self.assertEqual(drom("doc", "--write", str(pages)).returncode, 0)
            self.assertEqual([name for name in names if (pages / name).exists()], names[1:])
            mine.mkdir()
            (mine / "README.md").write_text("# My project\n")
            refused = drom("doc", "--write", str(mine))
            self.assertEqual(refused.returncode, 64)
            self.assertIn("something else", refused.stderr)
            self.assertEqual((mine / "README.md").read_text(), "# My project\n")

    def test_doc_of_a_name_of_camel_says_what_is_here(self):
        for name, hint in {"file-watch": "use `file`", "scatter-gather": "use `multicast`", "outbx": "did you mean 'outbox'"}.items():
            with self.subTest(name):
                answer = drom("doc", name)
                self.assertEqual((answer.returncode, answer.stdout), (64, ""))
                self.assertIn("hint: " + hint, answer.stderr)
        self.assertEqual(drom("doc", "timer").returncode, 0)

    @contextmanager
    def postgres(self):
        """A database of its own, as other tests have tables of these names: where it is, and what runs SQL there."""
        server = self.server("DROM_TEST_POSTGRES")
        conninfo = server + " dbname=drom_docs"
        psql = lambda text, where=conninfo: subprocess.run(["psql", "-v", "ON_ERROR_STOP=1", "-d", where], input=text,
                                                           text=True, capture_output=True, timeout=60)
        psql("DROP DATABASE IF EXISTS drom_docs", server)
        self.assertEqual(psql("CREATE DATABASE drom_docs", server).returncode, 0)
        try:
            yield conninfo, psql
        finally:
            psql("DROP DATABASE drom_docs WITH (FORCE)", server)

    def test_the_psql_insert_of_the_outbox_contract(self):
        code = "".join(blocks(ROOT / "docs/guide/outbox-contract.md", "sql"))
        with self.postgres() as (conninfo, psql):
            self.assertEqual(psql(ORDERS + "; CREATE TABLE shipments (order_id int)").returncode, 0)
            made = drom("outbox", "init", "--name", "orders", "--url", conninfo, "--apply")
            self.assertEqual(made.returncode, 0, made.stderr)
            ran = psql(code)
            self.assertEqual(ran.returncode, 0, ran.stderr)
            self.assert_one_due("--url", conninfo)

    def test_the_check_of_who_calls(self):
        page = ROOT / "docs/guide/security.md"
        code = blocks(page, "sql")[0]
        key = re.search(r"Bearer \w+", code)[0]
        route = next(block for block in blocks(page, "yaml") if "callers" in block)
        with self.postgres() as (conninfo, psql), tempfile.TemporaryDirectory() as folder:
            self.assertEqual(psql(code).returncode, 0)
            path = Path(folder) / "shown.yaml"
            path.write_text(route.replace("postgresql://app@localhost/shop", conninfo))
            with serving(PROGRAM, "run", path) as url:
                self.assertEqual(answer(url + "/tea", {"Authorization": key}), (200, "tea for till 7"))
                for headers in ({}, {"Authorization": key + "x"}, {"CamelCaller": "till 7"}, {"hash": "x"}):
                    self.assertEqual(answer(url + "/tea?CamelCaller=x", headers), (401, ""), headers)

    @contextmanager
    def mariadb(self):
        """Like postgres(). The function takes the user as its second argument."""
        server = self.server("DROM_TEST_MARIADB")
        port = re.search(r":(\d+)/", server)[1]

        def client(text, user="root", database="drom_docs"):
            return subprocess.run(["mariadb", "--no-defaults", "-h127.0.0.1", "-P", port, "-u", user, "--skip-ssl", database],
                                  input=text, text=True, capture_output=True, timeout=60)

        self.succeeds(client("DROP DATABASE IF EXISTS drom_docs; CREATE DATABASE drom_docs CHARACTER SET utf8mb4", database="mysql"))
        try:
            yield server + "drom_docs", client
        finally:
            client("DROP DATABASE drom_docs")

    def test_the_mariadb_insert_of_the_outbox_contract(self):
        with self.mariadb() as (url, client):
            self.succeeds(client(ORDERS))
            self.succeeds(drom("outbox", "init", "--apply", "--name", "orders", "--url", url))
            self.succeeds(client(blocks(ROOT / "docs/guide/outbox-contract.md", "sql")[0].replace("(key", "(`key`")))
            self.assert_one_due("--url", url)

    def test_the_grants_for_postgres(self):
        with self.postgres() as (conninfo, psql):
            port = re.search(r"port=(\d+)", conninfo)[1]
            self.check_grants("postgres", lambda user: f"postgresql://{user}@127.0.0.1:{port}/drom_docs",
                              lambda text, user: psql(text, f"{conninfo} user={user}"))

    def test_the_grants_for_mariadb(self):
        with self.mariadb() as (url, client):
            self.check_grants("root", lambda user: url.replace("root@", user + "@"), client)

    def check_grants(self, owner, url_of, sql):
        """Writer, relay and operator do their work with only the grants of the page."""
        def outbox(*arguments, user="shop_operator"):
            return self.succeeds(drom("outbox", *arguments, "--name", "orders", "--url", url_of(user)))

        def counts():
            status = json.loads(outbox("status", "--json"))
            return {state: status[state] for state in ("due", "waiting", "sent", "dead", "parked") if status[state]}

        def run_until(expected, routes, user):
            folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
            (folder / "routes.yaml").write_text(routes)
            with Process([PROGRAM, "run", folder / "routes.yaml", "-D", "database=jdbc:" + url_of(user)], folder / "log") as running:
                running.while_running(lambda: counts() == expected, f"the counts {expected}", 0.05)
                code = running.stop()
            self.assertEqual((counts(), code), (expected, 0), running.log())
            self.assertNotIn("denied", running.log())

        page = ROOT / "docs/guide/database-privileges.md"
        relay = files(page)["relay.yaml"]
        outbox("init", "--apply", user=owner)
        for role in ("shop_writer", "shop_relay", "shop_operator"):
            self.succeeds(sql(f"DROP USER IF EXISTS {role}; CREATE USER {role};", owner))
        grants = blocks(page, "sql")[0]
        self.succeeds(sql(grants if owner == "postgres" else re.sub(r".* SEQUENCE .*", "", grants), owner))

        insert = "INSERT INTO outbox_orders (payload) VALUES ('a'), ('b')"
        self.succeeds(sql(insert, "shop_writer"))
        for role, forbidden in (("shop_writer", "SELECT * FROM outbox_orders"), ("shop_relay", insert),
                                ("shop_operator", "DELETE FROM drom_lease")):
            self.assertIn("denied", sql(forbidden, role).stderr)
        self.succeeds(sql(blocks(page, "sql")[1], owner))
        run_until({"due": 3}, relay.split("- route:")[0] + WRITER, "shop_writer")

        run_until({"dead": 3}, relay + "        - throwException: { exceptionType: data, message: bad }\n", "shop_relay")
        for command in ("list", "show 1", "retry --dead", "park 1", "unpark 1", "discard 2 --yes"):
            outbox(*command.split())
        run_until({"sent": 2}, relay, "shop_relay")
        outbox("verify")
        outbox("purge", "--older-than", "1ms")
        self.assertEqual(counts(), {})
        self.succeeds(sql(insert, "shop_writer"))
        run_until({}, relay.replace("createTable:", "sentPolicy: delete, createTable:"), "shop_relay")

    def test_relative_links_and_anchors_resolve(self):
        folders = [path for path in ROOT.iterdir() if path.is_dir() and not path.name.startswith((".", "build"))]
        below = [page for folder in folders for page in folder.rglob("*.md") if "node_modules" not in page.parts]
        for page in [*ROOT.glob("*.md"), *below]:
            with self.subTest(page=str(page.relative_to(ROOT))):
                self.assertEqual(broken_links(page), [])

    def test_broken_links_are_found(self):
        page = self.shown / "links.md"
        page.write_text("# A `b`: c\n## D\n## D\n```\n# code\n```\n`[x](code.md)` [x](https://example.com) [x](#a-b-c) [x](#d-1)\n"
                        "[`x`](gone.md) [x](links.md#code) [x](#d-2)\n")
        self.assertEqual(broken_links(page), ["gone.md", "links.md#code", "#d-2"])

    def server(self, variable):
        if not os.environ.get(variable):
            (self.fail if os.environ.get("DROM_CI") else self.skipTest)(variable + " is not set")
        return os.environ[variable]

    def succeeds(self, result):
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def assert_one_due(self, *where):
        status = drom("outbox", "status", "--name", "orders", "--json", *where)
        self.assertEqual(status.returncode, 0, status.stderr)
        self.assertEqual(json.loads(status.stdout)["due"], 1)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1], verbosity=2)
