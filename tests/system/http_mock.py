"""The HTTP server of the Python tests. It listens on 127.0.0.1, and serves each connection in a thread."""
import contextlib
import http.server
import json
import socket
import sys
import threading

from ports import free_port


class Request(http.server.BaseHTTPRequestHandler):
    """Has `command`, `path`, `headers` and `body`. The requests of one connection are the same object."""
    disable_nagle_algorithm = True

    def setup(self):
        super().setup()
        self.protocol_version = "HTTP/1.1" if self.server.keep_alive else "HTTP/1.0"
        self.server.connections.add(self.connection)

    def finish(self):
        self.server.connections.discard(self.connection)
        super().finish()

    def serve(self):
        size = int(self.headers.get("Content-Length", 0))
        self.body, self.replied = self.server.read_body(self, size), False
        answer = self.server.answer(self) if len(self.body) == size else None
        if answer is not None:
            status, body, *headers = answer if isinstance(answer, tuple) else (answer, b"")
            self.reply(status, body, **dict(*headers))
        if not self.replied:
            self.close_connection = True

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = serve

    def reply(self, status, body=b"", /, **headers):
        """A body that is neither bytes nor a text is sent as JSON. After a longer Content-Length, write the rest to `wfile`."""
        if not isinstance(body, bytes):
            body = (body if isinstance(body, str) else json.dumps(body)).encode()
        lines = [f"{self.protocol_version} {status} {self.responses.get(status, '-')[0]}",
                 *(f"{name}: {value}" for name, value in ({"Content-Length": len(body)} | headers).items()), "", ""]
        self.replied = True
        self.wfile.write("\r\n".join(lines).encode() + (b"" if self.command == "HEAD" else body))

    def log_message(self, *_):
        pass


class HttpMock(http.server.ThreadingHTTPServer):
    """Serves from its construction until `close()` or the end of its context.

    `answer` is the argument, or a method of a subclass. It takes a Request, and returns a status, (status, body) or
    (status, body, headers). None hangs up, unless it has called `reply`. `tls` is an SSLContext."""
    request_class = Request
    request_queue_size = 1024

    def __init__(self, answer=None, port=None, tls=None, keep_alive=False):
        super().__init__(("127.0.0.1", port or free_port()), self.request_class)
        if answer:
            self.answer = answer
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        self.keep_alive, self.connections = keep_alive, set()
        self.thread = threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True)
        self.thread.start()

    def __exit__(self, *_):
        self.close()

    def answer(self, _request):
        return 200

    def read_body(self, request, size):
        return request.rfile.read(size)

    def cut(self):
        """Ends the open connections."""
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.shutdown()
        self.cut()
        self.server_close()

    def handle_error(self, *arguments):
        if not isinstance(sys.exception(), OSError):  # clients hang up, and tests kill them
            super().handle_error(*arguments)
