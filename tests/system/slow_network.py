"""A network on which silence does not show that a source is empty."""
import contextlib
import threading
import time

from private_network import Forwarder, connect, copy

TEXT = "the-slow-one"


class SlowNetwork(Forwarder):
    """The first answer that has the message takes longer than the run's idle time."""
    was_slow = False

    def finish_request(self, request, _client):
        with connect(self.target) as server, contextlib.suppress(OSError):
            threading.Thread(target=copy, args=(request, server), daemon=True).start()
            while data := server.recv(65536):
                if TEXT.encode() in data and not self.was_slow:
                    self.was_slow = True
                    time.sleep(2.5)
                request.sendall(data)
