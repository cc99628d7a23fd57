import assert from "node:assert/strict";
import { mkdtempDisposableSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { memoryDatabase, openDatabase } from "../databases.test-support.ts";
import {
  blockTableSql,
  readRecords,
  readRecordsAt,
  recordWriter,
  removeRecordsAfter,
  shortenRecord,
} from "./record-blocks.ts";
import { selectValue } from "./statements.ts";

test("blocks answer like a list of records, after any writes, erasures and trims", () => {
  for (let seed = testSeed; seed < testSeed + 10; seed++) {
    const random = seededRandom(seed);
    const below = (bound: number) => integerBetween(random, 0, bound - 1);
    const pick = <T>(values: readonly T[]) => values[below(values.length)] as T;
    const bytesOf = (length: number) => new Uint8Array(length).fill(below(3));
    using database = memoryDatabase(blockTableSql("journal"));
    const writer = recordWriter(database, "journal");
    const totalBytes = () => selectValue(database, "SELECT total(length(records)) FROM journal");
    let model: { position: number; bytes: Uint8Array }[] = [];
    const somePosition = () => Math.max(0, (pick(model)?.position ?? 0) + below(3) - 1);
    for (let round = 0; round < 40; round++) {
      for (let count = pick([1, 1, 5, 80]); count > 0; count--) {
        const position = (model.at(-1)?.position ?? 0) + pick([1, 1, 1, 2, 200, 2 ** 40]);
        const record = { position, bytes: bytesOf(pick([1, 20, 90, 127, 128, 300, 9_000])) };
        model.push(record);
        writer.add(record);
      }
      writer.end();
      const [erased, bytesBefore] = [pick(model), totalBytes()];
      erased.bytes = bytesOf(1 + below(erased.bytes.length));
      shortenRecord(database, "journal", erased);
      assert.equal(totalBytes(), bytesBefore);
      if (below(5) === 0) {
        const end = somePosition();
        removeRecordsAfter(database, "journal", end);
        model = model.filter(({ position }) => position <= end);
      }

      const [after, through, wanted] = [
        somePosition(),
        somePosition(),
        Array.from({ length: 9 }, somePosition),
      ];
      assert.deepEqual(
        readRecords(database, "journal", after, through).toArray(),
        model.filter(({ position }) => position > after && position <= through),
        `seed ${seed}`,
      );
      assert.deepEqual(
        readRecordsAt(database, "journal", wanted),
        wanted.map((each) => model.find(({ position }) => position === each)),
        `seed ${seed}`,
      );
    }
    assert.deepEqual(readRecords(database, "journal", 0).toArray(), model);
  }
});

test("a look-up throws if a distance, a length, a bound or the padding of its block is wrong", () => {
  const read = (last: number, first: number, hex: string) => {
    using database = memoryDatabase(blockTableSql("answers"));
    database.exec(`INSERT INTO answers VALUES (${last}, ${first}, x'${hex}')`);
    return readRecordsAt(database, "answers", [7])[0]?.bytes;
  };
  assert.deepEqual(read(9, 5, "0101aa0201bb0201cc00"), Uint8Array.of(0xbb));
  for (const damaged of [
    [9, 5, "0101aa0301bb0201cc00"],
    [9, 5, "0101aa0001bb0201cc00"],
    [9, 5, "0102aa0201bb0201cc00"],
    [9, 5, "0101aa0201bb0201cc01"],
    [9, 4, "0101aa0201bb0201cc00"],
    [8, 5, "0101aa0201bb0201cc00"],
  ] as const)
    assert.throws(() => read(...(damaged as unknown as [number, number, string])), SyntaxError, `${damaged}`);
});

test("no erased text stays in the file after its block was trimmed and written again", () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "bazaar-blocks-"));
  // With the first two seeds, SQLite leaves a copy of a deleted block.
  for (const seed of [
    420,
    2_334,
    ...Array.from({ length: byDepth(3, 100, 4_000) }, (_, i) => testSeed + i),
  ]) {
    const [random, file] = [seededRandom(seed), join(scratch.path, `${seed}`)];
    const between = (low: number, high: number) => integerBetween(random, low, high);
    rmSync(file, { force: true });
    using database = openDatabase(file);
    database.exec(`PRAGMA secure_delete = ON; PRAGMA synchronous = OFF; ${blockTableSql("journal")}; BEGIN`);
    const [count, bytesMax, groupSize] = [between(50, 400), between(30, 600), between(0, 20)];
    const [writer, kept] = [recordWriter(database, "journal"), between(1, count)];
    const writeFrom = (first: number) => {
      for (let position = first; position <= count; position++) {
        writer.add({ position, bytes: Buffer.alloc(between(20, bytesMax), "secret") });
        if (position === count || between(0, groupSize) === 0) writer.end();
      }
    };
    writeFrom(1);
    removeRecordsAfter(database, "journal", kept);
    writeFrom(kept + 1);
    for (let position = 1; position <= count; position++)
      shortenRecord(database, "journal", { position, bytes: Uint8Array.of(1) });
    database.exec("COMMIT");
    assert.ok(!readFileSync(file).includes("secret"), `seed ${seed}`);
  }
});
