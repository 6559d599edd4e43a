import { integer, pgTable, primaryKey, serial, text, timestamp } from "drizzle-orm/pg-core";

export const orders = pgTable("orders", { id: integer().primaryKey(), quantity: integer().notNull() });

export const shipments = pgTable("shipments", { id: serial().primaryKey(), orderId: integer("order_id").notNull() });

export const inbox = pgTable(
  "inbox",
  {
    consumer: text().notNull(),
    messageId: text("message_id").notNull(),
    createdAt: timestamp("created_at", { withTimezone: true }).notNull().defaultNow(),
  },
  (table) => [primaryKey({ columns: [table.consumer, table.messageId] })],
);
