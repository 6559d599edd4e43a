import json
from collections.abc import Mapping
from datetime import date, time
from decimal import Decimal
from uuid import UUID

from sqlalchemy import JSON
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column


class Unmanaged(DeclarativeBase):
    """Not in Alembic's target_metadata, because a migration of its own creates the table."""


class Event(Unmanaged):
    """The columns that an application writes. The others have defaults in the database."""

    __tablename__ = "outbox_events"
    id: Mapped[int] = mapped_column(primary_key=True)
    key: Mapped[str]
    type: Mapped[str]
    payload: Mapped[object] = mapped_column(JSON)
    headers: Mapped[str | None]


def as_text(value: object) -> str:
    if isinstance(value, date | time):
        return value.isoformat()
    if isinstance(value, Decimal | UUID):
        return str(value)
    raise TypeError(f"a {type(value).__name__} has no form in JSON")


def publish(session: Session, key: object, type: str, payload: object, headers: Mapping[str, object] | None = None) -> None:
    """A Decimal, UUID or time in the payload becomes a JSON string, and so does each header."""
    document = json.loads(json.dumps(payload, default=as_text))
    texts = {name: str(value) for name, value in (headers or {}).items() if value is not None}
    session.flush()  # the lock on the changed row orders the events of its key
    session.add(Event(key=str(key), type=type, payload=document, headers=json.dumps(texts) if texts else None))


def include_name(name: str | None, kind: str, parents: object) -> bool:
    """For context.configure() in env.py. Without it, autogenerate drops the outbox."""
    if kind == "schema":
        return name != "drom"
    return kind != "table" or not str(name).startswith(("outbox_events", "drom_"))
