// Holds the mock and the connector to what Microsoft's JavaScript client expects. Argument: a connection string.
// The entities and the routes are those of servicebus_test.py.
const assert = require("node:assert/strict");
const { ServiceBusClient } = require("@azure/service-bus");

const client = new ServiceBusClient(process.argv[2], { retryOptions: { maxRetries: 0 } });
const send = (queue, messages) => client.createSender(queue).sendMessages(messages);
const receiverOf = (queue, options) => client.createReceiver(queue, { maxAutoLockRenewalDurationInMs: 0, ...options });
const next = async (receiver) => (await receiver.receiveMessages(1))[0];

function has(message, expected) {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, message[name]])), expected);
}

async function settling() {
  await send("q", { body: "a", timeToLive: 600_000 });
  const receiver = receiverOf("q");
  let message = await next(receiver);
  has(message, { body: "a", deliveryCount: 0, timeToLive: 600_000 });
  assert.match(message.messageId, /^\w{32}$/);
  assert.ok((await receiver.renewMessageLock(message)) > new Date());
  await receiver.abandonMessage(message, { tries: 1 });
  message = await next(receiver);
  has(message, { deliveryCount: 1, applicationProperties: { tries: 1 } });
  await receiver.deadLetterMessage(message, { deadLetterReason: "why", deadLetterErrorDescription: "because" });
  const dead = receiverOf("q", { subQueueType: "deadLetter" });
  message = await next(dead);
  has(message, { deadLetterReason: "why", deadLetterErrorDescription: "because" });
  await dead.completeMessage(message);
  await assert.rejects(dead.renewMessageLock(message), { code: "MessageLockLost" });
}

async function scheduling() {
  const sender = client.createSender("q");
  await sender.cancelScheduledMessages(await sender.scheduleMessages({ body: "never" }, new Date(Date.now() + 3_600_000)));
  await sender.scheduleMessages({ body: "soon" }, new Date(Date.now() + 50));
  has(await next(receiverOf("q", { receiveMode: "receiveAndDelete" })), { body: "soon" });
}

async function refusals() {
  await assert.rejects(send("missing", { body: 1 }), { code: "MessagingEntityNotFound" });
  await assert.rejects(send("q", { body: Buffer.alloc(300_000) }), { code: "MessageSizeExceeded" });
  await client.acceptSession("out", "held");
  await assert.rejects(client.acceptSession("out", "held"), { code: "SessionCannotBeLocked" });
}

async function throughTheConnector() {
  const applicationProperties = { text: "é", small: 7, negative: -7, large: 2 ** 40, part: 1.5, flag: true, at: new Date(5), none: null };
  const fields = { sessionId: "k", correlationId: "7", subject: "s", replyTo: "r", replyToSessionId: "rs", timeToLive: 600_000 };
  const bodies = [{ a: [1] }, "text", Buffer.from([0, 255]), null];
  const messages = bodies.map((body, n) => ({ ...fields, body, messageId: `id${n}`, applicationProperties }));
  messages.at(-1).correlationId = 7;
  await send("in", messages);
  const session = await client.acceptNextSession("out", { skipConvertingDate: true });
  assert.ok((await session.renewSessionLock()) > new Date());
  for (const [n, body] of bodies.entries()) {
    const message = await next(session);
    has(message, { ...fields, body, messageId: `re-id${n}`, applicationProperties });
    await session.completeMessage(message);
  }
}

async function batchAndDeadLetterOfTheConnector() {
  await send("lists", [{ body: [{ n: 1 }, "plain"], messageId: "list" }, { body: "no list" }]);
  const items = receiverOf("items", { receiveMode: "receiveAndDelete" });
  has(await next(items), { body: { n: 1 }, messageId: "list#0", contentType: "application/json" });
  has(await next(items), { body: Buffer.from("plain"), messageId: "list#1" });
  const dead = receiverOf("lists", { subQueueType: "deadLetter", receiveMode: "receiveAndDelete" });
  has(await next(dead), { body: "no list", deadLetterReason: 'com.shop.Invalid: "no list"' });
}

(async () => {
  for (const check of [settling, scheduling, refusals, throughTheConnector, batchAndDeadLetterOfTheConnector]) await check();
  await client.close();
})();
