"""A collector on 127.0.0.1 that reads OTLP/HTTP with the official message classes. Other paths play a called service."""
import gzip
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

HANG = 0


def attributes(pairs):
    out = {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in pairs}
    assert len(out) == len(pairs), pairs
    return out


def read_spans(body):
    for resource in ExportTraceServiceRequest.FromString(body).resource_spans:
        for span in (span for scope in resource.scope_spans for span in scope.spans):
            assert (len(span.trace_id), len(span.span_id)) == (16, 8) and len(span.parent_span_id) in (0, 8), span
            assert 0 < span.start_time_unix_nano <= span.end_time_unix_nano, span
            yield SimpleNamespace(name=span.name, kind=span.SpanKind.Name(span.kind).removeprefix("SPAN_KIND_"),
                                  trace=span.trace_id.hex(), id=span.span_id.hex(), parent=span.parent_span_id.hex(),
                                  links=[link.span_id.hex() for link in span.links], failed=span.status.code == 2,
                                  attributes=attributes(span.attributes), resource=attributes(resource.resource.attributes))


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        collector = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers["Content-Encoding"] == "gzip":
            body = gzip.decompress(body)
        collector.requests.append(SimpleNamespace(path=self.path, headers=self.headers, body=body))
        status = 404 if self.path.startswith("/absent") else 200
        if self.path == "/v1/traces":
            status = collector.answers.pop(0) if collector.answers else collector.otherwise
            if status == 200:
                collector.spans += list(read_spans(body))
        elif self.path == "/v1/metrics":
            scope = ExportMetricsServiceRequest.FromString(body).resource_metrics[0].scope_metrics[0]
            collector.metrics = {metric.name: metric for metric in scope.metrics}
        if status == HANG:
            collector.ended.wait()
            self.close_connection = True
            return
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Collector(ThreadingHTTPServer):
    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        self.answers, self.otherwise = [], 200  # to requests with spans
        self.requests, self.spans, self.metrics = [], [], {}
        self.ended = threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def close(self):
        self.ended.set()
        self.shutdown()
        self.server_close()

    def named(self, name):
        return [span for span in self.spans if span.name == name]
