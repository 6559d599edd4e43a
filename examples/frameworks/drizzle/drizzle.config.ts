import { defineConfig } from "drizzle-kit";

export default defineConfig({
  dialect: "postgresql",
  schema: "./src/schema.ts",
  tablesFilter: ["!outbox_events*"], // or `drizzle-kit push` drops it
  dbCredentials: { url: process.env.DATABASE_URL ?? "" },
});
