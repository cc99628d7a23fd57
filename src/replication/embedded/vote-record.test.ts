import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { HardState } from "../raft/effect.ts";
import { WalDamaged } from "../wal/damage.ts";
import { diskFullError } from "../wal/disk-full.ts";
import type { WalFiles } from "../wal/files.ts";
import { LogDirectory } from "../wal/log-directory.ts";
import { nodeFiles } from "../wal/node-files.ts";
import { isOlderEntry, readMembershipEntryId, readVote, writeVote } from "./vote-record.ts";

let directory: LogDirectory;

beforeEach(async () => {
  directory = new LogDirectory(await mkdtemp(join(tmpdir(), "bazaar-vote-")));
});
afterEach(() => rm(directory.path, { recursive: true, force: true }));

const makeVote = (inTerm: number, votedFor?: number): HardState => {
  return { term: term(inTerm), votedFor: votedFor === undefined ? undefined : replicaId(votedFor) };
};

const voteFilePath = (): string => join(directory.path, "vote");

/** Simulates a full disk: creating a file fails, but existing files can be overwritten. */
const fullDiskFiles: WalFiles = {
  ...nodeFiles,
  open: (path, how) => {
    return how === "new" ? Promise.reject(diskFullError("no room")) : nodeFiles.open(path, how);
  },
};

test("`readVote` returns the newest term and vote, or undefined if none was recorded", async () => {
  assert.equal(await readVote(directory), undefined);
  for (const written of [
    makeVote(1, 3),
    makeVote(1, 3),
    makeVote(2),
    makeVote(2, 1),
    makeVote(2 ** 40, 255),
  ]) {
    await writeVote(directory, written);
    assert.deepEqual(await readVote(directory), written);
  }
});

test("on a full disk the vote file cannot be created, but an existing one can still be updated", async () => {
  await assert.rejects(writeVote(new LogDirectory(directory.path, fullDiskFiles), makeVote(1, 1)), {
    code: "ENOSPC",
  });
  assert.equal(await readVote(directory), undefined);
  await writeVote(directory, makeVote(1, 1));
  await writeVote(new LogDirectory(directory.path, fullDiskFiles), makeVote(2, 3));
  await writeVote(new LogDirectory(directory.path, fullDiskFiles), makeVote(3, 2));
  assert.deepEqual(await readVote(directory), makeVote(3, 2));
});

test("an empty vote file left by a crash reads as no vote, and the next write repairs it", async () => {
  await writeFile(voteFilePath(), "");
  assert.equal(await readVote(directory), undefined);
  await writeVote(directory, makeVote(1, 2));
  assert.deepEqual(await readVote(directory), makeVote(1, 2));
  assert.equal((await readFile(voteFilePath())).length, 1024);
});

test("after a torn write to the vote file, `readVote` returns the previous vote, and the next write succeeds", async () => {
  await writeVote(directory, makeVote(1, 1));
  await writeVote(directory, makeVote(2, 2));
  const bytes = await readFile(voteFilePath());
  // Destroy the newer vote. It is in the first 512-byte slot, because the two writes went to the second slot and then
  // the first.
  await writeFile(voteFilePath(), bytes.fill(0xa5, 0, 512));
  assert.deepEqual(await readVote(directory), makeVote(1, 1));
  await writeVote(directory, makeVote(3, 3));
  assert.deepEqual(await readVote(directory), makeVote(3, 3));
});

test("`readVote` throws WalDamaged if both slots of the vote file are corrupt", async () => {
  await writeVote(directory, makeVote(1, 1));
  await writeVote(directory, makeVote(2, 2));
  await writeFile(voteFilePath(), (await readFile(voteFilePath())).fill(0x5a));
  await assert.rejects(readVote(directory), WalDamaged);
});

test("recording a new vote does not erase the index and term of the last membership change, which are stored in the same file", async () => {
  const mark = { index: logIndex(7), term: term(2) };
  assert.equal(await readMembershipEntryId(directory), undefined);
  await writeVote(directory, { term: term(2), votedFor: replicaId(1) }, mark);
  for (let later = 3; later < 6; later++)
    await writeVote(directory, { term: term(later), votedFor: undefined });
  assert.deepEqual(await readMembershipEntryId(directory), mark);
});

test("`isOlder` compares log entries by term first, and by index only within a term", () => {
  const mark = { index: logIndex(7), term: term(2) };
  const behind = (index: number, ofTerm: number) =>
    isOlderEntry({ index: logIndex(index), term: term(ofTerm) }, mark);
  assert.deepEqual([behind(6, 2), behind(9, 1), behind(7, 2), behind(5, 3)], [true, true, false, false]);
});
