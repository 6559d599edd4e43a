#!/usr/bin/env python3
"""One large file from and to OpenSSH on this machine, with the same cipher on all sides and without fsync; each time includes the login.
Promise: downloads reach 70 % of OpenSSH's sftp, and uploads 70 % of a loop over libssh's sftp_write (release build)."""
import ctypes
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from sizes import ROUNDS, scaled, verdict

MEGABYTES = scaled(1024, 2)
TARGET = 0.7
CIPHER = "aes128-gcm@openssh.com"
WRITE_BYTES = 255 * 1024  # the most that OpenSSH takes
KEYS = Path(os.environ["DROM_TEST_SFTP_KEYS"])
HOST, PORT = os.environ["DROM_TEST_SFTP"].split(":")
REMOTE = f"sftp:partner@{HOST}:{PORT}/bench?privateKeyFile={KEYS}/user&knownHostsFile={KEYS}/known_hosts&ciphers={CIPHER}"
peaks_mb = []


def drom(source: str, target: str, made: Path) -> None:
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as routes:
        steps = [{"to": target + "&forceWrites=false&fileExist=Override"}]
        json.dump([{"from": {"uri": source + "&noop=true&initialDelay=0", "steps": steps}}], routes)
        routes.flush()
        deadline = time.monotonic() + 300
        with subprocess.Popen([os.environ["DROM_PROGRAM"], "run", routes.name], stderr=subprocess.DEVNULL) as process:
            try:
                while not made.exists() and process.poll() is None and time.monotonic() < deadline:
                    time.sleep(0.005)
                status = Path(f"/proc/{process.pid}/status").read_text()
                peaks_mb.append(int(status.split("VmHWM:")[1].split()[0]) / 1024)
            finally:
                process.kill()


def openssh(command: str) -> None:
    options = ["-F", "/dev/null", "-i", str(KEYS / "user"), "-o", "IdentityAgent=none", "-o", f"UserKnownHostsFile={KEYS}/known_hosts"]
    subprocess.run(["sftp", "-b", "-", "-c", CIPHER, "-P", PORT, *options, f"partner@{HOST}"], input=command.encode(), check=True,
                   stdout=subprocess.DEVNULL)


def libssh(source: Path, target: Path) -> None:
    ssh = ctypes.CDLL("libssh.so.4")
    ssh.ssh_new.restype = ssh.sftp_new.restype = ssh.sftp_open.restype = ctypes.c_void_p
    session, key = ctypes.c_void_p(ssh.ssh_new()), ctypes.c_void_p()
    host, port, user, ciphers_out, ciphers_in, no_delay, read_config = 0, 2, 4, 15, 16, 36, 38  # of enum ssh_options_e
    for option, value in ((host, HOST), (port, PORT), (user, "partner"), (ciphers_out, CIPHER), (ciphers_in, CIPHER)):
        ssh.ssh_options_set(session, option, value.encode())
    ssh.ssh_options_set(session, no_delay, ctypes.byref(ctypes.c_int(1)))
    ssh.ssh_options_set(session, read_config, ctypes.byref(ctypes.c_int(0)))
    ssh.ssh_pki_import_privkey_file(bytes(KEYS / "user"), None, None, None, ctypes.byref(key))
    if ssh.ssh_connect(session) or ssh.ssh_userauth_publickey(session, None, key):
        sys.exit("libssh cannot log in")
    sftp = ctypes.c_void_p(ssh.sftp_new(session))
    ssh.sftp_init(sftp)
    file = ctypes.c_void_p(ssh.sftp_open(sftp, bytes(target), os.O_WRONLY | os.O_CREAT, 0o644))
    with source.open("rb", buffering=0) as content:
        while block := content.read(WRITE_BYTES):
            ssh.sftp_write(file, block, ctypes.c_size_t(len(block)))
    ssh.sftp_close(file)
    ssh.ssh_disconnect(session)


def rate(transfer: Callable[[], None], made: Path) -> float:
    start = time.perf_counter()
    transfer()
    seconds = time.perf_counter() - start
    if made.stat().st_size != MEGABYTES << 20:
        sys.exit(f"{made} is incomplete")
    made.unlink()
    return MEGABYTES / seconds


def race(title: str, ours: Callable[[], None], bare: Callable[[], None], made: Path) -> bool:
    rounds = [(rate(ours, made), rate(bare, made)) for _ in range(ROUNDS)]
    ratio = statistics.median(one / other for one, other in rounds)
    one, other = map(statistics.median, zip(*rounds, strict=True))
    print(f"{title}: {one:.0f} and {other:.0f} MB/s, ratio {ratio:.2f} (target {TARGET}); at most {max(peaks_mb):.0f} MB of memory")
    peaks_mb.clear()
    return ratio >= TARGET


def main() -> int:
    remote = KEYS / "home/bench/large"
    remote.parent.mkdir(exist_ok=True)
    remote.parent.chmod(0o777)
    with tempfile.TemporaryDirectory() as folder:
        local, here = Path(folder) / "large", f"file:{folder}?autoCreate=false"
        with remote.open("wb") as file:
            file.writelines([os.urandom(1 << 20)] * MEGABYTES)
        down = race("download beside sftp", lambda: drom(REMOTE, here, local), lambda: openssh(f"get {remote} {local}"), local)
        remote.rename(local)
        up = race("upload beside libssh", lambda: drom(here, REMOTE, remote), lambda: libssh(local, remote), remote)
    return verdict(down and up)


if __name__ == "__main__":
    sys.exit(main())
