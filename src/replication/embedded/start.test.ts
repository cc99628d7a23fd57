import assert from "node:assert/strict";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { seededRandom } from "../../lib/random.ts";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { LogBase } from "../raft/log-view.ts";
import { zeroBase } from "../raft/log-view.ts";
import { bootstrapMembership, encodeMembership } from "../raft/membership.ts";
import type { Entry } from "../raft/message.ts";
import { LogDirectory } from "../wal/log-directory.ts";
import { readBehindMark, writeBehindMark } from "./behind-mark.ts";
import { EmbeddedLog } from "./embedded-log.ts";
import { type StartedLog, type StartOptions, startLog } from "./start.ts";
import { writeVote } from "./vote-record.ts";

let tempDirectory = "";
let directory: LogDirectory;

beforeEach(async () => {
  tempDirectory = await mkdtemp(join(tmpdir(), "bazaar-start-"));
  directory = new LogDirectory(join(tempDirectory, "log"));
  await EmbeddedLog.format(directory.path, { cluster: "test", replica: replicaId(2) });
});
afterEach(() => rm(tempDirectory, { recursive: true, force: true }));

function startTestLog(options: Partial<StartOptions> = {}): Promise<StartedLog> {
  return startLog({
    directory,
    cluster: "test",
    id: replicaId(2),
    hasNoPeers: false,
    applied: zeroBase,
    copying: false,
    keptBytes: 0,
    segmentBytes: 64 * 1024,
    random: seededRandom(1),
    onFatal: (error) => assert.fail(String(error)),
    onRoom: () => {},
    ...options,
  });
}

const entryId = (index: number, ofTerm: number): LogBase => ({ index: logIndex(index), term: term(ofTerm) });

function entriesWithTerms(from: number, terms: readonly number[]): Entry[] {
  return terms.map((ofTerm, i) => ({
    index: logIndex(from + i),
    term: term(ofTerm),
    kind: "command",
    payload: new Uint8Array([from + i]),
  }));
}

/**
 * Writes one entry for each of `terms`, and closes the log. The last of the terms is stored as the current term, with a
 * vote for `votedFor`.
 */
async function writeLogAndClose(terms: readonly number[], votedFor: number | undefined): Promise<void> {
  const { wal } = await startTestLog();
  const hardState = {
    term: term(terms.at(-1) ?? 0),
    votedFor: votedFor === undefined ? undefined : replicaId(votedFor),
  };
  await new Promise<void>((resolve) =>
    wal.write({ hardState, entries: entriesWithTerms(1, terms) }, resolve),
  );
  await wal.close();
}

test("at startup, a log that contains the store's last applied entry is opened unchanged", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  const { wal, recovered, lost } = await startTestLog({ applied: entryId(3, 2) });
  assert.equal(lost, undefined);
  assert.equal(recovered.recovering, false);
  assert.equal(recovered.lastIndex, 3);
  await wal.close();
});

test("a replica that has lost its log starts in recovery mode, and begins a new log after the last entry applied to its database", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await rm(directory.path, { recursive: true });
  const { wal, recovered, incarnation, lost } = await startTestLog({ applied: entryId(3, 2) });
  assert.match(lost?.reason ?? "", /gone/);
  assert.equal(recovered.recovering, true);
  assert.deepEqual(recovered.base, entryId(3, 2));
  assert.ok(incarnation > 1_000_000);
  await wal.close();
});

test("a replica without peers does not start if its log is missing", async () => {
  await rm(directory.path, { recursive: true });
  await assert.rejects(startTestLog({ hasNoPeers: true }), { code: "wrong-data" });
  assert.deepEqual(await readdir(tempDirectory), [], "nothing was made in its place");
});

for (const hasNoPeers of [true, false])
  test(`if a crash leaves its log shorter than its database, a replica ${hasNoPeers ? "without" : "with"} peers resumes from the last entry in the database`, async () => {
    await rm(directory.path, { recursive: true });
    await EmbeddedLog.format(
      directory.path,
      { cluster: "test", replica: replicaId(2) },
      { bootstrapIds: [replicaId(2)] },
    );
    await writeLogAndClose([1, 1, 2], 2);
    const torn = await startTestLog();
    await torn.wal.recordCut();
    await torn.wal.close();
    const { wal, recovered } = await startTestLog({ hasNoPeers, applied: entryId(5, 2) });
    await wal.close();
    assert.deepEqual([recovered.base, recovered.lastIndex], [entryId(5, 2), 5]);
    assert.ok(recovered.cut, "later entries may have been cut too");
    assert.deepEqual(
      recovered.memberships.at(-1)?.members.map(({ id }) => id),
      [2],
    );
  });

test("at startup, a log that is behind the replica's database is moved aside and treated as lost, even if it is undamaged", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  const { wal, recovered, lost } = await startTestLog({ applied: entryId(5, 2) });
  assert.ok(lost?.setAside !== undefined);
  assert.equal(recovered.recovering, true);
  await wal.close();
});

test("a replica starts in recovery mode if its log and its database disagree about the term of the last applied entry", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  const { wal, recovered } = await startTestLog({ applied: entryId(3, 1) });
  assert.equal(recovered.recovering, true);
  await wal.close();
});

test("after a crash while installing a snapshot, startup resets the log to continue after the snapshot", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await writeBehindMark(directory, 8);
  const { wal, recovered, lost } = await startTestLog({ applied: entryId(9, 4) });
  assert.equal(lost, undefined);
  assert.equal(recovered.recovering, false);
  assert.deepEqual(recovered.base, entryId(9, 4));
  assert.deepEqual(recovered.hardState, { term: 4, votedFor: undefined });
  assert.equal(await readBehindMark(directory), undefined);
  await wal.close();
});

test("after a crash while installing a snapshot, startup discards uncommitted log entries beyond the snapshot's index", async () => {
  await writeLogAndClose([1, 1, 2, 2, 2], 3);
  await writeBehindMark(directory, 3);
  const { wal, recovered } = await startTestLog({ applied: entryId(4, 3) });
  assert.equal(recovered.recovering, false);
  assert.deepEqual(recovered.base, entryId(4, 3));
  await wal.close();
});

test("startup deletes an outdated behind.json file, which would otherwise keep the replica from noticing lost log entries", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await writeBehindMark(directory, 2);
  await (await startTestLog({ applied: entryId(3, 2) })).wal.close();
  assert.equal(await readBehindMark(directory), undefined);
  const { wal, recovered } = await startTestLog({ applied: entryId(7, 2) });
  assert.equal(recovered.recovering, true);
  await wal.close();
});

test("a replica that restarts while copying a snapshot still remembers that it is behind the other replicas", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await writeBehindMark(directory, 9);
  await (await startTestLog({ applied: entryId(3, 2), copying: true })).wal.close();
  assert.equal(await readBehindMark(directory), 9);
});

test("if the vote file has a newer term than the log, startup keeps that vote and assumes that the log's last entries were lost", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await writeVote(directory, { term: term(5), votedFor: replicaId(1) });
  for (let boot = 0; boot < 2; boot++) {
    const { wal, recovered } = await startTestLog();
    assert.deepEqual(recovered.hardState, { term: 5, votedFor: 1 });
    assert.ok(recovered.cut !== undefined, `boot ${boot}`);
    assert.equal(recovered.lastIndex, 3);
    await wal.close();
  }
});

test("startup recovers a replica's vote in the current term from the vote file if the log lacks that vote", async () => {
  await writeLogAndClose([1, 1, 2], undefined);
  await writeVote(directory, { term: term(2), votedFor: replicaId(1) });
  const { wal, recovered } = await startTestLog();
  assert.deepEqual(recovered.hardState, { term: 2, votedFor: 1 });
  assert.ok(recovered.cut !== undefined);
  await wal.close();
});

test("startup ignores a vote file with an older term than the log", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await writeVote(directory, { term: term(1), votedFor: replicaId(1) });
  const { wal, recovered } = await startTestLog();
  assert.deepEqual(recovered.hardState, { term: 2, votedFor: 3 });
  assert.equal(recovered.cut, undefined);
  await wal.close();
});

test("startup refuses a log directory that belongs to another replica, and leaves it unchanged", async () => {
  const before = await readdir(directory.path);
  await assert.rejects(startTestLog({ id: replicaId(3) }), { code: "wrong-data" });
  assert.deepEqual(await readdir(directory.path), before);
});

test("a replica starts in recovery mode if its log has lost the latest change to the Raft membership", async () => {
  await writeLogAndClose([1, 1, 2], 3);
  await writeVote(directory, { term: term(2), votedFor: replicaId(3) }, entryId(4, 2));
  const { wal, recovered, lost } = await startTestLog({ applied: entryId(2, 1) });
  assert.match(lost?.reason ?? "", /latest change of the Raft membership/);
  assert.equal(recovered.recovering, true);
  await wal.close();
});

test("startup does not report data loss when a later leader has overwritten the log's last membership change", async () => {
  const { wal: first } = await startTestLog();
  const payload = encodeMembership(bootstrapMembership([replicaId(2)]));
  const said: Entry = { index: logIndex(3), term: term(5), kind: "membership", payload };
  const hardState = { term: term(5), votedFor: replicaId(2) };
  await new Promise<void>((resolve) =>
    first.write({ hardState, entries: [...entriesWithTerms(1, [1, 1]), said] }, resolve),
  );
  await writeVote(directory, hardState, said);
  const later = { term: term(6), votedFor: undefined };
  await new Promise<void>((resolve) =>
    first.write({ hardState: later, entries: entriesWithTerms(3, [4, 4]) }, resolve),
  );
  await first.close();
  const { wal, recovered, lost } = await startTestLog();
  assert.equal(lost, undefined);
  assert.equal(recovered.lastIndex, 4);
  await wal.close();
});
