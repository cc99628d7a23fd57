/**
 * A simulated market that keeps taking orders while three archivers run, on a virtual clock. Commands, segments, full
 * copies and restores use the real code; the replicated log is only an array.
 */
import type { TestContext } from "node:test";
import {
  apply,
  type Command,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  latestRules,
  schema,
} from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { formatHash } from "../../lib/hash128.ts";
import { itemId, logIndex, term } from "../../lib/units.ts";
import { StoredRowCache } from "../../market/state/stored-rows.ts";
import { type ArchiveStatus, archiveLagMaxMs, mergeArchiveStatuses } from "../../protocol/archive.ts";
import type { LogEntry } from "../../replication/log/port.ts";
import { backUp, sampleOrigin } from "../backup/backup.test-support.ts";
import type { BackupOutput } from "../backup/backup-writer.ts";
import type { BackupContents } from "../backup/metadata.ts";
import { openSource } from "../state-copy/copy.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import { sampleDefinition, sampleKey } from "../store/sample-entries.test-support.ts";
import { listArchiveInventory } from "./maintenance/inventory.ts";
import { maintainArchive } from "./maintenance/maintain-archive.ts";
import { MemoryObjects } from "./objects/objects.test-support.ts";
import type { MarketObjects } from "./objects/objects.ts";
import { findIntactCopy, replayArchive } from "./reading/replay.ts";
import { Archiver, type ArchiverOwner } from "./shipping/archiver.ts";

const stepMs = 200;

/** Whether the status claims that the archive can be restored, and lacks at most the last five seconds. */
export const isArchiveHealthy = ({ isRestorable, problem, lagMs }: ArchiveStatus): boolean =>
  isRestorable === true && problem === undefined && lagMs <= archiveLagMaxMs;

export class SimulatedMarket {
  readonly notes = new MemoryObjects();
  readonly archivers: Archiver[] = [];
  readonly warnings: string[] = [];
  /** While this is true, the market commits ticks instead of orders. */
  isIdle = false;
  readonly #t: TestContext;
  readonly #storageForReplica: (replica: number) => MarketObjects;
  readonly #market = emptyMarket();
  readonly #rows = new StoredRowCache(schema);
  readonly #store = new MemoryStore();
  readonly #entries: LogEntry[] = [];
  readonly #orderTimes: number[] = [];
  /**
   * The log shippers and archivers whose previous step is still waiting for the storage. They are skipped until it has
   * finished.
   */
  readonly #busyWorkers = new Set<unknown>();
  #term = 0;
  #compactedThrough = 0;

  constructor(t: TestContext, storageOf: (replica: number) => MarketObjects) {
    t.mock.timers.enable({ apis: ["Date"], now: 1e12 });
    this.#t = t;
    this.#storageForReplica = storageOf;
    this.#commit({ kind: "found", rules: latestRules, definition: sampleDefinition });
    this.restart(0, 1, 2);
  }

  get leader(): Archiver {
    return present(this.archivers[this.#term % 3], "the leader");
  }

  /** The archive's status, merged from all replicas, as `bazaar status` and `bazaar doctor` would see it. */
  get status(): ArchiveStatus {
    return present(
      mergeArchiveStatuses(
        this.archivers.map(({ status }) => status),
        this.leader.status,
      ),
      "a status",
    );
  }

  /** The number of orders that are older than five seconds, and that a healthy archive must therefore contain. */
  get promisedOrders(): number {
    return this.#orderTimes.findLastIndex((atMs) => atMs < Date.now() - archiveLagMaxMs) + 1;
  }

  /** Compacts the log: drops the entries that every replica knows to be archived. */
  compact(): void {
    this.#compactedThrough = Math.min(...this.archivers.map(({ shipper }) => shipper.cursor)) - 1;
  }

  changeLeader(): void {
    this.#term++;
  }

  /** Restarts the archivers of these replicas as if they had been killed. */
  restart(...replicas: number[]): void {
    for (const replica of replicas) {
      const ports = { objects: this.#storageForReplica(replica), notes: this.notes, now: () => Date.now() };
      const config = { location: "archive", keepDays: 1 };
      const maintenance = {
        ...ports,
        ...config,
        folder: "archive/c",
        origin: sampleOrigin,
        takeBackup: this.#backUp,
      };
      this.archivers[replica] = new Archiver(config, this.#createArchiverOwner(replica), {
        ...ports,
        runMaintenance: (run) => maintainArchive({ ...maintenance, ...run }),
      });
    }
  }

  /**
   * Runs the market for this many simulated seconds, with five log entries a second. Only one task runs at a time, so
   * that a run can be reproduced from its seed.
   *
   * To simulate slow storage, a test can call this method from inside a storage request. The other tasks then run while
   * that request waits.
   */
  async run(seconds: number): Promise<void> {
    for (let ms = 0; ms < seconds * 1_000; ms += stepMs) {
      this.#t.mock.timers.tick(stepMs);
      this.#commit(this.isIdle ? { kind: "tick" } : this.#nextOrder());
      for (const archiver of this.archivers) {
        await archiver.syncNotes();
        await this.#runUnlessBusy(archiver.shipper, () => archiver.shipper.poll());
        await this.#runUnlessBusy(archiver, () => archiver.maintain());
      }
    }
  }

  /**
   * Advances the clock by `ms`, and then runs the market for five seconds. The default is the interval between two
   * maintenance runs of the archive.
   */
  async skipAhead(ms = 15 * 60_000): Promise<void> {
    this.#t.mock.timers.tick(ms);
    await this.run(5);
  }

  async #runUnlessBusy(worker: unknown, work: () => Promise<void>): Promise<void> {
    if (this.#busyWorkers.has(worker)) return;
    this.#busyWorkers.add(worker);
    await work();
    this.#busyWorkers.delete(worker);
  }

  #nextOrder(): Command {
    const id = { kind: "client", key: sampleKey(this.#orderTimes.push(Date.now())), earlier: [] } as const;
    const lines = [{ item: { kind: "id", id: itemId(1) }, quantity: 1 }] as const;
    return { kind: "place", id, side: "buy", shape: "single", lines };
  }

  #commit(command: Command): void {
    const index = logIndex(this.#entries.length + 1);
    const { rows } = apply(this.#market, { at: Date.now(), commands: [command] }, this.#rows);
    this.#rows.remember(rows);
    this.#store.append(index, term(1), rows);
    this.#entries.push({ index, term: term(1), payload: encodeBatch(Date.now(), [encodeCommand(command)]) });
    for (const { shipper } of this.archivers) shipper.add(index, !this.isIdle);
  }

  readonly #backUp = async (output: BackupOutput): Promise<BackupContents> => {
    const source = await openSource(this.#t, 1, this.#store, { partBytes: 1e6, rangeBytes: 1e5 });
    try {
      return await backUp(output, [source]);
    } finally {
      await source.close();
    }
  };

  #createArchiverOwner(replica: number): ArchiverOwner {
    const entries = this.#entries;
    const leadership = () => ({ term: this.#term, leading: this.#term % 3 === replica });
    const log = {
      get leadership() {
        return leadership();
      },
      get lastIndex() {
        return entries.length;
      },
      read: async (from: number) => (from <= this.#compactedThrough ? undefined : entries.slice(from - 1)),
    } as unknown as ArchiverOwner["log"];
    return {
      ...{
        name: `order-${replica}`,
        log,
        keptBytes: 1,
        warn: (message: string) => this.warnings.push(message),
      },
      applied: () => ({
        index: logIndex(entries.length),
        stateHash: formatHash(this.#market.stateHash.value()),
      }),
      writtenByLeader: async () => this.leader.shipper.written,
    };
  }
}

/**
 * Restores the archive's newest state, verifying the state hashes, and returns its number of orders. Returns -1 if the
 * restore fails.
 */
export async function countRestoredOrders(objects: MarketObjects): Promise<number> {
  const archive = { objects, inventory: await listArchiveInventory(objects) };
  const copy = await findIntactCopy(archive, Number.POSITIVE_INFINITY, () => {});
  if (copy === undefined) return -1;
  const { market, problem } = await replayArchive(archive, copy, Number.POSITIVE_INFINITY, new MemoryStore());
  return problem === undefined ? market.nextOrder : -1;
}
