/**
 * Fuzzes the copying of state between replicas, with damaged snapshots. The receiving store must either refuse a
 * snapshot as `wrong-data`, or install a state whose recomputed hash matches the stored one. The in-memory store and
 * the SQLite store get the same inputs.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { schema } from "../../src/app/schema.ts";
import { ByteReader } from "../../src/lib/bytes.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import { equalHash } from "../../src/lib/hash128.ts";
import { logIndex, term } from "../../src/lib/units.ts";
import type { RowChanges } from "../../src/market/state/state.ts";
import { readState } from "../../src/market/state/state-codec.ts";
import { Scratch } from "../../src/storage/sqlite/scratch.test-support.ts";
import { MemoryStore } from "../../src/storage/store/memory-store.ts";
import type { Store } from "../../src/storage/store/port.ts";
import { sampleEntries } from "../../src/storage/store/sample-entries.test-support.ts";
import { mostly, mutationsOfCorpus } from "./mutations.ts";
import { defineCaseTarget, type Target, tryDecode } from "./target.ts";

const sampleEntryCount = 12;

interface EncodedSnapshot {
  readonly orders: Uint8Array;
  readonly cancellations: Uint8Array;
  readonly answers: Uint8Array;
  readonly state: Uint8Array;
}

async function buildSampleSnapshot(): Promise<EncodedSnapshot> {
  const store = new MemoryStore();
  const rows = sampleEntries({ seed: 3, ordersPerEntry: 3 });
  for (let i = 1; i <= sampleEntryCount; i++)
    store.append(logIndex(i), term(1), rows.next().value as RowChanges);
  const frozen = await store.openSnapshot();
  return {
    orders: await frozen.rows("orders", 0, 1_000_000),
    cancellations: await frozen.rows("cancellations", 0, 1_000_000),
    answers: await frozen.rows("answers", 0, 1_000_000),
    state: Buffer.concat(frozen.stateParts),
  };
}

/**
 * Runs an operation on the store. Returns false if the store refuses it as `wrong-data`, and rethrows any other error.
 */
async function isAccepted(act: () => Promise<void>): Promise<boolean> {
  try {
    await act();
    return true;
  } catch (error) {
    if (error instanceof OperatingFailure && error.code === "wrong-data") return false;
    throw error;
  }
}

/**
 * Copies a possibly damaged snapshot into the store, and returns whether it was installed. If so, asserts that the
 * state matches its hash.
 */
async function copySnapshotInto(
  store: Store,
  { orders, cancellations, answers, state }: EncodedSnapshot,
): Promise<boolean> {
  const copy = await store.beginCopy();
  const whole =
    (await isAccepted(() => copy.add("orders", orders))) &&
    (await isAccepted(() => copy.add("cancellations", cancellations))) &&
    (await isAccepted(() => copy.add("answers", answers)));
  const market = tryDecode(() => {
    const reader = new ByteReader(state);
    const read = readState(schema, reader);
    reader.end();
    return read;
  })?.value;
  if (market === undefined) return false;
  if (!(await isAccepted(() => copy.install(logIndex(sampleEntryCount), term(1), market)))) return false;
  const digest = await store.digest();
  assert.ok(equalHash(digest.stored, digest.computed), "an installed state must match its hash");
  assert.ok(whole || digest.orders === 0, "a refused state must not be installed");
  return true;
}

type OpenedStore = readonly [Store, () => Promise<void>];

export async function stateCopyTargets(): Promise<Target[]> {
  const { orders, cancellations, answers, state } = await buildSampleSnapshot();
  const part = (bytes: Uint8Array): fc.Arbitrary<Uint8Array> =>
    mostly(fc.constant(bytes), 2, mutationsOfCorpus([bytes]));
  const copies = fc.record({
    orders: part(orders),
    cancellations: part(cancellations),
    answers: part(answers),
    state: part(state),
  });
  const target = (name: string, count: number, open: () => Promise<OpenedStore>): Target =>
    defineCaseTarget(name, "rows", count, copies, async (damaged) => {
      const [store, end] = await open();
      try {
        return await copySnapshotInto(store, damaged);
      } finally {
        await end();
      }
    });
  return [
    target("store/memory-copies", 10_000, async () => [new MemoryStore(), async () => {}]),
    target("store/sqlite-copies", 100, async () => {
      const scratch = new Scratch();
      scratch.begin();
      return [await scratch.open({ create: true }), () => scratch.end()];
    }),
  ];
}
