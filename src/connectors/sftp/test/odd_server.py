"""OpenSSH's sftp-server with the habits of other servers: short reads, the size 0 by handle, a rename that replaces, and listings
with names that lead out of their folder."""
import struct
import subprocess
import sys
import threading

READ, FSTAT, READDIR, RENAME, NAME, ATTRIBUTES, EXTENDED = 5, 8, 12, 18, 104, 105, 200
READ_BYTES_MAX = 102_400
server = subprocess.Popen(["/usr/lib/openssh/sftp-server"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
asked = {}


def text(value):
    return struct.pack(">I", len(value)) + value


def request(kind, number, rest):
    asked[number] = kind
    if kind == READ:
        return kind, rest[:-4] + min(rest[-4:], struct.pack(">I", READ_BYTES_MAX))
    return (EXTENDED, text(b"posix-rename@openssh.com") + rest) if kind == RENAME else (kind, rest)


def reply(kind, number, rest):
    cause = asked.pop(number, None)
    if (cause, kind) == (FSTAT, ATTRIBUTES):
        return kind, rest[:4] + bytes(8) + rest[12:]
    if (cause, kind) == (READDIR, NAME):
        names = [b"../outside", b"/etc/hostname", b"", b"a\0b"]
        entries = b"".join(text(name) + text(b"") + struct.pack(">II", 4, 0o100644) for name in names)
        return kind, struct.pack(">I", int.from_bytes(rest[:4], "big") + len(names)) + rest[4:] + entries
    return kind, rest


def relay(source, target, change):
    while head := source.read(4):
        packet = source.read(int.from_bytes(head, "big"))
        kind, rest = change(packet[0], packet[1:5], packet[5:])
        target.write(text(bytes([kind]) + packet[1:5] + rest))
        target.flush()


threading.Thread(target=relay, args=(server.stdout, sys.stdout.buffer, reply), daemon=True).start()
relay(sys.stdin.buffer, server.stdin, request)
server.kill()
