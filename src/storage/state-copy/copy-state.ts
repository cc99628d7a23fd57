/**
 * Copies another replica's state into this replica's store. This is needed when no log holds the entries that this
 * replica lacks, or when its store was lost. The other replicas (the *sources*) are tried in turn until a copy is
 * complete. Orders, cancellations, the journal and the replies stored under idempotency keys are append-only. So the
 * rows that are already stored are kept, whichever source they came from, and the next source is asked only for the
 * rest.
 */

import { setTimeout } from "node:timers/promises";
import { rulesOf } from "../../app/schema.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import { integerBetween, type Random } from "../../lib/random.ts";
import { type LogIndex, logIndex, type Term } from "../../lib/units.ts";
import type { MarketState } from "../../market/state/state.ts";
import { countOrdersInState } from "../../market/state/state-checks.ts";
import { countOrdersBelow, skippedOrdersTable } from "../../market/tables/skipped-orders.ts";
import { rowsIn } from "../../market/tables/table.ts";
import type { Hello } from "../../protocol/hello.ts";
import type { ProcessEvent } from "../../protocol/process.ts";
import type { IncomingCopy, Store } from "../store/port.ts";
import type { AppendOnlyTable } from "../store/row-ranges.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { checkRange } from "./copied-row-checks.ts";
import { type Answer, answerTimeoutMs, CopyClient, SourceFailed } from "./copy-client.ts";

const copyLimits = {
  /** The pause after all source replicas have been tried, before trying them again. */
  pauseMs: 200,
  /** How long a source replica is skipped after it has sent invalid data. */
  damagedPauseMs: 60_000,
  /** The longest wait for a source replica to open its snapshot. */
  openingMsMax: 160_000,
  /**
   * The largest encoded state that is accepted from a source replica. The market's own limits keep real states far
   * smaller.
   */
  stateBytes: 512 * 1024 * 1024,
} as const;

export type CopyEvent = Extract<
  ProcessEvent,
  { kind: "snapshot-started" | "snapshot-installed" | "warning" }
>;

export interface CopyStateOptions {
  /** Returns the current addresses of the other replicas. */
  readonly peers: () => readonly ServiceAddress[];
  /** The first message of each connection, which identifies this process. Its role must be `copier`. */
  readonly hello: Hello;
  readonly store: Pick<Store, "flush" | "flushed" | "beginCopy">;
  /** The lowest log index that the copied state must include. */
  readonly atLeast: LogIndex;
  readonly onEvent: (event: CopyEvent) => void;
  /** Called before each range of rows is requested, with the `copiedShare` of its table. */
  readonly onRows?: ((table: AppendOnlyTable, share?: number) => void) | undefined;
  /** Called when every source has sent invalid data. The copy goes on trying, unless `signal` is aborted. */
  readonly onAllDamaged?: () => void;
  readonly signal: AbortSignal;
  readonly random: Random;
}

/** The state that the store now holds durably. */
export interface CopiedState {
  readonly index: LogIndex;
  readonly term: Term;
  readonly state: MarketState;
}

/**
 * Copies another replica's state into the store, retrying without limit until that succeeds. Once this is called,
 * nothing else may append to the store. After a rejection no work is still running, and a later call resumes the copy.
 *
 * Rejects with the abort reason of `signal`, or with the store's own failure. Rejects with `wrong-data` if the stored
 * rows do not match the state of any source: then the rows from before the copy are wrong, and the store must be
 * quarantined.
 */
export async function copyState(options: CopyStateOptions): Promise<CopiedState> {
  const { signal, random } = options;
  await options.store.flush();
  const copying = new StateCopy(options);
  const first = integerBetween(random, 0, Math.max(0, options.peers().length - 1));
  for (let attempt = 0; ; attempt++) {
    const peers = options.peers();
    if (peers.length === 0 || (attempt > 0 && attempt % peers.length === 0)) await pauseBetweenRounds(signal);
    const source = peers[(first + attempt) % peers.length];
    const copied = source && (await copying.tryCopyFrom(source));
    if (copied !== undefined) return copied;
  }
}

async function pauseBetweenRounds(signal: AbortSignal): Promise<void> {
  try {
    await setTimeout(copyLimits.pauseMs, undefined, { signal });
  } catch {
    signal.throwIfAborted();
  }
}

class StateCopy {
  readonly #options: CopyStateOptions;
  /** The names of sources that sent invalid data, and when to try them again (monotonic milliseconds). */
  readonly #damagedUntil = new Map<string, number>();
  /** The names of the source replicas whose state hash did not match the rows in this store. */
  readonly #mismatchedSources = new Set<string>();
  /**
   * How long a source may take to open its snapshot. It reads its whole state first, which takes long in a large or busy
   * market. So the time doubles whenever a source has used most of it in vain, and a paused source still costs only the first, short wait.
   */
  #openingMs = answerTimeoutMs;

  constructor(options: CopyStateOptions) {
    this.#options = options;
  }

  /** Copies from one source. Returns `undefined` if this source cannot complete the copy. */
  async tryCopyFrom(source: ServiceAddress): Promise<CopiedState | undefined> {
    const { hello, signal, peers, onEvent, onAllDamaged } = this.#options;
    signal.throwIfAborted();
    if (performance.now() < (this.#damagedUntil.get(source.name) ?? 0)) return undefined;
    const link = new CopyClient(source, hello, signal);
    try {
      return await this.#copyFrom(source, link);
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof SourceFailed)) throw error;
      if (error.damaged) {
        this.#damagedUntil.set(source.name, performance.now() + copyLimits.damagedPauseMs);
        onEvent({
          kind: "warning",
          message: `the state of ${source.name} cannot be copied: ${error.message}`,
        });
        if (peers().every(({ name }) => this.#damagedUntil.has(name))) onAllDamaged?.();
      }
      return undefined;
    } finally {
      link.close();
    }
  }

  async #copyFrom(source: ServiceAddress, link: CopyClient): Promise<CopiedState> {
    const { store, signal, onEvent, onRows } = this.#options;
    const atLeast = logIndex(Math.max(this.#options.atLeast, store.flushed));
    const startedMs = performance.now();
    const first = await link.ask({ kind: "begin", atLeast }, "state", this.#openingMs).catch((error) => {
      if (performance.now() - startedMs > this.#openingMs / 2)
        this.#openingMs = Math.min(2 * this.#openingMs, copyLimits.openingMsMax);
      throw error;
    });
    const copied = await fetchState(link, first);
    if (copied.index < atLeast) throw new SourceFailed("is behind", false);
    const { counters } = copied.state;
    // Call `beginCopy` again for each source replica, because the store discards the copied rows after a hash mismatch.
    const copy = await store.beginCopy();
    const event = { from: source.name, position: counters.position } as const;
    onEvent({ kind: "snapshot-started", ...event });
    const orders = await fetchRows(link, copy, "orders", copied.state, onRows);
    if (orders < counters.nextOrder) {
      throw new SourceFailed(
        `its orders end before number ${orders}, but its state says that the next order number is ${counters.nextOrder}`,
        true,
      );
    }
    await fetchRows(link, copy, "cancellations", copied.state, onRows);
    if (rulesOf(counters.rules).keepsJournal) await fetchRows(link, copy, "journal", copied.state, onRows);
    await fetchRows(link, copy, "answers", copied.state, onRows);
    signal.throwIfAborted();
    await this.#install(source, copy, copied);
    onEvent({ kind: "snapshot-installed", ...event });
    return copied;
  }

  async #install(
    source: ServiceAddress,
    copy: IncomingCopy,
    { index, term, state }: CopiedState,
  ): Promise<void> {
    try {
      await copy.install(index, term, state);
    } catch (error) {
      // If the state hash does not match, this source is not necessarily at fault: the wrong rows may come from an
      // earlier source, or from before the copy. So give up only after every source has led to a mismatch.
      if (!isWrongDataFailure(error)) throw error;
      this.#mismatchedSources.add(source.name);
      if (this.#options.peers().every(({ name }) => this.#mismatchedSources.has(name))) throw error;
      throw new SourceFailed(error.message, true);
    }
  }
}

async function fetchState(link: CopyClient, first: Answer<"state">): Promise<CopiedState> {
  const parts = [first.bytes];
  let bytes = first.bytes.length;
  for (let { more } = first; more;) {
    const part = await link.ask({ kind: "more" }, "state");
    parts.push(part.bytes);
    bytes += part.bytes.length;
    if (part.index !== first.index || part.term !== first.term) {
      throw new SourceFailed(
        "the source replica sent parts of two different snapshots instead of one complete snapshot",
        true,
      );
    }
    if (bytes > copyLimits.stateBytes)
      throw new SourceFailed(
        `the source replica's snapshot exceeds the size limit (${bytes} bytes received so far)`,
        true,
      );
    more = part.more;
  }
  const state = decodeFromSource(() => snapshotState({ stateParts: parts }));
  return { index: first.index, term: first.term, state };
}

/**
 * Copies the missing rows of a table, and returns the cursor after the last one (storage/store/row-ranges.ts). The next range
 * is requested while the store writes the previous one, so at most two ranges are in memory.
 */
async function fetchRows(
  link: CopyClient,
  copy: IncomingCopy,
  table: AppendOnlyTable,
  state: MarketState,
  onRows: CopyStateOptions["onRows"],
): Promise<number> {
  const { counters } = state;
  const skipped = rowsIn(state, skippedOrdersTable);
  const end = table === "orders" ? counters.nextOrder : counters.position;
  let cursor = copy.progress[table];
  let writing = Promise.resolve();
  try {
    while (cursor < end) {
      onRows?.(table, copiedShare(state, table, cursor));
      const { rows } = await link.ask({ kind: table, cursor }, "rows");
      const next = decodeFromSource(() => checkRange(table, rows, cursor, counters, skipped));
      await writing;
      // The cursor did not move, so the range was empty: the table has no more rows.
      if (next === cursor) break;
      writing = awaitRowsWritten(copy.add(table, rows));
      // Prevent Node from reporting an unhandled rejection. A failure is handled later, where `writing` is awaited.
      writing.catch(() => undefined);
      cursor = next;
    }
  } finally {
    await writing;
  }
  return cursor;
}

/**
 * Runs `read`, which decodes bytes from a source replica. A `DecodeError` is rethrown as a `SourceFailed` that marks
 * the source as damaged.
 */
function decodeFromSource<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new SourceFailed(error.message, true);
  }
}

/**
 * Waits until the store has written rows from a source replica. If the store rejects them, throws a `SourceFailed` that
 * marks the source as damaged.
 */
async function awaitRowsWritten(writing: Promise<void>): Promise<void> {
  try {
    await writing;
  } catch (error) {
    throw isWrongDataFailure(error) ? new SourceFailed(error.message, true) : error;
  }
}

function isWrongDataFailure(error: unknown): error is OperatingFailure {
  return error instanceof OperatingFailure && error.code === "wrong-data";
}

/**
 * The share of a table that precedes `cursor`, from 0 to 1, if that is known. A restore makes positions jump, and
 * does not record how far, so only order numbers tell it.
 */
export const copiedShare = (
  state: MarketState,
  table: AppendOnlyTable,
  cursor: number,
): number | undefined =>
  table === "orders"
    ? countOrdersBelow(rowsIn(state, skippedOrdersTable), cursor) / countOrdersInState(state)
    : undefined;
