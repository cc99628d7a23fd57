/** A reference model for the tests of the write-ahead log: a plain list of entries that the real log must match. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { HardState } from "../raft/effect.ts";
import { type LogBase, zeroBase } from "../raft/log-view.ts";
import type { Entry } from "../raft/message.ts";
import type { WalFiles } from "./files.ts";
import { LogDirectory } from "./log-directory.ts";
import type { WalIdentity } from "./segment-format.ts";
import { type RecoveredLog, type WalWrite, WriteAheadLog } from "./write-ahead-log.ts";

export const testIdentity: WalIdentity = { cluster: "test", replica: replicaId(3) };

export type Step =
  | {
      readonly kind: "write";
      readonly from: number;
      readonly count: number;
      readonly term: number;
      readonly bytes: number;
      readonly vote: number;
    }
  /** Compact up to this many entries before the end. */
  | { readonly kind: "compact"; readonly back: number }
  /** Reset to this many entries after the last committed one. */
  | { readonly kind: "reset"; readonly ahead: number; readonly term: number }
  | { readonly kind: "restart" };

/** A write to perform. If `vote` is omitted, the write changes neither term nor vote. */
type WriteStep = Omit<Extract<Step, { kind: "write" }>, "kind" | "vote"> & { readonly vote?: number };

/**
 * Generates random steps for property tests. In a generated write, `from` is how many entries at the end of the log to
 * overwrite.
 */
export const arbitraryStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant("write" as const),
      from: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, { weight: 1, arbitrary: fc.nat(12) }),
      count: fc.nat(6),
      term: fc.integer({ min: 1, max: 5 }),
      bytes: fc.oneof(fc.nat(40), fc.nat(700)),
      vote: fc.nat(3),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("compact" as const), back: fc.nat(20) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("reset" as const),
      ahead: fc.nat(15),
      term: fc.integer({ min: 1, max: 5 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("restart" as const) }) },
);

let createdEntryCount = 0;

/** An entry with a unique payload. */
export function entry(index: number, ofTerm: number, bytes: number): Entry {
  const payload = new Uint8Array(bytes);
  createdEntryCount++;
  for (let i = 0; i < bytes; i++) payload[i] = (createdEntryCount * 31 + i * 7) & 0xff;
  return { index: logIndex(index), term: term(ofTerm), kind: "command", payload };
}

export class LogModel {
  /** The entry after which the log continued at its last reset. */
  base: LogBase = zeroBase;
  /** All entries since the last reset, including compacted ones. */
  entries: readonly Entry[] = [];
  hardState: HardState = { term: term(0), votedFor: undefined };
  /** Entries up to this index will not be overwritten any more, and may have been compacted. */
  committed = 0;

  get lastIndex(): number {
    return this.base.index + this.entries.length;
  }

  apply(write: WalWrite): void {
    this.hardState = write.hardState ?? this.hardState;
    const first = write.entries[0];
    if (first !== undefined) this.entries = [...this.#entriesThrough(first.index - 1), ...write.entries];
  }

  reset(base: LogBase, hardState: HardState): void {
    Object.assign(this, { base, hardState, entries: [], committed: base.index });
  }

  /** The start index for a write that overwrites the last `back` entries, or fewer if some of them are committed. */
  overwriteStartIndex(back: number): number {
    return Math.max(this.committed + 1, this.lastIndex + 1 - back);
  }

  entriesAfter(index: number): readonly Entry[] {
    return this.entries.slice(index - this.base.index);
  }

  termAt(index: number): number {
    return this.#entriesThrough(index).at(-1)?.term ?? this.base.term;
  }

  termRunsAfter(index: number): RecoveredLog["terms"] {
    const entries = this.entriesAfter(index);
    return entries
      .filter((each, i) => each.term !== entries[i - 1]?.term)
      .map((each) => ({ from: each.index, term: each.term }));
  }

  #entriesThrough(index: number): readonly Entry[] {
    return this.entries.slice(0, index - this.base.index);
  }

  checkRead(from: number, maxBytes: number, read: readonly Entry[]): void {
    const expected = this.entriesAfter(from - 1);
    assert.deepEqual(read, expected.slice(0, read.length));
    const bytes = (count: number): number =>
      expected.slice(0, count).reduce((sum, each) => sum + each.payload.length, 0);
    assert.ok(read.length === 1 || bytes(read.length) <= maxBytes, "no more than was asked for");
    assert.ok(read.length >= 1, "but one at least");
    // A read may stop once it has exactly `maxBytes`, even if the next entry is empty and would still fit.
    const isFull = bytes(read.length) >= maxBytes || bytes(read.length + 1) > maxBytes;
    assert.ok(isFull || read.length === expected.length, "nor less");
  }
}

export function openTestWal(files: WalFiles, dir: string, segmentBytes: number, who = testIdentity) {
  return WriteAheadLog.open(new LogDirectory(dir, files), who, {
    segmentBytes,
    tailBytes: 1_000,
    onFatal: (error) => {
      throw error;
    },
  });
}

/** Converts a test's write step to a `WalWrite`. `step.from` must be the log index of the first entry to write. */
export function buildWalWrite(step: WriteStep): WalWrite {
  const entries = Array.from({ length: step.count }, (_, i) => entry(step.from + i, step.term, step.bytes));
  if (step.vote === undefined) return { entries };
  const votedFor = step.vote === 0 ? undefined : replicaId(step.vote);
  return { hardState: { term: term(step.term), votedFor }, entries };
}

export async function writeToLogAndModel(
  wal: WriteAheadLog,
  model: LogModel,
  step: WriteStep,
): Promise<void> {
  const what = buildWalWrite(step);
  await new Promise<void>((resolve) => wal.write(what, resolve));
  model.apply(what);
}

/**
 * Marks the entries up to `through` as committed in the model, and compacts the log. Returns the new base if anything
 * was removed.
 */
export async function compactLogAndModel(wal: WriteAheadLog, model: LogModel, through: number) {
  model.committed = Math.max(model.committed, through);
  const base = await wal.compact(logIndex(through));
  if (base !== undefined) {
    assert.ok(base.index <= through, `${base.index} went, and only what is up to ${through} might`);
    assert.equal(base.term, model.termAt(base.index));
    assert.equal(wal.stats.firstIndex, base.index + 1);
  }
  return base;
}

export async function resetLogAndModel(
  wal: WriteAheadLog,
  model: LogModel,
  index: number,
  ofTerm: number,
  vote: number,
): Promise<void> {
  const base = { index: logIndex(index), term: term(ofTerm) };
  const hardState = { term: term(ofTerm), votedFor: replicaId(vote) };
  await wal.reset(base, hardState);
  model.reset(base, hardState);
}

/** Runs a generated step other than a restart. */
export async function runStep(wal: WriteAheadLog, model: LogModel, step: Step): Promise<void> {
  if (step.kind === "write")
    await writeToLogAndModel(wal, model, { ...step, from: model.overwriteStartIndex(step.from) });
  if (step.kind === "compact") {
    await compactLogAndModel(wal, model, Math.max(model.committed, model.lastIndex - step.back));
  }
  if (step.kind === "reset") await resetLogAndModel(wal, model, model.committed + step.ahead, step.term, 2);
}

/**
 * Asserts that a reopened log's recovered state and readable entries match the model. The log may be compacted up to
 * any committed entry.
 */
export async function assertLogMatchesModel(
  wal: WriteAheadLog,
  recovered: RecoveredLog,
  model: LogModel,
): Promise<void> {
  assert.deepEqual(recovered.hardState, model.hardState);
  const { base } = recovered;
  assert.ok(base.index >= model.base.index && base.index <= model.committed, `a base at ${base.index}`);
  assert.equal(base.term, model.termAt(base.index));
  assert.equal(recovered.firstIndex, base.index + 1);
  assert.equal(wal.stats.firstIndex, base.index + 1);
  assert.equal(recovered.lastIndex, model.lastIndex);
  assert.deepEqual(recovered.terms, model.termRunsAfter(base.index));
  const { tail } = recovered;
  assert.deepEqual(tail, model.entries.slice(model.entries.length - tail.length));
  assert.equal(await wal.read(base.index, 5_000), undefined, "what is gone is not read");
  const expected = model.entriesAfter(base.index);
  const all: Entry[] = [];
  while (all.length < expected.length) {
    const more = await wal.read(logIndex(base.index + all.length + 1), 5_000);
    assert.ok(more !== undefined && more.length > 0, "reading goes on to the end");
    all.push(...more);
  }
  assert.deepEqual(all, expected);
}
