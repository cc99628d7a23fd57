import assert from "node:assert/strict";
import { test } from "node:test";
import {
  setUpSharedWorld,
  startWorldForTest,
  statusAndReason,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";

interface Change {
  readonly id: string;
  readonly kind: string;
  readonly stock: readonly { readonly id: number; readonly quantity: number; readonly held?: number }[];
}

const world = setUpSharedWorld({ replicas: 3 });
const fishOrder = { name: "FishCo", quantity: 2 };

async function readChangesPage(
  query: string,
): Promise<{ readonly found: readonly Change[]; readonly next: string }> {
  const response = await fetch(`${world.url}/changes?${query}`);
  const body = (await response.json()) as { data: readonly Change[]; next: string };
  assert.equal(response.status, 200, JSON.stringify(body));
  return { found: body.data, next: body.next };
}

/** Reads all changes after a position, page by page. */
async function readAllChanges(query: string, after = "0"): Promise<readonly Change[]> {
  const found: Change[] = [];
  for (let next = after; ;) {
    const page = await readChangesPage(`${query}&after=${next}`);
    found.push(...page.found);
    if (page.found.length === 0) return found;
    next = page.next;
  }
}

test("the change feed lists every change once and in order, and can be filtered by item", async () => {
  await world.post("/orders", fishOrder);
  await world.post("/orders", { ...fishOrder, type: "sell", quantity: 7 });
  await world.post("/orders/0/cancel", {});
  await world.post("/stocks", { name: "New", priceMinor: 5, quantity: 9 });
  await fetch(`${world.url}/stocks/FishCo`, { method: "PATCH", body: '{"delta":-3}', headers: jsonHeaders });
  const found = await readAllChanges("limit=2");
  assert.deepEqual(
    found.map(({ kind }) => kind),
    ["order-placed", "order-placed", "order-cancelled", "item-added", "item-changed"],
  );
  assert.equal(new Set(found.map(({ id }) => id)).size, found.length);
  const moved = (await readAllChanges("name=fishco")).flatMap(({ stock }) =>
    stock.map(({ quantity }) => quantity),
  );
  assert.deepEqual(moved, [-2, 7, 2, -3]);
  assert.deepEqual(await readAllChanges("name=MenhirCo"), []);
  world.market.scannedRowsMax = 1;
  assert.deepEqual(
    await readAllChanges("name=New"),
    found.slice(3, 4),
    "the front-end continues a search that was cut short",
  );
  world.market.scannedRowsMax = Number.POSITIVE_INFINITY;
});

test("filtering the change feed by an unknown item name gets 404 rather than an empty page", async () => {
  assert.deepEqual(statusAndReason(await world.get("/changes?name=Nothing")), [404, "item-not-found"]);
  assert.deepEqual(statusAndReason(await world.get(`/changes?after=${Number.MAX_SAFE_INTEGER}&wait=1`)), [
    400,
    "malformed",
  ]);
});

const jsonHeaders = { "Content-Type": "application/json" };

test("a long poll returns the next change, or an empty page when it times out", async () => {
  const { next } = await readChangesPage("after=999999&limit=1");
  assert.equal(next, "999999", "a position that is not reached yet is kept");
  const last = (await readChangesPage("")).next;
  const waiting = readChangesPage(`after=${last}&wait=30`);
  const { number } = (await world.post("/orders", fishOrder)).body.data;
  const { found } = await waiting;
  assert.deepEqual(
    found.map(({ id }) => id.split("-").slice(1).join("-")),
    [`order-placed-${number}`],
  );
  const end = await readChangesPage(`after=${(await readChangesPage("")).next}&wait=1`);
  assert.deepEqual(end.found, []);
});

test("GET /changes answers 400 to malformed parameters, and 410 to a position that a restore has lost", async (t) => {
  for (const query of ["after=-1", "wait=31", "limit=0", "since=1", "name="]) {
    const answer = await world.get(`/changes?${query}`);
    assert.deepEqual(statusAndReason(answer), [400, "malformed"], query);
  }
  const restoration = { backupPosition: 20, backupOrders: 2, resumedAfter: 1_000_000 };
  const restored = await startWorldForTest(t, { restorations: [restoration], token: "secret" });
  assert.deepEqual(statusAndReason(await restored.get("/changes")), [401, "unauthorized"]);
  const authorized = { headers: { Authorization: "Bearer secret" } };
  assert.deepEqual(statusAndReason(await restored.get("/changes?after=21", authorized)), [
    410,
    "position-lost",
  ]);
});

test("reading the change feed from a position that a restore discarded returns 410, with the position to continue from", async (t) => {
  const { get } = await startWorldForTest(t, {
    restorations: [
      { backupPosition: 1, backupOrders: 0, resumedAfter: 1_000 },
      // The second restore used a backup that was taken right after the first restore, before any new command.
      { backupPosition: 1_000, backupOrders: 0, resumedAfter: 2_000 },
      { backupPosition: 2_050, backupOrders: 0, resumedAfter: 3_000 },
    ],
  });
  for (const [after, next] of [
    [2, "1"],
    [1_500, "1"],
    [2_051, "2050"],
    [3_000, "2050"],
  ] as const) {
    const { error } = (await get(`/changes?after=${after}`)).body;
    assert.deepEqual({ ...error, message: "" }, { code: 410, reason: "position-lost", message: "", next });
    assert.ok(error?.message.endsWith(`Continue with after=${next}.`), error?.message);
    assert.equal((await get(`/changes?after=${next}`)).status, 200);
  }
});
