import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { memoryDatabase } from "../databases.test-support.ts";
import { allTablesSql, runIndexes } from "../tables/sql-schema.ts";
import { selectValue } from "../tables/statements.ts";
import { hasDamagedBlock } from "./block-checksums.ts";
import { runWriter } from "./run-writer.ts";
import { liveRunsReader, runSearcher } from "./sorted-runs.ts";

const damage = { errcode: 779, message: /wrong checksum/ };

test("a flipped bit in any entry is reported by the check, by a search for that entry, and by a merge", async () => {
  const hash = fc.oneof(fc.nat(5), fc.nat(2 ** 32 - 1));
  const property = fc.property(
    fc.constantFrom(...runIndexes),
    fc.array(hash, { minLength: 1, maxLength: 1_200, size: "max" }),
    fc.nat(),
    fc.nat(63),
    (index, hashes, choice, bit) => {
      const database = memoryDatabase(allTablesSql);
      const writer = runWriter(database, index, { fanIn: 2, movedPerEntry: 1, movedMin: 2_000 });
      for (const [number, each] of hashes.entries()) writer.put(each, number);
      writer.end();
      const rank = choice % hashes.length;
      const wanted = hashes.toSorted((a, b) => a - b)[rank] as number;
      const runs = liveRunsReader(database, index)();
      const search = () => [...runSearcher(database, index)(runs, wanted, -1, hashes.length)].reverse();
      assert.deepEqual(
        search(),
        [...hashes.keys()].filter((number) => hashes[number] === wanted),
      );
      assert.equal(hasDamagedBlock(database, index), false);

      const where = `WHERE id = ${1 + Math.floor(rank / 500)}`;
      const block = Buffer.from(
        selectValue(database, `SELECT entries FROM ${index}_blocks ${where}`) as Uint8Array,
      );
      const offset = 8 * (rank % 500);
      block.writeBigUInt64LE(block.readBigUInt64LE(offset) ^ (1n << BigInt(bit)), offset);
      database.prepare(`UPDATE ${index}_blocks SET entries = ? ${where}`).run(block);
      assert.equal(hasDamagedBlock(database, index), true);
      assert.throws(search, damage);
      writer.put(0, hashes.length);
      assert.throws(writer.end, damage);
      database.close();
    },
  );
  await fc.assert(property);
});

test("the check reaches the last block of a large run, and ignores obsolete runs", () => {
  const database = memoryDatabase(allTablesSql);
  const writer = runWriter(database, "order");
  for (let number = 0; number < 130_000; number++) writer.put(number, number);
  writer.end();
  database.exec("UPDATE order_blocks SET checksum = checksum + 1 WHERE id = 260");
  assert.equal(hasDamagedBlock(database, "order"), true);
  database.exec("UPDATE order_runs SET live = 0");
  assert.equal(hasDamagedBlock(database, "order"), false);
  database.close();
});
