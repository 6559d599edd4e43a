from pathlib import Path

from alembic import op

revision = "outbox"
down_revision = None  # in your application: what `alembic heads` prints


def upgrade() -> None:
    for statement in Path(__file__).with_suffix(".sql").read_text().split(";")[:-1]:
        op.execute(statement)


def downgrade() -> None:
    op.drop_table("outbox_events")
