import assert from "node:assert/strict";
import {
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, it } from "node:test";
import { orderNumber } from "../../../lib/units.ts";
import { assertSameState } from "../../store/conformance.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import { appendEntryRange, sampleRows } from "../../store/sample-entries.test-support.ts";
import { openDatabase } from "../databases.test-support.ts";
import { quarantineStore } from "../open-sqlite-store.ts";
import { prepareQueries } from "../queries.ts";
import {
  createFilledDatabase,
  failsWithWrongData,
  Scratch,
  sampleIdentity,
} from "../scratch.test-support.ts";
import { hashToBlob } from "../tables/columns.ts";
import { prepareColumn } from "../tables/statements.ts";
import { readRowsFrom } from "../tables/tables.ts";
import { StoreDamage, storeFile } from "./damage.ts";
import { openForReading, openForWriting } from "./database.ts";
import { toReadFailure } from "./file-failure.ts";

describe("a damaged SQLite store", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  const mark = (): string => `${scratch.file}.damaged`;

  function alter(statement: string): void {
    const database = openDatabase(scratch.file);
    database.exec(statement);
    database.close();
  }

  /**
   * Corrupts the leaf pages of a table or index. In the table `orders`, the last leaf page is left intact, because the
   * store reads it at startup.
   */
  function overwrite(table: string): void {
    const database = openDatabase(scratch.file);
    const leaves = prepareColumn(
      database,
      "SELECT pageno FROM dbstat WHERE name = ? AND pagetype = 'leaf' ORDER BY path",
    ).all(table) as number[];
    const pages = table === "orders" ? leaves.slice(0, -1) : leaves;
    database.close();
    assert.ok(pages.length > 0, `${table} has several pages`);
    const handle = openSync(scratch.file, "r+");
    for (const page of pages) writeSync(handle, Buffer.alloc(4_096, 0xa5), 0, 4_096, (page - 1) * 4_096);
    closeSync(handle);
  }

  async function assertSetAside(reason: RegExp): Promise<void> {
    const bytes = readFileSync(scratch.file);
    const { store, setAside } = await scratch.openWithDetails();
    assert.ok(setAside !== undefined, "it was set aside");
    assert.match(setAside.reason, reason);
    assert.equal(setAside.file, `${scratch.file}.set-aside-1`);
    assert.ok(readFileSync(setAside.file).equals(bytes), "it is kept as it was");
    assert.deepEqual(await store.load(), { index: 0, term: 0, state: undefined, copying: false });
  }

  const cases: readonly [what: string, reason: RegExp, damage: () => void][] = [
    ["is not a database", /not an SQLite database/, () => writeFileSync(scratch.file, "not a database")],
    [
      "has only the first 50 bytes of a database",
      /not an SQLite database/,
      () => truncateSync(scratch.file, 50),
    ],
    ["is cut short", /is damaged/, () => truncateSync(scratch.file, 20_000)],
    ["lacks a table", /a table or column is missing/, () => alter("DROP TABLE answers")],
    ["does not name its cluster and replica", /does not name its cluster/, () => alter("DELETE FROM market")],
    ["lacks an item", /its rows cannot be read/, () => alter("DELETE FROM items WHERE id = 2")],
    [
      "lacks its last order",
      /the next order number is/,
      () => alter("DELETE FROM orders WHERE number = (SELECT max(number) FROM orders)"),
    ],
    [
      "has an order too many",
      /the next order number is/,
      () => alter("UPDATE state SET next_order = next_order - 1"),
    ],
    [
      "has a stored reply that is newer than its state",
      /the last row of answers has position/,
      () => alter("UPDATE answers SET last = 99999 WHERE last = (SELECT max(last) FROM answers)"),
    ],
    [
      "has no state but orders",
      /there is a market definition, but no state/,
      () => alter("DELETE FROM state"),
    ],
    [
      "has two items with the same name",
      /name of item/,
      () => alter("UPDATE items SET name = 'TUX' WHERE id = 2"),
    ],
    [
      "has a session that cannot be read",
      /its rows cannot be read/,
      () => alter("UPDATE sessions SET open = '[1'"),
    ],
    ["has a malformed state hash", /missing: a hash/, () => alter("UPDATE state SET hash = 'none'")],
  ];
  for (const [what, reason, damage] of cases) {
    it(`opening a database file throws StoreDamage if the file ${what}`, async () => {
      await createFilledDatabase(scratch, 200);
      damage();
      const { file } = scratch;
      const open = (): void => {
        let reading: DatabaseSync | undefined;
        try {
          openForWriting({ file, identity: sampleIdentity, create: false, checkpointPages: 100 }).close();
          reading = openForReading(file);
          prepareQueries(reading).load();
        } catch (error) {
          throw toReadFailure(file, error, true);
        } finally {
          reading?.close();
        }
      };
      assert.throws(open, (error) => error instanceof StoreDamage && reason.test(error.message));
    });
  }

  it("a damaged database is quarantined and replaced by an empty one if the writer thread finds the damage while opening it", async () => {
    await createFilledDatabase(scratch, 200);
    alter("DROP TABLE answers");
    await assertSetAside(/a table or column is missing/);
  });

  it("a damaged database is quarantined and replaced by an empty one if a reader thread finds the damage while opening it", async () => {
    await createFilledDatabase(scratch, 200);
    alter("DELETE FROM items WHERE id = 2");
    await assertSetAside(/its rows cannot be read/);
  });

  it("each damaged database is quarantined under the next unused name, without overwriting an earlier one", async () => {
    for (const n of [1, 2]) {
      writeFileSync(scratch.file, "not a database");
      const { store, setAside } = await scratch.openWithDetails();
      assert.equal(setAside?.file, `${scratch.file}.set-aside-${n}`);
      await store.close();
    }
    assert.ok(!existsSync(`${scratch.file}.set-aside-3`));
  });

  it("creating a new database fails if a corrupt file is already at its path, and leaves that file untouched", async () => {
    writeFileSync(scratch.file, "not a database");
    await assert.rejects(scratch.open({ create: true }), failsWithWrongData(/not an SQLite database/));
    writeFileSync(mark(), "it was bad");
    await assert.rejects(scratch.open({ create: true }), failsWithWrongData(/it was bad/));
    assert.equal(readFileSync(scratch.file, "utf8"), "not a database");
  });

  it("if the database file is missing but its write-ahead log exists, that log is quarantined", async () => {
    await createFilledDatabase(scratch, 5);
    rmSync(scratch.file);
    writeFileSync(`${scratch.file}-wal`, "frames");
    const { setAside } = await scratch.openWithDetails();
    assert.match(setAside?.reason ?? "", /missing or empty/);
    assert.equal(readFileSync(`${scratch.file}.set-aside-1-wal`, "utf8"), "frames");
  });

  it("damage found by a read stops the replica, and the database is quarantined at the next start", async () => {
    await createFilledDatabase(scratch, 400);
    overwrite("orders");
    const store = await scratch.open();
    await assert.rejects(store.order(orderNumber(3)), failsWithWrongData(/is damaged/));
    assert.equal(scratch.failures.length, 1);
    assert.ok(existsSync(mark()));
    await store.close();
    await assertSetAside(/is damaged/);
    assert.ok(!existsSync(mark()));
  });

  it("a digest reports damage, and leaves the store running and unmarked", async () => {
    await createFilledDatabase(scratch, 400);
    overwrite("orders");
    const store = await scratch.open();
    assert.match((await store.digest()).problems.join(), /is damaged/);
    assert.deepEqual([scratch.failures, existsSync(mark())], [[], false]);
  });

  it("the replica stops when database damage is found while serving a snapshot or writing rows", async () => {
    const meetings = [
      [
        "orders",
        async (store) => {
          const snapshot = await store.openSnapshot();
          await snapshot.rows("orders", 0, 1_000_000);
        },
      ],
      [
        "answers",
        (store) => {
          const entries = sampleRows();
          for (let i = 0; i < 400; i++) entries.next();
          appendEntryRange(entries, 400, 500, [store]);
          return store.flush();
        },
      ],
    ] as const satisfies readonly [
      string,
      (store: Awaited<ReturnType<Scratch["open"]>>) => Promise<unknown>,
    ][];
    for (const [table, meet] of meetings) {
      await createFilledDatabase(scratch, 400);
      overwrite(table);
      const store = await scratch.open();
      await assert.rejects(meet(store), failsWithWrongData(/is damaged/), table);
      assert.ok(existsSync(mark()), table);
      assert.equal(scratch.failures.length, 1);
      await store.close();
      await scratch.end();
      scratch.begin();
    }
  });

  it("listing the stored idempotency keys throws if a block has lost a byte", async () => {
    await createFilledDatabase(scratch, 200);
    const database = openForReading(scratch.file);
    try {
      const { keysAfter } = prepareQueries(database);
      const stored = Array.from(readRowsFrom(database, "answers", 0), ({ id }) =>
        id.kind === "key" ? hashToBlob(id.key) : assert.fail(),
      );
      const found = keysAfter(0);
      assert.deepEqual(found?.keys, new Uint8Array(Buffer.concat(stored)));
      assert.equal(keysAfter(found?.last ?? 0), undefined);
      alter("UPDATE answers SET records = substr(records, 2) WHERE last = (SELECT min(last) FROM answers)");
      assert.throws(() => keysAfter(0), /a stored record is malformed/);
    } finally {
      database.close();
    }
  });

  it("the store treats an order with unparsable lines as damage, and stops the replica", async () => {
    await createFilledDatabase(scratch, 5);
    alter("UPDATE orders SET lines = '[{' WHERE number = 0");
    const store = await scratch.open();
    await assert.rejects(store.order(orderNumber(0)), failsWithWrongData(/its rows cannot be read/));
    assert.ok(existsSync(mark()));
  });

  for (const method of ["order", "ordersNumbered"] as const)
    it(`\`${method}\` treats an unparsable event of an order as damage, and stops the replica`, async () => {
      await createFilledDatabase(scratch, 50);
      alter(
        "UPDATE journal SET first = last, records = x'0101ff' WHERE last = (SELECT min(last) FROM journal)",
      );
      alter("INSERT OR IGNORE INTO order_events SELECT 3, min(last) FROM journal");
      const store = await scratch.open();
      const read = method === "order" ? store.order(orderNumber(3)) : store.ordersNumbered([orderNumber(3)]);
      await assert.rejects(read, failsWithWrongData(/its rows cannot be read/));
      assert.ok(existsSync(mark()));
    });

  it("the store treats a missing order row as damage, and stops the replica", async () => {
    await createFilledDatabase(scratch, 50);
    alter("DELETE FROM orders WHERE number = 3");
    const store = await scratch.open();
    await assert.rejects(store.ordersNumbered([orderNumber(3)]), failsWithWrongData(/order 3 is missing/));
    assert.ok(existsSync(mark()));
  });

  it("the store treats an order that refers to a nonexistent item as damage, and stops the replica", async () => {
    await createFilledDatabase(scratch, 50);
    alter(
      "UPDATE orders SET lines = json_set(lines, '$[0].id', (SELECT next_item FROM state)) WHERE number = 3",
    );
    const store = await scratch.open();
    await assert.rejects(
      store.ordersNumbered([orderNumber(3)]),
      failsWithWrongData(/order 3 refers to item \d+, which/),
    );
    assert.ok(existsSync(mark()));
  });

  it("after a damaged database is quarantined, its empty replacement can be refilled like a new store", async () => {
    await createFilledDatabase(scratch, 50);
    truncateSync(scratch.file, 9_000);
    const { store } = await scratch.openWithDetails();
    const model = new MemoryStore();
    appendEntryRange(sampleRows(), 0, 60, [store, model]);
    await assertSameState(store, model);
    assert.deepEqual((await store.digest()).problems, []);
  });

  it("`quarantineStore` moves a database file aside, but refuses while the database is in use", async () => {
    assert.equal(quarantineStore(scratch.dir), undefined);
    await createFilledDatabase(scratch, 5);
    const store = await scratch.open();
    assert.throws(() => quarantineStore(scratch.dir), failsWithWrongData(/in use/));
    await store.close();
    writeFileSync(mark(), "left");
    assert.equal(quarantineStore(scratch.dir)?.file, `${storeFile(scratch.dir)}.set-aside-1`);
    assert.ok(!existsSync(mark()));
    const { store: anew, setAside } = await scratch.openWithDetails({
      create: true,
      identity: sampleIdentity,
    });
    assert.match(setAside?.reason ?? "", /by request/);
    assert.equal(anew.flushed, 0);
  });
});
