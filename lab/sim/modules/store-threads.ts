/**
 * Replaces src/lib/threads/start-thread.ts for simulated replicas. It simulates the store's writer thread and reader
 * threads, which answer the store's calls from rows in memory. Each call to the writer is atomic, and takes as long as
 * one disk sync. On a full disk, the call waits.
 */

import { EventEmitter } from "node:events";
import { dirname } from "node:path";
import { schema } from "../../../src/app/schema.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import { ByteReader } from "../../../src/lib/bytes.ts";
import { OperatingFailure } from "../../../src/lib/failure.ts";
import type { OrderNumber, Position } from "../../../src/lib/units.ts";
import { buildTableFields, type RowChanges } from "../../../src/market/state/state.ts";
import { itemsTable, orderRow } from "../../../src/market/tables/rows.ts";
import type { ThreadCall, ThreadReport } from "../../../src/storage/sqlite/file/thread-messages.ts";
import type { ReaderQueries } from "../../../src/storage/sqlite/queries.ts";
import type { ReaderOptions } from "../../../src/storage/sqlite/reader-worker.ts";
import { hashFromBlob, hashToBlob } from "../../../src/storage/sqlite/tables/columns.ts";
import { journalOf, type SealedGroup, storedRowsOf } from "../../../src/storage/sqlite/tables/entry-group.ts";
import { decodeRecord, type EncodedRecord } from "../../../src/storage/sqlite/tables/record-blocks.ts";
import type { CopyStep, WriterCalls, WriterOptions } from "../../../src/storage/sqlite/writer-worker.ts";
import type { MemoryStore } from "../../../src/storage/store/memory-store.ts";
import type { IncomingCopy, Snapshot } from "../../../src/storage/store/port.ts";
import { decodeRange, encodeRange } from "../../../src/storage/store/row-ranges.ts";
import { StoreDamage, type StoreFile } from "../machines/store-file.ts";
import { diskOf } from "./replica-disk.ts";

/** Maps a thread's functions to versions that may return a promise, as the simulated ones do. */
type MaybeAsyncCalls<Calls extends Readonly<Record<keyof Calls, (...args: never[]) => unknown>>> = {
  readonly [Name in keyof Calls]: (
    ...args: Parameters<Calls[Name]>
  ) => ReturnType<Calls[Name]> | Promise<ReturnType<Calls[Name]>>;
};

/** The time to write one byte, on a simulated disk of normal speed. */
const msPerByte = 0.000_03;

export function startThread(_entry: URL, options: WriterOptions | ReaderOptions): EventEmitter {
  const file = diskOf(dirname(options.file)).store;
  const openedRows = file.rows;
  const calls: Readonly<Record<string, (...args: never[]) => unknown>> =
    "identity" in options ? writerCalls(file, options) : readerCalls(file.rows);
  /** How long the writer thread waits before it retries on a full disk. It is `undefined` for a reader thread. */
  const retryMs = "identity" in options ? options.retryMs : undefined;
  const thread = Object.assign(new EventEmitter(), { postMessage });
  /** The queued calls. The first one is in progress. */
  const messages: (ThreadCall | "close")[] = [];
  let isDiskFull = false;
  const execute = (): void => void executeFirst();
  if (retryMs !== undefined) file.endTransaction = endTransaction;

  function postMessage(message: ThreadCall | "close"): void {
    if (messages.push(message) === 1) startNextCall();
  }

  function startNextCall(): void {
    const [message] = messages;
    if (message === undefined) return;
    const { times } = file;
    if (message === "close") times.afterQuickCall(() => thread.emit("exit"));
    else if (retryMs === undefined) times.afterQuickCall(execute);
    else times.sync(execute, countPayloadBytes(message.args) * msPerByte);
  }

  async function executeFirst(): Promise<void> {
    const { id, name, args } = messages[0] as ThreadCall;
    try {
      throwIfFileFaulty();
      if (waitIfDiskFull(name)) return;
      const result = await calls[name]?.(...(args as never[]));
      messages.shift();
      startNextCall();
      send({ kind: "result", id, result });
    } catch (error) {
      assert(error instanceof OperatingFailure, () => String(error));
      const { code, message } = error;
      send({ kind: "failed", code, message, damage: error instanceof StoreDamage });
      thread.emit("exit");
    }
  }

  function throwIfFileFaulty(): void {
    const { damage, rows, path, failsToWrite } = file;
    // Report damage only if this thread has the current file open. If its file was deleted, `rows` and `damage`
    // describe the new file that replaced it.
    if (damage !== undefined && rows === openedRows) throw new StoreDamage(damage);
    if (failsToWrite && retryMs !== undefined)
      throw new OperatingFailure("storage", `${path}: SQLite error 1034: disk I/O error`);
  }

  /**
   * Returns true if the disk is full, so that the writer thread cannot execute the call. A retry is then scheduled. If
   * a close is queued, the thread exits instead, which is safe because the unwritten changes are still in the log.
   */
  function waitIfDiskFull(name: string): boolean {
    if (retryMs === undefined) return false;
    const isFull = file.full && (name !== "open" || file.owner === undefined);
    if (isFull !== isDiskFull) send({ kind: "full", full: isFull });
    isDiskFull = isFull;
    if (!isFull) return false;
    if (messages.includes("close")) thread.emit("exit");
    else file.times.timer(retryMs, execute);
    return true;
  }

  /** Called when the process ends. The transaction in progress randomly becomes durable or is lost. */
  function endTransaction(): void {
    const [message] = messages;
    const { full, times, failsToWrite, damage } = file;
    if (message === undefined || message === "close" || full || failsToWrite || damage !== undefined) return;
    if (times.machine.schedule.chance(0.5)) void calls[message.name]?.(...(message.args as never[]));
  }

  function send(report: ThreadReport): void {
    thread.emit("message", report);
  }

  return thread;
}

function countPayloadBytes(args: readonly unknown[]): number {
  const values = args.flatMap((arg) =>
    typeof arg === "object" && arg !== null ? [arg, ...Object.values(arg)] : [],
  );
  return values.reduce((sum: number, value) => sum + (value instanceof Uint8Array ? value.length : 0), 0);
}

function writerCalls(file: StoreFile, { identity, create }: WriterOptions): MaybeAsyncCalls<WriterCalls> {
  const { rows } = file;
  let copy: IncomingCopy | undefined;
  const copyStep = async (step: (copy: IncomingCopy) => Promise<void>): Promise<CopyStep> => {
    const begun = present(copy, "a copy that was begun");
    try {
      await step(begun);
      return { progress: begun.progress, refused: undefined };
    } catch (error) {
      assert(error instanceof OperatingFailure, () => String(error));
      return { progress: begun.progress, refused: error.message };
    }
  };
  return {
    open: async () => {
      file.owner ??= identity;
      const { cluster, replica } = file.owner;
      const { index, state, copying } = await rows.load();
      if (cluster !== identity.cluster || replica !== identity.replica)
        throw wrongDataFailure(
          `${file.path} belongs to replica ${replica} of cluster ${cluster}, so no other replica may open it`,
        );
      if (create && index > 0) throw wrongDataFailure(`${file.path} already contains a market`);
      return {
        index,
        size: { items: state?.items.length ?? 0, otherRows: 0 },
        copying,
      };
    },
    write: (group) => rows.append(group.state.index, group.state.term, decodeRowChanges(group)),
    beginCopy: async () => {
      copy = await rows.beginCopy();
      return { progress: copy.progress, refused: undefined };
    },
    addRows: (table, range) => copyStep((begun) => begun.add(table, range)),
    install: ({ index, term, tables, state }) => {
      const decoded = buildTableFields(schema, ({ name, row }) =>
        (tables[name] ?? []).flatMap((range) => [...decodeRange(range, row.read)]),
      );
      const definition = present(state.definition, "a copied market's definition");
      return copyStep((begun) => begun.install(index, term, { ...state, definition, ...decoded }));
    },
  };
}

const wrongDataFailure = (message: string): OperatingFailure => new OperatingFailure("wrong-data", message);

function* changedRowsOf(group: SealedGroup, changes: SealedGroup["tables"][number]): Iterable<unknown> {
  const { storage, row: codec } = schema.tableNamed(changes.table);
  for (const row of storedRowsOf(group, changes))
    yield storage ? decodeRecord(codec, row as EncodedRecord) : row;
}

function decodeRowChanges(group: SealedGroup): RowChanges {
  const { state, cancellations } = group;
  const { counters, definition } = state;
  return {
    ...(definition !== undefined && { definition }),
    ...{ counters, cancellations, journal: journalOf(group) },
    tables: group.tables.map((changes) => ({ ...changes, rows: [...changedRowsOf(group, changes)] })),
    orders: decodeAll(group.orders, orderRow.read),
    answers: decodeAll(group.answers, schema.answer.read),
    forgotten: group.forgotten.flatMap(({ session, first, last }) =>
      Array.from({ length: last - first + 1 }, (_, i) => ({ session, sequence: first + i })),
    ),
  };
}

function decodeAll<Row>(bytes: Uint8Array, read: (reader: ByteReader) => Row): Row[] {
  const reader = new ByteReader(bytes);
  const rows: Row[] = [];
  while (reader.remaining > 0) rows.push(read(reader));
  return rows;
}

function readerCalls(rows: MemoryStore): MaybeAsyncCalls<ReaderQueries> {
  let snapshot: Snapshot | undefined;
  let unsent: Uint8Array[] = [];
  return {
    load: () => rows.load(),
    loadWithoutItems: async () => {
      const { state, ...stored } = await rows.load();
      return { ...stored, state: state && { ...state, items: [] }, ranges: new Map() };
    },
    itemsAfter: async (after) => {
      const { state } = await rows.load();
      const items = state?.items.filter(({ id }) => id > after).sort((a, b) => a.id - b.id) ?? [];
      return encodeRange(items, itemsTable.row.write, Number.POSITIVE_INFINITY);
    },
    ordersNumbered: async (numbers) =>
      (await rows.ordersNumbered(numbers as readonly OrderNumber[])).map(
        (state) => state && { state, returns: [], events: [] },
      ),
    orders: (filter) => rows.orders(filter),
    reviewPurchases: () => undefined,
    changes: (filter) => rows.changes(filter),
    revenue: (bounds) => rows.revenue(bounds),
    journalRows: async (positions) => [...(await rows.journalRows(positions as readonly Position[]))],
    answers: async (keys) => {
      const blob = Buffer.from(keys);
      const hashes = Array.from({ length: blob.length / 16 }, (_, i) => hashFromBlob(blob, 16 * i));
      const answers = await rows.answers(hashes);
      return answers.flatMap((answer, place) => (answer === undefined ? [] : [[place, answer] as const]));
    },
    keysAfter: (after) => {
      // Return at most 50 stored replies per call, so that the simulation interleaves this scan with new orders.
      const answers = rows.answersAfter(after).slice(0, 50);
      const keys = Buffer.concat(answers.flatMap(({ id }) => (id.kind === "key" ? hashToBlob(id.key) : [])));
      const last = answers.at(-1)?.position;
      return last === undefined ? undefined : { keys, last };
    },
    digest: () => rows.digest(),
    openSnapshot: async (partBytes) => {
      snapshot = await rows.openSnapshot(partBytes);
      unsent = [...snapshot.stateParts];
      return { index: snapshot.index, term: snapshot.term, partCount: unsent.length };
    },
    snapshotPart: () => present(unsent.shift(), "a part of the snapshot"),
    snapshotRows: (table, cursor, maxBytes) =>
      present(snapshot, "an open snapshot").rows(table, cursor, maxBytes),
  };
}
