"""Private instances of PostgreSQL, RabbitMQ and Kafka on 127.0.0.1. Each function prepares the folder and returns the command."""
import os
import shutil
import subprocess
from pathlib import Path

from processes import Failure

ROOT = Path(__file__).resolve().parents[3]
AS_POSTGRES = ["--reuid=postgres", "--regid=postgres", "--init-groups"] if os.geteuid() == 0 else []  # options of setpriv


class NotInstalled(Failure):
    def __init__(self, package: str) -> None:
        super().__init__(f"needs {package}; --embedded runs without servers")


def output(command: list[str], environment: dict[str, str] | None = None) -> str:
    done = subprocess.run(command, capture_output=True, text=True, cwd="/", env=os.environ | (environment or {}), check=False)
    if done.returncode != 0:
        raise Failure(f"{command[0]} failed: {done.stderr or done.stdout}")
    return done.stdout


def postgres_program(name: str) -> str:
    servers = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not servers:
        raise NotInstalled("the package postgresql")
    return str(servers[-1].with_name(name))


def postgres(folder: Path, ports: dict[str, int], password: str) -> list[str]:
    initdb, data = postgres_program("initdb"), folder / "data"
    if not data.exists():
        (folder / "password").write_text(password)
        if AS_POSTGRES:
            for path in (folder, folder / "password"):
                shutil.chown(path, "postgres")
        output(["setpriv", *AS_POSTGRES, initdb, "-D", str(data), "-U", "shop", "-A", "password", f"--pwfile={folder}/password",
                "-E", "UTF8", "--locale=C", "--no-sync"])
    (data / "postmaster.pid").unlink(missing_ok=True)  # a killed server that nobody has reaped looks alive
    return [*AS_POSTGRES, postgres_program("postgres"), "-D", str(data), "-h", "127.0.0.1", "-p", str(ports["postgres"]), "-k", ""]


def epmd(ports: dict[str, int]) -> list[str]:
    """Erlang's name server. One that RabbitMQ starts by itself would outlive the Shop."""
    if not Path("/usr/lib/rabbitmq/bin/rabbitmq-server").exists():
        raise NotInstalled("the package rabbitmq-server")
    return ["epmd", "-address", "127.0.0.1", "-port", str(ports["epmd"])]


def rabbitmq(folder: Path, ports: dict[str, int]) -> list[str]:
    (folder / "rabbitmq.conf").write_text(f"listeners.tcp.1 = 127.0.0.1:{ports['broker']}\n")
    settings = {"NODENAME": "shop@localhost", "DIST_PORT": ports["cluster"], "CONFIG_FILE": folder / "rabbitmq",
                "ENABLED_PLUGINS_FILE": folder / "plugins", "CONF_ENV_FILE": "/dev/null", "MNESIA_BASE": folder, "LOG_BASE": folder,
                "SERVER_ADDITIONAL_ERL_ARGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"}
    # With RUNNING_UNDER_SYSTEMD the script becomes the server, so signals reach it.
    return ["env", f"HOME={folder}", f"ERL_EPMD_PORT={ports['epmd']}", "RUNNING_UNDER_SYSTEMD=true",
            *(f"RABBITMQ_{name}={value}" for name, value in settings.items()), "/usr/lib/rabbitmq/bin/rabbitmq-server"]


def kafka(folder: Path, ports: dict[str, int]) -> list[str]:
    try:
        jars = output([str(ROOT / "tests/support/maven_jars.sh"), "org.apache.kafka:kafka_2.13:3.9.1"]).strip()
    except (Failure, OSError) as error:
        raise NotInstalled(f"Kafka's jars from Maven ({error})") from error
    java = ["java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}/*"]
    settings = folder / "server.properties"
    if not settings.exists():
        settings.write_text(f"""
            process.roles=broker,controller
            node.id=1
            controller.quorum.voters=1@127.0.0.1:{ports['cluster']}
            controller.listener.names=CONTROLLER
            listeners=PLAINTEXT://127.0.0.1:{ports['broker']},CONTROLLER://127.0.0.1:{ports['cluster']}
            log.dirs={folder}/data
            group.initial.rebalance.delay.ms=0
            offsets.topic.replication.factor=1
            offsets.topic.num.partitions=1
            """)
        output([*java, "kafka.tools.StorageTool", "format", "-t", "ZHJvbWVkYXJ5LXNob3AtMQ", "-c", str(settings)])
    return [*java, "kafka.Kafka", str(settings)]
