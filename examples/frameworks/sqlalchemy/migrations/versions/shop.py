import sqlalchemy as sa
from alembic import op

revision = "shop"
down_revision = "outbox"


def upgrade() -> None:
    op.create_table("orders", sa.Column("id", sa.Integer, primary_key=True), sa.Column("quantity", sa.Integer, nullable=False))
    op.create_table("shipments", sa.Column("id", sa.Integer, primary_key=True), sa.Column("order_id", sa.Integer, nullable=False))
    op.create_table("inbox", sa.Column("consumer", sa.String, primary_key=True), sa.Column("message_id", sa.String, primary_key=True),
                    sa.Column("created_at", sa.DateTime, nullable=False, server_default=sa.func.now()))
