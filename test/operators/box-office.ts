/**
 * A lightweight in-process market that sells single seats, for tests of backups and restores. It uses the real data
 * directory, database, write-ahead log, log shipping and full copies. It has no Raft and no HTTP, so it starts in
 * milliseconds.
 */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { tick } from "../../src/app/fixture.test-support.ts";
import {
  apply,
  type Command,
  encodeBatch,
  encodeCommand,
  latestRules,
  restoreMarket,
} from "../../src/app/schema.ts";
import { formatHash } from "../../src/lib/hash128.ts";
import { logIndex, type OrderNumber, orderNumber, replicaId, term } from "../../src/lib/units.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { type Market, marketState, rowsOf } from "../../src/market/state/market.ts";
import { nextUnskippedNumber, skippedOrdersTable } from "../../src/market/tables/skipped-orders.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { replicaFilesOf } from "../../src/processes/inspection/replica-files.ts";
import { formatReplica } from "../../src/processes/replica/format-replica.ts";
import { createCluster } from "../../src/processes/supervisor/data-directory/data-directory.ts";
import { openTestWal } from "../../src/replication/wal/model.test-support.ts";
import { nodeFiles } from "../../src/replication/wal/node-files.ts";
import type { WriteAheadLog } from "../../src/replication/wal/write-ahead-log.ts";
import {
  listArchiveInventory,
  summarizeRestorability,
} from "../../src/storage/archive/maintenance/inventory.ts";
import { currentMetadataKey } from "../../src/storage/archive/objects/current-metadata.ts";
import { FullCopyWriter } from "../../src/storage/archive/objects/full-copy.ts";
import type { MarketObjects } from "../../src/storage/archive/objects/objects.ts";
import { appendEntry, type ReplayedMarket } from "../../src/storage/archive/reading/replay.ts";
import { Archiver, type ArchiverOwner } from "../../src/storage/archive/shipping/archiver.ts";
import { openArchiveNotes } from "../../src/storage/archive/shipping/local-notes.ts";
import { markOf } from "../../src/storage/archive/timelines/marks.ts";
import { listTimelines, timelineWithMark } from "../../src/storage/archive/timelines/timelines.ts";
import { backUpFiles } from "../../src/storage/backup/back-up-files.ts";
import type { BackupOutput } from "../../src/storage/backup/backup-writer.ts";
import { openSqliteStore } from "../../src/storage/sqlite/open-sqlite-store.ts";
import { decodeLogEntry, loadRowsForEntries } from "../../src/storage/store/entry-input.ts";

const segmentBytes = 2_048;
export const seatPriceMinor = 1_000;

export const seatsMarket: MarketDefinition = {
  name: "seats",
  resource: "seats",
  currency: "USD",
  sides: ["buy"],
  maxQuantity: 10,
  maxPerOrder: 10,
  items: Array.from({ length: 100 }, (_, i) => ({
    name: `seat ${i}`,
    priceMinor: seatPriceMinor,
    quantity: 1,
  })),
};

export function listOrderNumbers(market: Market): readonly OrderNumber[] {
  const skipped = rowsOf(market, skippedOrdersTable).all();
  const numbers: OrderNumber[] = [];
  for (let next = 0; next < market.nextOrder; next++) {
    next = nextUnskippedNumber(skipped, next);
    numbers.push(orderNumber(next));
  }
  return numbers;
}

/** Returns a time that is later than everything before this call, and earlier than everything after it. */
export async function nextDistinctTimeMs(): Promise<number> {
  const moment = Date.now() + 1;
  while (Date.now() <= moment) await sleep(1);
  return moment;
}

export class BoxOffice {
  readonly data: string;
  readonly #state: ReplayedMarket;
  readonly #wal: WriteAheadLog;
  #archiver: Archiver | undefined;

  private constructor(data: string, state: ReplayedMarket, wal: WriteAheadLog) {
    [this.data, this.#state, this.#wal] = [data, state, wal];
  }

  static async create(data: string): Promise<void> {
    await createCluster(
      data,
      seatsMarket,
      { orders: 1, secret: randomBytes(32).toString("hex") },
      "embedded",
      {
        format: (directory, identity) => formatReplica(directory, identity, segmentBytes),
        writeBootstrapFile: () => assert.fail("the market is small"),
      },
    );
  }

  /** Opens the market in a data directory, and replays the log entries that its database has not stored yet. */
  static async open(data: string): Promise<BoxOffice> {
    const { directory, identity } = replicaFilesOf(data, "order-1");
    const { store, stored, market } = await openSqliteStore({
      dir: directory,
      identity,
      create: false,
      onFatal: assert.fail,
    });
    const { wal, recovered } = await openTestWal(nodeFiles, join(directory, "log"), segmentBytes, identity);
    const state = { store, market, last: { index: stored.index, term: term(1) }, atMs: 0 };
    while (state.last.index < recovered.lastIndex) {
      const [entry] = (await wal.read(logIndex(state.last.index + 1), 1)) ?? [];
      assert.ok(entry, "the log continues the database");
      await appendEntry(state, decodeLogEntry(entry.payload, entry.index));
    }
    const office = new BoxOffice(data, state, wal);
    if (state.last.index === 0)
      await office.commit({ kind: "found", rules: latestRules, definition: seatsMarket });
    return office;
  }

  /** Applies the commands as one log entry, and writes it to the log. Returns whether the last command was accepted. */
  async commit(...commands: Command[]): Promise<boolean> {
    const at = await nextDistinctTimeMs();
    const replies = await appendEntry(this.#state, { at, commands });
    const entry = {
      ...this.#state.last,
      kind: "command",
      payload: encodeBatch(at, commands.map(encodeCommand)),
    } as const;
    const hardState = { term: entry.term, votedFor: replicaId(1) };
    await new Promise<void>((done) => this.#wal.write({ hardState, entries: [entry] }, done));
    return replies.at(-1)?.kind !== "refused";
  }

  /** Tries the commands on a copy of the market, and returns whether the last was accepted. */
  async wouldAccept(...commands: Command[]): Promise<boolean> {
    const batch = { at: Date.now(), commands };
    const copy = restoreMarket(marketState(this.#state.market));
    return (
      apply(copy, batch, await loadRowsForEntries(this.#state, [{ batch }])).replies.at(-1)?.kind !==
      "refused"
    );
  }

  /** Returns the number of every order, keyed by its reference, which is the name of its seat. */
  async orderNumbersBySeat(): Promise<ReadonlyMap<string, number>> {
    const { store, market } = this.#state;
    const states = await store.ordersNumbered(listOrderNumbers(market));
    return new Map(
      states.flatMap((state) => (state ? [[`${state.order.reference}`, state.order.number]] : [])),
    );
  }

  /**
   * Connects the market to its archive folder, as a replica does when it starts. Only with `confirmsLogEnd` can it
   * archive while another history in the folder is longer than its own.
   */
  async connectToArchive(location: string, objects: MarketObjects, confirmsLogEnd = false): Promise<void> {
    const state = this.#state;
    const log = {
      leadership: { leading: true },
      get lastIndex() {
        return state.last.index;
      },
      ...(confirmsLogEnd && { barrier: async () => state.last.index }),
      read: this.#wal.read.bind(this.#wal),
    };
    const host: ArchiverOwner = {
      name: "order-1",
      log: log as unknown as ArchiverOwner["log"],
      keptBytes: 0,
      applied: () => ({ index: state.last.index, stateHash: formatHash(state.market.stateHash.value()) }),
      writtenByLeader: async () => [],
      warn: () => {},
    };
    const ports = {
      objects,
      notes: openArchiveNotes(this.data),
      now: () => 0,
      runMaintenance: async () => {},
    };
    this.#archiver = new Archiver({ location, keepDays: 1 }, host, ports);
    await this.#archiver.shipper.poll();
  }

  /**
   * Ships the log to the archive, and adds a full copy of the market if the archive needs one or `wantsCopy` is set.
   * Returns whether the archive is now up to date.
   */
  async shipToArchive(folder: MarketObjects, wantsCopy: boolean): Promise<boolean> {
    const shipper = this.#archiver?.shipper;
    await shipper?.flush();
    // Only `compact` leaves a log without its last entry. A replica would archive its next tick.
    if (
      shipper?.cursor === this.#state.last.index &&
      shipper.lastSegment &&
      shipper.lastSegment.last < shipper.cursor
    ) {
      await this.commit(tick);
      await shipper.flush();
    }
    if (!shipper?.isVerified || shipper.problem !== undefined) return false;
    const timelines = await listTimelines(folder);
    const objects = timelines.length === 0 ? folder : timelineWithMark(timelines, this.mark)?.objects;
    if (objects === undefined) return false;
    if (
      !wantsCopy &&
      summarizeRestorability(await listArchiveInventory(objects), shipper.cursor).isRestorable
    )
      return true;
    await objects.put(currentMetadataKey, Buffer.from(JSON.stringify({ market: seatsMarket.name })));
    const output = new FullCopyWriter(objects);
    await this.backUp(output);
    await output.finish(this.#state.last.index, this.mark);
    return true;
  }

  get state(): ReplayedMarket {
    return this.#state;
  }

  /** Names the market's newest archived segment. */
  get mark(): string | undefined {
    const segment = this.#archiver?.shipper.lastSegment;
    return segment && markOf(segment);
  }

  async backUp(output: BackupOutput): Promise<void> {
    await this.#state.store.flush();
    await backUpFiles(
      replicaFilesOf(this.data, "order-1"),
      readMarketOrigin(this.data),
      output,
      new AbortController().signal,
    );
  }

  /** Flushes the database, and then discards the whole write-ahead log. */
  async compact(): Promise<void> {
    const { store, last } = this.#state;
    await store.flush();
    await this.#wal.reset(last, { term: last.term, votedFor: replicaId(1) });
  }

  async close(): Promise<void> {
    await this.#state.store.close();
    await this.#wal.close();
  }
}
