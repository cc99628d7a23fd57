/**
 * Stores a replica's rows in one SQLite file.
 *
 * A writer thread writes *groups* of log entries, one transaction per group. During a transaction, new entries collect
 * in the next group. No request waits for these writes, because the log already has all the data. So the store pauses
 * briefly between transactions, which has two benefits: rows that are soon removed are never written, and the disk is
 * free for the log. Until a group is durable, its rows are in the *write buffer*, where reads find them. A reader
 * thread has its own connection, so reads do not wait for transactions or fsyncs.
 *
 * A group leaves the buffer only when its transaction is durable. A read checks the buffer and then queries the reader
 * thread in the same turn of the event loop. So it finds everything appended before the call, in one place or the
 * other.
 *
 * On a full disk the buffer is kept. Once the buffer is full too, `waitForCapacity` does not resolve, so the replica
 * stops applying entries; see `writer-worker.ts`.
 */

import { setImmediate } from "node:timers/promises";
import { schema } from "../../app/schema.ts";
import { assert, present } from "../../lib/assert.ts";
import { AsyncMutex } from "../../lib/async-mutex.ts";
import type { ByteWriter } from "../../lib/bytes.ts";
import { OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { LogIndex, OrderNumber, Position, Term } from "../../lib/units.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import type { PeriodBounds, RevenueReport } from "../../market/revenue/revenue-report.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { itemsTable, type OrderState } from "../../market/tables/rows.ts";
import { rowsIn } from "../../market/tables/table.ts";
import { needsNoOrderContent } from "../store/order-matches.ts";
import type {
  Digest,
  IncomingCopy,
  LoadedState,
  OrderFilter,
  OrdersPage,
  Snapshot,
  Store,
} from "../store/port.ts";
import { encodeRange } from "../store/row-ranges.ts";
import { statePartBytes } from "../store/snapshot-state.ts";
import { markDamaged, StoreDamage, storeFile } from "./file/damage.ts";
import type { DirectoryLock } from "./file/directory-lock.ts";
import type { StateSize } from "./file/thread-messages.ts";
import { unreadableRowsFailure } from "./file/unreadable-rows.ts";
import { KnownIdempotencyKeys } from "./indexes/known-keys.ts";
import { ListReader, reviewAheadFromOrder, reviewPurchasesAhead } from "./list-reader.ts";
import { readOrders, readOrdersByNumber } from "./order-reads.ts";
import { noStateFailure } from "./read-failures.ts";
import { ScrubThreads } from "./scrub-threads.ts";
import { SnapshotPool } from "./snapshots.ts";
import { type ReadThread, startReaderThread, type WriteThread } from "./store-thread.ts";
import { putHash } from "./tables/columns.ts";
import { decodeOrder, type UndecodedOrder } from "./tables/journal-rows.ts";
import { WriteBuffer } from "./write-buffer.ts";
import type { CopyStep, WriterCalls } from "./writer-worker.ts";

/**
 * The pause between two write transactions. It is skipped if the next group of entries is full, or a caller is waiting
 * for a flush.
 */
const transactionPauseMs = 400;
/**
 * The longer pause that follows a write transaction with at least `bytes` of orders and holds. Under load, each
 * transaction mostly rewrites the same items and index pages, so fewer transactions save a quarter of the writer's work.
 */
const pauseUnderLoad = { bytes: 32 * 1024, pauseMs: 2_000 } as const;

/**
 * Log entries that change only the counters, such as most ticks, do not trigger a write until this many entries have
 * accumulated. Meanwhile they are safe in the log.
 */
const counterOnlyEntriesMax = 30;

const changesOnlyCounters = ({ counters: _, loadedHash: __, ...rows }: RowChanges): boolean =>
  Object.values(rows).every((each) => Array.isArray(each) && each.length === 0);

/**
 * A search of a large write buffer is followed by a pause before the next search. The pause is the search's duration
 * multiplied by this ratio.
 */
const pauseToSearchTimeRatio = 2;

/**
 * How many rows are encoded per turn of the event loop when a copied state is installed. Encoding that many takes a few
 * milliseconds.
 */
const rowsEncodedPerTurn = 2_000;

export interface SqliteStoreOptions {
  /** The replica's own directory. It is locked while the store is open. */
  readonly dir: string;
  /**
   * Called once if the disk or a worker thread fails. Nothing more can become durable then, so the process must stop.
   */
  readonly onFatal: (failure: OperatingFailure) => void;
  /** Called whenever the disk becomes full or has space again. */
  readonly onFull?: (full: boolean) => void;
  /**
   * How long a snapshot must have been idle before it may be closed to make room for another. The default is 30,000 ms.
   */
  readonly snapshotIdleMs?: number;
}

/** The lock and the worker threads of an opened database. The store takes them over, and closes them. */
export interface OpenedFile {
  readonly lock: DirectoryLock;
  readonly writer: WriteThread;
  readonly reader: ReadThread;
  /**
   * What the database contained when it was opened: its last log index, the size of its state, and whether a state copy
   * is unfinished.
   */
  readonly extent: ReturnType<WriterCalls["open"]>;
}

interface FlushWaiter extends PromiseWithResolvers<void> {
  readonly index: LogIndex;
}

export class SqliteStore implements Store {
  readonly #options: SqliteStoreOptions;
  readonly #lock: DirectoryLock;
  readonly #writer: WriteThread;
  readonly #reader: ReadThread;
  /**
   * The reader thread for the reads that are needed to apply log entries. It is separate, so that other queries do not
   * delay them.
   */
  #applyReader: ReadThread | undefined;
  #hasApplyReaderAnswered = false;
  readonly #listReader: ListReader;
  /**
   * Reads revenue reports. They have their own queue, because a report may take long and must not delay order lists or
   * the change feed.
   */
  readonly #reportReader: ListReader;
  readonly #snapshots: SnapshotPool;
  readonly #scrubs = new ScrubThreads();
  /** Serialises the searches of a large write buffer. */
  readonly #bufferSearchTurns = new AsyncMutex();

  readonly #buffer = new WriteBuffer();
  #storedKeyFilter = this.#createKeyFilter();
  #writing = false;
  #appendedIndex: LogIndex;
  #flushedIndex: LogIndex;
  /**
   * The index of the newest log entry that must be written to the database. An entry that changes only the market's
   * counters does not raise it, because such an entry can wait for a later write.
   */
  #writeDueIndex = 0;
  #stateSize: StateSize;
  #isReceivingCopy: boolean;
  #isDiskFull = false;

  /** Callers that wait for a flush, in ascending order of log index. */
  #flushWaiters: FlushWaiter[] = [];
  #capacityWaiters: FlushWaiter[] = [];
  #pauseTimer: NodeJS.Timeout | undefined;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #failure: OperatingFailure | undefined;
  #closing = false;

  constructor(options: SqliteStoreOptions, { lock, writer, reader, extent }: OpenedFile) {
    this.#options = options;
    this.#lock = lock;
    this.#writer = writer;
    this.#reader = reader;
    this.#listReader = this.#createListReader(reviewPurchasesAhead);
    this.#reportReader = this.#createListReader();
    this.#appendedIndex = extent.index;
    this.#flushedIndex = extent.index;
    this.#stateSize = extent.size;
    this.#isReceivingCopy = extent.copying;
    this.#snapshots = new SnapshotPool(
      () => this.#startReader((failure) => this.#failIfDamaged(failure), false, this.#stateSize),
      options.snapshotIdleMs ?? 30_000,
    );
  }

  get flushed(): LogIndex {
    return this.#flushedIndex;
  }

  /** The number of appended log entries that are due to be written to the database. */
  get behind(): number {
    return Math.max(0, this.#writeDueIndex - this.#flushedIndex);
  }

  /** Whether the disk is full. While it is, appended rows wait in the write buffer. */
  get full(): boolean {
    return this.#isDiskFull;
  }

  async load(): Promise<LoadedState> {
    await this.flush();
    return this.#reader.call("load");
  }

  append(index: LogIndex, term: Term, rows: RowChanges): void {
    assert(
      index > this.#appendedIndex,
      () => `cannot append entry ${index}: the store is at index ${this.#appendedIndex}`,
    );
    assert(!this.#isReceivingCopy, "nothing is appended while a copy is under way");
    if (this.#failure !== undefined) throw this.#failure;
    this.#appendedIndex = index;
    this.#stateSize = {
      items: rows.counters.nextItem - 1,
      otherRows: rows.tables.reduce(
        (sum, each) => sum + (each.table === itemsTable.name ? 0 : each.rows.length),
        this.#stateSize.otherRows,
      ),
    };
    if (index - this.#flushedIndex >= counterOnlyEntriesMax || !changesOnlyCounters(rows))
      this.#writeDueIndex = index;
    this.#buffer.add(index, term, rows);
    for (const { id } of rows.answers) if (id.kind === "key") this.#storedKeyFilter.add(id.key);
    this.#startNextTransaction();
  }

  /**
   * Starts writing the oldest buffered group of entries, if any: at once if that is urgent, otherwise after the pause
   * between transactions.
   */
  #startNextTransaction(): void {
    if (this.#writing || this.#failure !== undefined || this.#buffer.empty) return;
    if (this.#closing && this.#isDiskFull) return;
    const urgent = this.#buffer.isGroupFull || this.#flushWaiters.length > 0;
    if (!urgent && (this.#pauseTimer !== undefined || this.behind === 0)) return;
    const pauseMsLeft = urgent ? 0 : this.#pausedUntil - performance.now();
    if (pauseMsLeft > 0) {
      this.#pauseTimer = setTimeout(() => {
        this.#pauseTimer = undefined;
        this.#pausedUntil = Number.NEGATIVE_INFINITY;
        this.#startNextTransaction();
      }, pauseMsLeft);
      return;
    }
    clearTimeout(this.#pauseTimer);
    this.#pauseTimer = undefined;
    this.#writing = true;
    const group = this.#buffer.sealOldest();
    const isUnderLoad = group.orders.length + group.rowBytes.length >= pauseUnderLoad.bytes;
    const nextPauseMs = isUnderLoad ? pauseUnderLoad.pauseMs : transactionPauseMs;
    this.#writer.call("write", group).then(
      () => this.#onTransactionDone(nextPauseMs),
      (failure) => this.fail(failure),
    );
  }

  #onTransactionDone(nextPauseMs: number): void {
    this.#writing = false;
    this.#flushedIndex = this.#buffer.removeWritten();
    this.#pausedUntil = performance.now() + nextPauseMs;
    let done = 0;
    for (const waiting of this.#flushWaiters) {
      if (waiting.index > this.#flushedIndex) break;
      waiting.resolve();
      done++;
    }
    if (done > 0) this.#flushWaiters = this.#flushWaiters.slice(done);
    if (this.#buffer.hasCapacity) for (const waiting of this.#capacityWaiters.splice(0)) waiting.resolve();
    this.#startNextTransaction();
  }

  setFull(full: boolean): void {
    this.#isDiskFull = full;
    if (full && this.#closing) this.#abandonUnwrittenRows();
    this.#options.onFull?.(full);
  }

  /** Fails the store for good, after a worker thread has failed or found damage. The process must then stop. */
  fail(failure: OperatingFailure): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    this.#rejectWaiters(failure);
    if (failure instanceof StoreDamage) markDamaged(this.#options.dir, failure);
    this.#options.onFatal(failure);
  }

  /**
   * Handles the failure of a worker thread that is not essential. The store itself fails only if the thread found the
   * database damaged.
   */
  #failIfDamaged(failure: OperatingFailure): void {
    if (failure instanceof StoreDamage) this.fail(failure);
  }

  #rejectWaiters(failure: OperatingFailure): void {
    clearTimeout(this.#pauseTimer);
    this.#pauseTimer = undefined;
    for (const { reject } of [...this.#flushWaiters.splice(0), ...this.#capacityWaiters.splice(0)])
      reject(failure);
  }

  waitForCapacity(priority?: "background"): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const mustWait = priority === "background" ? this.#buffer.isNearlyFull : !this.#buffer.hasCapacity;
    return mustWait ? this.#addWaiter(this.#capacityWaiters) : Promise.resolve();
  }

  flush(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#flushedIndex === this.#appendedIndex) return Promise.resolve();
    const flushed = this.#addWaiter(this.#flushWaiters);
    this.#startNextTransaction();
    return flushed;
  }

  #addWaiter(list: FlushWaiter[]): Promise<void> {
    const waiting = { index: this.#appendedIndex, ...Promise.withResolvers<void>() };
    list.push(waiting);
    return waiting.promise;
  }

  async order(number: OrderNumber): Promise<OrderState | undefined> {
    const read = (numbers: readonly OrderNumber[]) =>
      this.#reader.call("ordersNumbered", numbers).then(this.#decodeOrders);
    return (await readOrdersByNumber(this.#buffer, read, [number]))[0];
  }

  /** Decodes the orders that a reader thread has sent. A damaged row fails the store, as it does in that thread. */
  readonly #decodeOrders = (
    orders: readonly (UndecodedOrder | undefined)[],
  ): readonly (OrderState | undefined)[] => {
    try {
      return orders.map((order) => order && decodeOrder(order));
    } catch (error) {
      const damage = unreadableRowsFailure(storeFile(this.#options.dir), error);
      this.fail(damage);
      throw damage;
    }
  };

  /**
   * Reads a page of orders. A filtered search must decode the orders in the write buffer, and does so on the main
   * thread, where it delays new orders. So if the buffer is large, such searches run one at a time, with a pause after
   * each.
   */
  async orders(filter: OrderFilter, deadlineMs = Number.POSITIVE_INFINITY): Promise<OrdersPage> {
    if (
      filter.fulfillment ||
      filter.owed ||
      filter.unsettled ||
      filter.digest !== undefined ||
      ((filter.reference ?? filter.isPayment) !== undefined && this.#buffer.hasPaymentChanges) ||
      (filter.search !== undefined && this.#buffer.hasOrderEvents)
    ) {
      // Flush the write buffer first. A buffered change may have made an old order match this filter, and the
      // database's indexes can find that order only once the change is written.
      if (this.#isDiskFull) throw unavailableFailure("the disk is full");
      await this.flush();
      return this.#listReader.orders(filter, deadlineMs);
    }
    const search = (): Promise<OrdersPage> =>
      readOrders(this.#buffer, (rest) => this.#listReader.orders(rest, deadlineMs), filter);
    if (needsNoOrderContent(filter) || this.#buffer.isSmallEnoughToSearch) return search();
    const endTurn = await this.#bufferSearchTurns.next();
    const beganMs = performance.now();
    if (beganMs >= deadlineMs) {
      endTurn();
      throw unavailableFailure(
        "the list request timed out in the queue behind other list requests; try again shortly",
      );
    }
    const page = search();
    // The pause throttles only the search of the write buffer, which `search()` has already done synchronously. So
    // start the pause now, without waiting for the rows from the reader thread.
    setTimeout(endTurn, pauseToSearchTimeRatio * (performance.now() - beganMs));
    return page;
  }

  /** Reads a page of the change feed. The query sees only the database, so the write buffer is flushed first. */
  async changes(filter: ChangesFilter, deadlineMs = Number.POSITIVE_INFINITY): Promise<ChangesPage> {
    if (this.#isDiskFull) throw unavailableFailure("the disk is full");
    await this.flush();
    return this.#listReader.changes(filter, deadlineMs);
  }

  /** Reads a revenue report. The query sees only the database, so the write buffer is flushed first. */
  async revenue(bounds: PeriodBounds, deadlineMs = Number.POSITIVE_INFINITY): Promise<RevenueReport> {
    if (this.#isDiskFull) throw unavailableFailure("the disk is full");
    await this.flush();
    return this.#reportReader.revenue(bounds, deadlineMs);
  }

  ordersNumbered(numbers: readonly OrderNumber[]): Promise<readonly (OrderState | undefined)[]> {
    const read = (older: readonly OrderNumber[]) =>
      this.#readToApply((thread) => thread.call("ordersNumbered", older)).then(this.#decodeOrders);
    return readOrdersByNumber(this.#buffer, read, numbers);
  }

  /**
   * Reads the journal rows at these positions. The query sees only the database, so the write buffer is flushed first.
   */
  async journalRows(positions: readonly Position[]): Promise<readonly (JournalRow | undefined)[]> {
    await this.flush();
    return this.#readToApply((thread) => thread.call("journalRows", positions));
  }

  async answers(keys: readonly Hash128[]): Promise<readonly (StoredReply | undefined)[]> {
    /** The indexes in `keys` of the idempotency keys that must be looked up in the database. */
    const missing: number[] = [];
    const answers = keys.map((key, place) => {
      if (!this.#isReceivingCopy && !this.#storedKeyFilter.mayHave(key)) return undefined;
      const answer = this.#buffer.answer(key);
      if (answer === undefined) missing.push(place);
      return answer;
    });
    if (missing.length === 0) return answers;
    const bytes = new Uint8Array(missing.length * 16);
    for (const [at, place] of missing.entries()) putHash(bytes, at * 16, present(keys[place], "a key"));
    const found = await this.#readToApply((thread) => thread.call("answers", bytes));
    for (const [at, answer] of found) answers[present(missing[at], "the place of a key")] = answer;
    return answers;
  }

  /**
   * Starts loading the stored idempotency keys into the Bloom filter, in the background. Until the filter is ready,
   * each key must be looked up by a reader thread.
   */
  loadKeys(): void {
    if (!this.#isReceivingCopy) this.#storedKeyFilter.load();
  }

  /** In an old shop, starts the list thread, so that it has reviewed the old purchases before staff ask for them. */
  prepareLists(nextOrder: number): void {
    if (!this.#isReceivingCopy && nextOrder >= reviewAheadFromOrder) this.#listReader.useOwnThread();
  }

  #createKeyFilter(): KnownIdempotencyKeys {
    return new KnownIdempotencyKeys((after) => this.#reader.call("keysAfter", after));
  }

  #createListReader(prepare?: (thread: ReadThread) => Promise<void>): ListReader {
    return new ListReader(this.#reader, (onFailure) => {
      const thread = this.#startReader((failure) => {
        onFailure();
        this.#failIfDamaged(failure);
      }, true);
      void prepare?.(thread);
      return thread;
    });
  }

  /**
   * All orders wait for such a read. `#applyReader` starts only when the shared reader is found busy, because all replicas
   * would otherwise start a thread at the same moment of a load peak. While it is starting, the shared reader may answer too.
   */
  #readToApply<T>(read: (thread: ReadThread) => Promise<T>): Promise<T> {
    if (this.#applyReader === undefined && this.#reader.isIdle) return read(this.#reader);
    this.#applyReader ??= this.#startReader((failure) => this.fail(failure));
    const own = read(this.#applyReader);
    if (this.#hasApplyReaderAnswered) return own;
    const answered = own.finally(() => (this.#hasApplyReaderAnswered = true));
    return Promise.race([answered, read(this.#reader).catch(() => own)]);
  }

  #startReader(
    failed: (failure: OperatingFailure) => void,
    inBackground = false,
    size?: StateSize,
  ): ReadThread {
    return startReaderThread({ file: storeFile(this.#options.dir), inBackground }, { failed }, size);
  }

  /**
   * Opens a snapshot. At most two can be open, and an idle one may be closed to make room (see `snapshots.ts`). Rejects
   * with `OperatingFailure("unavailable")` at that limit, or while the disk is full.
   */
  async openSnapshot(partBytes = statePartBytes): Promise<Snapshot> {
    if (this.#isDiskFull) throw unavailableFailure("the disk is full");
    return this.#snapshots.open(() => this.flush(), partBytes);
  }

  /**
   * Begins copying another replica's state into this store. Each step of the copy is one transaction in the writer
   * thread.
   */
  async beginCopy(): Promise<IncomingCopy> {
    this.#isReceivingCopy = true;
    this.#scrubs.stop();
    await this.flush();
    let { progress } = await this.#writer.call("beginCopy");
    const finish = async (step: Promise<CopyStep>): Promise<void> => {
      const { refused, ...done } = await step;
      progress = done.progress;
      if (refused !== undefined)
        throw new OperatingFailure("wrong-data", `the copied market state was rejected: ${refused}`);
    };
    return {
      get progress() {
        return progress;
      },
      add: (table, range) => finish(this.#writer.call("addRows", table, range)),
      install: async (index, term, whole) => {
        const tables: Record<string, readonly Uint8Array[]> = {};
        for (const table of schema.tables)
          tables[table.name] = await encodeRows(rowsIn(whole, table), table.row.write);
        const { definition, counters, sessionAnswers, items } = whole;
        await finish(
          this.#writer.call("install", {
            index,
            term,
            tables,
            state: { definition, counters, sessionAnswers },
          }),
        );
        const otherRows = schema.featureTables.reduce((sum, table) => sum + rowsIn(whole, table).length, 0);
        this.#stateSize = { items: items.length, otherRows };
        this.#storedKeyFilter = this.#createKeyFilter();
        this.#isReceivingCopy = false;
        this.#appendedIndex = index;
        this.#flushedIndex = index;
      },
    };
  }

  /**
   * Scrubs the database (scrub.ts), with rests if `isPaced`. Damage is returned in `problems`, and does not fail
   * the store: the caller decides whether another replica can replace it. A rejection means that there is no verdict.
   */
  async digest(isPaced = false): Promise<Digest> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isReceivingCopy) throw noStateFailure(true);
    const thread = this.#startReader(() => {}, true, this.#stateSize);
    return this.#scrubs.run(thread, isPaced);
  }

  /** Makes a paced `digest` reject after its current transaction. */
  stopPacedScrub(): void {
    this.#scrubs.stopPaced();
  }

  /**
   * Flushes and closes the store. On a full disk, the current write is tried once more, and unwritten rows are then
   * dropped, because the log can replay them.
   */
  async close(): Promise<void> {
    this.#closing = true;
    try {
      if (this.#isDiskFull) this.#abandonUnwrittenRows();
      else if (this.#failure === undefined) await this.#flushUnlessFull();
    } finally {
      this.#failure ??= unavailableFailure("the store is closed");
      // Close the readers first, so that the writer's connection is the last. It then merges the write-ahead log
      // into the database file.
      const others = [
        this.#applyReader,
        this.#listReader,
        this.#reportReader,
        this.#snapshots,
        this.#scrubs,
      ].map((reader) => reader?.close());
      await Promise.all([this.#reader.close(), ...others]);
      await this.#writer.close();
      this.#lock.release();
    }
  }

  async #flushUnlessFull(): Promise<void> {
    try {
      await this.flush();
    } catch (error) {
      if (!this.#isDiskFull) throw error;
    }
  }

  #abandonUnwrittenRows(): void {
    this.#rejectWaiters(unavailableFailure("the store is closed, and the disk is full"));
  }
}

/** Encodes the rows in batches, yielding to the event loop between them. */
async function encodeRows<Row>(
  rows: readonly Row[],
  write: (writer: ByteWriter, row: Row) => void,
): Promise<readonly Uint8Array[]> {
  const ranges: Uint8Array[] = [];
  for (let from = 0; from < rows.length; from += rowsEncodedPerTurn) {
    if (from > 0) await setImmediate();
    ranges.push(encodeRange(rows.slice(from, from + rowsEncodedPerTurn), write, Number.POSITIVE_INFINITY));
  }
  return ranges;
}
