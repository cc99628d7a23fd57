/**
 * Fuzzes the write-ahead log by damaging its files: flipped bits; zeroed, swapped and misplaced sectors; and truncated,
 * stale and missing files. Opening a damaged log must do one of two things:
 * - report the damage, and change nothing;
 * - return the log as it was after some write, and report it if later writes were lost.
 *
 * One case is undetectable: a log whose end was erased completely looks like a log that ended there. That is why the
 * Raft vote is also stored in a separate file.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { CrashFiles } from "../../lab/sim/machines/crash-files.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { logIndex, replicaId, term } from "../../src/lib/units.ts";
import { readVote, writeVote } from "../../src/replication/embedded/vote-record.ts";
import { WalDamaged } from "../../src/replication/wal/damage.ts";
import { nextIncarnation } from "../../src/replication/wal/incarnation.ts";
import { LogDirectory } from "../../src/replication/wal/log-directory.ts";
import {
  type RecoveredLog,
  type WalWrite,
  WriteAheadLog,
} from "../../src/replication/wal/write-ahead-log.ts";
import { defineCaseTarget, type Target } from "./target.ts";

const walDirectory = "/wal";
const segmentBytes = 2_048;
const sectorBytes = 512;
const identity = { cluster: "fuzzed", replica: replicaId(2) };
type DiskImage = ReadonlyMap<string, Uint8Array>;

/**
 * The expected content of the log after a write: each entry's term and payload by index, the last index, and the vote.
 */
interface ExpectedLogState {
  readonly entries: ReadonlyMap<number, string>;
  readonly last: number;
  readonly vote: string;
}

interface SampleDisk {
  readonly image: DiskImage;
  /** The files as they were a few writes earlier, used to simulate writes that never reached the disk. */
  readonly stale: DiskImage;
  readonly states: readonly ExpectedLogState[];
}

const formatVote = ({ hardState }: Pick<RecoveredLog, "hardState">): string =>
  `${hardState.term}/${hardState.votedFor ?? 0}`;

async function openWal(files: CrashFiles): ReturnType<typeof WriteAheadLog.open> {
  return await WriteAheadLog.open(new LogDirectory(walDirectory, files), identity, {
    segmentBytes,
    tailBytes: 4_000,
    onFatal: (error) => {
      throw error;
    },
  });
}

const writeDurably = (wal: WriteAheadLog, write: WalWrite): Promise<void> =>
  new Promise((resolve) => wal.write(write, resolve));

function stateAfterWrite(state: ExpectedLogState, write: WalWrite, vote: string): ExpectedLogState {
  const first = write.entries[0]?.index ?? state.last + 1;
  const entries = new Map([...state.entries].filter(([index]) => index < first));
  for (const { index, term: ofTerm, payload } of write.entries)
    entries.set(index, `${ofTerm}/${payload.join()}`);
  return { entries, last: first + write.entries.length - 1, vote };
}

/**
 * Builds the `i`-th write of a sample log: three entries, sometimes with a vote, and sometimes replacing earlier
 * entries.
 */
function buildSampleWrite(i: number, last: number): WalWrite {
  const from = i % 6 === 5 ? Math.max(1, last - 3) : last + 1;
  const ofTerm = term(1 + Math.floor(i / 4));
  const entries = [0, 1, 2].map((k) => ({
    index: logIndex(from + k),
    term: ofTerm,
    kind: "command" as const,
    payload: new Uint8Array(20 + ((i * 37 + k * 11) % 90)).fill(i + 1),
  }));
  return { hardState: { term: ofTerm, votedFor: i % 4 === 0 ? replicaId(1 + (i % 3)) : undefined }, entries };
}

async function buildSampleDisk(writes: number, compacted: boolean): Promise<SampleDisk> {
  const files = new CrashFiles(seededRandom(writes));
  await WriteAheadLog.format(new LogDirectory(walDirectory, files), identity, { segmentBytes });
  const { wal } = await openWal(files);
  const states: ExpectedLogState[] = [{ entries: new Map(), last: 0, vote: "0/0" }];
  let stale: DiskImage = files.image();
  for (let i = 0; i < writes; i++) {
    const before = states.at(-1) as ExpectedLogState;
    const write = buildSampleWrite(i, before.last);
    await writeDurably(wal, write);
    const { hardState } = write;
    if (hardState !== undefined) await writeVote(new LogDirectory(walDirectory, files), hardState);
    states.push(
      stateAfterWrite(before, write, hardState === undefined ? before.vote : formatVote({ hardState })),
    );
    if (i === writes - 3) stale = files.image();
    if (compacted && i === writes - 5) await wal.compact(logIndex(before.last - 4));
  }
  await wal.close();
  return { image: files.image(), stale, states };
}

const damageKinds = [
  "flip",
  "set",
  "zero",
  "truncate",
  "swap",
  "misdirect",
  "stale",
  "gone",
  "copy",
] as const;
/**
 * The kinds of damage that must be detected: a flipped bit, and a few overwritten bytes. Other kinds can leave a log
 * that looks intact, only shorter.
 */
const detectableDamageKinds: readonly string[] = ["flip", "set"];

interface Damage {
  readonly kind: (typeof damageKinds)[number];
  readonly file: number;
  readonly at: number;
  readonly value: number;
}

const randomDamage: fc.Arbitrary<Damage> = fc.record({
  kind: fc.oneof({ weight: 2, arbitrary: fc.constantFrom(...damageKinds) }, fc.constantFrom("flip", "set")),
  file: fc.nat(30),
  at: fc.nat(0xffff),
  value: fc.nat(255),
});

function sectorAt(bytes: Uint8Array, number: number): Uint8Array {
  const from = (number % Math.max(1, Math.ceil(bytes.length / sectorBytes))) * sectorBytes;
  return bytes.subarray(from, from + sectorBytes);
}

function applyDamage(
  image: Map<string, Uint8Array>,
  stale: DiskImage,
  { kind, file, at, value }: Damage,
): void {
  const names = [...image.keys()];
  const name = names[file % names.length] ?? "";
  const bytes = image.get(name) ?? new Uint8Array(0);
  const other = image.get(names[value % names.length] ?? "") ?? bytes;
  // Segment files are preallocated and mostly empty, so in most cases put the damage in the part that holds data.
  const used = Math.max(1, bytes.findLastIndex((byte) => byte !== 0) + 1);
  const place = value % 8 === 0 ? at % Math.max(1, bytes.length) : at % used;
  if (kind === "flip") bytes[place] = (bytes[place] ?? 0) ^ (1 << (value & 7));
  else if (kind === "set") bytes.fill(value, place, place + (value % 16));
  else if (kind === "zero") sectorAt(bytes, at).fill(0);
  else if (kind === "truncate") image.set(name, bytes.slice(0, place));
  else if (kind === "gone") image.delete(name);
  else if (kind === "stale") image.set(name, stale.get(name)?.slice() ?? new Uint8Array(0));
  else if (kind === "copy") image.set(name, other.slice());
  else {
    const here = sectorAt(bytes, at);
    const there = sectorAt(kind === "swap" ? bytes : other, value);
    const kept = here.slice();
    here.set(there.subarray(0, here.length));
    if (kind === "swap") there.set(kept.subarray(0, there.length));
  }
}

/** Returns the result of `read`, or `undefined` if it throws one of the expected errors that report damage. */
async function unlessDamageReported<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    const isReported = error instanceof OperatingFailure && error.code === "wrong-data";
    if (error instanceof WalDamaged || isReported) return undefined;
    throw error;
  }
}

/** Reads all entries of the log from disk, as "term/payload" texts keyed by index. */
async function readAllEntries(
  wal: WriteAheadLog,
  { firstIndex, lastIndex }: RecoveredLog,
): Promise<Map<number, string>> {
  const entries = new Map<number, string>();
  for (let next = firstIndex; next <= lastIndex;) {
    const read = (await wal.read(next, 300)) ?? [];
    assert.ok(read.length > 0, `entry ${next} of ${firstIndex} to ${lastIndex} can be read`);
    for (const { index, term: ofTerm, payload } of read) entries.set(index, `${ofTerm}/${payload.join()}`);
    next = logIndex(next + read.length);
  }
  return entries;
}

const matchesLogState = (
  entries: ReadonlyMap<number, string>,
  recovered: RecoveredLog,
  state: ExpectedLogState,
): boolean =>
  state.last === recovered.lastIndex &&
  [...entries].every(([index, entry]) => state.entries.get(index) === entry);

async function checkDamagedLog(disk: SampleDisk, given: readonly Damage[]): Promise<boolean> {
  const files = new CrashFiles(seededRandom(1));
  const image = new Map([...disk.image].map(([name, bytes]) => [name, bytes.slice()]));
  for (const each of given) applyDamage(image, disk.stale, each);
  files.restore(image);
  await unlessDamageReported(() => readVote(new LogDirectory(walDirectory, files)));
  const asFound = files.image();
  const opened = await unlessDamageReported(() => openWal(files));
  if (opened === undefined) {
    assert.deepEqual(files.image(), asFound, "a damaged log must be left unchanged");
    await unlessDamageReported(() => nextIncarnation(new LogDirectory(walDirectory, files)));
    return false;
  }
  const { wal, recovered } = opened;
  const entries = await readAllEntries(wal, recovered);
  const state = disk.states.findLast((one) => matchesLogState(entries, recovered, one));
  assert.ok(
    state !== undefined,
    `no state of the log ends with ${recovered.lastIndex} in ${formatVote(recovered)}`,
  );
  const told = recovered.cut !== undefined || given.some(({ kind }) => !detectableDamageKinds.includes(kind));
  assert.ok(told || state === disk.states.at(-1), "lost writes must be reported");
  await checkLogStillWritable(files, wal, recovered);
  await unlessDamageReported(() => nextIncarnation(new LogDirectory(walDirectory, files)));
  return true;
}

/** Checks that a recovered log is still usable: a newly appended entry must survive reopening it. */
async function checkLogStillWritable(
  files: CrashFiles,
  wal: WriteAheadLog,
  { lastIndex }: RecoveredLog,
): Promise<void> {
  const index = logIndex(lastIndex + 1);
  await writeDurably(wal, {
    entries: [{ index, term: term(99), kind: "command", payload: new Uint8Array(40).fill(7) }],
  });
  await wal.close();
  const again = await openWal(files);
  assert.equal(again.recovered.lastIndex, index);
  await again.wal.close();
}

export async function diskTarget(): Promise<Target> {
  const disks = [
    await buildSampleDisk(9, false),
    await buildSampleDisk(24, false),
    await buildSampleDisk(24, true),
  ];
  const given = fc.tuple(fc.nat(disks.length - 1), fc.array(randomDamage, { minLength: 1, maxLength: 4 }));
  return defineCaseTarget("log/disks", "disks", 4_000, given, ([which, damages]) => {
    return checkDamagedLog(disks[which] as SampleDisk, damages);
  });
}
