"""A running Shop: its folder, ports and processes."""
import contextlib
import http.client
import json
import random
import secrets
import shutil
import signal
import socket
import sqlite3
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import servers
from processes import Failure, Process, wait_until

FILES = Path(__file__).resolve().parent.parent
SERVICES = ["warehouse", "payments", "shipping", "orders", "gateway"]
SERVERS = {"rabbitmq": ["epmd", "broker", "postgres"], "kafka": ["broker", "postgres"], "embedded": []}
# In C++ no route can leave the history by itself, so payments names all but the one that the page polls.
HISTORY = {"warehouse": ["enabled=true"], "payments": ["routes=charge,refund,trouble"], "shipping": ["enabled=true"],
           "orders": ["enabled=true", "dataSource=orders", "keyHeaders=Idempotency-Key"], "gateway": []}


def is_free(port: int) -> bool:
    with socket.socket() as probe, contextlib.suppress(OSError):
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        probe.bind(("127.0.0.1", port))
        return True
    return False


def free_ports() -> Iterator[int]:
    """Below the ports of outgoing connections, so that a restarted part finds its port free."""
    for block in random.sample(range(10000, 20000, 20), 500):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", block)).detach()  # keeps other Shops out of the block while this process runs
            yield from filter(is_free, range(block + 1, block + 20))


class Shop:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        settings = json.loads((folder / "shop.json").read_text())
        self.events: str = settings["events"]
        self.ports: dict[str, int] = settings["ports"]
        self.programs: str = settings["programs"]
        self.password: str = settings["password"]
        self.token: str = settings["token"]
        self.read_token: str = settings["read_token"]
        self.embedded = self.events == "embedded"
        self.parts = SERVERS[self.events] + [name for name in SERVICES if not (self.embedded and name == "shipping")]
        self.url = f"http://127.0.0.1:{self.ports['gateway']}"
        self.databases = f"{folder}/" if self.embedded else f"postgresql://127.0.0.1:{self.ports['postgres']}/"
        self.detached = True  # False: what this process starts dies with it

    @staticmethod
    def create(events: str, programs: Path, port: int = 0) -> Shop:
        if not is_free(port):
            raise Failure(f"port {port} is in use; choose another with --port")
        free = free_ports()
        ports = {name: next(free) for name in [*SERVICES, *(f"{one}-admin" for one in SERVICES), *SERVERS["rabbitmq"], "cluster"]}
        ports["gateway"] = port or ports["gateway"]
        if events == "embedded":
            ports |= {"shipping": ports["orders"], "shipping-admin": ports["orders-admin"]}
        folder = Path(tempfile.mkdtemp(prefix="drom-shop-"))
        settings = folder / "shop.json"
        settings.touch(0o600)
        settings.write_text(json.dumps({"events": events, "ports": ports, "programs": str(programs.resolve()),
                                        **{name: secrets.token_hex(16) for name in ("password", "token", "read_token")}}))
        folder.chmod(0o711)  # PostgreSQL can run as another user
        return Shop(folder)

    def process(self, name: str) -> Process:
        if name not in self.parts:
            raise Failure(f"this Shop has no process '{name}'; it has {', '.join(self.parts)}")
        return Process(self.folder, name)

    def console(self, name: str) -> str:
        """The link that logs in to the console of a service."""
        return f"http://127.0.0.1:{self.ports[name + '-admin']}/#token={self.token}"

    def page(self) -> str:
        """The link to the Shop's page. Its token lets the page link to timelines, and only reads."""
        return f"{self.url}/#token={self.read_token}"

    def environment(self, name: str) -> dict[str, str]:
        database = f"sqlite:{self.databases}" if self.embedded else self.databases
        addresses = {f"SHOP_{one.upper()}": f"127.0.0.1:{self.ports[one]}" for one in [*SERVICES, "broker"]}
        timeline = f"http://127.0.0.1:{self.ports['orders-admin']}/#/timeline"
        return addresses | {"SHOP_PORT": str(self.ports[name]), "SHOP_EVENTS": self.events, "SHOP_DATABASE": f"jdbc:{database}",
                            "SHOP_CONSOLE": timeline, "PGUSER": "shop", "PGPASSWORD": self.password,
                            "DROM_MANAGEMENT_TOKEN": self.token, "DROM_MANAGEMENT_READTOKEN": self.read_token}

    def files(self, name: str) -> list[str]:
        return [f"{FILES}/{one}.yaml" for one in ([name, "shipping"] if self.embedded and name == "orders" else [name])]

    def command(self, name: str) -> list[str]:
        if name in SERVICES:
            program = [f"{self.programs}/shop-payments"] if name == "payments" else [f"{self.programs}/drom", "run", *self.files(name)]
            settings = [f"camel.main.name={name}", f"drom.management.port={self.ports[name + '-admin']}",
                        *(f"drom.history.{one}" for one in HISTORY[name])]
            return [*program, *(word for setting in settings for word in ("-D", setting))]
        if name == "epmd":
            return servers.epmd(self.ports)
        folder = self.folder / name
        folder.mkdir(0o700, exist_ok=True)
        if name == "postgres":
            return servers.postgres(folder, self.ports, self.password)
        return (servers.kafka if self.events == "kafka" else servers.rabbitmq)(folder, self.ports)

    def launch(self, name: str, options: Sequence[str] = ()) -> None:
        """Starts or thaws a part, and does not wait for it."""
        if not self.process(name).send(signal.SIGCONT):
            tie = [] if self.detached else ["--pdeathsig=KILL"]
            self.process(name).spawn(["setpriv", *tie, *self.command(name), *options], self.environment(name))

    def listens(self, name: str) -> bool:
        if not self.process(name).pid():
            raise Failure(f"{name} has ended:\n{self.process(name).tail()}")
        with contextlib.suppress(OSError, Failure):
            socket.create_connection(("127.0.0.1", self.ports[name]), 5).close()
            return name != "postgres" or bool(self.query("postgres", "SELECT 1"))
        return False

    def start(self, name: str, options: Sequence[str] = ()) -> None:
        self.launch(name, options)
        wait_until(f"{name} listens", lambda: self.listens(name))

    def restart(self, name: str, options: Sequence[str] = ()) -> None:
        self.process(name).end()
        self.start(name, options)

    def open(self) -> None:
        for name in self.parts:
            self.start(name)
            if name == "postgres":
                for database in set(SERVICES) - {"gateway", *self.column("postgres", "SELECT datname FROM pg_database")}:
                    self.psql("postgres", f"CREATE DATABASE {database}")

    def close(self) -> None:
        for name in reversed(self.parts):
            if name == "postgres":
                self.process(name).end()  # frees its shared memory
            self.process(name).kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def psql(self, database: str, statement: str) -> str:
        return servers.output([servers.postgres_program("psql"), "-XqtA", "-h", "127.0.0.1", "-p", str(self.ports["postgres"]),
                               database, "-c", statement], self.environment("postgres"))

    def query(self, database: str, select: str) -> list[Any]:
        """Reads past the services, so that the checks do not depend on them."""
        if not self.embedded:
            rows = json.loads(self.psql(database, f"SELECT coalesce(json_agg(t), '[]') FROM ({select}) t"))
            return [tuple(row.values()) for row in rows]
        with contextlib.closing(sqlite3.connect(self.folder / database, timeout=60)) as connection:
            return connection.execute(select).fetchall()

    def column(self, database: str, select: str) -> list[Any]:
        return [row[0] for row in self.query(database, select)]

    def request(self, name: str, path: str, body: object = None, key: str = "") -> tuple[int, str]:
        """A GET, or with a body a POST. Status 0: no answer."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.ports[name], timeout=60)) as connection:
            try:
                if body is None:
                    connection.request("GET", path)
                else:
                    connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json", "Idempotency-Key": key})
                answer = connection.getresponse()
                return answer.status, answer.read().decode()
            except (OSError, http.client.HTTPException):
                return 0, ""

    def metric(self, name: str, prefix: str) -> int:
        """The sum of a service's samples that begin with `prefix`."""
        lines = self.request(f"{name}-admin", "/metrics")[1].splitlines()
        return round(sum(float(line.split()[-1]) for line in lines if line.startswith(prefix)))
