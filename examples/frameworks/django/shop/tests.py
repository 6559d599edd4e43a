from decimal import Decimal

from django.db import transaction
from django.test import TestCase, TransactionTestCase
from outbox.models import Event, publish


class Orders(TestCase):
    def test_an_order_is_announced(self) -> None:
        self.client.post("/orders", {"id": 7, "quantity": 1}, content_type="application/json")
        self.assertEqual(list(Event.objects.values_list("key", "type", "payload")), [("7", "order.placed", {"id": 7})])


class CommittedEvents(TransactionTestCase):
    """Each test finds only its own event."""

    def test_money_stays_exact(self) -> None:
        with transaction.atomic():
            publish(7, "order.paid", {"total": Decimal("9.90")})
        self.assertEqual(list(Event.objects.values_list("payload", "headers")), [({"total": "9.90"}, None)])

    def test_headers_are_strings(self) -> None:
        with transaction.atomic():
            publish(7, "order.paid", {}, headers={"customer": 42, "coupon": None})
        self.assertEqual(list(Event.objects.values_list("headers", flat=True)), [{"customer": "42"}])
