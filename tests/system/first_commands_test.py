"""A new project of each template runs by the commands that `drom init` prints, and another by those of its README, as they stand.

Arguments: the program `drom`, and the classes to run; all but `Built` by default."""
import os
import re
import shlex
import signal
import subprocess
import sys
import unittest
from contextlib import contextmanager
from pathlib import Path

import private_network
from newcomer import Newcomer
from rig import until_equal
from service import data_folder
from template_servers import Servers, ports_of
from told_commands import printed_commands, readme_commands, readme_sql

PROGRAM = os.path.abspath(sys.argv[1])
# What a template or a choice of `relay` takes for granted, by the names of template_servers.py.
NEEDS = {"webhooks": ["example_com"], "customer-webhooks": ["customer"], "table-capture": ["postgres"],
         "partner-files": ["sftp", "smtp", "products"], "relay": ["postgres", "example_com"],
         "relay --database mysql": ["mariadb", "example_com"], "relay --database sqlite": ["sqlite", "example_com"],
         "relay --target http": ["postgres", "receiver"],
         **{f"relay --target {name}": ["postgres", name.replace("-", "_")] for name in "nats redis kafka rabbitmq amqp aws2-sqs".split()}}
CANNOT_RUN = {"relay --database sqlserver": "no test starts SQL Server"}
BROKERS = [f"relay --target {name}" for name in ("kafka", "rabbitmq", "amqp", "aws2-sqs")]  # each takes many CPU seconds to start


def drom(*words, folder=None):
    return subprocess.run([PROGRAM, *words], cwd=folder, check=True, capture_output=True, text=True).stdout


def templates():
    return re.findall(r"^  (\S+)", drom("init", "--help").partition("Templates:\n")[2].partition("\n\n")[0], re.MULTILINE)


def relay_choices():
    """All but the defaults."""
    options = re.findall(r"^  (--\w+)  +\w+, (.*)", drom("init", "--help"), re.MULTILINE)
    return [f"relay {option} {name}" for option, names in options for name in names.split(", ")]


def is_proof(command):
    return command.text.startswith("drom prove ")


class Project:
    """What `drom init` writes and prints. `kind` is the template with its options."""

    def __init__(self, kind, home):
        self.home, self.folder = home, home / "my project"
        template, *options = shlex.split(kind)
        self.printed = printed_commands(drom("init", template, self.folder.name, *options, folder=home))
        self.readme = (self.folder / "README.md").read_text()
        self.commands = readme_commands(self.readme)
        self.is_built = (self.folder / "CMakeLists.txt").exists()


def newcomer(home, folder, variables, after_stop=lambda: None):
    """The shell has no variable of the developer's, such as DATABASE_URL or a proxy."""
    (home / "bin").mkdir()
    (home / "bin/drom").symlink_to(PROGRAM)
    sanitizers = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    return Newcomer(home, folder, {"PATH": f"{home}/bin:{os.environ['PATH']}", "LANG": "C.UTF-8"} | sanitizers | variables, after_stop)


class Case(unittest.TestCase):
    servers = []

    @contextmanager
    def project(self, kind):
        with self.subTest(kind), data_folder() as home:
            yield Project(kind, Path(home))

    def follow(self, kind, project, start, commands):
        """If the README shows the SQL of an event, the reader's application has written one, and the commands must deliver it."""
        with Servers(project.home, project.folder) as servers:
            for name in NEEDS.get(kind, []):
                servers.provide(name)
            if event := readme_sql(project.readme):
                servers.application((project.folder / "sql/outbox.sql").read_text() + event)
            with newcomer(project.home, start, servers.variables, servers.until_idle) as reader:
                reader.follow(commands)
                if event:
                    until_equal(lambda: servers.application("SELECT status FROM outbox_events"), "sent\n", pause=0.2)
                reader.interrupt()
                self.assertTrue(any("running: " in job.log() for job in reader.jobs), "no command starts the project")

    def check(self, kind):
        with self.project(kind) as project:
            if project.is_built:
                self.assertEqual(kind, "cpp", "tests/install builds only this template, and `Built` follows its README")
                return
            # The service of the printed commands also answers as the README shows.
            self.follow(kind, project, project.home, project.printed + [one for one in project.commands if one.shown is not None])
        with self.project(kind) as project:
            self.follow(kind, project, project.folder, [one for one in project.commands if not is_proof(one)])


class Templates(Case):
    servers = ["postgres", "sftp", "smtp"]

    def test_each_runs_by_its_commands(self):
        self.assertGreaterEqual(len(templates()), 9)
        for name in templates():
            self.check(name)


class Relays(Case):
    servers = ["postgres", "mariadb", "nats", "redis"]

    def test_each_choice_runs_by_its_commands(self):
        self.assertLessEqual({kind for kind in [*NEEDS, *CANNOT_RUN] if " " in kind}, set(relay_choices()))
        for kind in relay_choices():
            if "--framework" not in kind and kind not in [*BROKERS, *CANNOT_RUN]:
                self.check(kind)

    def test_a_framework_changes_no_command(self):
        # Its steps belong to the reader's application. The test `frameworks` runs such applications.
        with self.project("relay") as plain:
            for kind in relay_choices():
                if "--framework" in kind:
                    with self.project(kind) as project:
                        self.assertEqual((project.printed, project.commands), (plain.printed, plain.commands))


class Brokers(Case):
    servers = ["postgres", "kafka", "rabbitmq", "amqp", "aws2_sqs"]

    def test_each_choice_runs_by_its_commands(self):
        for kind in BROKERS:
            self.check(kind)


class Proofs(Case):
    """They need no server, and cost more than all other commands together."""

    def test_each_of_a_readme_passes(self):
        for name in templates():
            with self.project(name) as project, newcomer(project.home, project.folder, {}) as reader:
                reader.timeout_s *= 10
                reader.follow(filter(is_proof, project.commands))


class Built(Case):
    """DROM_BUILT_PROJECT is the project of the template `cpp`, in which `install_consumer` has run the printed commands."""

    def test_the_readme_goes_on_from_there(self):
        folder = Path(os.environ["DROM_BUILT_PROJECT"])
        for file in folder.glob("data/*"):  # of an earlier run
            file.unlink()
        with data_folder() as home, newcomer(Path(home), folder, {}) as reader:
            reader.follow(readme_commands((folder / "README.md").read_text()))
            self.assertIsNotNone(reader.service)
            reader.interrupt()


def main():
    """Runs three times: it starts the servers, then enters the private network, and then tests."""
    cases = sys.argv[2:] or ["Templates", "Relays", "Brokers", "Proofs"]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that no command outlives the test
    if private_network.is_inside():
        unittest.main(argv=[sys.argv[0], *cases], verbosity=2)
    servers = sorted({name for case in cases for name in globals()[case.partition(".")[0]].servers})
    again = [sys.executable, "-B", *sys.argv]
    if "DROM_OWN_SERVERS" in os.environ:
        sys.exit(77 if os.environ["DROM_SERVERS_FAILED"] else private_network.run_inside(again, ports_of(servers)))
    if why := private_network.obstacle():
        print(f"first_commands needs a network namespace and a mount namespace of its own: {why}")
        sys.exit(1 if os.environ.get("DROM_CI") else 77)
    script = Path(__file__).resolve().parents[1] / "support/with_servers.sh"
    os.execve(script, [script, *again], os.environ | {"DROM_SERVERS": " ".join(servers), "DROM_OWN_SERVERS": "1"})


if __name__ == "__main__":
    main()
