/**
 * Tests webhooks end to end: through a front-end's API, to receivers on loopback, including the example in
 * docs/build/webhooks.md.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { choosePort } from "../../../lib/net/choose-port.test-support.ts";
import {
  startWorldForTest,
  statusAndReason,
  until,
  type World,
  withIdempotencyKey,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { webhookLimits } from "../../services/webhooks/limits.ts";
import { signDelivery } from "../../services/webhooks/signature.ts";
import { startReceiver } from "./receiver-example.test-support.ts";

const oneFishOrder = { name: "FishCo", quantity: 1 };

interface Webhook {
  readonly id: number;
  readonly url: string;
  readonly status: string;
  readonly delivered: number;
  readonly secret?: string;
  readonly error?: string;
  readonly overlapEndsAt?: string;
}

async function addWebhook(world: World, url: string, headers = {}): Promise<Webhook> {
  const answer = await world.post("/webhooks", { url }, headers);
  assert.equal(answer.status, 200, answer.body.error?.message);
  return answer.body.data as unknown as Webhook;
}

const listWebhooks = async (world: World): Promise<readonly Webhook[]> =>
  (await world.get("/webhooks")).body.list as unknown as readonly Webhook[];

const moveWebhook = (world: World, id: number, url: string, headers = {}) =>
  world.get(`/webhooks/${id}`, {
    method: "PATCH",
    headers: { "content-type": "application/json", ...headers },
    body: JSON.stringify({ url }),
  });

async function changeIds(world: World, after: number): Promise<readonly string[]> {
  const response = await fetch(`${world.url}/changes?after=${after}&limit=1000`);
  return ((await response.json()) as { data: readonly { id: string }[] }).data.map(({ id }) => id);
}

test("a webhook's receiver that was down gets every change once and in order when it comes back", async (t) => {
  const world = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  await world.post("/orders", oneFishOrder);
  // Choose a port on which nothing listens yet, so that the first deliveries fail.
  const port = await choosePort();
  const { id, secret = "" } = await addWebhook(world, `http://127.0.0.1:${port}/`);
  for (let i = 0; i < 150; i++) await world.post("/orders", oneFishOrder);
  await world.post("/orders/3/cancel", {});
  await until("a failure", () => world.events.some(({ kind }) => kind === "webhook-failing"));
  await until("the report of it", () => world.market.webhooks[0]?.failure !== undefined);
  const [failing] = await listWebhooks(world);
  assert.deepEqual([failing?.status, failing?.error], ["failing", "ECONNREFUSED"]);
  const receiver = await startReceiver(t, { port, secret });
  const expected = await changeIds(world, id);
  assert.equal(expected.length, 151);
  await until("all changes", () => receiver.lines.length >= expected.length);
  assert.deepEqual(receiver.lines, expected);
  await until("the report of it", () => world.market.webhooks[0]?.failure === undefined);
  assert.ok(world.events.some(({ kind }) => kind === "webhook-recovered"));
  // Check that the example receiver survives a request that is aborted halfway.
  const aborted = connect(port, "127.0.0.1");
  aborted.write("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n{", () => aborted.destroy());
  await once(aborted, "close");
  await world.post("/orders", oneFishOrder);
  await until("the next change", () => receiver.lines.length > expected.length);
  // A front-end that stops reports its progress and releases the webhook, so that another front-end can continue.
  await world.frontend.stop();
  const [row] = world.market.webhooks;
  assert.ok((row?.delivered ?? 0) >= Number.parseInt(expected.at(-1) ?? "", 10));
  assert.equal(row?.claim, undefined);
});

async function rotateSecret(world: World, id: number, body = {}, headers = {}): Promise<Webhook> {
  const answer = await world.post(`/webhooks/${id}/rotate`, body, headers);
  assert.equal(answer.status, 200, answer.body.error?.message);
  return answer.body.data as unknown as Webhook;
}

test("after a webhook's secret is rotated, deliveries are signed with both secrets, or with only the new one if the overlap period is 0", async (t) => {
  const world = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  world.market.wallClock = Date.now();
  const secrets: (string | undefined)[] = [];
  /** Which secrets signed the latest delivery, as comma-separated indexes into `secrets`. */
  let signers = "";
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const {
        "webhook-id": id,
        "webhook-timestamp": time,
        "webhook-signature": signatures,
      } = request.headers;
      const expected = secrets.map((secret = "") => signDelivery(secret, String(id), Number(time), body));
      signers = String(signatures)
        .split(" ")
        .map((signature) => expected.indexOf(signature))
        .join();
      response.writeHead(204).end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close().closeAllConnections());
  const { id, secret } = await addWebhook(
    world,
    `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
  );
  const signedBy = async (expected: string): Promise<void> => {
    for (let orders = 0; orders < 10 && signers !== expected; orders++) {
      signers = "";
      await world.post("/orders", oneFishOrder);
      await until("a delivery", () => signers !== "");
    }
    assert.equal(signers, expected);
  };
  secrets.push(secret);
  await signedBy("0");
  secrets.push((await rotateSecret(world, id)).secret);
  await signedBy("1,0");
  secrets.push((await rotateSecret(world, id, { overlapSeconds: 0 })).secret);
  await signedBy("2");
});

test("after a secret rotation, the example receiver with the old secret still accepts deliveries while both secrets are valid", async (t) => {
  const world = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  world.market.wallClock = Date.now();
  const port = await choosePort();
  const { id, secret = "" } = await addWebhook(world, `http://127.0.0.1:${port}/`);
  const rotated = await rotateSecret(world, id, {}, withIdempotencyKey("k"));
  assert.deepEqual(await rotateSecret(world, id, {}, withIdempotencyKey("k")), rotated);
  const [shown] = await listWebhooks(world);
  assert.deepEqual([shown?.secret, shown?.overlapEndsAt], [undefined, rotated.overlapEndsAt]);
  for (const overlapSeconds of [-1, 1.5, "1", 30 * 86_400 + 1])
    assert.deepEqual(statusAndReason(await world.post(`/webhooks/${id}/rotate`, { overlapSeconds })), [
      400,
      "malformed",
    ]);
  const receiver = await startReceiver(t, { port, secret });
  await world.post("/orders", oneFishOrder);
  await until("the change", () => receiver.lines.length > 0);
});

test("a receiver that answered 410 Gone gets nothing until its webhook is resumed", async (t) => {
  const world = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  const ids: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    ids.push(request.headers["webhook-id"] as string);
    response.writeHead(ids.length === 2 || ids.length === 3 ? 410 : 204).end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.closeAllConnections());
  t.after(() => server.close());
  const { id } = await addWebhook(world, `http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  for (let i = 0; i < 3; i++) await world.post("/orders", oneFishOrder);
  await until("the failure", () => world.events.some(({ kind }) => kind === "webhook-failed"));
  assert.deepEqual([ids.length, (await listWebhooks(world))[0]?.status], [2, "failed"]);
  assert.match(await (await fetch(`${world.url}/metrics`)).text(), /bazaar_webhooks_failed\S* 1/);
  assert.equal((await world.post(`/webhooks/${id}/resume`, {})).status, 200);
  // The receiver answers 410 again, so the webhook fails a second time. Wait only until the market has stored that
  // failure, and then resume the webhook at once.
  await until(
    "the next failure",
    () => ids.length === 3 && world.market.webhooks[0]?.failure?.isFinal === true,
  );
  assert.equal((await world.post(`/webhooks/${id}/resume`, {})).status, 200);
  await until("the rest", () => ids.length === 5);
  const [first, second, third] = await changeIds(world, id);
  assert.deepEqual(ids, [first, second, second, second, third]);
});

for (const [status, what, customer] of [
  [500, "a repeated attempt", "erased-ada"],
  [204, "a change that has waited", "erased-ada"],
  [500, "orders that name no customer", undefined],
] as const) {
  test(`a webhook delivery omits the data of a customer who was erased before it was sent, even if a follower lags: ${what}`, async (t) => {
    const world = await startWorldForTest(t, { allowsPrivateWebhooks: true, replicas: 2 });
    const bodies: string[] = [];
    let first: ServerResponse | undefined;
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        if (bodies.push(body) === 1) first = response;
        else response.writeHead(204).end();
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    t.after(() => server.closeAllConnections());
    t.after(() => server.close());
    const [follower] = world.replicas;
    assert.ok(follower !== undefined);
    await addWebhook(world, `http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    // Place the orders in one batch, so that the delivery reads all of them in one page, before the erasure.
    const order = { ...oneFishOrder, customer, reference: "erased-basket" };
    await world.post("/orders/batch", { orders: [order, order, { ...oneFishOrder, customer: "bob" }] });
    await until("the first attempt", () => first !== undefined);
    assert.match(bodies[0] ?? "", /erased-basket/);

    const beforeErasure = world.market.position;
    for (const subject of customer ? [{ customer }] : [{ order: 0 }, { order: 1 }])
      assert.equal((await world.post("/customers/forget", subject)).status, 200);
    follower.laggingPosition = beforeErasure;
    const asked = t.mock.method(world.market, "rows");
    first?.writeHead(status).end();
    await until("the last order", () => bodies.some((body) => body.includes('"customer":"bob"')));
    assert.doesNotMatch(bodies.slice(1).join("\n"), /erased-(ada|basket)/);
    const numbers = bodies.map((body) => /order-placed-(\d)/.exec(body)?.[1]).join("");
    assert.ok(numbers.startsWith(status === 500 ? "0012" : "012"), numbers);
    // Reading ahead may use the follower, so only the reads that include the erased orders count.
    const lastErased = JSON.parse(bodies.find((body) => body.includes("order-placed-1")) ?? "").data.position;
    const states = asked.mock.calls.filter(
      ({ arguments: [query] }) => query.kind === "changes" && query.after < lastErased,
    );
    assert.notEqual(states.length, 0);
    assert.ok(
      states.every(({ arguments: [, at] }) => at !== beforeErasure),
      "the follower was not believed",
    );
  });
}

test("webhooks can be added, listed and removed, and only the reply that adds one shows its secret", async (t) => {
  const world = await startWorldForTest(t, { token: "sesame" });
  const token = { authorization: "Bearer sesame" };
  assert.deepEqual(statusAndReason(await world.get("/webhooks")), [401, "unauthorized"]);
  assert.deepEqual(statusAndReason(await world.post("/webhooks", { url: "https://127.0.0.1/" })), [
    401,
    "unauthorized",
  ]);
  const refused = [
    "ftp://shop.example/",
    "shop.example",
    "http://u:p@shop.example/",
    7,
    "http://[::1]/",
    "http://10.1/",
  ];
  for (const url of refused)
    assert.deepEqual(
      statusAndReason(await world.post("/webhooks", { url }, token)),
      [400, "malformed"],
      String(url),
    );
  assert.match(
    (await moveWebhook(world, 7, "http://127.0.0.1/", token)).body.error?.message ?? "",
    /--allow-private-webhooks/,
  );
  const missing = await world.get("/webhooks/7", { method: "DELETE", headers: token });
  assert.deepEqual(statusAndReason(missing), [404, "webhook-not-found"]);
  const malformed = await world.get("/webhooks/x", { method: "DELETE", headers: token });
  assert.deepEqual(statusAndReason(malformed), [400, "malformed"]);

  const open = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  const url = "http://127.0.0.1:9/a?b=1";
  const added = await addWebhook(open, `${url}#c`, withIdempotencyKey("k"));
  assert.match(added.secret ?? "", /^whsec_/);
  assert.deepEqual(await addWebhook(open, `${url}#c`, withIdempotencyKey("k")), added);
  const [only, ...others] = await listWebhooks(open);
  assert.deepEqual([only?.url, only?.secret, others.length], [url, undefined, 0]);
  assert.equal((await open.get(`/webhooks/${added.id}`, { method: "DELETE" })).status, 200);
  assert.deepEqual(await listWebhooks(open), []);
});

test("a webhook that moves during an attempt sends its undelivered changes to the new URL, with the same secret", async (t) => {
  const world = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  const attempts: ServerResponse[] = [];
  const former = createServer((_, response) => attempts.push(response)).listen(0, "127.0.0.1");
  t.after(() => former.close().closeAllConnections());
  await once(former, "listening");
  const {
    id,
    url,
    secret = "",
  } = await addWebhook(world, `http://127.0.0.1:${(former.address() as AddressInfo).port}/`);
  await world.post("/orders/batch", { orders: Array(3).fill(oneFishOrder) });
  const port = await choosePort();
  const receiver = await startReceiver(t, { port, secret });
  await until("an attempt", () => attempts.length > 0);
  const earlier = await moveWebhook(world, id, url, withIdempotencyKey("k"));
  assert.equal((await moveWebhook(world, id, `http://127.0.0.1:${port}/`)).status, 200);
  // Neither a late retry nor the former receiver's last word undoes the move.
  assert.deepEqual((await moveWebhook(world, id, url, withIdempotencyKey("k"))).body, earlier.body);
  attempts[0]?.writeHead(410).end();
  await until("all changes", () => receiver.lines.length >= 3);
  assert.deepEqual(receiver.lines, await changeIds(world, id));
});

test("a removal counts the changes that it drops, and its retry gives the same count", async (t) => {
  const world = await startWorldForTest(t, { allowsPrivateWebhooks: true });
  const url = `http://127.0.0.1:${await choosePort()}/`;
  const remove = async (id: number) =>
    (await world.get(`/webhooks/${id}`, { method: "DELETE", headers: withIdempotencyKey(`${id}`) })).body
      .data;
  await world.post("/orders", oneFishOrder);
  const { id } = await addWebhook(world, url);
  await world.post("/orders/batch", { orders: Array(150).fill(oneFishOrder) });
  await until("a report of the failure", () => world.market.webhooks[0]?.failure !== undefined);
  const removed = await remove(id);
  assert.partialDeepStrictEqual(removed, { dropped: 150 });
  await world.post("/orders", oneFishOrder);
  assert.deepEqual(await remove(id), removed);
  assert.partialDeepStrictEqual(await remove((await addWebhook(world, url)).id), { dropped: 0 });
  t.mock.property(webhookLimits as { countedChanges: number }, "countedChanges", 100);
  // The failing change is known without reading the feed.
  assert.deepEqual(await remove(id), { ...removed, dropped: 101, countIncomplete: true });
});
