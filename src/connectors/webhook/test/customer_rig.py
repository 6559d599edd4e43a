"""Processes that deliver webhooks from one database, and a server that plays all endpoints."""
import base64
import collections
import json
import subprocess
import time
import urllib.error
import urllib.request

from durable_nodes import Cluster, Node
from http_mock import HttpMock

SECRET = "whsec_" + base64.b64encode(b"the secret of these tests, 32 B.").decode()
API_KEY = "only-for-these-tests"
BEAN = """
- beans:
    - name: %(name)s
      type: drom.webhooks
      properties: {allowPrivateAddresses: true, portalUrl: "http://127.0.0.1:{{drom.http.port:1}}/%(name)s/page", %(options)s}
- route:
    errorHandler: {defaultErrorHandler: {}}
    from: {uri: "outbox:%(name)s?fairBy=customer&maxPollDelay=50ms&lease={{lease:10s}}", steps: [to: "customer-webhooks:%(name)s"]}
- from: {uri: "platform-http:/%(name)s/api?matchOnUriPrefix=true&login=keys", steps: [to: "customer-webhooks:%(name)s?operation=api"]}
- from: {uri: "platform-http:/%(name)s/page?matchOnUriPrefix=true", steps: [to: "customer-webhooks:%(name)s?operation=portal"]}
"""
Request = collections.namedtuple("Request", "status headers body time")


class Endpoints(HttpMock):
    """`answers[path]` is a status, or a function of the handler and the body. That returns one, or None if it has answered."""

    def __init__(self, tls=None):
        self.answers, self.requests = {}, collections.defaultdict(list)
        super().__init__(tls=tls, keep_alive=True)

    def answer(self, handler):
        answer = self.answers.get(handler.path, 200)
        status = answer(handler, handler.body) if callable(answer) else answer
        self.requests[handler.path].append(Request(status, handler.headers, handler.body, time.monotonic()))
        return (status, b"<b>thanks</b>") if status else None

    def taken(self, path):
        return [json.loads(one.body) for one in self.requests[path] if one.status == 200]


class Rig(Cluster):
    """Each of `beans` gets the events of the outbox with its name."""

    def __init__(self, program, kind, routes="", **beans):
        keys = f'\n- beans: [{{name: keys, type: drom.apiKeys, properties: {{credentials: ["test:{API_KEY}"]}}}}]'
        super().__init__(program, kind, keys + "".join(BEAN % {"name": name, "options": beans[name]} for name in beans) + routes)
        self.endpoints, self.beans = self.enter_context(Endpoints()), beans

    def start(self, *options, **properties):
        self.node = Node(self, options, **properties)
        for bean in self.beans:
            self.until(lambda bean=bean: self.node.request(f"/{bean}/page")[0] == 200, "it listens", 0.02)
        self.until(lambda: all(self.drom("outbox", "status", "--name", bean).returncode == 0 for bean in self.beans), "it has its tables")
        return self.node

    def ask(self, method, path, body=None, token=None):
        """The status and the JSON of the answer."""
        login = {"Authorization": f"Bearer {token}"} if token is not None else {"X-API-Key": API_KEY}
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.node.port}{path}", data, login, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.status, json.loads(answer.read() or "null")
        except urllib.error.HTTPError as refusal:
            return refusal.code, json.loads(refusal.read())

    def command(self, *words):
        return subprocess.run([self.program, "webhooks", *words, "--routes", self.folder / "routes.yaml"],
                              capture_output=True, text=True, check=False)

    def insert_events(self, events, bean="hooks"):
        """Each is customer, key, type and payload."""
        column = {"mysql": "`key`", "sqlserver": "[key]"}.get(self.kind, "key")
        rows = [f"""({"N" * (self.kind == "sqlserver")}'{key}', '{kind}', '{json.dumps(payload)}', '{{"customer": "{customer}"}}')"""
                for customer, key, kind, payload in events]
        for first in range(0, len(rows), 500):
            self.sql(f"INSERT INTO outbox_{bean} ({column}, type, payload, headers) VALUES {', '.join(rows[first:first + 500])}")

    def insert_endpoint(self, customer, name, bean="hooks", **columns):
        """Its URL has the path /CUSTOMER/NAME."""
        columns = {"customer": customer, "id": name, "url": f"{self.endpoints.url}/{customer}/{name}", "secret": SECRET} | columns
        values = ", ".join(f"'{value}'" for value in columns.values())
        self.sql(f"INSERT INTO drom_{bean}_endpoints ({', '.join(columns)}) VALUES ({values})")
