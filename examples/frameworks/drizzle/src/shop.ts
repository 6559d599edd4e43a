import { drizzle } from "drizzle-orm/node-postgres";
import { outbox } from "./outbox";
import { inbox, orders, shipments } from "./schema";

export const db = drizzle(process.env.DATABASE_URL ?? "");
type Transaction = Parameters<Parameters<typeof db.transaction>[0]>[0];

export async function place(tx: Transaction, order: typeof orders.$inferInsert): Promise<void> {
  await tx.insert(orders).values(order);
  await tx.insert(outbox).values({ key: String(order.id), type: "order.placed", payload: { id: order.id } });
  if (order.quantity > 100) throw new RangeError("out of stock"); // takes back the order and its event
}

export async function ship(tx: Transaction, eventId: string, orderId: number): Promise<void> {
  const added = await tx.insert(inbox).values({ consumer: "ship", messageId: eventId }).onConflictDoNothing().returning();
  if (added.length > 0) await tx.insert(shipments).values({ orderId });
}
