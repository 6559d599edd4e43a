from django.test import TestCase
from outbox.models import Event


class Orders(TestCase):
    def test_an_order_is_announced(self) -> None:
        self.client.post("/orders", {"id": 7, "quantity": 1}, content_type="application/json")
        self.assertEqual(list(Event.objects.values_list("key", "type", "payload")), [("7", "order.placed", {"id": 7})])
