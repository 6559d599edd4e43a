import { jsonb, pgTable, text } from "drizzle-orm/pg-core";

// The columns that an application writes. Keep this file out of drizzle-kit's `schema`, because a
// custom migration creates the whole table. In the transaction that changes your data:
//   await tx.insert(outbox).values({ key: "42", type: "order.placed", payload: { id: 42 } });
export const outbox = pgTable("outbox_events", {
  key: text(),
  type: text(),
  payload: jsonb(),
  headers: text(), // an object of strings, such as JSON.stringify({ customer: "acme" })
});
