"""A folder on the OpenSSH of sftp.sh, and a network to it that can fail."""
import contextlib
import os
import socket
import sys
import threading
import uuid
from pathlib import Path

from amqp_peer.case import PeerCase


def need_server():
    """Runs this program again under with_servers.sh, unless the server is there."""
    if "DROM_TEST_SFTP" not in os.environ:
        script = Path(__file__).resolve().parents[4] / "tests/support/with_servers.sh"
        os.execve(script, [script, sys.executable, "-B", *sys.argv], os.environ | {"DROM_SERVERS": "sftp"})


def keys():
    return Path(os.environ["DROM_TEST_SFTP_KEYS"])


def server_port():
    return int(os.environ["DROM_TEST_SFTP"].split(":")[1])


class Network:
    """Forwards to the server. After `budget` more bytes in either direction it calls `then`."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.sockets, self.connections, self.bytes = [], 0, 0
        self.budget, self.then = None, self.cut
        self.down = self.silent = False
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self):
        for one in list(self.sockets):  # not those of a client that reconnects meanwhile
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def go_down(self):
        self.down = True
        self.cut()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.cut()
        for one in [self.listener, *self.sockets]:
            one.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                if self.down:
                    client.close()
                    continue
                self.connections += 1
                pair = [client, socket.create_connection(("127.0.0.1", server_port()))]
                self.sockets += pair
                for ends in (pair, pair[::-1]):
                    ends[1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self._forward, args=ends, daemon=True).start()

    def _forward(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                self.bytes += len(data)
                if self.budget is not None and self.bytes > self.budget:
                    self.budget = None
                    self.then()
                if not self.silent:
                    target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)


class SftpCase(PeerCase):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0))  # the server runs as another user
        self.remote = keys() / "home" / uuid.uuid4().hex
        self.remote.mkdir()
        self.network = Network()
        self.addCleanup(self.network.close)

    def known_host(self):
        return f"[127.0.0.1]:{self.network.port} {(keys() / 'host.pub').read_text().strip()}"

    def sftp(self, folder="", user="partner", **options):
        """An option that is None is left out."""
        given = {"privateKeyFile": str(keys() / "user"), "knownHosts": self.known_host(), "useUserKnownHostsFile": False,
                 "initialDelay": 0, "delay": 20, **options}
        return {"uri": f"sftp://{user}@127.0.0.1:{self.network.port}/{self.remote.name}/{folder}",
                "parameters": {name: value for name, value in given.items() if value is not None}}

    def target(self, folder="", user="partner", **options):
        return self.sftp(folder, user, initialDelay=None, delay=None, **options)

    def put(self, name, content=b"x", below=None):
        path = (below or self.remote) / name
        path.parent.mkdir(parents=True, exist_ok=True)
        part = path.with_name(".part")
        part.write_bytes(content)
        part.rename(path)

    def files(self, folder=None):
        """{name: content} of all files below the folder."""
        folder, out = folder or self.remote, {}
        for path in folder.rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                out[str(path.relative_to(folder))] = path.read_bytes()
        return out

    def until_files(self, expected, folder=None):
        self.drom.until(lambda: self.files(folder) == expected, f"the files {sorted(expected)[:10]}")
