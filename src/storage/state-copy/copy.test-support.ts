/**
 * Test helpers for state copies: source replicas on real sockets, and stores that record what a copy does with them.
 */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { ByteReader } from "../../lib/bytes.ts";
import { equalHash } from "../../lib/hash128.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import { type ConnectionHandler, Listener } from "../../lib/net/listener.ts";
import { type LogIndex, logIndex, term } from "../../lib/units.ts";
import type { MarketState, RowChanges } from "../../market/state/state.ts";
import type { OrderRow } from "../../market/tables/rows.ts";
import { orderRow } from "../../market/tables/rows.ts";
import { type Hello, readHello } from "../../protocol/hello.ts";
import { MemoryStore } from "../store/memory-store.ts";
import type { Snapshot, Store } from "../store/port.ts";
import type { AppendOnlyTable } from "../store/row-ranges.ts";
import { sampleEntries } from "../store/sample-entries.test-support.ts";
import { CopySource, type CopySourceOptions } from "./copy-source.ts";
import type { CopyEvent, CopyStateOptions } from "./copy-state.ts";

const loopbackHost = "127.0.0.1";
const sampleCluster = "c";
export const copierHello: Hello = {
  cluster: sampleCluster,
  role: "copier",
  name: "order-1",
  id: 1,
  incarnation: 1,
};

/** Appends the log entries of a sample market to stores. Every instance produces the same entries. */
export class SampleEntries {
  readonly #entries: Iterator<RowChanges> = sampleEntries({ seed: 1, ordersPerEntry: 20 });
  #index = 0;

  get index(): LogIndex {
    return logIndex(this.#index);
  }

  append(count: number, ...stores: readonly Store[]): void {
    for (let i = 0; i < count; i++) {
      this.#index++;
      const rows = this.#entries.next().value as RowChanges;
      for (const store of stores) store.append(logIndex(this.#index), term(1 + (this.#index >> 6)), rows);
    }
  }
}

/** Creates a memory store that contains this many sample log entries. */
export function sampleStoreWith(entries: number): Store {
  const store = new MemoryStore();
  new SampleEntries().append(entries, store);
  return store;
}

type SourceStore = CopySourceOptions["store"];

/** Wraps a store so that every snapshot it opens is passed through `change`. */
export function withAlteredSnapshots(
  store: SourceStore,
  change: (frozen: Snapshot) => Snapshot,
): SourceStore {
  return {
    flush: () => store.flush(),
    get flushed() {
      return store.flushed;
    },
    openSnapshot: async (partBytes) => change(await store.openSnapshot(partBytes)),
  };
}

export interface TestSource {
  readonly address: ServiceAddress;
  /** Simulates a crash: closes the port and all connections. */
  close(): Promise<void>;
}

/** Serves copies of `store` in small ranges until the test ends. */
export async function openSource(
  t: TestContext,
  id: number,
  store: SourceStore,
  options: Partial<CopySourceOptions> = {},
): Promise<TestSource> {
  const source = new CopySource({
    store,
    knownRules: () => 1,
    partBytes: 100,
    rangeBytes: 2_000,
    ...options,
  });
  const listener = await Listener.open({ host: loopbackHost, port: 0 }, (connection) => {
    let acceptAfterHello: ConnectionHandler | undefined;
    return {
      frame: (kind, body) => {
        if (acceptAfterHello !== undefined) return acceptAfterHello.frame(kind, body);
        readHello(body, sampleCluster);
        acceptAfterHello = source.accept(connection);
      },
      closed: () => acceptAfterHello?.closed(),
    };
  });
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closing ??= listener.close().then(() => source.close());
    return closing;
  };
  t.after(close);
  return { address: { id, name: `order-${id}`, host: loopbackHost, port: listener.port }, close };
}

type DestinationStore = CopyStateOptions["store"];

/** A store that counts the orders and ranges that copies add to it. */
export function countingStore(store: Store): DestinationStore & { orders: number; ranges: number } {
  const counts = {
    orders: 0,
    ranges: 0,
    flush: () => store.flush(),
    get flushed() {
      return store.flushed;
    },
    beginCopy: async () => {
      const copy = await store.beginCopy();
      return {
        progress: copy.progress,
        add: (table: AppendOnlyTable, rows: Uint8Array) => {
          if (table === "orders") {
            counts.orders += new ByteReader(rows).varint();
            counts.ranges++;
          }
          return copy.add(table, rows);
        },
        install: (...all: Parameters<typeof copy.install>) => copy.install(...all),
      };
    },
  };
  return counts;
}

/** Options for a copy into `store` from these sources, in this order. */
export function copyOptions(
  store: DestinationStore,
  sources: readonly TestSource[],
  options: Partial<CopyStateOptions> = {},
): CopyStateOptions & { readonly events: CopyEvent[] } {
  const events: CopyEvent[] = [];
  return {
    peers: () => sources.map(({ address }) => address),
    hello: copierHello,
    store,
    atLeast: logIndex(1),
    onEvent: (event) => events.push(event),
    signal: new AbortController().signal,
    // A constant instead of a random number, so that the copy always begins with the first source.
    random: () => 0,
    events,
    ...options,
  };
}

export function decodeOrders(rows: Uint8Array): OrderRow[] {
  const reader = new ByteReader(rows);
  return Array.from({ length: reader.varint() }, () => orderRow.read(reader));
}

/** Sorts a state's rows for comparison, because tables have no defined order. */
export function sortedState(state: MarketState | undefined): unknown {
  return {
    ...state,
    items: state?.items.toSorted((a, b) => a.id - b.id),
    sessions: state?.sessions.toSorted((a, b) => a.session - b.session),
    sessionAnswers: state?.sessionAnswers.toSorted((a, b) => a.position - b.position),
  };
}

/** Checks that `copy` has the same content as `model` and passes its checks. */
export async function assertSameStore(copy: Store, model: Store): Promise<void> {
  const [held, expected] = [await copy.load(), await model.load()];
  assert.equal(held.index, expected.index);
  assert.equal(held.term, expected.term);
  assert.equal(held.copying, false);
  assert.deepEqual(sortedState(held.state), sortedState(expected.state));
  const all = { limit: 1_000_000 };
  assert.deepEqual(await copy.orders(all), await model.orders(all));
  const digest = await copy.digest();
  assert.deepEqual(digest.problems, []);
  assert.ok(equalHash(digest.computed, digest.stored));
}
