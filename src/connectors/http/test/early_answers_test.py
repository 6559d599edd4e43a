"""Servers that answer with a success before they have read the request. Argument: the program `drom`."""

import queue
from concurrent.futures import ThreadPoolExecutor

from amqp_peer.case import PeerCase, body, main, trying
from http_mock import HttpMock
from service import PATIENCE_S

SIZE = 24_000_000  # more than the buffers of a connection take


class Hasty(HttpMock):
    """The path says what follows the answer. `arrived` gets the size of each body that is read.

    It ends each connection after the request. So each call needs a server of its own, or it could find that connection in the pool."""

    def __init__(self):
        self.arrived = queue.Queue()
        super().__init__(keep_alive=True)

    def read_body(self, request, size):
        request.reply(200, "ok", **({"Connection": "close"} if request.path == "/declines" else {}))
        if request.path == "/reads":
            self.arrived.put(len(request.rfile.read(size)))
        return b""


class Streamed(Hasty):
    """Ends its answer once the route has its beginning, and reads the request only then."""

    def __init__(self):
        self.go_on = queue.Queue()
        super().__init__()

    def read_body(self, request, size):
        request.reply(200, "ok", **{"Content-Length": 4})
        self.go_on.get(timeout=PATIENCE_S)
        request.wfile.write(b"ay")
        if request.path != "/closes":
            self.arrived.put(len(request.rfile.read(size)))
        return b""


class EarlyAnswers(PeerCase):
    def setUp(self):
        super().setUp()
        (self.folder / "large").write_bytes(b"x" * SIZE)
        self.file = f"uploadDirectory={self.folder}&fileName=large"

    def test_the_rest_is_sent_or_missed(self):
        servers = {path: self.enterContext(Hasty()) for path in ("reads", "closes", "declines", "memory")}
        fetch = self.enterContext(HttpMock(lambda _: (200, b"x" * SIZE))).url + "?maxResponseSize=1GB"
        self.start(*(trying(path, {"to": f"{servers[path].url}/{path}?{self.file}"}) for path in ("reads", "closes", "declines")),
                   trying("memory", body(""), {"to": fetch}, {"to": servers["memory"].url + "/reads"}))
        for path in "reads", "memory":
            self.assertEqual(self.post("/" + path)[1], "ok")
            self.assertEqual(servers[path].arrived.get(timeout=PATIENCE_S), SIZE, path)
        self.assertRegex(self.post("/closes")[1], "^transient: .*closed the connection before it had the whole request")
        self.assertNotIn("E0809", self.drom.log())
        self.assertEqual(self.post("/declines")[1], "ok")
        self.until_logged("declined the rest")

    def test_the_same_holds_for_a_streamed_answer(self):
        servers = {path: self.enterContext(Streamed()) for path in ("reads", "closes", "unread")}
        pool = self.enterContext(ThreadPoolExecutor())
        calls = {path: {"to": f"{server.url}/{path}?{self.file}&disableStreamCache=true"} for path, server in servers.items()}
        self.start(*(trying(path, calls[path], {"log": "began " + path}, body("<${body}>")) for path in ("reads", "closes")),
                   trying("unread", calls["unread"], {"setBody": {"constant": "dropped"}}))
        for path, expected in ("reads", "^<okay>$"), ("closes", "^transient: .*before it had the whole request"):
            answer = pool.submit(self.post, "/" + path)
            self.until_logged("began " + path)
            servers[path].go_on.put(1)
            self.assertRegex(answer.result()[1], expected)
        self.assertEqual(servers["reads"].arrived.get(timeout=PATIENCE_S), SIZE)
        self.assertEqual(self.post("/unread")[1], "dropped")
        self.until_logged("was not sent to its end")
        servers["unread"].go_on.put(1)


if __name__ == "__main__":
    main()
