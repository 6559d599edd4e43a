"""The server side of AMQP 1.0 on 127.0.0.1, for mocks of services that cannot run in a test. It shares no code with Proton.

A mock derives from Server and has `login`, `opened`, `attach`, `receive`, `outcome`, `detached` and `turn`. What a client
does against the protocol ends its connection and is noted in `violations`.
"""

import asyncio
import collections
import os
import pickle
import struct
import sys
import threading
import time
import traceback

from amqp_peer.wire import Array, Described, Message, Symbol, UByte, UInt, ULong, UShort, decode, encode, error, padded

OPEN, BEGIN, ATTACH, FLOW, TRANSFER, DISPOSITION, DETACH, END, CLOSE = range(0x10, 0x19)
ACCEPTED, REJECTED, RELEASED, MODIFIED = range(0x24, 0x28)
FRAME_MAX = 65536
WINDOW = UInt(1 << 30)
CREDIT = 1000


class Refusal(Exception):
    """An AMQP condition and its description."""


class Session:
    def __init__(self, channel, begin):
        self.channel, self.received, self.limit = channel, begin[1], begin[2]
        self.sent = self.deliveries = 0
        self.links, self.unsettled = {}, {}
        self.backlog = collections.deque()  # frames that wait for the window


class Link:
    def __init__(self, connection, session, fields):
        self.connection, self.session = connection, session
        self.name, self.handle, self.consumes, self.send_mode, self.receive_mode, self.source, self.target = fields[:7]
        self.terminus = padded((self.source if self.consumes else self.target).value)
        self.address = self.terminus[0]
        self.properties = fields[13] or {}
        self.count, self.credit = fields[9] or 0, 0
        self.attached = self.gone = self.drain = False
        self.first, self.parts = None, []  # of the message that is arriving

    def frame(self, code, fields):
        self.connection.frame(code, fields, self.session.channel)

    def answer(self, source, target, size_max=0, properties=None):
        self.attached = True
        head = [self.name, self.handle, not self.consumes, self.send_mode, self.receive_mode, source, target]
        self.frame(ATTACH, [*head, None, None, UInt(0), ULong(size_max), None, None, properties])

    def accept(self, size_max=0, properties=None):
        if self.consumes:
            self.answer(Described(0x28, self.terminus[:11]), self.target, size_max, properties)
        else:
            self.answer(self.source, Described(0x29, self.terminus[:7]), size_max, properties)
            self.flow(CREDIT)

    def flow(self, credit):
        self.credit = credit
        state = [UInt(self.session.received), WINDOW, UInt(self.session.sent), WINDOW]
        self.frame(FLOW, [*state, self.handle, UInt(self.count), UInt(credit), None, self.drain])

    def detach(self, *why):
        if self.gone:
            return
        if not self.attached:
            self.answer(None, None)
        self.frame(DETACH, [self.handle, True, error(*why) if why else None])
        self.forget()

    def forget(self):
        if not self.gone:
            self.gone = True
            self.connection.server.detached(self)

    def deliver(self, message, tag, settled=False):
        session, data, step = self.session, message.encoded(), self.connection.frame_max - 100
        if not settled:
            session.unsettled[session.deliveries] = (self, tag)
        for at in range(0, len(data), step):
            fields = [self.handle, UInt(session.deliveries), tag, UInt(0), settled, at + step < len(data)]
            session.backlog.append((self, fields, data[at : at + step]))
        session.deliveries += 1
        self.count += 1
        self.credit -= 1
        self.connection.push(session)


class Connection(asyncio.Protocol):
    def __init__(self, server):
        self.server, self.input, self.output, self.sessions = server, b"", [], {}
        self.header, self.container, self.idle_s = b"AMQP\3\1\0\0", None, 0
        self.began = self.wrote = time.monotonic()
        self.silent = False  # as behind a balancer whose server has vanished

    def connection_made(self, transport):
        self.transport = transport
        self.server.connections.append(self)

    def connection_lost(self, _=None):
        if self in self.server.connections:
            self.server.connections.remove(self)
            for link in self.links():
                link.forget()

    def links(self):
        return [link for session in self.sessions.values() for link in session.links.values() if not link.gone]

    def frame(self, code, fields, channel=0, payload=b""):
        body = encode(Described(code, fields)) + payload
        self.output.append(struct.pack(">IBBH", len(body) + 8, 2, code >= 0x40, channel) + body)

    def push(self, session):
        while session.backlog and session.sent < session.limit:
            link, fields, payload = session.backlog.popleft()
            if not link.gone:
                session.sent += 1
                self.frame(TRANSFER, fields, session.channel, payload)

    def flush(self):
        if self.idle_s and time.monotonic() > self.wrote + self.idle_s / 2:
            self.output.append(struct.pack(">IBBH", 8, 2, 0, 0))
        if self.output and not self.silent and not self.transport.is_closing():
            self.transport.write(b"".join(self.output))
            self.output, self.wrote = [], time.monotonic()

    def close(self, *why):
        if self.container is not None:
            self.frame(CLOSE, [error(*why) if why else None])
        self.flush()
        self.transport.close()
        self.connection_lost()

    def cut(self):
        self.transport.abort()
        self.connection_lost()

    def data_received(self, data):
        if self.silent:
            return
        data, at = self.input + data, 0
        try:
            while len(data) - at >= 8 and not self.transport.is_closing():
                size, offset, _, channel = struct.unpack_from(">IBBH", data, at)
                if self.header:
                    self.greet(data[at : at + 8])
                    at += 8
                    continue
                assert 8 <= size <= FRAME_MAX, f"a frame of {size} bytes"
                if at + size > len(data):
                    break
                if size > offset * 4:
                    performative, end = decode(data, at + offset * 4)
                    self.handle(channel, performative.code, padded(performative.value), data[end : at + size])
                at += size
        except Exception as problem:
            self.server.violations.append(traceback.format_exc())
            traceback.print_exc()
            self.close("amqp:not-allowed", str(problem))
        self.input = data[at:]
        self.server.pump()

    def greet(self, header):
        assert header == self.header, f"the protocol header is {header}"
        self.output.append(header)
        self.header = None
        if header[4] == 3:
            self.frame(0x40, [Array(map(Symbol, self.server.mechanisms))])

    def handle(self, channel, code, fields, payload):
        session = self.sessions.get(channel)
        if code == 0x41:
            good = self.server.login(fields[0], fields[1])
            self.frame(0x44, [UByte(not good)])
            self.header = b"AMQP\0\1\0\0"
            if not good:
                self.close()
        elif code == OPEN:
            self.container, self.hostname = fields[:2]
            self.frame_max, self.idle_s = min(fields[2] or FRAME_MAX, FRAME_MAX), (fields[4] or 0) / 1000
            self.product, self.sessions_max = (fields[9] or {}).get("product"), 5000
            offered = Array(map(Symbol, self.server.capabilities)) or None
            self.frame(OPEN, ["mock", None, UInt(FRAME_MAX), UShort(4999), UInt(120000), None, None, offered, None, self.server.properties])
            self.server.opened(self)
        elif code == BEGIN:
            assert len(self.sessions) < self.sessions_max, "too many sessions on one connection"
            self.sessions[channel] = Session(channel, fields)
            self.frame(BEGIN, [UShort(channel), UInt(0), WINDOW, WINDOW, UInt(255)], channel)
        elif code == ATTACH:
            link = Link(self, session, fields)
            assert link.handle <= 255 and link.handle not in session.links, "a wrong link handle"
            assert all((one.name, one.consumes) != (link.name, link.consumes) for one in self.links()), "link name in use"
            session.links[link.handle] = link
            try:
                self.server.attach(link)
            except Refusal as refusal:
                link.detach(*refusal.args)
        elif code == FLOW:
            session.limit = (fields[0] or 0) + fields[1]
            link = session.links.get(fields[4])
            if link and link.consumes:
                link.credit, link.drain = (fields[5] or 0) + fields[6] - link.count, bool(fields[8])
            self.push(session)
        elif code == TRANSFER:
            session.received += 1
            self.transfer(session.links[fields[0]], fields, payload)
        elif code == DISPOSITION and fields[0]:
            for number in range(fields[1], (fields[2] or fields[1]) + 1):
                link, tag = session.unsettled.pop(number, (None, None))
                if link and not link.gone:
                    self.settle(link, number, fields[3], self.server.outcome, tag, fields[4])
        elif code == DETACH and session:  # Microsoft's client detaches again after its END
            session.links.pop(fields[0]).detach()
        elif code == END:
            for link in self.sessions.pop(channel).links.values():
                link.forget()
            self.frame(END, [None], channel)
        elif code == CLOSE:
            self.close()

    def transfer(self, link, fields, payload):
        if link.gone:
            return
        link.first = link.first or fields
        assert fields[2] in (None, link.first[2]) and fields[3] in (None, link.first[3]), "tag or format changes"
        link.parts.append(payload)
        if fields[5]:
            return
        first, data, link.first, link.parts = link.first, b"".join(link.parts), None, []
        assert link.credit > 0, "a transfer without credit"
        link.count += 1
        link.credit -= 1
        self.settle(link, first[1], first[4], self.server.receive, data, first[3])
        if link.credit < CREDIT / 2 and not link.gone:
            link.flow(CREDIT)

    def settle(self, link, number, settled, action, *arguments):
        try:
            state = action(link, *arguments) or Described(ACCEPTED, [])
        except Refusal as refusal:
            state = Described(REJECTED, [error(*refusal.args)])
        if not settled and not link.gone:
            link.frame(DISPOSITION, [not link.consumes, UInt(number), None, True, state])


class Server:
    """Runs in a thread of its own. A test changes it through `call`, or by single assignments."""

    mechanisms = ("PLAIN", "ANONYMOUS")
    capabilities, properties = (), None  # of the OPEN frame

    def __init__(self):
        self.connections, self.violations = [], []
        self.journal = None
        self.loop = asyncio.new_event_loop()

    def start(self, port=0, tls=None):
        self.listener = self.loop.run_until_complete(
            self.loop.create_server(lambda: Connection(self), "127.0.0.1", port, ssl=tls)
        )
        self.port = self.listener.sockets[0].getsockname()[1]
        self.loop.call_soon(self.tick)
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        return self

    def stop(self):
        self.call(self.listener.close)
        self.cut()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    def call(self, function, *arguments):
        async def run():
            return function(*arguments)

        return asyncio.run_coroutine_threadsafe(run(), self.loop).result()

    def cut(self):
        self.call(lambda: [connection.cut() for connection in list(self.connections)])

    def silence(self):
        """The open connections drop all data from now on. New ones work."""
        self.call(lambda: [setattr(connection, "silent", True) for connection in self.connections])

    def links(self):
        return [link for connection in self.connections for link in connection.links()]

    def tick(self):
        self.loop.call_later(0.05, self.tick)
        self.pump()

    def pump(self):
        self.turn()
        for link in self.links():
            if link.drain and link.credit > 0 and link.attached and not link.session.backlog:
                link.count += link.credit
                link.flow(0)
        for connection in self.connections:
            connection.flush()

    def record(self, queue, number, message=None):
        """Notes a stored message, or its removal, so that it outlives a kill."""
        if not self.journal:
            return
        if message and queue == "chaos":
            os.write(self.audit, f"{time.monotonic_ns()} {message.application.get('seq', 0)} {message.text}\n".encode())
        self.journal.write(pickle.dumps((queue, int(number), message and message.encoded())))

    def main(self):
        """As a program with the arguments PORT and FOLDER. FOLDER/audit lists all that came to the queue `chaos`."""
        port, folder = sys.argv[1:]
        self.audit = os.open(os.path.join(folder, "audit"), os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        with open(os.path.join(folder, "journal"), "a+b", buffering=0) as journal:
            kept, whole = {}, journal.seek(0)
            try:
                while True:
                    queue, number, data = pickle.load(journal)
                    kept[queue, number], whole = data, journal.tell()
            except (EOFError, pickle.UnpicklingError):
                journal.truncate(whole)
            self.number = max((number for _, number in kept), default=0)
            for (queue, number), data in kept.items():
                if data:
                    self.restore(queue, number, Message.parse(data))
            self.journal = journal
            self.start(int(port)).thread.join()
