import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { goods, named, Shop } from "../../../app/fixture.test-support.ts";
import type { Command } from "../../../app/schema.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { logIndex, position, term } from "../../../lib/units.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { allocationsSince } from "../../../market/versions.ts";
import { copyNextRange, copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { Store } from "../../store/port.ts";
import { snapshotState } from "../../store/snapshot-state.ts";
import { executeSql, openDatabase } from "../databases.test-support.ts";
import { StoreDamage } from "../file/damage.ts";
import { Scratch } from "../scratch.test-support.ts";
import { selectValue } from "../tables/statements.ts";
import { blockChecksum } from "./block-checksums.ts";
import { indexProblems } from "./index-problems.ts";

/** Many keys share the words that the indexes store, and half of those words are negative as signed integers. */
const keyOf = (n: number): Hash128 => [((n % 7) * 0x2468_ace1) >>> 0, n, 0, ((n % 5) * 0x3579_bdf1) >>> 0];

/** Entries that each hold and release a unit. The market adopts newer rules halfway. */
function sampleHistory(count: number): readonly RowChanges[] {
  const shop = new Shop();
  const id = (n: number) => ({ kind: "client", key: keyOf(n), earlier: [] }) as const;
  const cart = { shape: "single", lines: [named("Lamp", 1)], ticks: 9, ticksMax: 9, unitsMax: 1 } as const;
  return Array.from({ length: count }, (_, i) => {
    const commands: Command[] = [
      { kind: "hold", ...cart, id: id(2 * i), hold: keyOf(i) },
      { kind: "release-hold", id: id(2 * i + 1), hold: keyOf(i) },
    ];
    if (i === 0) commands.unshift({ kind: "found", rules: allocationsSince - 1, definition: goods });
    if (i === count / 2) commands.unshift({ kind: "adopt-rules", version: allocationsSince });
    return shop.run(commands).rows;
  });
}

const history = sampleHistory(60);

async function append(store: Store, from: number, to: number): Promise<Store> {
  for (let i = from; i < to; i++) {
    store.append(logIndex(i + 1), term(1), history[i] as RowChanges);
    await store.flush();
  }
  return store;
}

const modelAfter = (entries: number): Promise<Store> => append(new MemoryStore(), 0, entries);

async function assertFindsSameKeys(store: Store, entries: number): Promise<void> {
  const keys = Array.from({ length: 2 * history.length }, (_, n) => keyOf(n));
  const model = await modelAfter(entries);
  const expected = await model.answers(keys);
  assert.equal(expected.filter(Boolean).length, 2 * entries);
  assert.deepEqual(await store.answers(keys), expected);
  assert.deepEqual((await store.digest()).problems, []);
  const through = (history[entries - 1] as RowChanges).counters.position;
  for (const [n, key] of keys.slice(0, history.length).entries()) {
    const filter = { key, after: position(n % 2 === 0 ? 0 : 2 * n + 2), through, limit: 10 };
    assert.deepEqual(await store.changes(filter), await model.changes(filter), `hold ${n}`);
  }
}

async function beginCopy(store: Store, entries: number) {
  const snapshot = await (await modelAfter(entries)).openSnapshot();
  return [snapshot, await store.beginCopy()] as const;
}

function openScratch(t: TestContext): Scratch {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  return scratch;
}

test("keys are found under old and new rules, and after a restart", async (t) => {
  const scratch = openScratch(t);
  const store = await scratch.open();
  await assertFindsSameKeys(await append(store, 0, 30), 30);
  await assertFindsSameKeys(await append(store, 30, 45), 45);
  await store.close();
  await assertFindsSameKeys(await append(await scratch.open(), 45, 60), 60);
});

for (const [what, damage] of [
  [
    "blocks are altered together with their checksums",
    `UPDATE answer_blocks SET entries = zeroblob(8), checksum = ${blockChecksum(new Uint8Array(8))}`,
  ],
  [
    "the newest run of an unsealed file is lost",
    "DELETE FROM state_seal; DELETE FROM answer_runs WHERE first = (SELECT max(first) FROM answer_runs)",
  ],
] as const)
  test(`the digest names the first reply that its key no longer finds if ${what}`, async (t) => {
    const scratch = openScratch(t);
    await (await append(await scratch.open(), 0, 40)).close();
    executeSql(scratch.file, damage);
    const store = await scratch.open();
    const keys = Array.from({ length: 80 }, (_, n) => keyOf(n));
    const found = await store.answers(keys);
    const lost = (await (await modelAfter(40)).answers(keys))[found.indexOf(undefined)];
    assert.deepEqual((await store.digest()).problems, [
      `the index of idempotency keys lacks the request at position ${lost?.position}`,
    ]);
  });

for (const blocks of ["answer_blocks", "journal_blocks"])
  test(`every flipped bit in ${blocks} is noticed even if the checksum matches, and none makes the search endless`, async (t) => {
    const scratch = openScratch(t);
    await (await append(await scratch.open(), 0, 32)).close();
    const database = openDatabase(scratch.file);
    const newest = `WHERE id = (SELECT max(id) FROM ${blocks})`;
    const block = Buffer.from(selectValue(database, `SELECT entries FROM ${blocks} ${newest}`) as Uint8Array);
    const check = () => assert.deepEqual(indexProblems(database, 1_000), [], "a key is lost");
    check();
    database.exec("BEGIN");
    for (let bit = 0; bit < 8 * block.length; bit++) {
      const flipped = block.map((byte, i) => (i === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
      database
        .prepare(`UPDATE ${blocks} SET entries = ?, checksum = ? ${newest}`)
        .run(flipped, blockChecksum(flipped));
      assert.throws(check, /a key is lost|out of order/, `bit ${bit}`);
    }
    database.close();
  });

test("a search for a hold reports a damaged block instead of missing the hold's newest change", async (t) => {
  const scratch = openScratch(t);
  await (await append(await scratch.open(), 0, 32)).close();
  executeSql(scratch.file, "UPDATE journal_blocks SET entries = zeroblob(length(entries))");
  const store = await scratch.open();
  assert.deepEqual((await store.digest()).problems, [
    "an index block in journal_blocks has a wrong checksum",
  ]);
  const through = (history[31] as RowChanges).counters.position;
  await assert.rejects(
    store.changes({ key: keyOf(31), after: position(0), through, limit: 10 }),
    /wrong checksum/,
  );
  assert.ok(scratch.failures[0] instanceof StoreDamage);
});

test("an expired key that is used again gets its newer reply", async (t) => {
  const store = await append(await openScratch(t).open(), 0, 31);
  const [old] = await store.answers([keyOf(3)]);
  assert.ok(old !== undefined);
  const rows = history[31] as RowChanges;
  const again = { ...old, position: rows.counters.position };
  store.append(logIndex(32), term(1), { ...rows, answers: [again] });
  await store.flush();
  assert.deepEqual(await store.answers([keyOf(3)]), [again]);
});

test("keys of a copy that was discarded are not found, and those of the next copy are", async (t) => {
  const store = await append(await openScratch(t).open(), 0, 10);
  const first = await beginCopy(store, 28);
  while (await copyNextRange(...first, 300));
  const [snapshot, copy] = await beginCopy(store, 50);
  while (await copyNextRange(snapshot, copy, 300));
  const counters = { ...snapshotState(snapshot).counters, hash: keyOf(1) };
  await assert.rejects(
    copy.install(snapshot.index, snapshot.term, { ...snapshotState(snapshot), counters }),
    /hash/,
  );
  assert.deepEqual(await store.answers([keyOf(30), keyOf(90)]), [undefined, undefined]);
  await copyWholeSnapshot(...(await beginCopy(store, 40)), 300);
  await assertFindsSameKeys(store, 40);
});

for (const [own, interrupted, installed] of [
  [0, 25, 40],
  [10, 28, 50],
  [10, 55, 35],
  [33, 58, 40],
] as const)
  test(`keys are found after a store with ${own} entries began to copy ${interrupted}, and then installed ${installed}`, async (t) => {
    const store = await append(await openScratch(t).open(), 0, own);
    const first = await beginCopy(store, interrupted);
    while (await copyNextRange(...first, 300));
    await copyWholeSnapshot(...(await beginCopy(store, installed)), 300);
    await assertFindsSameKeys(store, installed);
    await assertFindsSameKeys(await append(store, installed, 60), 60);
  });
