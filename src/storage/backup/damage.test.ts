/** Tests that any damage to a backup file is detected, wherever in the file it is. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { byDepth } from "../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { openSource, sampleStoreWith } from "../state-copy/copy.test-support.ts";
import {
  backUp,
  MemoryOutput,
  sampleOrigin,
  type TempBackupFile,
  writeTempBackup,
} from "./backup.test-support.ts";
import { BackupDamaged, ChunkEncoder } from "./chunks.ts";
import { encodeMetadata } from "./metadata.ts";

async function createTestBackup(
  t: TestContext,
): Promise<{ readonly bytes: Buffer; readonly file: TempBackupFile }> {
  const output = new MemoryOutput();
  await backUp(output, [await openSource(t, 1, sampleStoreWith(40))]);
  return { bytes: output.bytes, file: await writeTempBackup(t, output.bytes) };
}

/** Returns the offset of each chunk, and the end of the last one. */
function chunkOffsets(bytes: Buffer): number[] {
  const found = [bytes.indexOf("\n") + 1];
  for (let at = found[0] ?? 0; at < bytes.length; found.push(at)) at += 9 + bytes.readUInt32LE(at + 1) + 32;
  return found;
}

const seed = Number(process.env.SEED ?? 1);
const random = seededRandom(seed);
const randomOffset = (bytes: Buffer): number => integerBetween(random, 0, bytes.length - 1);

type Damage = (bytes: Buffer, chunks: readonly number[]) => Buffer;

function flipRandomBit(bytes: Buffer, at: number): Buffer {
  const changed = Buffer.from(bytes);
  changed.writeUInt8((changed.readUInt8(at) ^ (1 << integerBetween(random, 0, 7))) & 0xff, at);
  return changed;
}

const damageCases: Readonly<Record<string, Damage>> = {
  "a bit is flipped": (bytes) => flipRandomBit(bytes, randomOffset(bytes)),
  "a bit of a chunk's header is flipped": (bytes, chunks) =>
    flipRandomBit(
      bytes,
      (chunks[integerBetween(random, 0, chunks.length - 2)] ?? 0) + integerBetween(random, 0, 8),
    ),
  "it is truncated": (bytes) => bytes.subarray(0, randomOffset(bytes)),
  "it is truncated between two chunks": (bytes, chunks) =>
    bytes.subarray(0, chunks[integerBetween(random, 0, chunks.length - 2)]),
  "a range of bytes is zeroed": (bytes) => {
    const at = randomOffset(bytes);
    const end = Math.min(at + 512, bytes.length);
    if (bytes.subarray(at, end).every((byte) => byte === 0)) return flipRandomBit(bytes, at);
    return Buffer.from(bytes).fill(0, at, end);
  },
  "a chunk is missing": (bytes, chunks) => {
    const i = integerBetween(random, 0, chunks.length - 2);
    return Buffer.concat([bytes.subarray(0, chunks[i]), bytes.subarray(chunks[i + 1])]);
  },
  "a chunk is duplicated": (bytes, chunks) => {
    const i = integerBetween(random, 0, chunks.length - 2);
    return Buffer.concat([bytes.subarray(0, chunks[i + 1]), bytes.subarray(chunks[i])]);
  },
  "a byte is appended": (bytes) => Buffer.concat([bytes, Buffer.from([0])]),
};

for (const [what, damage] of Object.entries(damageCases)) {
  test(`checking a backup file fails after this damage to the file: ${what}`, async (t) => {
    const { bytes, file } = await createTestBackup(t);
    await file.check();
    for (let i = 0; i < byDepth(3, 3, 25); i++) {
      const changed = damage(bytes, chunkOffsets(bytes));
      await file.change(changed);
      // Check only the error's code, not its message: a flipped bit in the first line may change the format number,
      // which gives a different message.
      await assert.rejects(file.check(), { code: "wrong-data" }, `SEED=${seed}, change ${i}`);
    }
  });
}

test("an empty file, or a file that is not a backup, is rejected by the backup check", async (t) => {
  const file = await writeTempBackup(t, Buffer.from("order_number,line,position\r\n0,1,12\r\n"));
  await assert.rejects(file.check(), /This is not a Bazaar backup/);
  await file.change(Buffer.alloc(0));
  await assert.rejects(file.check(), BackupDamaged);
});

test("a backup in a newer file format is rejected with advice to use a newer version of Bazaar", async (t) => {
  const file = await writeTempBackup(t, Buffer.from("bazaar backup 3\nwhatever comes then"));
  await assert.rejects(
    file.check(),
    /has format 3, and this version of Bazaar reads formats 1 to 2\. .*newer/,
  );
});

test("a backup of a market with an unknown rules version is rejected by the check that precedes a restore", async (t) => {
  const chunks = new ChunkEncoder();
  const contents = {
    position: 1,
    rules: 99,
    items: 0,
    orders: 0,
    cancellations: 0,
    answers: 0,
    index: 1,
    term: 1,
  };
  const { file, bytes } = await createTestBackup(t);
  const description = bytes.subarray(...chunkOffsets(bytes).slice(0, 2));
  const first = chunks.begin();
  await file.change(
    Buffer.concat([first, description, chunks.chunk({ kind: "end", bytes: encodeMetadata(contents) })]),
  );
  await assert.rejects(file.check(), BackupDamaged, "the chunks are of two files");
  const whole = [
    chunks.begin(),
    chunks.chunk({ kind: "description", bytes: encodeMetadata(sampleOrigin) }),
    chunks.chunk({ kind: "end", bytes: encodeMetadata(contents) }),
  ];
  await file.change(Buffer.concat(whole));
  await assert.rejects(
    file.check(),
    /uses rules version 99, but this version of Bazaar supports only rules versions 1 to/,
  );
});

test("a backup is rejected if its metadata lacks a required field, or has one of the wrong type", async (t) => {
  const file = await writeTempBackup(t, Buffer.alloc(0));
  for (const description of [
    null,
    { ...sampleOrigin, secret: undefined },
    { ...sampleOrigin, replicas: "3" },
  ]) {
    const chunks = new ChunkEncoder();
    const bytes = Buffer.from(JSON.stringify(description));
    await file.change(Buffer.concat([chunks.begin(), chunks.chunk({ kind: "description", bytes })]));
    await assert.rejects(file.check(), /metadata lacks `(begun|secret|replicas)`/);
  }
});
