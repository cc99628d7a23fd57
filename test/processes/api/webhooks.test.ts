/** Tests webhook deliveries to the example receiver in docs/build/webhooks.md, while real processes are killed. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { startReceiver } from "../../../src/api/routes/webhooks/receiver-example.test-support.ts";
import { BazaarClient } from "../../../src/client/index.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { registerCleanup, runSuccessfully, shareMarket, startMarket } from "../market.test-support.ts";

interface ChangeFeedPage {
  readonly data: readonly { readonly id: string }[];
  readonly next: string;
}

/** Returns the ids of all changes in the change feed after log position `position`. */
async function changeIdsAfter(url: string, position: string): Promise<readonly string[]> {
  const ids: string[] = [];
  for (let after = position; ;) {
    const { data, next } = JSON.parse(
      (await call(`${url}/changes?after=${after}&limit=1000`)).body,
    ) as ChangeFeedPage;
    if (data.length === 0) return ids;
    ids.push(...data.map(({ id }) => id));
    after = next;
  }
}

const sharedMarket = shareMarket({ frontends: 2, catalogs: 0, words: ["--allow-private-webhooks"] });

test("after a customer is erased, pending webhook deliveries no longer contain that customer's name or references", async (t) => {
  const { url } = sharedMarket();
  const port = await choosePort();
  const { id } = dataOf(await call(`${url}/webhooks`, { body: { url: `http://127.0.0.1:${port}/` } }));
  const body = { name: "FishCo", quantity: 1, customer: "erased-ada", reference: "erased-basket" };
  const hold = dataOf(await call(`${url}/holds`, { body }));
  const { number } = dataOf(await call(`${url}/holds/${hold.id}/confirm`, { body: {} }));
  dataOf(await call(`${url}/orders/${number}/cancel`, { body: {} }));

  const bodies: string[] = [];
  const erased = Promise.withResolvers<void>();
  const server = createServer((request, response) => {
    void text(request).then(async (received) => {
      const isFirst = bodies.push(received) === 1;
      await erased.promise;
      response.writeHead(isFirst ? 500 : 204).end();
    });
  }).listen(port, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  await eventually("the first attempt", () => bodies.length > 0);
  await runSuccessfully(sharedMarket(), "forget-customer", "erased-ada", "--force");
  erased.resolve();
  await eventually("the erasure's own change", () => bodies.some((one) => one.includes("customer.erased")));
  dataOf(await call(`${url}/webhooks/${id}`, { method: "DELETE" }));

  assert.match(bodies[0] ?? "", /erased-ada/);
  assert.deepEqual(
    bodies.slice(1, 5).map((one) => JSON.parse(one).type),
    ["hold.made", "hold.ended", "order.placed", "order.cancelled"],
  );
  assert.doesNotMatch(bodies.slice(1).join("\n"), /erased-(ada|basket)/);
});

test("a webhook receiver that was down and has moved gets every change once and in order, although the leader and front-ends are killed", async (t) => {
  const market = sharedMarket();
  const { url } = market;
  const port = await choosePort();
  const { stdout } = await market.run("webhook", "add", `http://127.0.0.1:${await choosePort()}/`);
  const [, id = "", firstSecret = ""] =
    /^webhook (\d+) gets .*\nsecret .*: (whsec_\S+)\n$/.exec(stdout) ?? [];
  assert.notEqual(firstSecret, "", stdout);
  // Rotate the webhook's secret, and give the receiver only the new one. This checks that the rotation also survives
  // when processes are killed later in the test.
  const rotated = (await market.run("webhook", "rotate", id, "--overlap", "0")).stdout;
  const [, secret = ""] = /^webhook \d+ has a new secret.*\nsecret .*: (whsec_\S+)\n$/.exec(rotated) ?? [];
  assert.ok(secret !== "" && secret !== firstSecret, rotated);

  let isOrdering = true;
  const order = { body: { name: "FishCo", quantity: 1, customer: "ada" } };
  const ordering = (async () => {
    // Ignore failed requests to a killed front-end: the deliveries are compared with the change feed, not with these
    // replies.
    while (isOrdering) {
      await call(`${url}/orders`, order).catch(() => {});
      await sleep(20);
    }
  })();
  t.after(() => {
    isOrdering = false;
  });
  await eventually("a failed attempt", async () => {
    return (await call(`${url}/webhooks`)).body.includes('"status":"failing"');
  });
  await runSuccessfully(market, "webhook", "move", id, `http://127.0.0.1:${port}/changes`);
  await market.killOrPauseLeader("kill");
  const receiver = await startReceiver({ after: (cleanup) => registerCleanup(t, cleanup) }, { port, secret });
  await eventually("the first deliveries", () => receiver.lines.length > 0, 30_000);
  for (const name of ["frontend-1", "frontend-2"]) {
    const { pid } = await market.process(name);
    await market.kill(name);
    await eventually(`${name} to be back`, async () => {
      const row = await market.process(name);
      return row.life === "ready" && row.pid !== pid;
    });
  }
  isOrdering = false;
  await ordering;

  const expected = await changeIdsAfter(url, id);
  assert.ok(expected.length > 10, `${expected.length} changes`);
  await eventually("all deliveries", () => receiver.lines.length >= expected.length, 30_000);
  assert.deepEqual(receiver.lines, expected);
  assert.equal(await market.findReplicaDifferences("--deep"), "");
  await runSuccessfully(market, "webhook", "move", id, `http://127.0.0.1:${await choosePort()}/`);
  dataOf(await call(`${url}/orders`, order));
  const removal = (await market.run("webhook", "remove", id)).stdout;
  const [, dropped, after = ""] =
    /undelivered changes: (\d+); GET \/changes\?after=(\d+)/.exec(removal) ?? assert.fail(removal);
  assert.equal(Number(dropped), (await changeIdsAfter(url, after)).length);
  assert.equal((await market.run("webhook", "list")).stdout, "no webhooks\n");
  assert.equal(await market.findReplicaDifferences("--deep"), "");
});

test("a concurrent webhook keeps its refused orders through a restart and a restore, until they are skipped or retried", async (t) => {
  const market = await startMarket(t, { standalone: true, words: ["--allow-private-webhooks"] });
  const client = new BazaarClient({ url: market.url });
  registerCleanup(t, () => client.close());
  const refused = new Set(["placed-0", "placed-1", "placed-2", "placed-3"]);
  const accepted = new Set<string>();
  const port = await choosePort();
  const server = createServer((request, response) => {
    const name = `${request.headers["webhook-id"]}`.replace(/^\d+-order-/, "");
    // The long pause leaves the retries to the operator.
    if (refused.has(name)) response.writeHead(422, { "retry-after": "600" });
    else accepted.add(name);
    response.end();
  }).listen(port, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  const post = async (path: string, body = {}): Promise<unknown> =>
    dataOf(await call(market.url + path, { body }));
  const order = (): Promise<unknown> => post("/orders", { name: "FishCo", quantity: 1 });
  const arrival = (name: string): Promise<boolean> => eventually(name, () => accepted.has(name), 30_000);
  const failing = async (): Promise<readonly string[]> =>
    (await client.webhooks())[0]?.failing?.map(({ change }) => change) ?? [];

  const types = ["order.placed", "order.cancelled", "hold.offered"];
  const added = await client.addWebhook({ url: `http://127.0.0.1:${port}/`, types, concurrency: 8 });
  assert.ok(added.kind === "changed");
  const { id } = added.webhook;
  for (const _ of refused) await order();
  await post("/orders/0/cancel");
  await order();
  await arrival("placed-4");
  await eventually("the failing changes", async () => (await failing()).length === refused.size);
  const changes = await failing();
  const [first = "", second = "", third = "", fourth = ""] = changes;
  assert.match(
    (await market.run("webhook", "list")).stdout,
    new RegExp(`${first} fails since .*: status 422`),
  );
  // Every undelivered change fails, or waits behind a failing one.
  await eventually("a lag", async () => ((await client.webhooks())[0]?.behindSeconds ?? 0) > 0);
  const { stdout } = await market.run("doctor");
  for (const part of [
    `${first} \\(status 422\\)`,
    `webhook skip ${id} ${first}`,
    `${id} is [1-9]\\d* s behind`,
  ])
    assert.match(stdout, new RegExp(part));

  await market.stop();
  await market.up();
  assert.deepEqual(await failing(), changes);
  await order();
  await arrival("placed-5");

  await post("/stocks", { name: "Rare", priceMinor: 1, quantity: 0 });
  await post("/waiting-list", { name: "Rare", customer: "ada", expiresIn: 1 });
  await runSuccessfully(market, "backup", market.file("backup"));
  await market.stop();
  rmSync(market.data, { recursive: true });
  await runSuccessfully(market, "restore", market.file("backup"), "--orders", "1");
  await market.up();
  assert.deepEqual(await failing(), changes);
  await order();
  assert.partialDeepStrictEqual(JSON.parse((await market.run("doctor", "--json")).stdout), {
    findings: [{ title: `Offers would expire before they reach webhook ${id}` }],
    webhooks: [{ id, status: "failed", failing: [{ change: first, error: "status 422" }] }],
  });
  await client.resumeWebhook(id);
  await arrival("placed-6");

  assert.ok(!accepted.has("cancelled-0"));
  await runSuccessfully(market, "webhook", "skip", `${id}`, first);
  assert.equal((await client.skipDelivery(id, second)).kind, "changed");
  await arrival("cancelled-0");
  refused.delete("placed-2");
  await runSuccessfully(market, "webhook", "retry", `${id}`, third);
  refused.delete("placed-3");
  assert.equal((await client.retryDelivery(id, fourth)).kind, "changed");
  await Promise.all([arrival("placed-2"), arrival("placed-3")]);
  await eventually("an active webhook", async () => (await client.webhooks())[0]?.status === "active");
  assert.partialDeepStrictEqual(await client.retryDelivery(id, first), { reason: "change-not-failing" });
});
