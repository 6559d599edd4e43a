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


def publish(session: Session, key: object, type: str, payload: object) -> None:
    session.flush()  # the lock on the changed row orders the events of its key
    session.add(Event(key=str(key), type=type, payload=payload))


def include_name(name: str | None, kind: str, parents: object) -> bool:
    """For context.configure() in env.py. Without it, autogenerate drops the outbox."""
    if kind == "schema":
        return name != "drom"
    return kind != "table" or not str(name).startswith(("outbox_events", "drom_"))
