"""The programs that race: drom, an earlier release of it, and the peers on the JVM of JAVA_HOME."""
import os
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path
from typing import Self

HERE = Path(__file__).resolve().parent
RELEASE = "0.5.0"
SCRATCH = tempfile.TemporaryDirectory(prefix="drom-peers.")

LOGGER = "org.slf4j:slf4j-simple:2.0.20"
CAMEL = (
    *(f"org.apache.camel:camel-{module}:4.22.3" for module in
      "main core yaml-dsl timer direct log bean jackson xpath xslt csv platform-http-vertx kafka sql".split()),
    "org.postgresql:postgresql:42.7.15", "com.zaxxer:HikariCP:7.1.0",
    "org.apache.camel:camel-jsonpath:4.18.0", "org.apache.camel:camel-groovy:4.18.0", "org.apache.camel:camel-jq:4.17.0", LOGGER)
MARIADB = ("org.mariadb.jdbc:mariadb-java-client:4.0.0",)
SPRING = ("org.springframework.amqp:spring-rabbit:4.2.1", LOGGER)
DEBEZIUM = ("io.debezium:debezium-connector-postgres:3.8.0.Final", "org.apache.kafka:connect-runtime:4.4.0",
            "org.apache.kafka:connect-json:4.4.0", "org.slf4j:slf4j-api:2.0.20", LOGGER)


class Program:
    """A running process, and the lines that it has written, each with the time of its arrival."""

    def __init__(self, *command: str | Path) -> None:
        self.started = time.perf_counter()
        self.lines: list[tuple[float, str]] = []
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=SCRATCH.name)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        for line in self.process.stdout or ():
            self.lines.append((time.perf_counter(), line.rstrip()))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def wait_until(self, reached: Callable[[], object], pause: float = 0.02) -> None:
        deadline = time.monotonic() + 180
        while not reached():
            if self.process.poll() is not None or time.monotonic() > deadline:
                said = "\n".join(line for _, line in self.lines[-40:])
                raise RuntimeError(f"a program has ended or makes no progress: {self.process.args!r}\n{said}")
            time.sleep(pause)

    def wait_for_line(self, part: str) -> tuple[float, str]:
        self.wait_until(lambda: any(part in line for _, line in self.lines))
        return next(entry for entry in self.lines if part in entry[1])

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(60)

    def freeze(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    @contextmanager
    def turn(self) -> Iterator[None]:
        """Lets a frozen program run, and freezes it again."""
        self.thaw()
        yield
        self.freeze()

    def thaw(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def megabytes(self, field: str = "VmRSS") -> float:
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.partition(field + ":")[2].split()[0]) * 1024 / 1e6


def new_file(suffix: str, text: str = "") -> Path:
    descriptor, name = tempfile.mkstemp(suffix, dir=SCRATCH.name)
    with open(descriptor, "w") as file:
        file.write(text)
    return Path(name)


def filled(name: str, **values: object) -> Path:
    """A copy of routes/NAME with a value for each @key@."""
    text = (HERE / "routes" / name).read_text()
    for key, value in values.items():
        text = text.replace(f"@{key}@", str(value))
    return new_file(Path(name).suffix, text)


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


@cache
def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def drom(*arguments: str | Path, variables: tuple[str, ...] = ()) -> Program:
    return Program(*(("env", *variables) if variables else ()), os.environ["DROM_PROGRAM"], "run", *arguments)


def beside_drom(name: str) -> Path:
    return Path(os.environ["DROM_PROGRAM"]).with_name(name)


@contextmanager
def paired_rates(name: str) -> Iterator[tuple[Callable[[], float], Callable[[], float]]]:
    """For a program of bench/ that measures its route or its bare loop on request (bare/turns.hpp)."""
    def rate(side: str) -> float:
        assert program.stdin and program.stdout
        print(side, file=program.stdin, flush=True)
        return float(program.stdout.readline())

    with subprocess.Popen([beside_drom(name), "turns"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        yield partial(rate, "route"), partial(rate, "bare")


def proxy(port: int, server_port: int, round_trip_ms: int) -> Program:
    program = Program(beside_drom("drom_proxy"), str(port), str(server_port), str(round_trip_ms // 2))
    program.wait_for_line("listening")
    return program


def release(*arguments: str | Path) -> Program:
    """With the two settings that its manual assumes."""
    return Program(output_of(HERE / "release.sh", RELEASE), "run", *arguments, "-Ddrom.defaults=0.5", "-Ddrom.strict=0.5")


def jdk(tool: str) -> str:
    home = os.environ.get("JAVA_HOME")
    return f"{home}/bin/{tool}" if home else tool


def java(jars: tuple[str, ...], main: str, *arguments: str | Path, properties: tuple[str, ...] = ()) -> Program:
    """`main` is a class of the jars, or one of java/."""
    path = f"{output_of(HERE / '../../tests/support/maven_jars.sh', *jars)}/*:{SCRATCH.name}"
    if "." not in main:
        output_of(jdk("javac"), "-proc:none", "-nowarn", "-cp", path, "-d", SCRATCH.name, HERE / f"java/{main}.java")
    return Program(jdk("java"), "-Xmx512m", "-cp", path, *(f"-D{entry}" for entry in properties), main, *arguments)


def camel(*files: Path, port: int = 0) -> Program:
    properties = ("camel.main.routesIncludePattern=" + ",".join(f"file:{file}" for file in files),
                  "org.slf4j.simpleLogger.log.org.apache.kafka=warn")
    if port:
        return java(CAMEL, "CamelHttp", str(port), properties=properties)
    return java(CAMEL, "org.apache.camel.main.Main", properties=properties)
