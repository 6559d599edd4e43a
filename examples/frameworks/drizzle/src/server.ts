import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { db, place, ship } from "./shop";

createServer(async (request, response) => {
  try {
    const body = (await json(request)) as { id: number; quantity: number };
    const eventId = request.headers.eventid;
    if (request.url === "/orders") await db.transaction((tx) => place(tx, body));
    else if (request.url === "/events" && eventId) await db.transaction((tx) => ship(tx, String(eventId), body.id));
    else throw new RangeError("no such request");
    response.writeHead(204).end();
  } catch (error) {
    console.error(error);
    response.writeHead(error instanceof RangeError ? 400 : 500).end();
  }
}).listen(Number(process.env.PORT ?? 8000), "127.0.0.1");
