"""An HTTP relay before an emulator of SQS or SNS, which tests can kill, cut off and make misbehave.

The emulators keep messages in memory, so killing them would lose what AWS never loses. Killing this relay is what a client
sees of an outage. As a program it takes its port, its folder and the emulator's port, and lists the accepted messages for the
chaos campaign.
"""

import contextlib
import http.client
import http.server
import json
import re
import socket
import sys
import threading
import time
from collections import Counter
from urllib.parse import parse_qsl


def fault(status, code):
    return status, json.dumps({"__type": f"com.amazonaws.sqs#{code}", "message": "on purpose"}).encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self):
        super().setup()
        self.server.links.add(self.connection)
        self.emulator = http.client.HTTPConnection("127.0.0.1", self.server.emulator_port)

    def finish(self):
        self.server.links.discard(self.connection)
        self.emulator.close()
        super().finish()

    def forward(self, body):
        headers = {name: value for name, value in self.headers.items() if name.lower() != "content-length"}
        self.emulator.request("POST", self.path, body, headers)
        answer = self.emulator.getresponse()
        return answer.status, answer.read()

    def do_POST(self):
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionResetError
        target = self.headers.get("X-Amz-Target")
        action = target.split(".")[1] if target else re.search(rb"Action=(\w+)", body)[1].decode()
        self.server.calls[action] += 1
        hook = self.server.hooks.get(action)
        status, answer = hook(body, self.forward) if hook else self.forward(body)
        self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(answer), answer))


class Front(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, emulator_port, port=0):
        super().__init__(("127.0.0.1", port), Handler)
        self.emulator_port, self.links, self.calls = emulator_port, set(), Counter()
        self.hooks = {}  # by action: takes the request's body and a function that forwards one; returns status and body
        self.violations = []  # exceptions of hooks

    def start(self, tls=None):
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def stop(self):
        self.shutdown()
        self.cut()
        self.server_close()

    def cut(self):
        for link in list(self.links):
            with contextlib.suppress(OSError):
                link.shutdown(socket.SHUT_RDWR)

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), OSError | http.client.HTTPException):
            self.violations.append(repr(sys.exception()))
            super().handle_error(request, client_address)


def accepted_by_sqs(body, answer):
    accepted = {one["Id"] for one in json.loads(answer)["Successful"]}
    return [
        (one["MessageAttributes"]["seq"]["StringValue"], one["MessageGroupId"], one["MessageDeduplicationId"], one["MessageBody"])
        for one in json.loads(body)["Entries"]
        if one["Id"] in accepted
    ]


def accepted_by_sns(body, answer):
    form = dict(parse_qsl(body.decode()))
    accepted = re.findall(r"<Id>(\d+)<", "".join(re.findall(r"(?s)<Successful>.*</Successful>", answer.decode())))
    out = []
    for index in accepted:
        entry = f"PublishBatchRequestEntries.member.{int(index) + 1}."
        name = next(name for name, value in form.items() if name.startswith(entry) and value == "seq")
        seq = form[name.removesuffix("Name") + "Value.StringValue"]
        out.append((seq, *(form[entry + part] for part in ("MessageGroupId", "MessageDeduplicationId", "Message"))))
    return out


def audited(file, ids, accepted):
    """A FIFO queue holds one message of a deduplication id, so a repeat is listed only if its id has changed."""
    ids.seek(0)
    seen = set(ids.read().decode().split())

    def hook(body, forward):
        status, answer = forward(body)
        if status == 200 and b"chaos.fifo" in body:
            for seq, group, token, payload in accepted(body, answer):
                if token in seen:
                    continue
                seen.add(token)
                # A message in the group of another key counts as corrupt.
                shown = payload if json.loads(payload)["key"] == group else "{}"
                file.write(f"{time.monotonic_ns()} {seq} {shown}\n".encode())
                ids.write(f"{token}\n".encode())
        return status, answer

    return hook


if __name__ == "__main__":
    front = Front(int(sys.argv[3]), int(sys.argv[1]))
    with open(sys.argv[2] + "/audit", "ab", buffering=0) as audit, open(sys.argv[2] + "/ids", "a+b", buffering=0) as ids:
        front.hooks = {"SendMessageBatch": audited(audit, ids, accepted_by_sqs), "PublishBatch": audited(audit, ids, accepted_by_sns)}
        front.serve_forever()
