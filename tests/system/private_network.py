"""Runs a test in namespaces of its own, where it can use fixed ports and host names, and reaches nothing but its own servers.

The network has only a loopback. The servers run outside, as with_servers.sh starts them, and each is reached through a Unix socket."""
import contextlib
import os
import socket
import socketserver
import subprocess
import tempfile
import threading
from pathlib import Path

FOLDER = "DROM_PRIVATE_NETWORK"  # the variable that is set inside; it names the folder with the Unix sockets
# The machine's own servers have their Unix sockets in /run, and a network namespace does not hide those.
SETUP = "PATH=$PATH:/usr/sbin:/sbin ip link set lo up && mount -n -t tmpfs none /run"
UNSHARE = ["unshare", "--net", "--mount", *(["--map-root-user"] if os.geteuid() else [])]


def connect(address):
    link = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
    link.connect(address)
    return link


def copy(source, sink):
    with contextlib.suppress(OSError):
        if sink.family == socket.AF_INET:
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)


class Forwarder(socketserver.ThreadingTCPServer):
    """Passes each connection at `address` on to `target`, until the end of its context. Each is (host, port) or a path."""
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def __init__(self, address, target):
        self.address_family, self.target = socket.AF_UNIX if isinstance(address, str) else socket.AF_INET, target
        super().__init__(address, None)
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def finish_request(self, request, _client):
        with connect(self.target) as server:
            answers = threading.Thread(target=copy, args=(server, request), daemon=True)
            answers.start()
            copy(request, server)
            answers.join()


def obstacle():
    """Why this machine cannot make the namespaces; empty if it can."""
    tried = subprocess.run(["env", *UNSHARE, "sh", "-c", SETUP], capture_output=True, text=True)
    return "" if tried.returncode == 0 else tried.stderr.strip() or f"unshare exits with {tried.returncode}"


def is_inside():
    return FOLDER in os.environ


def run_inside(command, ports):
    """The exit code of `command`, which can reach these ports of the machine's 127.0.0.1 by `outside`."""
    with tempfile.TemporaryDirectory(prefix="drom-network-") as folder, contextlib.ExitStack() as bridges:
        for port in ports:
            bridges.enter_context(Forwarder(f"{folder}/{port}", ("127.0.0.1", port)))
        Path(folder, "hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n")
        script = f'{SETUP} && mount -n --bind "${FOLDER}/hosts" /etc/hosts && exec "$@"'
        child = subprocess.Popen([*UNSHARE, "sh", "-c", script, "-", *command], env=os.environ | {FOLDER: folder})
        try:
            return child.wait()
        finally:
            child.terminate()
            child.wait()


def outside(port):
    """The target of a Forwarder that leads to a port which `run_inside` has got."""
    return f"{os.environ[FOLDER]}/{port}"


def add_host(name, address):
    """Gives the private loopback another address, with this name."""
    with Path(os.environ[FOLDER], "hosts").open("a") as hosts:
        hosts.write(f"{address} {name}\n")
    subprocess.run(["ip", "address", "replace", address, "dev", "lo"], check=True, env={"PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"})
