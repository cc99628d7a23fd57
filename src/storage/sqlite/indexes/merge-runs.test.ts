import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { describe, it } from "node:test";
import * as fc from "fast-check";
import { itemId, orderNumber, position } from "../../../lib/units.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { memoryDatabase } from "../databases.test-support.ts";
import { StoreDamage } from "../file/damage.ts";
import { toStoreFailure } from "../file/file-failure.ts";
import { allTablesSql } from "../tables/sql-schema.ts";
import { prepareArrays, selectValue, transactional } from "../tables/statements.ts";
import { blockChecksum } from "./block-checksums.ts";
import { orderFinder } from "./order-finder.ts";
import { forEachIndexHash } from "./order-hashes.ts";
import { runWriter } from "./run-writer.ts";
import { liveRunsReader, runSearcher, trimRuns } from "./sorted-runs.ts";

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
  readonly database = new DatabaseSync(":memory:");
  #writer: ReturnType<typeof runWriter>;
  nextOrder = 0;

  constructor() {
    this.database.exec(allTablesSql);
    this.#writer = runWriter(this.database, "order", slowMergeLimits);
  }

  /** Replaces the index writer, which loses its merges in progress, as a restart or a failed transaction does. */
  resetWriter(): void {
    this.#writer = runWriter(this.database, "order", slowMergeLimits);
  }

  addOrders(count: number): void {
    transactional(this.database, () => {
      for (const end = this.nextOrder + count; this.nextOrder < end; this.nextOrder++)
        forEachIndexHash(sampleOrder(this.nextOrder), (hash) => this.#writer.put(hash, this.nextOrder));
      this.#writer.end();
    })();
  }

  trim(from: number): void {
    trimRuns(this.database, "order", from);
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
    return Number(selectValue(this.database, `SELECT count(*) FROM order_runs WHERE ${where}`));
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
    assert.equal(selectValue(runs.database, orphans), 0);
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

describe("an index of positions, which jump at a restore", () => {
  const steps = fc.array(
    fc.oneof(
      { weight: 30, arbitrary: fc.record({ hashes: fc.array(fc.constantFrom(0, 7, 2 ** 31, 2 ** 32 - 1)) }) },
      { weight: 2, arbitrary: fc.record({ skip: fc.constantFrom(2 ** 21, 2 ** 31 - 40, 2 ** 32, 3e12) }) },
      { weight: 1, arbitrary: fc.record({ remove: fc.nat(60) }) },
      { weight: 1, arbitrary: fc.constant({ restart: true }) },
    ),
    { minLength: 40, maxLength: 120 },
  );

  it("finds what a list finds after any writes, jumps, removals and restarts, and keeps one run for each older span", async () => {
    const property = fc.property(steps, (drawn) => {
      const database = memoryDatabase(allTablesSql);
      const [live, search] = [liveRunsReader(database, "answer"), runSearcher(database, "answer")];
      let writer = runWriter(database, "answer", slowMergeLimits);
      const rows: { hash: number; at: number }[] = [];
      let next = 1;
      const assertFindsAll = () => {
        for (const hash of [0, 1, 7, 2 ** 31, 2 ** 32 - 1])
          assert.deepEqual(
            [...search(live(), hash, -1, Number.MAX_SAFE_INTEGER)].reverse(),
            rows.filter((row) => row.hash === hash).map(({ at }) => at),
          );
      };
      for (const step of drawn) {
        if ("hashes" in step) {
          for (const hash of step.hashes) {
            rows.push({ hash, at: next });
            writer.put(hash, next++);
          }
          writer.end();
        } else if ("skip" in step) next += step.skip;
        else if ("restart" in step) writer = runWriter(database, "answer", slowMergeLimits);
        else {
          next = rows.splice(Math.max(0, rows.length - step.remove))[0]?.at ?? next;
          trimRuns(database, "answer", next);
        }
        assertFindsAll();
      }
      writer = runWriter(database, "answer");
      writer.put(9, next + 2 ** 32);
      for (let i = 0; i < 20; i++) writer.end();
      assertFindsAll();
      assert.equal(new Set(live().map(({ first }) => Math.floor(first / 2 ** 31))).size, live().length);
      database.close();
    });
    await fc.assert(property);
  });
});

it("a merge over a flipped bit in a block whose checksum matches reports damage, or loses at most the entry with that bit", () => {
  const database = memoryDatabase(allTablesSql);
  const [live, search] = [liveRunsReader(database, "answer"), runSearcher(database, "answer")];
  const hashes = Array.from({ length: 520 }, (_, n) => Math.imul(n + 1, 0x9e37_79b1) >>> 0);
  const writeRun = (from: number, to: number) => {
    const writer = runWriter(database, "answer", { fanIn: 2, movedPerEntry: 1, movedMin: 2_000 });
    for (let n = from; n < to; n++) writer.put(hashes[n] as number, n);
    writer.end();
  };
  writeRun(0, 501);
  const blocks = prepareArrays(database, "SELECT id, entries FROM answer_blocks").all() as [
    number,
    Uint8Array,
  ][];
  assert.equal(blocks.length, 2);
  for (const [id, block] of blocks)
    for (const entry of new Set([0, block.length >> 4, block.length / 8 - 1]))
      for (let bit = 64 * entry; bit < 64 * (entry + 1); bit++) {
        database.exec("BEGIN");
        const flipped = block.map((byte, i) => (i === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
        database
          .prepare("UPDATE answer_blocks SET entries = ?, checksum = ? WHERE id = ?")
          .run(flipped, blockChecksum(flipped), id);
        try {
          writeRun(501, hashes.length);
          const runs = live();
          const lost = hashes.filter((hash, n) => ![...search(runs, hash, -1, hashes.length)].includes(n));
          assert.ok(runs.length === 1 && lost.length <= 1, `block ${id}, bit ${bit}: ${lost.length} lost`);
        } catch (error) {
          if (!(toStoreFailure("orders.sqlite", error, false) instanceof StoreDamage)) throw error;
        }
        database.exec("ROLLBACK");
      }
  database.close();
});
