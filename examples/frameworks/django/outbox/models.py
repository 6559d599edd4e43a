from collections.abc import Mapping

from django.core.serializers.json import DjangoJSONEncoder
from django.db import connection, models


class Event(models.Model):
    """The columns that an application writes. The others have defaults in the database.

    The model is managed, so that TransactionTestCase and `flush` empty its table. To write another column of that table,
    add its field here and to the first migration's `state_operations`."""

    id = models.BigAutoField(primary_key=True)
    key = models.TextField(null=True)
    type = models.TextField(null=True)
    payload = models.JSONField(null=True, encoder=DjangoJSONEncoder)
    headers = models.JSONField(null=True)

    class Meta:
        db_table = "outbox_events"


def publish(key: object, type: str, payload: object, headers: Mapping[str, object] | None = None) -> None:
    """A Decimal, UUID or time in the payload becomes a JSON string, and so does each header."""
    if not connection.in_atomic_block:
        raise RuntimeError("publish an event inside the transaction.atomic() that changes its data")
    texts = {name: str(value) for name, value in (headers or {}).items() if value is not None}
    Event.objects.create(key=str(key), type=type, payload=payload, headers=texts or None)
