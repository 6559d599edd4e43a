import json

from django.core.exceptions import BadRequest
from django.db import transaction
from django.http import HttpRequest, HttpResponse
from django.urls import path
from django.views.decorators.http import require_POST
from outbox.models import publish

from shop.models import Inbox, Order, Shipment


@require_POST
@transaction.atomic
def place_order(request: HttpRequest) -> HttpResponse:
    given = json.loads(request.body)
    order = Order.objects.create(id=given["id"], quantity=given["quantity"])
    publish(order.pk, "order.placed", {"id": order.pk})
    if order.quantity > 100:
        raise BadRequest("out of stock")  # takes back the order and its event
    return HttpResponse(status=204)


@require_POST
@transaction.atomic
def ship(request: HttpRequest) -> HttpResponse:
    _, is_new = Inbox.objects.get_or_create(consumer="ship", message_id=request.headers["eventId"])
    if is_new:
        Shipment.objects.create(order_id=json.loads(request.body)["id"])
    return HttpResponse(status=204)


urlpatterns = [path("orders", place_order), path("events", ship)]
