/** Plays a shop order by order, plants faults in its books, and expects `reconcile` to report exactly those. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { OrderOutcome } from "../../shopper/options.ts";
import { renderPage } from "../report.ts";
import { reconcile } from "./reconcile.ts";
import { describeReconciliation, summarizeReconciliation } from "./reconciliation-text.ts";

/** What the client hears, the entries in logs A and B, the changes in catalogs X and Y, and what must be reported. */
const fates = {
  refused: ["refused", [0, 0], [0, 0], ""],
  unanswered: ["unknown", [0, 0], [0, 0], ""],
  lost: ["confirmed", [1, 0], [1, 1], "missing:B stock-against-log:XB,YB"],
  duplicated: ["confirmed", [2, 2], [2, 2], "extra-confirmed:A,B stock-beyond-unknown:X,Y"],
  replyLost: ["unknown", [1, 1], [1, 1], "extra-unknown:A,B stock-within-unknown:X,Y"],
  unrecorded: ["unknown", [0, 0], [1, 1], "stock-within-unknown:X,Y stock-against-log:XA,XB,YA,YB"],
  reversed: ["unknown", [0, 0], [-1, -1], "stock-beyond-unknown:X,Y stock-against-log:XA,XB,YA,YB"],
  takenTwice: [
    "unknown",
    [1, 1],
    [2, 2],
    "extra-unknown:A,B stock-within-unknown:X,Y stock-beyond-unknown:X,Y stock-against-log:XA,XB,YA,YB",
  ],
  refusedInVain: ["refused", [1, 1], [1, 1], "extra-refused:A,B stock-beyond-unknown:X,Y"],
  invented: [undefined, [1, 0], [0, 0], "extra-unrequested:A stock-against-log:XA,YA"],
  diverged: [
    "confirmed",
    [1, 1],
    [1, 0],
    "stock-beyond-unknown:Y stock-against-log:YA,YB catalogs-differ:XY",
  ],
} as const;
const served = ["confirmed", [1, 1], [1, 1], ""] as const;

const trade = fc.record({ side: fc.constantFrom("buy", "sell"), quantity: fc.integer({ min: 1, max: 3 }) });
// Each item has one kind of fault, because opposite faults of one item can cancel out without a trace.
const item = fc.record({
  sound: fc.array(trade),
  faulty: trade,
  times: fc.nat(3),
  fate: fc.constantFrom(...Object.values(fates)),
});

test("exactly the planted faults are reported, whether or not confirmations have numbers", async () => {
  const property = fc.property(fc.array(item), fc.boolean(), (items, isNumbered) => {
    const initial = new Map(items.map((_, i) => [`item ${i}`, 500 + i]));
    const logs = ["A", "B"].map((name) => ({
      name,
      orders: [] as Omit<OrderOutcome, "outcome">[],
      unreadable: 0,
    }));
    const catalogs = ["X", "Y"].map((name) => ({ name, stock: new Map(initial) }));
    const heard: OrderOutcome[] = [];
    const planted = new Map<string, number>();
    let number = 0;
    const play = (
      order: Omit<OrderOutcome, "outcome">,
      [outcome, entries, changes, reports]: typeof served | (typeof fates)[keyof typeof fates],
    ): void => {
      if (outcome)
        heard.unshift({ ...order, outcome, ...(isNumbered && outcome === "confirmed" && { number }) });
      for (const [i, { orders }] of logs.entries())
        for (let copy = 0; copy < (entries[i] ?? 0); copy++) orders.push({ ...order, number: number + copy });
      number += 2;
      const step = order.side === "sell" ? order.quantity : -order.quantity;
      for (const [i, { stock }] of catalogs.entries())
        stock.set(order.name, (stock.get(order.name) ?? 0) + step * (changes[i] ?? 0));
      for (const [, kind, places = ""] of reports.matchAll(/(\S+):(\S+)/g))
        for (const place of places.split(",")) {
          const key = `${kind} ${place.split("").join(" against ")}`;
          planted.set(key, (planted.get(key) ?? 0) + (/[XY]/.test(place) ? order.quantity : 1));
        }
    };
    for (const [i, { sound, faulty, times, fate }] of items.entries()) {
      for (const one of sound) play({ ...one, name: `item ${i}` }, served);
      const quantity = fate === fates.invented ? 9 : faulty.quantity;
      for (let n = 0; n < times; n++) play({ ...faulty, quantity, name: `item ${i}` }, fate);
    }
    const { differences } = reconcile(heard, { initial, logs, catalogs });
    assert.deepEqual(
      new Map(differences.map(({ kind, where, count }) => [`${kind} ${where}`, count])),
      planted,
    );
  });
  await fc.assert(property, { numRuns: 500 });
});

const fish = { name: "fish", side: "buy", quantity: 2, outcome: "confirmed", number: 0 } as const;

test("an entry with another number, item, side or quantity does not account for a confirmation", () => {
  for (const other of [{ number: 1 }, { name: "boar" }, { side: "sell" }, { quantity: 3 }] as const) {
    const logs = [{ name: "A", orders: [{ ...fish, ...other }], unreadable: 1 }];
    const { differences } = reconcile([fish], { initial: new Map(), logs, catalogs: [] });
    assert.match(differences.map(({ kind }) => kind).join(), /^missing,extra-\w+,unreadable$/);
  }
});

test("the page counts and explains an extra order that all replicas have", () => {
  const orders = Array.from({ length: 235 }, (_, number) => ({ ...fish, number }));
  const result = reconcile(orders.slice(1), {
    initial: new Map([["fish", 470]]),
    logs: ["A", "B"].map((name) => ({ name, orders, unreadable: 0 })),
    catalogs: [{ name: "X", stock: new Map([["fish", 0]]) }],
  });
  const figures = [describeReconciliation("Asterix", result)];
  const section = { id: "", title: "", reading: "", method: "", published: "", figures };
  const sections = [{ ...section, finding: summarizeReconciliation(result) }];
  const page = renderPage({ title: "", introduction: [], facts: [], sections });
  assert.match(
    page,
    /234 confirmed orders found: logged more often than confirmed \(1 order\); stock .* \(2 units\)\./,
  );
  assert.match(page, /logged by B<\/th><td>235/);
  assert.match(page, /<dd>1 order in A, 1 order in B\. The entry has no confirmation/);
});
