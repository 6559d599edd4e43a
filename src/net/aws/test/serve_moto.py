"""moto's server, with its arguments.

moto changes a queue without its lock. A delete then loses a message that arrives meanwhile, and a receive marks a message that has just
been deleted as in flight, which blocks its FIFO group for ever."""
from moto.server import main
from moto.sqs.models import SQSBackend


def locked(method):
    def call(backend, queue_name, *arguments, **options):
        with backend.get_queue(queue_name)._messages_lock:  # a long poll gives it up while it waits
            return method(backend, queue_name, *arguments, **options)

    return call


for name in ("receive_message", "delete_message", "change_message_visibility"):
    setattr(SQSBackend, name, locked(getattr(SQSBackend, name)))
main()
