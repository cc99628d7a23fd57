/**
 * Tests a replica's answers to reads: pages stay within the size limit however large the rows are, and show nothing
 * newer than the replica's applied state.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "../../app/schema.ts";
import { apply, emptyMarket, latestRules } from "../../app/schema.ts";
import { holdRow, holdsTable } from "../../features/holds/tables.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { listQueryTimeSlices } from "../../lib/pacing.ts";
import { itemId, logIndex, orderNumber, position, sessionId, term } from "../../lib/units.ts";
import { tableIndexOf } from "../../market/state/market.ts";
import { noStoredRows } from "../../market/state/stored-rows.ts";
import { itemsTable, orderStateRow } from "../../market/tables/rows.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { answerReads } from "../../protocol/reads/answer-reads.ts";
import { ListQueue } from "../../protocol/reads/list-queue.ts";
import type { Freshness, Query } from "../../protocol/reads/read-request.ts";
import type { ReadReply } from "../../protocol/service.ts";
import { MemoryStore } from "../../storage/store/memory-store.ts";
import type { OrdersPage } from "../../storage/store/port.ts";
import { AppliedProgress } from "./applied-progress.ts";
import { DryOrders } from "./dry-orders.ts";
import { type ReplicaReadContext, runQuery } from "./replica-reads.ts";

const listQueue = new ListQueue(listQueryTimeSlices.replica);
const pageBytesMax = 256 * 1024;
const orderCount = 60;
const itemCount = 3_000;

/** The longest possible name, with four bytes per character. */
function largeName(n: number): string {
  const number = String(n);
  return number + "\u{1f41f}".repeat(requestLimits.nameCodePoints - number.length);
}

/** A market of many items with long names, and orders with the maximum number of lines. */
function largeMarket(): ReplicaReadContext {
  const market = emptyMarket();
  const store = new MemoryStore();
  let index = 0;
  const run = (...commands: Command[]): void => {
    const { rows } = apply(market, { at: 0, commands }, noStoredRows);
    store.append(logIndex(++index), term(1), rows);
  };
  run({
    kind: "found",
    rules: latestRules,
    definition: {
      name: "large",
      resource: "fish",
      currency: "USD",
      sides: ["buy"],
      items: Array.from({ length: itemCount }, (_, n) => ({
        name: largeName(n),
        priceMinor: 1,
        quantity: orderCount,
      })),
    },
  });
  run({ kind: "open-session" });
  const session = sessionId(market.position);
  const lines = Array.from({ length: requestLimits.linesPerOrder }, (_, n) => ({
    item: { kind: "id", id: itemId(n + 1) } as const,
    quantity: 1,
  }));
  for (let sequence = 1; sequence <= orderCount; sequence++) {
    const id = { kind: "session", session, sequence } as const;
    run({ kind: "place", id, side: "buy", shape: "lines", lines });
  }
  const applied = new AppliedProgress(logIndex(index), market.position);
  return {
    market,
    store,
    applied,
    readPoint: () => Promise.resolve(),
    lists: listQueue,
    dryOrders: new DryOrders(market, store),
  };
}

type Page = Extract<ReadReply, { kind: "rows" }>;

function readWithFreshness(host: ReplicaReadContext, freshness: Freshness, query: Query): Promise<ReadReply> {
  const { promise, resolve } = Promise.withResolvers<ReadReply>();
  answerReads(host, runQuery, { reply: resolve, isDisconnected: false, isBacklogged: false }, [
    { correlationId: 1, freshness, query },
  ]);
  return promise;
}

async function readStalePage(host: ReplicaReadContext, query: Query): Promise<Page> {
  const answered = await readWithFreshness(host, { kind: "stale" }, query);
  assert.ok(answered.kind === "rows");
  return answered;
}

function decodeRows<Row>({ rows }: Page, read: (reader: ByteReader) => Row): Row[] {
  const reader = new ByteReader(rows);
  const found = Array.from({ length: reader.varint() }, () => read(reader));
  reader.end();
  return found;
}

test("a page of large orders is cut at the byte limit, and the following pages return the remaining orders", async () => {
  const host = largeMarket();
  const numbers: number[] = [];
  let pages = 0;
  for (let more = true; more; pages++) {
    const before = numbers.at(-1);
    const query = { kind: "orders", limit: 1_001, ...(before !== undefined && { before }) } as const;
    const page = await readStalePage(host, query);
    const found = decodeRows(page, orderStateRow.read);
    const largest = page.rows.length / found.length;
    assert.ok(page.rows.length < pageBytesMax + largest * 2, `${page.rows.length} bytes`);
    numbers.push(...found.map(({ order }) => order.number));
    more = page.more;
  }
  assert.deepEqual(
    numbers,
    Array.from({ length: orderCount }, (_, n) => orderCount - 1 - n),
  );
  assert.ok(pages > 2, `${pages} pages`);
});

test("a page of items is cut at the byte limit and marked as incomplete, while a smaller page is complete", async () => {
  const host = largeMarket();
  const large = await readStalePage(host, { kind: "items", after: 0, limit: itemCount });
  const found = decodeRows(large, itemsTable.row.read);
  assert.ok(large.more && found.length > 1_000 && found.length < itemCount, `${found.length} items`);
  const rest = await readStalePage(host, { kind: "items", after: found.length, limit: itemCount });
  assert.equal(decodeRows(rest, itemsTable.row.read)[0]?.id, found.length + 1);
  const small = await readStalePage(host, { kind: "items", after: 0, limit: 1_000 });
  assert.deepEqual([small.more, decodeRows(small, itemsTable.row.read).length], [false, 1_000]);
});

test("reads from a replica omit orders that the replica has stored but not yet applied", async () => {
  const host = largeMarket();
  const known = 5;
  const behind = { ...host, market: { ...host.market, nextOrder: orderNumber(known) } };
  const numbersOf = (page: Page): number[] =>
    decodeRows(page, orderStateRow.read).map(({ order }) => order.number);
  assert.deepEqual(numbersOf(await readStalePage(behind, { kind: "order", number: known - 1 })), [known - 1]);
  assert.deepEqual(numbersOf(await readStalePage(behind, { kind: "order", number: known })), []);
  const all = [4, 3, 2, 1, 0];
  const lists: readonly (readonly [Omit<Extract<Query, { kind: "orders" }>, "kind" | "limit">, number[]])[] =
    [
      [{}, all],
      [{ before: orderCount }, all],
      [{ before: known - 1 }, all.slice(1)],
      [{ after: 1 }, all.slice(0, 3)],
      [{ after: known }, []],
      [{ item: largeName(1) }, all],
    ];
  for (const [filter, numbers] of lists) {
    assert.deepEqual(
      numbersOf(await readStalePage(behind, { kind: "orders", ...filter, limit: 8 })),
      numbers,
    );
  }
});

test("a hold past its deadline is shown as expired, even before a command has ended it", async () => {
  const host = largeMarket();
  const { market } = host;
  const run = (...commands: Command[]): unknown => apply(market, { at: 0, commands }, noStoredRows);
  const id = { kind: "session", session: sessionId(2), sequence: orderCount + 1 } as const;
  const lines = [{ item: { kind: "id", id: itemId(2_000) }, quantity: 1 }] as const;
  const hold = [1, 2, 3, 4] as const;
  const limits = { ticks: 1, ticksMax: 1, unitsMax: 1 };
  run({ kind: "hold", id, shape: "single", lines, hold, ...limits }, { kind: "tick" });
  const howEnded = async (): Promise<readonly unknown[]> =>
    decodeRows(await readStalePage(host, { kind: "hold", hold }), holdRow.read).map(({ end }) => end?.how);
  assert.deepEqual(await howEnded(), [undefined]);
  market.rules = { ...market.rules, ...{ expiredLinesPerCommand: 0 } };
  run({ kind: "tick" });
  assert.equal(tableIndexOf(market, holdsTable).active.byPosition.size, 1);
  assert.deepEqual(await howEnded(), ["expired"]);
  assert.deepEqual(
    decodeRows(await readStalePage(host, { kind: "hold", hold: [9, 9, 9, 9] }), holdRow.read),
    [],
  );
});

test("a replica that has no market yet refuses every read as unavailable", async () => {
  const applied = new AppliedProgress(logIndex(0), position(0));
  const market = emptyMarket();
  const host = {
    market,
    store: new MemoryStore(),
    applied,
    readPoint: () => Promise.resolve(),
    lists: listQueue,
    dryOrders: new DryOrders(market, new MemoryStore()),
  };
  const queries: readonly Query[] = [
    { kind: "item", item: "FishCo" },
    { kind: "items", after: 0, limit: 1 },
    { kind: "order", number: 0 },
    { kind: "orders", limit: 1 },
    { kind: "hold", hold: [0, 0, 0, 0] },
    { kind: "position" },
  ];
  const least: Freshness = { kind: "at-least", position: position(0) };
  for (const freshness of [{ kind: "stale" }, { kind: "latest" }, least] as const) {
    for (const query of queries) {
      const refused = { kind: "failed", correlationId: 1, code: "unavailable" };
      assert.deepEqual(await readWithFreshness(host, freshness, query), refused);
    }
  }
});

test("an order search that times out before finding a match returns a cursor for continuing", async () => {
  const host = largeMarket();
  const page: OrdersPage = { numbers: [], rows: new Uint8Array(), next: orderNumber(17) };
  const deadlines: number[] = [];
  const orders = (_: unknown, deadlineMs = 0): Promise<OrdersPage> => {
    deadlines.push(deadlineMs - performance.now());
    return Promise.resolve(page);
  };
  const busy: ReplicaReadContext = { ...host, store: { ...host.store, orders } };
  const query = { kind: "orders", customer: "guest", limit: 1 } as const;
  const answered = await readStalePage(busy, { ...query, withinMs: 70 });
  assert.deepEqual([answered.more, answered.next, decodeRows(answered, orderStateRow.read)], [true, 17, []]);
  assert.ok((deadlines[0] ?? 0) <= 70, "nobody waits for longer");
});
