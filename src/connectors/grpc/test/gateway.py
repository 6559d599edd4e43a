"""gateway.py PORT RECORD: passes each call to an engine at PORT + 1, 2 or 3, and records those that an engine has confirmed."""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
from google.protobuf.wrappers_pb2 import StringValue

PORT = int(sys.argv[1])
OPTIONS = [("grpc.enable_http_proxy", 0), ("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]
channels = [grpc.insecure_channel(f"127.0.0.1:{PORT + n}", OPTIONS) for n in (1, 2, 3)]
current = 0


def put(request, context):
    global current
    for n in [(current + step) % 3 for step in range(3)]:
        try:
            reply = channels[n].unary_unary("/shop.Texts/Put")(request, timeout=context.time_remaining())
        except grpc.RpcError:
            current = (n + 1) % 3
            if context.time_remaining() < 0.1:
                break
            continue
        seq = dict(context.invocation_metadata())["seq"]
        with open(sys.argv[2], "ab", buffering=0) as record:
            record.write(f"{time.monotonic_ns()} {seq} {StringValue.FromString(request).value}\n".encode())
        return reply
    return context.abort(grpc.StatusCode.UNAVAILABLE, "no engine has taken it")


handler = grpc.method_handlers_generic_handler("shop.Texts", {"Put": grpc.unary_unary_rpc_method_handler(put)})
server = grpc.server(ThreadPoolExecutor(32), [handler], options=[("grpc.so_reuseport", 0)])
server.add_insecure_port(f"127.0.0.1:{PORT}")
server.start()
print("listening", flush=True)
server.wait_for_termination()
