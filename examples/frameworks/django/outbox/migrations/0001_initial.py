from pathlib import Path

from django.core.serializers.json import DjangoJSONEncoder
from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [
        migrations.RunSQL(
            Path(__file__).with_suffix(".sql").read_text(),
            "DROP TABLE outbox_events",
            state_operations=[
                migrations.CreateModel(
                    "Event",
                    fields=[
                        ("id", models.BigAutoField(primary_key=True, serialize=False)),
                        ("key", models.TextField(null=True)),
                        ("type", models.TextField(null=True)),
                        ("payload", models.JSONField(null=True, encoder=DjangoJSONEncoder)),
                        ("headers", models.JSONField(null=True)),
                    ],
                    options={"db_table": "outbox_events"},
                ),
            ],
        ),
    ]
