import outbox
from alembic import context
from shop import Base, engine

with engine.connect() as connection:
    context.configure(connection, target_metadata=Base.metadata, include_name=outbox.include_name)
    with context.begin_transaction():
        context.run_migrations()
