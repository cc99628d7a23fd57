/** More connections than a process may have open files: idle ones make room, and only busy ones cause refusals. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { call, dataOf, metric } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { fullTest } from "../../src/lib/depth.test-support.ts";
import { startMarket } from "./market.test-support.ts";

const openFilesMax = 320;
const openedAtOnce = 16;

const order = { name: "FishCo", quantity: 1 };

function post(path: string, fields: object): string {
  const body = JSON.stringify(fields);
  return `POST ${path} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

const probe = "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n";

/** A connection that stays open until the market closes it. */
const open = (port: number): Socket => connect(port, "127.0.0.1").on("error", () => undefined);

async function statusOf(socket: Socket, request: string): Promise<number> {
  assert.ok(socket.writable, "the market has closed the connection");
  socket.write(request);
  const [reply] = (await once(socket, "data")) as [Buffer];
  return Number(reply.toString("latin1", 9, 12));
}

/** Opens connections until one is refused. Each has sent an order except for its last byte. */
async function occupy(
  t: TestContext,
  port: number,
  most: number,
): Promise<{ busy: Socket[]; leave(): void }> {
  const busy: Socket[] = [];
  const leave = (): void => {
    for (const socket of busy) socket.destroy();
  };
  t.after(leave);
  while (busy.length <= most) {
    const socket = open(port);
    if ((await statusOf(socket, probe + post("/orders", order).slice(0, -1))) === 503) return { busy, leave };
    busy.push(socket);
  }
  throw new Error(`${busy.length} connections were served, and ${most} are the most`);
}

/** The given number of buyers poll once and keep their connections. Then the shop orders. */
async function orderBehindCrowd({ url, port }: { url: string; port: number }, buyers: number): Promise<void> {
  dataOf(await call(`${url}/stocks`, { body: { name: "LP", priceMinor: 1, quantity: 300 } }));
  // Before a sale opens, buyers get long polling intervals. In a short queue they do not, so their idle connections
  // must be evicted.
  dataOf(
    await call(`${url}/sales`, {
      body: { name: "later", items: ["LP"], opensAt: new Date(Date.now() + 600_000) },
    }),
  );
  dataOf(await call(`${url}/sales`, { body: { name: "now", items: ["GameStart"], admissionSeconds: 10 } }));
  dataOf(await call(`${url}/sales/now/pause`, { body: {} }));
  const kept = [post("/orders", order), probe].map((request) => ({ request, socket: open(port) }));
  const useKept = async (): Promise<void> => {
    for (const { socket, request } of kept) assert.equal(await statusOf(socket, request), 200);
  };
  await useKept();
  let joined = 0;
  const join = async (): Promise<void> => {
    while (joined < buyers) {
      const path = `/sales/${++joined % 4 === 0 ? "later" : "now"}/queue`;
      assert.equal(await statusOf(open(port), post(path, { customer: `buyer-${joined}` })), 200);
    }
  };
  await Promise.all(Array.from({ length: openedAtOnce }, join));
  dataOf(await call(`${url}/orders`, { body: order }));
  await useKept();
  const last = open(port);
  last.write(post("/sales/later/queue", { customer: "last" }));
  assert.match(String(await once(last, "data")), /^HTTP\/1.1 200.*Connection: close/s);
  await eventually(
    "counted evictions",
    async () => (await metric(url, "bazaar_connections_evicted_total")) > 0,
  );
}

/** Whether a new connection is served. One that is refused may be closed at once. */
async function isServed(url: string): Promise<boolean> {
  return await call(`${url}/stocks/FishCo`).then(
    ({ status }) => status === 200,
    () => false,
  );
}

// At the standard depth, the next test covers this with a smaller crowd.
fullTest(
  "with 4,096 open files, 6,000 waiting buyers are all answered, and so is the shop's next order",
  async (t) => {
    await orderBehindCrowd(await startMarket(t, { openFilesMax: 4_096, standalone: true }), 6_000);
  },
);

test("two front-ends refuse connections only while all their existing connections are busy", async (t) => {
  const market = await startMarket(t, { openFilesMax, frontends: 2, orders: 1, catalogs: 0 });
  const { url, port } = market;
  const max = await metric(url, "bazaar_connections_max", 2);
  assert.ok(max > 0 && max < openFilesMax * 2, `${max} connections`);
  assert.match(market.said, new RegExp(`^connections ${max / 2} at most`, "m"));

  const [full] = await market.processes("frontend");
  const ofOne = await occupy(t, full?.port ?? 0, max / 2);
  // The other front-end still has free connections.
  await eventually("twenty connections in a row to be served", async () => {
    for (let i = 0; i < 20; i++) if (!(await isServed(url))) return false;
    return true;
  });
  ofOne.leave();
  const allHaveLeft = async (): Promise<boolean> => (await metric(url, "bazaar_connections", 2)) < 8;
  await eventually("the connections to be closed", allHaveLeft);

  const { busy, leave } = await occupy(t, port, max);
  assert.equal(await statusOf(busy[0] as Socket, "}"), 200, "an order from before");
  await eventually("a warning", () => /connections are open, and new ones are refused/.test(market.said));
  leave();
  await eventually("new connections to be served", () => allHaveLeft().catch(() => false));
  assert.ok((await metric(url, "bazaar_connections_refused_total", 2)) > 0);

  await orderBehindCrowd(market, 2 * max);
  assert.deepEqual(await market.unexpectedEnds(), []);
});
