import unittest
from datetime import date
from decimal import Decimal

from outbox import Event, publish
from shop import Order, engine, place
from sqlalchemy import select
from sqlalchemy.orm import Session


class Orders(unittest.TestCase):
    def test_an_order_is_announced(self) -> None:
        with Session(engine) as session:  # never commits
            place(session, Order(id=7, quantity=1))
            event = session.scalars(select(Event).filter_by(key="7")).one()
            self.assertEqual((event.type, event.payload), ("order.placed", {"id": 7}))

    def test_money_dates_and_headers_become_strings(self) -> None:
        with Session(engine) as session:
            publish(session, 7, "order.paid", [Decimal("9.90"), date(2030, 1, 2)], headers={"customer": 42})
            event = session.scalars(select(Event).filter_by(key="7")).one()
            self.assertEqual((event.payload, event.headers), (["9.90", "2030-01-02"], '{"customer": "42"}'))
