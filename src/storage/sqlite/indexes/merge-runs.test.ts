import assert from "node:assert/strict";
import { describe, it } from "node:test";
import Database from "better-sqlite3";
import { itemId, orderNumber, position } from "../../../lib/units.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { upgradeToNewestFormat } from "../tables/newest-format.ts";
import { allTablesSql } from "../tables/sql-schema.ts";
import { orderFinder } from "./order-finder.ts";
import { trimRuns } from "./order-runs.ts";
import { runWriter } from "./run-writer.ts";

const customerCount = 5;

const sampleOrder = (number: number): OrderRow => ({
  number: orderNumber(number),
  position: position(number + 1),
  side: "buy",
  shape: "lines",
  // Give every order two lines of item 1, to check that the index still lists the order only once.
  lines: [1, 2 + (number % 3), 1].map((id) => ({
    id: itemId(id),
    name: `${id}`,
    quantity: 1,
    priceMinor: 1,
  })),
  totalMinor: 3,
  customer: `customer ${number % customerCount}`,
  ...(number % 7 === 0 && { reference: `reference ${number}` }),
  at: 0,
});

/** Merge limits that are so low that one merge is spread over several transactions. */
const slowMergeLimits = { fanIn: 3, movedPerEntry: 4, movedMin: 10 };

class TestOrderIndex {
  readonly database = new Database(":memory:");
  #writer: ReturnType<typeof runWriter>;
  nextOrder = 0;

  constructor() {
    this.database.exec(allTablesSql);
    this.database.transaction(() => upgradeToNewestFormat(this.database))();
    this.#writer = runWriter(this.database, slowMergeLimits);
  }

  /** Replaces the index writer, which loses its merges in progress, as a restart or a failed transaction does. */
  resetWriter(): void {
    this.#writer = runWriter(this.database, slowMergeLimits);
  }

  addOrders(count: number): void {
    this.database.transaction(() => {
      for (let i = 0; i < count; i++) this.#writer.add(sampleOrder(this.nextOrder++));
      this.#writer.end();
    })();
  }

  trim(from: number): void {
    trimRuns(this.database, from);
    this.nextOrder = from;
  }

  /** Asserts that the index finds every order exactly once by its item, its customer and its reference. */
  assertFindsAllOrders(): void {
    const finder = orderFinder(this.database);
    const below = (step: number, first: number): number[] => {
      const numbers = Array.from({ length: this.nextOrder }, (_, number) => number);
      return numbers.filter((number) => number % step === first).reverse();
    };
    assert.deepEqual([...finder.ofItem(1, -1, this.nextOrder)], below(1, 0));
    assert.deepEqual([...finder.ofItem(3, -1, this.nextOrder)], below(3, 1));
    assert.deepEqual([...finder.ofCustomer("customer 2", -1, this.nextOrder)], below(customerCount, 2));
    const seventh = this.nextOrder - 1 - ((this.nextOrder - 1) % 7);
    assert.deepEqual([...finder.ofReference(`reference ${seventh}`, -1, this.nextOrder)], [seventh]);
  }

  countRuns(where: string): number {
    return Number(this.database.prepare(`SELECT count(*) FROM order_runs WHERE ${where}`).pluck().get());
  }
}

describe("merging the sorted runs of the order index", () => {
  it("while the order index merges its sorted runs, it finds every order exactly once, and the number of runs stays small", () => {
    const runs = new TestOrderIndex();
    let underWay = 0;
    for (let group = 0; group < 400; group++) {
      runs.addOrders(1 + ((group * 7) % 40));
      underWay += runs.countRuns("live = 0");
      if (group % 9 === 0) runs.assertFindsAllOrders();
    }
    runs.assertFindsAllOrders();
    assert.ok(underWay > 0, "some merges took several groups");
    // The limit of 20 runs allows for five levels with two runs each, plus the runs that are added to each level during
    // a merge.
    assert.ok(runs.countRuns("live = 1") <= 20, `${runs.countRuns("live = 1")} runs`);
    assert.ok(runs.countRuns("level >= 4") > 0);
  });

  it("when merges of the order index's sorted runs are interrupted, no order is lost or duplicated, and partial results are deleted", () => {
    const runs = new TestOrderIndex();
    for (let group = 0; group < 200; group++) {
      runs.addOrders(10);
      if (group % 5 === 0) runs.resetWriter();
      if (group % 10 === 0) runs.assertFindsAllOrders();
    }
    for (let group = 0; group < 100; group++) runs.addOrders(1);
    runs.assertFindsAllOrders();
    assert.ok(runs.countRuns("live = 0") <= 4, `${runs.countRuns("live = 0")} runs are left over`);
    const orphans = "SELECT count(*) FROM order_blocks WHERE run NOT IN (SELECT id FROM order_runs)";
    assert.equal(runs.database.prepare(orphans).pluck().get(), 0);
  });

  it("the index finds every order exactly once after the newest orders were removed and added again", () => {
    const runs = new TestOrderIndex();
    for (let round = 0; round < 12; round++) {
      for (let group = 0; group < 15; group++) runs.addOrders(11);
      runs.trim(runs.nextOrder - 1 - round * 9);
      runs.assertFindsAllOrders();
    }
    for (let group = 0; group < 60; group++) runs.addOrders(11);
    runs.assertFindsAllOrders();
  });
});
