"""A server of TDS 7.4 and 8.0 on 127.0.0.1, after [MS-TDS], that records logins and gives canned answers."""
import contextlib
import socket
import socketserver
import ssl
import struct
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

BATCH, REPLY, ATTENTION, LOGIN, PRELOGIN = 1, 4, 6, 16, 18
MORE, FAILED, COUNTED, CANCELLED = 1, 2, 16, 32
COLLATION = bytes.fromhex("0904d00034")
FEDERATED = 2
HANG_UP = b"hang up"  # as an answer: ends TLS in good order, and then the connection


def wide(text: str, size: str = "B") -> bytes:
    return struct.pack("<" + size, len(text)) + text.encode("utf-16-le")


def token(kind: int, body: bytes) -> bytes:
    return struct.pack("<BH", kind, len(body)) + body


def done(status: int = 0, rows: int = 0) -> bytes:
    return struct.pack("<BHHQ", 0xFD, status, 0, rows)


def error(number: int, severity: int = 16) -> bytes:
    body = struct.pack("<IBB", number, 1, severity) + wide("canned error", "H") + wide("mock") + wide("") + bytes(4)
    return token(0xAA, body) + done(FAILED)


def row(status: int = MORE, /, **columns: str) -> bytes:
    """A result with one row of nvarchar."""
    head = b"".join(struct.pack("<IHBH", 0, 1, 0xE7, 8000) + COLLATION + wide(name) for name in columns)
    values = b"".join(struct.pack("<H", 2 * len(text)) + text.encode("utf-16-le") for text in columns.values())
    return struct.pack("<BH", 0x81, len(columns)) + head + b"\xd1" + values + done(status | COUNTED, 1)


def typed_rows(columns: list[tuple[str, bytes]], *rows: bytes) -> bytes:
    """A result from the names and types of its columns, and its rows as they travel."""
    head = b"".join(struct.pack("<IH", 0, 1) + kind + wide(name) for name, kind in columns)
    return struct.pack("<BH", 0x81, len(columns)) + head + b"".join(b"\xd1" + one for one in rows) + done(MORE | COUNTED, len(rows))


@dataclass
class Login:
    password: str
    token: str
    protection: str  # none, tls or strict
    server: str = field(default="", compare=False)


def read_login(packet: bytes, protection: str) -> Login:
    start, length = struct.unpack_from("<HH", packet, 44)
    password = bytes(((byte ^ 0xA5) << 4 | (byte ^ 0xA5) >> 4) & 255 for byte in packet[start:start + 2 * length])
    access = b""
    if packet[27] & 0x10:  # it has a list of features
        at, = struct.unpack_from("<I", packet, struct.unpack_from("<H", packet, 56)[0])
        while packet[at] != 0xFF:
            if packet[at] == FEDERATED:
                access = packet[at + 10:at + 10 + struct.unpack_from("<I", packet, at + 6)[0]]
            at += 5 + struct.unpack_from("<I", packet, at + 1)[0]
    start, length = struct.unpack_from("<HH", packet, 52)
    return Login(password.decode("utf-16-le"), access.decode("utf-16-le"), protection, packet[start:start + 2 * length].decode("utf-16-le"))


class Session(socketserver.BaseRequestHandler):
    server: TdsMock

    def setup(self) -> None:
        self.tls: ssl.SSLObject | None = None
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.protection, self.depth = "none", 0

    def read(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            try:
                part = self.tls.read(size - len(data)) if self.tls else self.request.recv(size - len(data))
            except ssl.SSLWantReadError:
                self.incoming.write(part := self.request.recv(65536))
            else:
                data += part
            if not part:
                raise ConnectionError
        return data

    def receive(self) -> tuple[int, bytes]:
        data, status = b"", 0
        while not status & 1:
            kind, status, size = struct.unpack(">BBH4x", self.read(8))
            data += self.read(size - 8)
        return kind, data

    def send(self, data: bytes, kind: int = REPLY) -> None:
        packet = struct.pack(">BBHHBx", kind, 1, len(data) + 8, 51, 1) + data
        if self.tls:
            self.tls.write(packet)
            packet = self.outgoing.read()
        self.request.sendall(packet)

    def shake_hands(self, context: ssl.SSLContext) -> None:
        """Before TDS 8, the records of the handshake travel in packets."""
        tls = context.wrap_bio(self.incoming, self.outgoing, server_side=True)
        while not self.tls:
            self.incoming.write(self.receive()[1])
            with contextlib.suppress(ssl.SSLWantReadError):
                tls.do_handshake()
            self.send(self.outgoing.read(), PRELOGIN)
            if tls.version():
                self.tls, self.protection = tls, "tls"

    def log_in(self) -> bool:
        context = self.server.context
        if context and self.request.recv(1, socket.MSG_PEEK) == b"\x16":
            self.request = context.wrap_socket(self.request, server_side=True)
            self.protection = "strict"
        _, offer = self.receive()
        self.server.greetings += 1
        asked = offer[::5].partition(b"\xff")[0]
        # The version, encryption (on, or not supported), the instance, the thread, MARS and federated logins.
        known = {0: bytes([16, 0, 16, 0, 0, 0]), 1: b"\1" if context else b"\2", 2: b"\0", 3: b"", 4: b"\0", 6: b"\1"}
        options = {option: value for option, value in known.items() if option in asked}
        head, body = b"", b""
        for option, value in options.items():
            head += struct.pack(">BHH", option, 5 * len(options) + 1 + len(body), len(value))
            body += value
        self.send(head + b"\xff" + body)
        if context and self.protection == "none":
            self.shake_hands(context)
        kind, packet = self.receive()
        if kind != LOGIN:
            return False
        login = read_login(packet, self.protection)
        refusal = self.server.later_logins if self.server.logins else self.server.first_login
        self.server.logins.append(login)
        self.send(refusal or (
            token(0xE3, b"\1" + wide("shop") + wide("")) + token(0xE3, b"\7\5" + COLLATION + b"\0")
            + token(0xAD, b"\1" + packet[7:3:-1] + wide("Microsoft SQL Server") + bytes([16, 0, 16, 0]))
            + token(0xE3, b"\4" + wide("4096") + wide("4096"))
            + (token(0xE3, b"\x0d" + wide(self.server.mirror) + wide("")) if self.server.mirror else b"")
            + (struct.pack("<BBIB", 0xAE, FEDERATED, 0, 0xFF) if login.token else b"") + done()))
        return not refusal

    def answer(self, kind: int, packet: bytes) -> bytes | None:
        if kind == ATTENTION:
            return done(CANCELLED)
        self.server.requests.append(packet)
        if kind == BATCH:
            text = packet[struct.unpack_from("<I", packet)[0]:].decode("utf-16-le")
            self.server.batches.append(text)
            self.depth = 1 if "BEGIN TRAN" in text else 0 if "COMMIT TRAN" in text or "ROLLBACK" in text else self.depth
        canned = next((answer for part, answer in self.server.answers.items() if part.encode("utf-16-le") in packet), b"")
        if canned is None or canned == HANG_UP or canned.startswith(b"\xaa"):
            return canned
        return canned + row(0, drom_rows="0", drom_depth=str(self.depth))

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            if self.log_in():
                while (answer := self.answer(*self.receive())) is not None:
                    if answer == HANG_UP and self.tls:
                        with contextlib.suppress(ssl.SSLWantReadError):
                            self.tls.unwrap()
                        self.request.sendall(self.outgoing.read())
                        return
                    self.send(answer)
                while True:
                    self.receive()

    def finish(self) -> None:
        self.request.close()


class TdsMock(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, certificate: Path | None) -> None:
        super().__init__(("127.0.0.1", 0), Session)
        self.port = self.server_address[1]
        self.logins: list[Login] = []
        self.batches: list[str] = []
        self.requests: list[bytes] = []  # batches and calls of procedures
        self.mirror = ""  # the partner of a mirrored database
        self.greetings = 0
        self.first_login = self.later_logins = b""  # an error that refuses them
        self.answers: dict[str, bytes | None] = {}  # by a part of the statement; after None the session is silent
        self.context: ssl.SSLContext | None = None
        if certificate:
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.maximum_version = ssl.TLSVersion.TLSv1_2
            self.context.set_alpn_protocols(["tds/8.0"])
            self.context.load_cert_chain(certificate, certificate.with_suffix(".key"))


@contextlib.contextmanager
def tds_mock(certificate: Path | None = None) -> Iterator[TdsMock]:
    """Without a certificate it has no TLS."""
    with TdsMock(certificate) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
