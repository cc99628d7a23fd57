import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterEach, beforeEach, describe, it } from "node:test";
import { latestRules } from "../../app/schema.ts";
import { byDepth, isQuickRun, longTest } from "../../lib/depth.test-support.ts";
import { OperatingFailure as Failure } from "../../lib/failure.ts";
import { formatHash } from "../../lib/hash128.ts";
import { logIndex, term, ticks } from "../../lib/units.ts";
import { findAllOrders } from "../store/all-pages.test-support.ts";
import {
  describeStoreConformance,
  type StoreUnderTest,
  sortedState,
} from "../store/conformance.test-support.ts";
import { copyWholeSnapshot, describeCopying } from "../store/copying.test-support.ts";
import { describeErasing } from "../store/erasing.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import {
  appendEntryRange,
  sampleDefinition,
  sampleEntries,
  sampleRows,
} from "../store/sample-entries.test-support.ts";
import { openDatabase } from "./databases.test-support.ts";
import { lockDirectory } from "./file/directory-lock.ts";
import { prepareQueries } from "./queries.ts";
import { createFilledDatabase, failsWithWrongData, Scratch } from "./scratch.test-support.ts";
import { prepareColumn, selectValue } from "./tables/statements.ts";

const conformanceScratch = new Scratch();
const sqliteStoreSubject: StoreUnderTest = {
  open: () => {
    conformanceScratch.begin();
    return conformanceScratch.open({ create: true });
  },
  reopen: () => conformanceScratch.open(),
  close: () => conformanceScratch.end(),
};
describeStoreConformance("SQLite", sqliteStoreSubject);
// Quick test runs skip the conformance suites for copying and erasing, which start several threads. erase.test.ts and a
// test below still cover both.
if (!isQuickRun) describeCopying("SQLite", sqliteStoreSubject);
if (!isQuickRun) describeErasing("SQLite", sqliteStoreSubject);

describe("the SQLite store's file", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  longTest(
    "opening a database fails if it belongs to another replica or cluster, or if a new market is to be created in a non-empty one",
    async () => {
      await createFilledDatabase(scratch, 5);
      const other = scratch.open({ identity: { cluster: "sample", replica: 2 } });
      await assert.rejects(
        other,
        failsWithWrongData(/belongs to replica 1 of cluster sample, not to replica 2/),
      );
      const foreign = scratch.open({ identity: { cluster: "else", replica: 1 } });
      await assert.rejects(foreign, failsWithWrongData(/not to replica 1 of cluster else/));
      await assert.rejects(scratch.open({ create: true }), failsWithWrongData(/already contains a market/));
      assert.equal((await scratch.open()).flushed, 5);
    },
  );

  longTest(
    "opening a database with an unknown format version fails, and names the supported formats",
    async () => {
      await createFilledDatabase(scratch, 5);
      const database = openDatabase(scratch.file);
      database.exec("PRAGMA user_version = 99");
      database.close();
      await assert.rejects(
        scratch.open(),
        failsWithWrongData(/has format 99, but this program reads formats 3 to 7/),
      );
    },
  );

  longTest(
    "a database has the same format under any rules, and keeps the rules that the market adopts",
    async () => {
      const formatOf = (): unknown => {
        const database = openDatabase(scratch.file, { readOnly: true });
        const version = selectValue(database, "PRAGMA user_version");
        database.close();
        return version;
      };
      const store = await scratch.open();
      const { value: rows } = sampleEntries({ seed: 1, ordersPerEntry: 2 }).next();
      assert.ok(rows !== undefined);
      const first = { ...rows, counters: { ...rows.counters, rules: 1 } };
      store.append(logIndex(1), term(1), first);
      await store.flush();
      assert.equal(formatOf(), 7);
      const { counters } = first;
      const adopted = { ...counters, rules: 2, earlierKeysUntil: ticks(77) };
      store.append(logIndex(2), term(1), {
        ...first,
        tables: [],
        orders: [],
        answers: [],
        counters: adopted,
      });
      await store.flush();
      assert.equal(formatOf(), 7);
      await store.close();
      const { state } = await (await scratch.open()).load();
      assert.deepEqual([state?.counters.rules, state?.counters.earlierKeysUntil], [2, 77]);
    },
  );

  longTest(
    "opening a database fails if its market uses a rules version that this program does not know",
    async () => {
      await createFilledDatabase(scratch, 5);
      const database = openDatabase(scratch.file);
      const later = latestRules + 1;
      database.exec(`UPDATE state SET rules = ${later}`);
      database.close();
      const words = `uses rules version ${later}, but this program knows only versions 1 to ${latestRules}`;
      await assert.rejects(scratch.open(), failsWithWrongData(new RegExp(words)));
    },
  );

  longTest("opening another program's SQLite database as a store fails", async () => {
    const database = openDatabase(scratch.file);
    database.exec("CREATE TABLE notes (text)");
    database.close();
    await assert.rejects(scratch.open(), failsWithWrongData(/not a replica's/));
  });

  longTest("a data directory can be opened by only one store at a time", async () => {
    const first = await scratch.open();
    await assert.rejects(scratch.open(), failsWithWrongData(/in use by another process/));
    await first.close();
    await scratch.open();
  });

  longTest(
    "another SQLite connection can query the orders with plain SQL while the store is open",
    async () => {
      const store = await scratch.open();
      const model = new MemoryStore();
      const entries = sampleEntries({ seed: 2, ordersPerEntry: 8 });
      for (let index = 1; index <= 100; index++) {
        const rows = entries.next().value;
        store.append(logIndex(index), term(1), rows);
        model.append(logIndex(index), term(1), rows);
      }
      await store.flush();
      const database = openDatabase(scratch.file, { readOnly: true });
      try {
        const numbers = prepareColumn(
          database,
          "SELECT DISTINCT number FROM orders, json_each(lines) WHERE value ->> 'id' = 3 ORDER BY number DESC",
        ).all();
        const expected = await findAllOrders(model, { item: 3, limit: 100_000 });
        assert.deepEqual(
          numbers,
          expected.map(({ order }) => order.number),
        );
        const name = selectValue(database, "SELECT lines ->> '$[0].name' FROM orders WHERE number = 0");
        assert.ok(sampleDefinition.items.some((item) => item.name === name));
        assert.equal(selectValue(database, "PRAGMA integrity_check"), "ok");
      } finally {
        database.close();
      }
    },
  );

  longTest(
    "concurrent order searches in a large write buffer yield to the event loop, and still find every matching order",
    async () => {
      const store = await scratch.open();
      const model = new MemoryStore();
      appendEntryRange(sampleRows(), 0, 1_000, [store, model]);
      let turns = 0;
      const counting = setInterval(() => turns++, 0);
      const filter = { customer: "customer 1", limit: 1 };
      const turnOf = async (): Promise<number> => {
        await store.orders(filter);
        return turns;
      };
      const answered = await Promise.all([turnOf(), turnOf(), turnOf()]);
      clearInterval(counting);
      assert.equal(new Set(answered).size, 3, `${answered}`);
      const all = { ...filter, limit: 100_000 };
      const found = await findAllOrders(store, all);
      assert.ok(found.length > 100);
      assert.deepEqual(found, await findAllOrders(model, all));
    },
  );

  longTest(
    "an SQLite error during an order list or a revenue report rejects that request, but does not stop the replica",
    async () => {
      await createFilledDatabase(scratch, 5);
      const store = await scratch.open();
      const database = openDatabase(scratch.file);
      database.exec("ALTER TABLE state RENAME TO elsewhere");
      await assert.rejects(store.orders({ limit: 1 }), { code: "storage" });
      await assert.rejects(store.revenue([0, 1]), { code: "storage" });
      database.exec("ALTER TABLE elsewhere RENAME TO state");
      database.close();
      assert.deepEqual(scratch.failures, []);
      assert.equal((await store.orders({ limit: 1 })).numbers.length, 1);
    },
  );

  longTest(
    "the store's digest reports a problem if an order, item, cancellation or stored reply was altered or deleted",
    async () => {
      await createFilledDatabase(scratch, 100);
      const alterations = [
        ["UPDATE orders SET customer = 'someone else' WHERE number = 7", /the hash of the rows is/],
        ["UPDATE orders SET total_minor = total_minor + 1 WHERE number = 7", /order 7 has a total of/],
        ["DELETE FROM orders WHERE number = 7", /found order 8 instead of order 7/],
        ["UPDATE items SET quantity = quantity + 1 WHERE id = 2", /item 2 has \d+ units, but/],
        [
          "DELETE FROM cancellations WHERE position = (SELECT min(position) FROM cancellations)",
          /units, but/,
        ],
        [
          "UPDATE cancellations SET at = at + 1 WHERE number = (SELECT min(number) FROM cancellations)",
          /the hash of the rows is/,
        ],
        ["DELETE FROM answers WHERE last = (SELECT max(last) FROM answers)", /the hash of the rows is/],
      ] as const;
      const untouched = readFileSync(scratch.file);
      for (const [statement, problem] of alterations) {
        writeFileSync(scratch.file, untouched);
        const altered = openDatabase(scratch.file);
        assert.equal(altered.prepare(statement).run().changes, 1, statement);
        const digest = prepareQueries(altered).digest();
        altered.close();
        assert.match(digest.problems.join("\n"), problem);
        assert.notEqual(formatHash(digest.computed), formatHash(digest.stored), statement);
      }
    },
  );

  longTest("a failed write transaction stops the replica, and rejects pending flushes", async () => {
    const store = await scratch.open();
    const entries = sampleEntries({ seed: 2, ordersPerEntry: 8 });
    store.append(logIndex(1), term(1), entries.next().value);
    await store.flush();
    const database = openDatabase(scratch.file);
    database.exec("DROP TABLE items");
    database.close();
    store.append(logIndex(2), term(1), entries.next().value);
    store.append(logIndex(3), term(1), entries.next().value);
    await assert.rejects(store.flush(), (error) => error instanceof Failure);
    await assert.rejects(store.waitForCapacity(), (error) => error instanceof Failure);
    assert.equal(store.flushed, 1);
    assert.equal(scratch.failures.length, 1);
  });

  it("after `kill -9`, the database contains every flushed log entry, and no partly applied one", async () => {
    for (let round = 0; round < byDepth(1, 1, 2); round++) {
      const reported = await appendAndKill(scratch.dir, 2 + round);
      const store = await scratch.open();
      const { index, state } = await store.load();
      assert.ok(index >= reported, `${index} is loaded, ${reported} had been flushed`);
      const model = new MemoryStore();
      const entries = sampleEntries({ seed: 3, ordersPerEntry: 3 });
      for (let at = 1; at <= index; at++) model.append(logIndex(at), term(1), entries.next().value);
      assert.deepEqual(sortedState(state), sortedState((await model.load()).state));
      const digest = await store.digest();
      assert.deepEqual(digest, await model.digest());
      assert.deepEqual(digest.problems, []);
      await store.close();
    }
  });
});

describe("a copy into the SQLite store", () => {
  const [scratch, crashed] = [new Scratch(), new Scratch()];
  beforeEach(() => [scratch, crashed].map((each) => each.begin()));
  afterEach(() => Promise.all([scratch, crashed].map((each) => each.end())));

  it("after a crash while copying another replica's state, the store resumes the copy from the last complete batch of rows", async () => {
    const source = new MemoryStore();
    appendEntryRange(sampleRows(), 0, 400, [source]);
    const snapshot = await source.openSnapshot();
    const copy = await (await scratch.open()).beginCopy();
    for (let range = 0; range < 5; range++) {
      await copy.add("orders", await snapshot.rows("orders", copy.progress.orders, 5_000));
    }
    const resolved = copy.progress.orders;
    // Simulate a crash: copy the database files while another transaction is in progress.
    const adding = copy.add("orders", await snapshot.rows("orders", copy.progress.orders, 5_000));
    for (const suffix of ["", "-wal"]) cpSync(scratch.file + suffix, crashed.file + suffix);
    await adding;

    const store = await crashed.open();
    assert.equal((await store.load()).copying, true);
    const resumed = await store.beginCopy();
    assert.ok(
      [resolved, copy.progress.orders].includes(resumed.progress.orders),
      `${resumed.progress.orders}`,
    );
    await copyWholeSnapshot(snapshot, resumed, 1_000_000);
    assert.deepEqual(await store.digest(), await source.digest());
  });
});

/**
 * Runs a child process that appends log entries, and kills it after it has reported `reports` flushes. Returns the last
 * log index that it reported as flushed.
 */
async function appendAndKill(dir: string, reports: number): Promise<number> {
  const program = join(import.meta.dirname, "crash-child.test-support.ts");
  const child = spawn(process.execPath, [program, dir, "3"], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  let last = -1;
  try {
    let seen = 0;
    for await (const line of createInterface({ input: child.stdout })) {
      last = Number(line);
      if (++seen === reports) child.kill("SIGKILL");
    }
    assert.ok(seen >= reports, "the process reported until it was killed");
  } finally {
    child.kill("SIGKILL");
    await exited;
  }
  return last;
}

describe("a directory lock", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  it("a locked directory cannot be locked again until the lock is released", () => {
    const lock = lockDirectory(scratch.dir);
    assert.throws(() => lockDirectory(scratch.dir), /in use by another process/);
    lock.release();
    lockDirectory(scratch.dir).release();
  });

  it("a directory lock is released by the kernel when the process that holds it is killed", async () => {
    const module = new URL("./file/directory-lock.ts", import.meta.url).href;
    const program = `import { lockDirectory } from ${JSON.stringify(module)};
      lockDirectory(${JSON.stringify(scratch.dir)}); console.log("locked"); setInterval(() => {}, 1000);`;
    const child = spawn(process.execPath, ["--input-type=module", "-e", program], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const exited = once(child, "exit");
    try {
      await once(child.stdout, "data");
      assert.throws(() => lockDirectory(scratch.dir), /in use by another process/);
    } finally {
      child.kill("SIGKILL");
      await exited;
    }
    lockDirectory(scratch.dir).release();
  });
});
