"""Processes that share a fresh database: for the tests of stored groups and timers."""
import contextlib
import http.client
import os
import pathlib
import sqlite3
import subprocess
import uuid

import sqlserver
from rig import Process, until
from service import PATIENCE_S, data_folder, free_port

SERVERS = {"sqlite": None, "postgres": "DROM_TEST_POSTGRES", "mysql": "DROM_TEST_MARIADB", "sqlserver": "DROM_TEST_SQLSERVER"}


def available(kind):
    if kind == "sqlserver":
        return sqlserver.available()
    there = SERVERS[kind] is None or SERVERS[kind] in os.environ
    assert there or "DROM_CI" not in os.environ, f"{SERVERS[kind]} is not set"
    return there


class Cluster(contextlib.ExitStack):
    """On MariaDB the commands search all databases that their login can read, also those that another test is dropping.
    So the login of `url` reads only this one, unless `whole_server` is set."""

    def __init__(self, program, kind, routes, whole_server=False):
        super().__init__()
        self.program, self.kind = program, kind
        self.folder = pathlib.Path(self.enter_context(data_folder()))
        self.url = str(self.folder / "db")
        name = "drom_groups_" + uuid.uuid4().hex
        if kind == "sqlserver":
            self.scratch = self.enter_context(sqlserver.Scratch())
            self.url = self.scratch.url
        elif kind != "sqlite":
            server = os.environ[SERVERS[kind]]
            if kind == "postgres":
                self.url = f"{server} dbname={name} sslmode=disable"
                admin, self.client = (["psql", "-XAtq", "-F\t", "-d", url, "-c"] for url in (server, self.url))
            else:
                base = ["mariadb", "--no-defaults", "--skip-ssl", "-NB", "-uroot", "-S", os.environ["DROM_TEST_MARIADB_SOCKET"]]
                admin, self.client = [*base, "-e"], [*base, name, "-e"]
                if not whole_server:
                    user = name[-24:]
                    subprocess.run([*admin, f"CREATE USER `{user}`; GRANT ALL ON {name}.* TO `{user}`"], check=True)
                    self.callback(subprocess.run, [*admin, f"DROP USER `{user}`"])
                    server = server.replace("root@", f"{user}@")
                self.url = f"{server}{name}?sslmode=disable"  # TLS would dominate the cost of a start
            subprocess.run([*admin, f"CREATE DATABASE {name}"], check=True)
            self.callback(subprocess.run, [*admin, f"DROP DATABASE {name}" + " WITH (FORCE)" * (kind == "postgres")])
        option = "file" if kind == "sqlite" else "url"
        bean = f'- beans: [{{name: db, type: drom.{kind}, properties: {{{option}: "{self.url}"}}}}]'
        (self.folder / "routes.yaml").write_text(bean + routes)
        (self.folder / "log").touch()

    def sql(self, statement):
        """Rows of texts."""
        if self.kind == "sqlserver":
            return self.scratch.rows(statement)
        if self.kind == "sqlite":
            with contextlib.closing(sqlite3.connect(self.url, timeout=PATIENCE_S, isolation_level=None)) as db:
                return [[str(value) for value in row] for row in db.execute(statement)]
        return [line.split("\t") for line in subprocess.check_output([*self.client, statement], text=True).splitlines()]

    def count(self, table):
        return int(self.sql(f"SELECT count(*) FROM {table}")[0][0])

    def is_empty(self):
        tables = ("drom_group", "drom_group_member", "drom_timer")
        return self.count("(" + " UNION ALL ".join(f"SELECT 1 AS n FROM {t}" for t in tables) + ") AS t") == 0

    def drom(self, *arguments):
        return subprocess.run([self.program, *arguments, "--url", self.url], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)

    def log(self):
        return (self.folder / "log").read_text(errors="replace")

    def until(self, condition, what, pause=0.1):
        until(condition, what, pause, 2 * PATIENCE_S)


class Node(Process):
    """Keeps its port over restarts."""

    def __init__(self, cluster, options=(), **properties):
        self.cluster, self.port = cluster, free_port()
        properties = {"drom.http.host": "127.0.0.1", "drom.http.port": self.port, **properties}
        defines = [f"-D{name}={value}" for name, value in properties.items()]
        super().__init__([cluster.program, "run", cluster.folder / "routes.yaml", *options, *defines], cluster.folder / "log")
        cluster.enter_context(self)

    def request(self, path, body=None, headers=None, port=None):
        """Status and text; status 0 without an answer."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port or self.port, timeout=PATIENCE_S)) as link:
            try:
                link.request("GET" if body is None else "POST", path, body, headers or {})
                answer = link.getresponse()
                return answer.status, answer.read().decode(errors="replace")
            except (OSError, http.client.HTTPException):
                return 0, ""
