"""A primary and its standby, for campaigns with a failover. Use one as a context, from the main thread.

A failover is fall_behind() (optional), the end or freezing of `primary.node`, promote(), and rejoin() before the next one."""
import glob
import os
import shutil
import signal
import subprocess
import tempfile

from service import free_port, listens
from topology import PATIENCE_S, Link, Node, require, until


class Server:
    def __init__(self, folder, client):
        self.folder, self.port, self.node, self._client = folder, free_port(), None, client

    def sql(self, text, timeout=PATIENCE_S):
        """The rows, as tuples of texts."""
        done = subprocess.run(self._client(self.port), input=text, text=True, capture_output=True, timeout=timeout, check=False)
        if done.returncode:
            raise subprocess.SubprocessError(f"{text[:300]}: {done.stderr}")
        return [tuple(line.split("\t")) for line in done.stdout.splitlines()]

    def value(self, text):
        return self.sql(text)[0][0]

    def tries(self, text, timeout=5):
        """False if it has failed, or if its outcome is unknown."""
        try:
            self.sql(text, timeout)
        except subprocess.SubprocessError:
            return False
        return True


class Pair:
    """`url` leads to the writable server, in a bean of the type `bean`. `folder` is also for the test's files."""

    def __init__(self, client):
        self.folder = tempfile.mkdtemp(prefix="drom-pair-")
        if os.geteuid() == 0:
            shutil.chown(self.folder, self.user)
        self.primary, self.standby = (Server(f"{self.folder}/{name}", client) for name in "ab")
        self.hosts = f"127.0.0.1:{self.primary.port},127.0.0.1:{self.standby.port}"
        self.replication = Link(self.primary.port)
        self._nodes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self._nodes:
            node.kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def sql(self, text):
        return self.primary.sql(text)

    def fall_behind(self):
        """The standby has all so far, and gets nothing more."""
        self.catch_up()
        self.replication.cut()

    def promote(self):
        """Swaps the names `primary` and `standby`."""
        self.replication.cut()
        self.replication.reset()
        self._promote()
        self.primary, self.standby = self.standby, self.primary

    def rejoin(self):
        """The old primary comes back on its port, as a standby without what only it had."""
        if self.standby.node:
            self.standby.node.kill()
        self.replication.target = self.primary.port
        self.replication.reset()
        self.replication.heal()
        self._follow()
        self.catch_up()

    def _start(self, log, *command):
        self._nodes.append(Node(command, f"{log}.log", user=self.user).start())
        return self._nodes[-1]

    def _run(self, *command):
        node = self._start(f"{self.folder}/tools", *command)
        assert node.process.wait(PATIENCE_S) == 0, node.log()

    def _serve(self, server, *command):
        until(lambda: not listens(server.port), "the old server has ended")
        server.node = self._start(server.folder, *command)
        until(lambda: not server.node.running() or server.tries("SELECT 1"), "the server answers")
        assert server.node.running(), server.node.log()


class PostgresPair(Pair):
    """`synchronous`: commits wait for the standby, except between promote() and rejoin().
    `pooled`: `url` leads to PgBouncer in transaction mode, which promote() turns to the new primary."""
    user, bean = "postgres", "drom.postgres"

    def __init__(self, synchronous=False, pooled=False):
        found = sorted(glob.glob("/usr/lib/postgresql/*/bin/postgres"))
        require(found, "PostgreSQL")
        self.bin, self.synchronous, self._pooler = os.path.dirname(found[-1]), synchronous, None
        super().__init__(lambda port: [f"{self.bin}/psql", "-XqtAF\t", "-vON_ERROR_STOP=1", "-h127.0.0.1", f"-p{port}", "-Upostgres"])
        self._run(f"{self.bin}/initdb", "-D", self.primary.folder, "-Atrust", "-Upostgres", "-EUTF8", "--locale=C.UTF-8", "--no-sync")
        self._postgres(self.primary)
        self.rejoin()
        self.url = f"postgresql://postgres@{self.hosts}/postgres?target_session_attrs=read-write"
        if pooled:
            self._pooler_port = free_port()
            self._pooler = self._start(f"{self.folder}/pooler", "/usr/sbin/pgbouncer", self._pooler_file(self.primary))
            until(lambda: listens(self._pooler_port), "PgBouncer listens")
            self.url = f"postgresql://postgres@127.0.0.1:{self._pooler_port}/postgres"

    def catch_up(self):
        at = self.primary.value("SELECT pg_current_wal_flush_lsn()")
        until(lambda: self.standby.value(f"SELECT pg_last_wal_replay_lsn() >= '{at}'") == "t", "the standby catches up")

    def _postgres(self, server):
        self._serve(server, f"{self.bin}/postgres", "-D", server.folder, "-p", server.port, "-h127.0.0.1", "-k", "", "-cfsync=off",
                    "-cwal_level=logical", "-cwal_keep_size=256MB", "-cshared_buffers=16MB", "-cdynamic_shared_memory_type=mmap",
                    "-cwal_retrieve_retry_interval=200ms", f"-cprimary_conninfo=host=127.0.0.1 port={self.replication.port} user=postgres")

    def _follow(self):
        shutil.rmtree(self.standby.folder, ignore_errors=True)
        self._run(f"{self.bin}/pg_basebackup", "-D", self.standby.folder, "-RNcfast", "-h127.0.0.1", "-p", self.primary.port, "-Upostgres")
        self._postgres(self.standby)
        if self.synchronous:
            self.sql("ALTER SYSTEM SET synchronous_standby_names = 'walreceiver'; SELECT pg_reload_conf()")
        state = "sync" if self.synchronous else "async"
        until(lambda: ("streaming", state) in self.sql(
            "SELECT state, sync_state FROM pg_stat_replication WHERE application_name = 'walreceiver'"),
              "the standby streams")

    def _promote(self):
        assert self.standby.value("SELECT pg_promote()") == "t"
        if self._pooler:
            self._pooler_file(self.standby)
            self._pooler.signal(signal.SIGHUP)

    def _pooler_file(self, server):
        with open(f"{self.folder}/pooler.ini", "w") as file:
            file.write(f"[databases]\npostgres = host=127.0.0.1 port={server.port} user=postgres\n[pgbouncer]\nlisten_addr = 127.0.0.1\n"
                       f"listen_port = {self._pooler_port}\nunix_socket_dir =\nauth_type = any\n"
                       "pool_mode = transaction\nserver_login_retry = 1\n")
        return file.name


class MariadbPair(Pair):
    """The replica is asynchronous and read-only. That does not bind root, so `url` names the user `shop`."""
    user, bean = "mysql", "drom.mysql"

    def __init__(self):
        require(os.path.exists("/usr/sbin/mariadbd"), "MariaDB")
        super().__init__(lambda port: ["mariadb", "--no-defaults", "-NB", "-h127.0.0.1", f"-P{port}", "-uroot", "--skip-ssl", "shop"])
        self._run("mariadb-install-db", "--no-defaults", "--auth-root-authentication-method=normal", "--skip-test-db",
                  f"--datadir={self.folder}/empty", f"--tmpdir={self.folder}", "--innodb-log-file-size=8M")
        self._run("mkdir", f"{self.folder}/empty/shop")
        self._mariadb(self.primary)
        self.sql("SET GLOBAL read_only = 0; CREATE USER shop@'127.0.0.1'; GRANT ALL ON shop.* TO shop@'127.0.0.1'")
        self.rejoin()
        self.url = f"mysql://shop@{self.hosts}/shop"

    def catch_up(self):
        at = self.primary.value("SELECT @@gtid_binlog_pos")
        assert self.standby.value(f"SELECT master_gtid_wait('{at}', {PATIENCE_S - 10})") == "0", self.standby.node.log()

    def _mariadb(self, server):
        shutil.rmtree(server.folder, ignore_errors=True)
        self._run("cp", "-r", f"{self.folder}/empty", server.folder)
        self._serve(server, "/usr/sbin/mariadbd", "--no-defaults", f"--datadir={server.folder}", f"--tmpdir={server.folder}",
                    f"--socket={server.folder}/socket", "--bind-address=127.0.0.1", f"--port={server.port}", "--skip-name-resolve",
                    f"--server-id={len(self._nodes)}", "--log-bin=binlog", "--log-slave-updates", "--binlog-format=ROW", "--read-only",
                    "--innodb-log-file-size=8M", "--innodb-flush-log-at-trx-commit=2", "--character-set-server=utf8mb4")

    def _follow(self):
        self._mariadb(self.standby)
        self.standby.sql(f"CHANGE MASTER TO master_host = '127.0.0.1', master_port = {self.replication.port}, master_user = 'root', "
                         "master_use_gtid = slave_pos, master_connect_retry = 1, master_ssl = 0; START SLAVE")

    def _promote(self):
        self.standby.sql("STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = 0")
