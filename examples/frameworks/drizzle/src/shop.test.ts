import assert from "node:assert/strict";
import { after, test } from "node:test";
import { eq, TransactionRollbackError } from "drizzle-orm";
import { outbox } from "./outbox";
import { db, place } from "./shop";

after(() => db.$client.end());

test("an order is announced", async () => {
  const tried = db.transaction(async (tx) => {
    await place(tx, { id: 7, quantity: 1 });
    const events = await tx.select().from(outbox).where(eq(outbox.key, "7"));
    assert.deepEqual(events, [{ key: "7", type: "order.placed", payload: { id: 7 }, headers: null }]);
    tx.rollback();
  });
  await assert.rejects(tried, TransactionRollbackError);
});
