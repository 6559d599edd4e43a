"""moto's server, with its arguments.

moto replaces a queue's list of messages at each delete, without its lock, and so loses a message that arrives meanwhile."""
from moto.server import main
from moto.sqs.models import Queue

delete = Queue.delete_message


def delete_alone(queue, handle):
    with queue._messages_lock:
        delete(queue, handle)


Queue.delete_message = delete_alone
main()
