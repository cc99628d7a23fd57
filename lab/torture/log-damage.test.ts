import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { present } from "../../src/lib/assert.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { flipBit, logFiles, loseDisk, readUsedSegments, tearLog } from "./log-damage.ts";

const segmentNames = ["segment-1.wal", "segment-2.wal", "segment-3.wal"] as const;
/** The bytes of a fake log's three segment files. The last one is preallocated with zeros, and not in use yet. */
const segmentContents: readonly Buffer[] = [
  Buffer.concat([Buffer.alloc(300, 7), Buffer.alloc(212)]),
  Buffer.concat([Buffer.alloc(100, 9), Buffer.alloc(100), Buffer.alloc(100, 3), Buffer.alloc(212)]),
  Buffer.alloc(512),
];

function createReplicaDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-damage-"));
  t.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "log"));
  for (const [i, name] of segmentNames.entries()) {
    writeFileSync(join(directory, "log", name), present(segmentContents[i], name));
  }
  writeFileSync(join(directory, "orders.sqlite"), "rows");
  writeFileSync(join(directory, "orders.sqlite-wal"), "more rows");
  return directory;
}

const readSegments = (directory: string): readonly Buffer[] =>
  segmentNames.map((name) => readFileSync(join(directory, "log", name)));

function countDifferingBits(a: Buffer, b: Buffer): number {
  let bits = 0;
  a.forEach((byte, i) => {
    for (let x = byte ^ b.readUInt8(i); x > 0; x &= x - 1) bits++;
  });
  return bits;
}

test("`logFiles` lists a preallocated empty segment, and `readUsedSegments` leaves it out", (t) => {
  const directory = createReplicaDirectory(t);
  assert.deepEqual([logFiles(directory).length, readUsedSegments(directory).length], [3, 2]);
});

test("`flipBit` changes exactly one bit in one segment of a replica's log", (t) => {
  const directory = createReplicaDirectory(t);
  let before = segmentContents;
  for (let seed = 0; seed < 50; seed++) {
    flipBit(directory, seededRandom(seed));
    const after = readSegments(directory);
    const changed = after.map((bytes, i) => countDifferingBits(bytes, present(before[i], "a segment")));
    assert.deepEqual(changed.toSorted(), [0, 0, 1]);
    before = after;
  }
});

test("the fault injector `tearLog` truncates exactly one log file, and never cuts more than 40 bytes of data from the newest file", (t) => {
  let deep = 0;
  for (let seed = 0; seed < 50; seed++) {
    const directory = createReplicaDirectory(t);
    tearLog(directory, seededRandom(seed));
    const [first, last, spare] = readSegments(directory).map(({ length }) => length);
    assert.equal(spare, 512);
    assert.ok(first === 512 || last === 512, "one file");
    if (last !== 512) assert.ok(last !== undefined && last >= 260 && last < 300, `cut to ${last} of 300`);
    else deep++;
  }
  assert.ok(deep > 0, "earlier segments are cut too, anywhere");
});

test("`loseDisk` deletes either all of a replica's files, only its log, or only its database", (t) => {
  const left = new Set<string>();
  for (let seed = 0; seed < 30; seed++) {
    const directory = createReplicaDirectory(t);
    loseDisk(directory, seededRandom(seed));
    const logs = readdirSync(directory).includes("log") ? readdirSync(join(directory, "log")).length : 0;
    left.add(`${readdirSync(directory).join()} ${logs}`);
  }
  assert.deepEqual([...left].sort(), [" 0", "log 3", "log,orders.sqlite,orders.sqlite-wal 0"]);
});
