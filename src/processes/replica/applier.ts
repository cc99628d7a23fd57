/**
 * Applies committed log entries to the market and writes the changed rows to the store, in log order. Nothing else
 * changes the market. If the log no longer holds the next entry, the applier replaces the market with another
 * replica's state and continues reading the log from there.
 */

import { setImmediate } from "node:timers/promises";
import { apply, type Command, estimateCommandWork, type Reply, schema } from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { type LogIndex, logIndex, type Term } from "../../lib/units.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import type { ApplyResult, Batch } from "../../market/core/apply.ts";
import { type Market, replaceMarketState } from "../../market/state/market.ts";
import type { StoredRowCache } from "../../market/state/stored-rows.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { TurnWorkBudget, workPerExtraStockSource } from "../../market/values/work.ts";
import { EntryError } from "../../protocol/crash.ts";
import type { CommittedEntry, ReplicatedLog } from "../../replication/log/port.ts";
import type { CopiedState } from "../../storage/state-copy/copy-state.ts";
import { decodeLogEntry, loadRowsForEntries } from "../../storage/store/entry-input.ts";
import type { Store } from "../../storage/store/port.ts";
import type { AppliedProgress } from "./applied-progress.ts";
import type { ApplyPacer } from "./apply-pace.ts";
import type { ProposedEntry } from "./proposals.ts";

/**
 * Compacting the log is costly, so the applier compacts only after the database has durably stored this many more
 * entries.
 */
const compactEveryEntries = 64;

/**
 * A command's cost may depend on the market's state, such as its waiting lists, so the measured time counts too. At this
 * rate, the applier yields before the next entry once it has worked for 20 ms.
 */
const workPerMeasuredMs = 125;

/** The outcome of applying one entry. */
export interface AppliedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly commands: readonly Command[];
  /**
   * The replies to the entry's commands; empty for an internal entry of the log. `proposed` identifies who submitted
   * the commands, and is set only if this replica proposed the entry.
   */
  readonly replies: readonly Reply[];
  readonly proposed: ProposedEntry | undefined;
  /** The items that the entry changed, in their new state. */
  readonly items: readonly ItemRow[];
  readonly journal: readonly JournalRow[];
}

export interface ApplierOwner {
  readonly log: ReplicatedLog;
  readonly store: Store;
  readonly market: Market;
  readonly applied: AppliedProgress;
  readonly pace: ApplyPacer;
  /** Whether the database had an unfinished copy of another replica's state at startup. See `ReplicaOptions`. */
  readonly copying: boolean;
  copyState(atLeast: LogIndex, signal: AbortSignal): Promise<CopiedState>;
  /**
   * Removes and returns the entry that this replica proposed under `token`. Returns `undefined` if the replica is not
   * waiting for such an entry.
   */
  take(token: number): ProposedEntry | undefined;
  /** Called before each entry. If it returns true, the applier stops without applying the entry. */
  readonly stopsBefore?: ((index: LogIndex) => boolean) | undefined;
  /** Called after each entry is applied, while the market is in the state that the entry produced. */
  onEntry(entry: AppliedEntry): void;
  /** Called after the market was replaced with a copy of another replica's state, which is at least as new. */
  onCopied(): void;
  /**
   * Returns the index up to which the log may be compacted, given that the store has durably written all entries up to
   * `flushed`.
   */
  compactable(flushed: LogIndex): LogIndex;
  /** Called after the entries with indexes `from` to `to` have been applied. */
  onBatch(from: LogIndex, to: LogIndex): void;
}

interface DecodedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly batch: Batch<Command> | undefined;
  readonly proposed: ProposedEntry | undefined;
  readonly work: number;
}

const emptyList: readonly never[] = [];

/** A long command always has its own entry. */
const isLongCommand = ({ batch }: DecodedEntry): boolean =>
  batch?.commands.length === 1 && batch.commands.some((command) => schema.kindOf(command).isLong);

export class Applier {
  readonly #owner: ApplierOwner;
  readonly #closeController = new AbortController();
  #copying = false;
  /** The index up to which the log was last compacted. */
  #compactedIndex = logIndex(0);

  constructor(host: ApplierOwner) {
    this.#owner = host;
  }

  /**
   * Applies entries until the applier and its log are closed. A rejection is fatal, because the market may be partly
   * updated.
   */
  async run(): Promise<void> {
    const { log, applied, copying } = this.#owner;
    if (copying) await this.#installCopiedState(applied.index);
    while (!this.#closed) {
      await this.#applyCommitted();
      if (this.#closed || log.behind === undefined) return;
      await this.#installCopiedState(log.behind);
    }
  }

  /** Whether another replica's state is being copied. No entry is applied meanwhile. */
  get copying(): boolean {
    return this.#copying;
  }

  /** Stops applying entries, and aborts a running state copy. `run` resolves once the log is closed too. */
  close(): void {
    this.#closeController.abort();
    this.#owner.pace.endPause();
  }

  get #closed(): boolean {
    return this.#closeController.signal.aborted;
  }

  async #installCopiedState(atLeast: LogIndex): Promise<void> {
    const { log, market, applied, onCopied } = this.#owner;
    this.#copying = true;
    const copied = await this.#fetchState(atLeast);
    if (copied === undefined) return;
    const { index, term, state } = copied;
    assert(
      index >= atLeast && state.counters.position >= market.position,
      () =>
        `copied the state at ${index}, which is older than ${atLeast} or the applied index ${applied.index}`,
    );
    replaceMarketState(market, state);
    // Never move the applied index back. If it is already beyond the copied state's index, the entries in between were
    // Raft's own, which do not change the market.
    applied.advance(index > applied.index ? index : applied.index, market.position);
    onCopied();
    await log.restore(index, term);
    this.#copying = false;
  }

  /** Copies another replica's state. Returns `undefined` if the applier is closing; the next start resumes the copy. */
  async #fetchState(atLeast: LogIndex): Promise<CopiedState | undefined> {
    try {
      const copied = await this.#owner.copyState(atLeast, this.#closeController.signal);
      return this.#closed ? undefined : copied;
    } catch (error) {
      if (this.#closed) return undefined;
      throw error;
    }
  }

  async #applyCommitted(): Promise<void> {
    const { log, store, applied, pace, onBatch, stopsBefore } = this.#owner;
    const decoding = new TurnWorkBudget();
    const applying = new TurnWorkBudget();
    for await (const entries of log.committed(applied.index)) {
      const { commitIndex } = log;
      // Yield to the event loop between entries: a follower that is catching up must still answer heartbeats, and a
      // leader must still answer its followers.
      const decoded: DecodedEntry[] = [];
      for (const entry of entries) {
        const one = this.#decodeEntry(entry);
        decoded.push(one);
        if (one.proposed === undefined && decoding.shouldYieldAfter(one.work)) await setImmediate();
      }
      const [first, last] = [decoded.at(0), decoded.at(-1)];
      assert(first !== undefined && last !== undefined, "the log delivered an empty batch of entries");
      const isCaughtUp = last.index >= commitIndex;
      if (isCaughtUp && !this.#closed && decoded.some(isLongCommand)) await pace.pauseBeforeLongCommand();
      const known = await loadRowsForEntries(this.#owner, decoded);
      let batchWork = 0;
      for (const entry of decoded) {
        if (stopsBefore?.(entry.index)) return this.close();
        const work = this.#applyEntry(entry, known);
        batchWork += work;
        if (!applying.shouldYieldAfter(work)) continue;
        await setImmediate();
        // Let the store catch up on its writes even within a batch, because short entries may produce large rows.
        await store.waitForCapacity();
      }
      onBatch(first.index, last.index);
      this.#compactLogIfDue();
      await store.waitForCapacity();
      // Skip the pause below while this replica is behind the commit index, so that a backlog is applied at full speed
      // even if it arrives in small batches.
      if (this.#closed || applied.index < log.commitIndex) continue;
      await pace.pauseAfter(batchWork);
    }
  }

  #decodeEntry({ index, term, payload, token }: CommittedEntry): DecodedEntry {
    const proposed = token === undefined ? undefined : this.#owner.take(token);
    // An entry that this replica proposed need not be decoded, because its commands are still in memory.
    const batch = payload.length === 0 ? undefined : (proposed ?? decodeLogEntry(payload, index));
    let work = 0;
    for (const command of batch?.commands ?? []) work += estimateCommandWork(command);
    return { index, term, batch, proposed, work };
  }

  /**
   * Applies one log entry, and returns an estimate of what that cost. The estimate includes stock movements that the
   * commands do not list, such as those of a bundle's components. It rises if the entry took unexpectedly long.
   */
  #applyEntry({ index, term, batch, proposed, work }: DecodedEntry, known: StoredRowCache): number {
    const { market, store, applied, onEntry } = this.#owner;
    if (batch === undefined) {
      applied.advance(index, market.position);
      onEntry({
        index,
        term,
        commands: emptyList,
        replies: emptyList,
        proposed,
        items: emptyList,
        journal: emptyList,
      });
      return work;
    }
    const startedMs = performance.now();
    let result: ApplyResult<Reply>;
    try {
      result = apply(market, batch, known);
      known.remember(result.rows);
      store.append(index, term, result.rows);
    } catch (error) {
      throw error instanceof OperatingFailure ? error : new EntryError(index, batch.commands, error);
    }
    const { replies, items, stockMovements } = result;
    applied.advance(index, market.position);
    onEntry({
      index,
      term,
      commands: batch.commands,
      replies,
      proposed,
      items,
      journal: result.rows.journal,
    });
    const measuredWork = workPerMeasuredMs * (performance.now() - startedMs);
    return Math.max(work, workPerExtraStockSource * stockMovements.length, measuredWork);
  }

  #compactLogIfDue(): void {
    const { log, store } = this.#owner;
    if (store.flushed < this.#compactedIndex + compactEveryEntries) return;
    this.#compactedIndex = store.flushed;
    log.compact(this.#owner.compactable(store.flushed));
  }
}
