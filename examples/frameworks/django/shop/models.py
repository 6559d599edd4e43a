from django.db import models


class Order(models.Model):
    quantity = models.IntegerField()

    class Meta:
        db_table = "orders"


class Shipment(models.Model):
    order_id = models.IntegerField()

    class Meta:
        db_table = "shipments"


class Inbox(models.Model):
    pk = models.CompositePrimaryKey("consumer", "message_id")
    consumer = models.CharField(max_length=100)
    message_id = models.CharField(max_length=255)
    created_at = models.DateTimeField(auto_now_add=True)

    class Meta:
        db_table = "inbox"
