/**
 * The SQLite store's writer thread, the only thread that writes to the database. It executes its calls in order, one
 * transaction each.
 *
 * A full disk is not a failure, because the log has all of the data. The transaction is retried every `retryMs` until
 * it succeeds, and later calls wait.
 */

import type { DatabaseSync } from "node:sqlite";
import { parentPort, workerData } from "node:worker_threads";
import { schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { collectWhenIdle } from "../../lib/threads/idle-collection.ts";
import type { ThreadData } from "../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../lib/threads/thread-priority.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { CopyProgress } from "../store/port.ts";
import type { AppendOnlyTable } from "../store/row-ranges.ts";
import { limitPages, openForWriting } from "./file/database.ts";
import { isDiskFull, threadFailureReport, toStoreFailure } from "./file/file-failure.ts";
import type { StateSize, ThreadCall, ThreadReport } from "./file/thread-messages.ts";
import { indexWriter } from "./indexes/index-writer.ts";
import { type RebuildOptions, rebuildOlderFile } from "./rebuild-older-file.ts";
import { type RevenueWriter, revenueWriter } from "./revenue/revenue-writer.ts";
import { type ChangeIndexWriter, changeIndexWriter } from "./search/change-index.ts";
import { type SearchWriter, searchWriter } from "./search/search-writer.ts";
import type { SealedGroup } from "./tables/entry-group.ts";
import { isSqliteError } from "./tables/sqlite-error.ts";
import { selectValue, transactional } from "./tables/statements.ts";
import { readState, readUnfinishedCopyHash } from "./tables/tables.ts";
import { CopyMismatch, type CopyWriter, copyWriter, type StateToInstall } from "./write-copy.ts";
import { groupWriter } from "./write-group.ts";

export interface WriterOptions extends RebuildOptions {
  /** The delay before a transaction is retried on a full disk. */
  readonly retryMs: number;
}

/** The result of one step of copying another replica's state. */
export interface CopyStep {
  readonly progress: CopyProgress;
  /**
   * Why the data from the other replica was refused, if it was. None of that data was kept, and `progress` may be back
   * at the start.
   */
  readonly refused: string | undefined;
}

export type WriterCalls = typeof writerCalls;

const storePort = present(parentPort, "the thread that started the writer");
const { data: options } = workerData as ThreadData<WriterOptions>;
const sendReport = (message: ThreadReport): void => storePort.postMessage(message);

/**
 * The pause between two steps of bringing the revenue sums or an index up to date. It gives priority to writing
 * new entries, and to other threads.
 */
const catchUpPauseMs = 50;
/**
 * A transaction with this many bytes of orders and holds shows a peak of load. If the index of changes must read
 * the tables, it then takes only one step in each such pause, and catches up after the peak.
 */
const peakLoad = { bytes: 64 * 1024, pauseMs: 3_000 } as const;

/** How long a truncation of the write-ahead log waits for readers, and when it is tried again. */
const truncation = { waitMs: 50, retryMs: 1_000 } as const;

const waitingCalls: ThreadCall[] = [];
let database: DatabaseSync | undefined;
let writeGroup: (group: SealedGroup) => void;
let stateCopyWriter: CopyWriter;
let revenue: RevenueWriter;
let search: SearchWriter;
let changeIndex: ChangeIndexWriter;
let isChangeIndexStopped = false;
let peakUntilMs = 0;
let catchUpTimer: NodeJS.Timeout | undefined;
let truncationTimer: NodeJS.Timeout | undefined;
let isDiskKnownFull = false;
let retryTimer: NodeJS.Timeout | undefined;

const writerCalls = {
  /**
   * Opens the database, and returns its last log index, the size of its state, and whether a state copy is unfinished.
   * A file of an older format is rebuilt first. This must be the first call.
   */
  open(): { readonly index: LogIndex; readonly size: StateSize; readonly copying: boolean } {
    if (database === undefined)
      rebuildOlderFile(options, (message) => sendReport({ kind: "warning", message }));
    database ??= openForWriting(options);
    createWriters(database);
    // Now that the database is open, this thread can have a low priority: no order waits for it, unless the write
    // buffer is full.
    lowerThreadPriority();
    const state = readState(database);
    const index = logIndex(state?.log_index ?? 0);
    let otherRows = 0;
    for (const { name } of schema.featureTables)
      otherRows += Number(selectValue(database, `SELECT count(*) FROM "${name}"`));
    const size = { items: (state?.next_item ?? 1) - 1, otherRows };
    return { index, size, copying: readUnfinishedCopyHash(database) !== undefined };
  },
  write(group: SealedGroup): void {
    writeGroup(group);
    // After an erasure, truncate the write-ahead log, because it still has old pages with the erased customer's texts.
    if (group.hasErasure && database !== undefined) truncateLog(database);
    if (group.orders.length + group.rowBytes.length >= peakLoad.bytes)
      peakUntilMs = performance.now() + peakLoad.pauseMs;
    scheduleCatchUp();
  },
  beginCopy: () => runCopyStep(() => stateCopyWriter.begin()),
  addRows: (table: AppendOnlyTable, range: Uint8Array) =>
    runCopyStep(() => stateCopyWriter.add(table, range)),
  install: (state: StateToInstall) =>
    runCopyStep(() => {
      stateCopyWriter.install(state);
      const opened = present(database, "an open file");
      createWriters(opened);
      // Truncate the write-ahead log, because installing the copy may have erased customers whose texts are still in
      // it.
      truncateLog(opened);
    }),
};

/** The calls that the store can make, plus `catchUp`, which this thread queues for itself. */
const allCalls = {
  ...writerCalls,
  catchUp(): void {
    const lagging = firstLagging();
    try {
      if (lagging !== undefined)
        transactional(present(database, "an open file"), lagging.step, "IMMEDIATE")();
    } catch (error) {
      if (lagging !== changeIndex || isSqliteError(error)) throw error;
      // A bug would stop every replica at the same row. Reads work without this index, and a scrub finds a damaged row.
      isChangeIndexStopped = true;
      const message = `stopped indexing changes until its next start, so some reads will get slower (${String(error)})`;
      sendReport({ kind: "warning", message });
    }
    scheduleCatchUp();
  },
};

const firstLagging = () =>
  [revenue, search, ...(isChangeIndexStopped ? [] : [changeIndex])].find(({ isBehind }) => isBehind);

/**
 * Schedules one step of updating the revenue sums or an index, if one of them lags behind the stored orders. The
 * step is queued as a call that nobody waits for, so that it is retried on a full disk like any other call.
 */
function scheduleCatchUp(): void {
  const lagging = firstLagging();
  if (lagging === undefined) return;
  const yieldsToPeak =
    lagging === changeIndex && !changeIndex.isRemembering && performance.now() < peakUntilMs;
  catchUpTimer ??= setTimeout(
    () => {
      catchUpTimer = undefined;
      waitingCalls.push({ id: -1, name: "catchUp", args: [] });
      if (retryTimer === undefined) executeCalls();
    },
    yieldsToPeak ? peakLoad.pauseMs : catchUpPauseMs,
  );
}

function runCopyStep(step: () => void): CopyStep {
  try {
    step();
    return { progress: stateCopyWriter.progress(), refused: undefined };
  } catch (error) {
    if (!(error instanceof DecodeError || error instanceof CopyMismatch)) throw error;
    createWriters(present(database, "an open file"));
    return { progress: stateCopyWriter.progress(), refused: error.message };
  }
}

/**
 * Creates the objects that write tables and indexes. They must be recreated after a failed transaction or a state copy,
 * because they may hold rows in memory that the database no longer has.
 */
function createWriters(opened: DatabaseSync): void {
  // The writers of new log entries and of state copies must share one index writer, because it keeps the progress of
  // index merges in memory.
  const indexes = indexWriter(opened);
  revenue = revenueWriter(opened);
  search = searchWriter(opened);
  changeIndex = changeIndexWriter(opened);
  writeGroup = groupWriter(opened, indexes, revenue, search, changeIndex);
  stateCopyWriter = copyWriter(opened, indexes);
}

storePort.once("close", collectWhenIdle());
storePort.on("message", (message: ThreadCall | "close") => {
  if (message !== "close") waitingCalls.push(message);
  if (message === "close" || retryTimer === undefined) executeCalls();
  if (message === "close") close();
});

/** Execute the waiting calls until none is left or the disk is full. */
function executeCalls(): void {
  clearTimeout(retryTimer);
  retryTimer = undefined;
  for (let call = waitingCalls[0]; call !== undefined; call = waitingCalls[0]) {
    try {
      if (database !== undefined) limitPages(database, options);
      const run = allCalls[call.name as keyof typeof allCalls] as (...args: readonly unknown[]) => unknown;
      const result = run(...call.args);
      setDiskFull(false);
      sendReport({ kind: "result", id: call.id, result });
      waitingCalls.shift();
    } catch (error) {
      if (!isDiskFull(options.file, error)) {
        reportFailureAndExit(toStoreFailure(options.file, error, call.name === "open"));
        return;
      }
      setDiskFull(true);
      if (database !== undefined) {
        createWriters(database);
        checkpoint(database);
      }
      retryTimer = setTimeout(executeCalls, options.retryMs);
      return;
    }
  }
}

function setDiskFull(full: boolean): void {
  if (full !== isDiskKnownFull) sendReport({ kind: "full", full });
  isDiskKnownFull = full;
}

/**
 * Copies the contents of SQLite's write-ahead log into the database, ignoring errors. The write-ahead log can then be
 * reused from its start, without needing new disk space. Returns whether it succeeded.
 */
function checkpoint(opened: DatabaseSync, mode: "PASSIVE" | "TRUNCATE" = "PASSIVE"): boolean {
  try {
    return selectValue(opened, `PRAGMA wal_checkpoint(${mode})`) === 0;
  } catch {
    // The checkpoint needs disk space too. Any other error will show up in the next transaction.
    return false;
  }
}

/**
 * Empties the write-ahead log. A long read, such as a scrub's, prevents that. Waiting for it would hold up all writes, so
 * the truncation is retried until it succeeds.
 */
function truncateLog(opened: DatabaseSync): void {
  clearTimeout(truncationTimer);
  const usualWaitMs = Number(selectValue(opened, "PRAGMA busy_timeout"));
  opened.exec(`PRAGMA busy_timeout = ${truncation.waitMs}`);
  if (!checkpoint(opened, "TRUNCATE")) truncationTimer = setTimeout(truncateLog, truncation.retryMs, opened);
  opened.exec(`PRAGMA busy_timeout = ${usualWaitMs}`);
}

function close(): void {
  clearTimeout(truncationTimer);
  clearTimeout(catchUpTimer);
  clearTimeout(retryTimer);
  // Closing also merges the write-ahead log into the database file, if there is space.
  database?.close();
  storePort.close();
}

function reportFailureAndExit(error: unknown): void {
  waitingCalls.length = 0;
  clearTimeout(truncationTimer);
  clearTimeout(catchUpTimer);
  // An error other than an `OperatingFailure` means a bug. Rethrowing it ends the thread with an error, which stops the
  // replica.
  if (!(error instanceof OperatingFailure)) throw error;
  sendReport(threadFailureReport(error));
  storePort.close();
}
