import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, Socket } from "node:net";
import { test } from "node:test";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { present } from "../../../lib/assert.ts";
import {
  setUpSharedWorld,
  startWorldForTest,
  statusAndReason,
  until,
} from "../test-support/fake-world.test-support.ts";

const world = setUpSharedWorld({ replicas: 3 });

async function fetchExport(path: string): Promise<string> {
  const response = await fetch(world.url + path);
  const text = Buffer.from(await response.arrayBuffer()).toString();
  assert.equal(response.status, 200, text);
  return text;
}

const importText = async (body: string, answers = ""): Promise<Record<string, number>> => {
  const reply = await fetch(`${world.url}/stocks/import?similar=new${answers}`, { method: "POST", body });
  const { data, error } = (await reply.json()) as { data: Record<string, number>; error?: object };
  assert.equal(error, undefined, JSON.stringify(error));
  return data;
};

test("importing an edited item export applies only the edits", async () => {
  await world.post("/stocks", { name: "=1+1", priceMinor: 5, quantity: 9, title: "'tis; -5 °C", sku: "007" });
  await world.post("/stocks", { name: "Old", priceMinor: 5, quantity: 0, retired: true });
  const file = await fetchExport("/stocks?format=csv");
  assert.match(file, /\r\nOld,,,,0\.05,0,yes,/);
  assert.match(
    file,
    /^\ufeffname,sku,title,topic,price,quantity,retired,max per order,max per customer,available from,available until,unit,as exported\r\n/,
  );
  assert.match(file, /\r\n'=1\+1,007,"'tis;' -5 °C",,0\.05,9,,,,,,,v1:/);
  assert.equal((await importText(file)).changed, 0);
  await world.post("/orders", { name: "FishCo", quantity: 2 });
  const before = (await world.get("/stocks/FishCo")).body.data.quantity;
  const edited = file.replace(
    /^(FishCo,.*?),[\d.]+,(\d+),/m,
    (_, start, stock) => `${start},20,${Number(stock) + 5},`,
  );
  assert.equal((await importText(edited)).changed, 1);
  await assert.rejects(importText(edited), /Was that this edit/);
  const [answer] = /applied@\w+=yes/.exec(JSON.stringify(await importText(edited, "&dryRun=true"))) ?? [];
  assert.equal((await importText(edited, `&answer=${answer}`)).changed, 0);
  const { quantity, price } = (await world.get("/stocks/FishCo")).body.data;
  assert.deepEqual([quantity, price], [before + 5, 20]);
});

test("items are exported for spreadsheets that expect decimal commas", async () => {
  const file = await fetchExport("/stocks?format=csv&decimal=comma");
  assert.match(file, /\r\nBoarCo;;;;28,59;\d+;/);
  assert.equal((await importText(file)).changed, 0);
});

test("orders and stock movements are exported oldest first, and `since` leaves out earlier ones", async () => {
  const start = (await world.get("/orders")).body.list.length;
  for (let i = 0; i < 3; i++) await world.post("/orders", { name: "BoarCo", quantity: 1, customer: "carla" });
  const orders = (await fetchExport("/orders?format=csv")).trim().split("\r\n");
  assert.equal(orders.length, 1 + start + 3);
  assert.deepEqual(
    orders.slice(-3).map((line) => Number(line.split(",")[0])),
    [start, start + 1, start + 2],
  );
  const moved = (await fetchExport("/changes?format=jsonl")).trim().split("\n");
  const boars = moved.map((line) => JSON.parse(line)).filter(({ item }) => item === "BoarCo");
  assert.deepEqual(
    boars.map(({ quantity, customer }) => [quantity, customer]),
    Array(3).fill([-1, "carla"]),
  );
  // All orders in the fake market have the same timestamp.
  const later = "since=2026-01-02T00:00:00Z";
  for (const path of ["/orders", "/changes"])
    assert.equal(await fetchExport(`${path}?format=jsonl&${later}`), "", path);
});

test("a return appears in the exported stock movements, even if its units are not restocked", async (t) => {
  const { url, get, post } = await startWorldForTest(t);
  const stock = async (): Promise<number> => (await get("/stocks/FishCo")).body.data.quantity;
  const before = await stock();
  await post("/orders", { name: "FishCo", quantity: 5 });
  await post("/orders/0/return", { lines: [{ line: 0, quantity: 1 }] });
  await post("/orders/0/return", { lines: [{ line: 0, quantity: 2 }], restock: false });
  await post("/orders/0/cancel", {});
  const csv = await (await fetch(`${url}/changes?format=csv`)).text();
  assert.deepEqual(csv.replace(/^\d+,/gm, "").trimEnd().split("\r\n"), [
    "position,at,kind,item_id,item,sku,quantity,held,order_number,reference,customer,returned,key,key_id,buyer,note",
    "2026-01-01T00:00:00.000Z,order-placed,1,FishCo,,-5,0,0,,,0,,,,",
    "2026-01-01T00:00:00.000Z,units-returned,1,FishCo,,1,0,0,,,1,,,,",
    "2026-01-01T00:00:00.000Z,units-returned,1,FishCo,,0,0,0,,,2,,,,",
    "2026-01-01T00:00:00.000Z,order-cancelled,1,FishCo,,2,0,0,,,0,,,,",
  ]);
  assert.equal(await stock(), before - 5 + 1 + 0 + 2);
});

test("an export is refused without the API token, or with an unknown format", async (t) => {
  const guarded = await startWorldForTest(t, { token: "secret" });
  for (const path of ["/stocks", "/orders", "/changes"]) {
    assert.deepEqual(statusAndReason(await guarded.get(`${path}?format=csv`)), [401, "unauthorized"]);
    assert.deepEqual(statusAndReason(await world.get(`${path}?format=xlsx`)), [400, "malformed"]);
  }
  assert.equal((await guarded.get("/stocks")).status, 200);
});

test("the export of a period includes all its orders and stock movements, even if a clock was wrong during the period", async (t) => {
  const { url, post, market } = await startWorldForTest(t);
  for (const day of ["2026-01-01", "2026-02-01", "2025-01-01", "2026-02-02", "2027-01-01", "2026-02-03"]) {
    market.wallClock = Date.parse(day);
    await post("/orders/batch", { orders: Array(4).fill({ name: "FishCo", quantity: 1, reference: day }) });
  }
  for (const path of ["/orders", "/changes"]) {
    const period = "since=2026-01-15T00:00:00Z&until=2026-03-01T00:00:00Z";
    const lines = (await (await fetch(`${url}${path}?format=jsonl&${period}`)).text()).trim().split("\n");
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).reference),
      ["2026-02-01", "2026-02-02", "2026-02-03"].flatMap((day) => Array(4).fill(day)),
    );
  }
});

test("an export ends whatever its pages' sizes are in characters and in bytes", async (t) => {
  const own = await startWorldForTest(t);
  // The names grow, so that some page is above Node's buffer size in bytes, and below it in characters.
  const rows = Array.from({ length: 3_200 }, (_, i) => `${i} ${"漢".repeat(5 + Math.floor(i / 60))},s${i},1`);
  const body = `name,sku,price\n${rows.join("\n")}`;
  assert.equal((await fetch(`${own.url}/stocks/import?similar=new`, { method: "POST", body })).status, 200);
  const reply = await fetch(`${own.url}/stocks?format=csv`, { signal: AbortSignal.timeout(30_000) });
  assert.equal((await reply.text()).match(/,s\d+,/g)?.length, rows.length);
});

for (const [query, listKind] of [
  ["payments=true&until=2099-01-01T00:00:00Z", "changes"],
  ["shipping=true", "orders"],
  ["q=nobody", "orders"],
] as const)
  test(`an export with ${query} keeps its connection open while it searches, and stops when its client leaves`, async (t) => {
    const { url, port, post, market, replicas } = await startWorldForTest(t);
    const replica = Object.assign(present(replicas[0], "a replica"), { listKind });
    const [path, pages] = [`/orders?format=csv&${query}`, 20];
    for (let i = 0; i < pages; i++) await post("/orders", { name: "FishCo", quantity: 1 });
    market.scannedRowsMax = 1;
    const { mock } = t.mock.method(Socket.prototype, "setTimeout");
    assert.match(await (await fetch(url + path)).text(), /order_number/);
    const restarts = mock.calls.filter((call) => call.arguments[0] === httpLimits.connectionTimeoutMs).length;
    assert.ok(replica.lists >= pages && restarts >= replica.lists, `${restarts} for ${replica.lists} pages`);

    Object.assign(replica, { holdsLists: true, lists: 0 });
    const sockets = [0, 1].map(() => connect(port, "127.0.0.1"));
    for (const socket of sockets) socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`);
    await until("both exports to begin", () => replica.heldQueries === 2);
    await Promise.all(sockets.map((socket) => once(socket.resetAndDestroy(), "close")));
    replica.releaseLists();
    let status = 503;
    while (status === 503) ({ status } = await fetch(`${url}/stocks?format=csv`));
    assert.equal(status, 200);
    assert.ok(replica.lists <= 4, `${replica.lists} pages`);
  });
