import unittest

from outbox import Event
from shop import Order, engine, place
from sqlalchemy import select
from sqlalchemy.orm import Session


class Orders(unittest.TestCase):
    def test_an_order_is_announced(self) -> None:
        with Session(engine) as session:  # never commits
            place(session, Order(id=7, quantity=1))
            event = session.scalars(select(Event).filter_by(key="7")).one()
            self.assertEqual((event.type, event.payload), ("order.placed", {"id": 7}))
