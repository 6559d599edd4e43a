import os
from datetime import datetime

from flask import Flask, abort, request
from outbox import publish
from sqlalchemy import create_engine, func
from sqlalchemy.dialects.postgresql import insert
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

engine = create_engine(os.environ["DATABASE_URL"])
app = Flask(__name__)


class Base(DeclarativeBase):
    pass


class Order(Base):
    __tablename__ = "orders"
    id: Mapped[int] = mapped_column(primary_key=True)
    quantity: Mapped[int]


class Shipment(Base):
    __tablename__ = "shipments"
    id: Mapped[int] = mapped_column(primary_key=True)
    order_id: Mapped[int]


class Inbox(Base):
    __tablename__ = "inbox"
    consumer: Mapped[str] = mapped_column(primary_key=True)
    message_id: Mapped[str] = mapped_column(primary_key=True)
    created_at: Mapped[datetime] = mapped_column(server_default=func.now())


def place(session: Session, order: Order) -> None:
    session.add(order)
    publish(session, order.id, "order.placed", {"id": order.id})
    if order.quantity > 100:
        abort(400, "out of stock")  # takes back the order and its event


@app.post("/orders")
def place_order() -> tuple[str, int]:
    given = request.get_json()
    with Session(engine) as session, session.begin():
        place(session, Order(id=given["id"], quantity=given["quantity"]))
    return "", 204


@app.post("/events")
def ship() -> tuple[str, int]:
    remember = insert(Inbox).values(consumer="ship", message_id=request.headers["eventId"]).on_conflict_do_nothing()
    with Session(engine) as session, session.begin():
        if session.scalar(remember.returning(Inbox.message_id)) is not None:
            session.add(Shipment(order_id=request.get_json()["id"]))
    return "", 204
