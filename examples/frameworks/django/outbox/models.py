from django.db import connection, models


class Event(models.Model):
    """The columns that an application writes. The others have defaults in the database."""

    key = models.TextField(null=True)
    type = models.TextField(null=True)
    payload = models.JSONField(null=True)

    class Meta:
        managed = False
        db_table = "outbox_events"


def publish(key: object, type: str, payload: object) -> None:
    if not connection.in_atomic_block:
        raise RuntimeError("publish an event inside the transaction.atomic() that changes its data")
    Event.objects.create(key=str(key), type=type, payload=payload)
