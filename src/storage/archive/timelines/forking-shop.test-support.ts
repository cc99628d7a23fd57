/** A market whose log is an array that can be copied. Its two shippers, its maintenance and its full copies are real. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import {
  apply,
  type Command,
  decodeBatch,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  latestRules,
  schema,
} from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { formatHash } from "../../../lib/hash128.ts";
import { itemId, logIndex, term } from "../../../lib/units.ts";
import { StoredRowCache } from "../../../market/state/stored-rows.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { sampleOrigin } from "../../backup/backup.test-support.ts";
import { type BackupOutput, BackupWriter } from "../../backup/backup-writer.ts";
import type { MarketOrigin } from "../../backup/metadata.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import { sampleDefinition, sampleKey } from "../../store/sample-entries.test-support.ts";
import { snapshotState } from "../../store/snapshot-state.ts";
import type { ReadStoredLog } from "../comparison/compare-log.ts";
import { maintainArchive } from "../maintenance/maintain-archive.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { Shipper, type ShipperOwner } from "../shipping/shipper.ts";

/** `Date` must be mocked. Each entry advances it. */
export class ForkingShop {
  readonly entries: LogEntry[] = [];
  readonly notes = new MemoryObjects();
  readonly objects: MarketObjects;
  origin: MarketOrigin;
  /** The last entry that the log has dropped. */
  trimmed = 0;
  shippers: readonly Shipper[] = [];
  readonly #t: TestContext;
  readonly #market = emptyMarket();
  readonly #rows = new StoredRowCache(schema);
  readonly #store = new MemoryStore();
  #term = 1;

  constructor(t: TestContext, objects: MarketObjects, cluster: string, entries: readonly LogEntry[] = []) {
    [this.#t, this.objects, this.origin] = [t, objects, { ...sampleOrigin, cluster }];
    for (const entry of entries) this.#apply(entry);
    if (entries.length === 0)
      this.#commit({ kind: "found", rules: latestRules, definition: sampleDefinition });
  }

  get stateHash(): string {
    return formatHash(this.#market.stateHash.value());
  }

  get leader(): Shipper {
    return present(this.shippers[0], "a running shop");
  }

  /** A stopped copy of the data, as it was after this many entries. */
  copy(length = this.entries.length): ForkingShop {
    return new ForkingShop(this.#t, this.objects, this.origin.cluster, this.entries.slice(0, length));
  }

  /** Starts or restarts. As in Raft, the leader appends an empty entry of the next term. */
  async start(): Promise<this> {
    this.#apply({
      index: logIndex(this.entries.length + 1),
      term: term(this.#term + 1),
      payload: new Uint8Array(0),
    });
    this.shippers = [true, false].map((leading) => {
      const log = {
        leadership: { leading, term: this.#term },
        stats: { bytes: 0 },
        barrier: async () => this.entries.length,
        read: async (from: number) => (from <= this.trimmed ? undefined : this.entries.slice(from - 1)),
      } as unknown as ShipperOwner["log"];
      return new Shipper({
        ...{ objects: this.objects, log, keptBytes: 1, now: () => Date.now(), onGap: () => {} },
        applied: () => ({ index: logIndex(this.entries.length), stateHash: this.stateHash }),
        writtenByLeader: async () => this.leader.written,
      });
    });
    for (const shipper of this.shippers) await shipper.poll();
    return this;
  }

  sell(orders: number): this {
    for (let i = 0; i < orders; i++) {
      const id = { kind: "client", key: sampleKey(this.entries.length), earlier: [] } as const;
      const lines = [{ item: { kind: "id", id: itemId(1) }, quantity: 1 }] as const;
      this.#commit({ kind: "place", id, side: "buy", shape: "single", lines });
    }
    return this;
  }

  /** Archives the whole log, and runs maintenance with a retention of one day. */
  async archive(): Promise<this> {
    await this.leader.flush();
    const { problem, cursor: through, lastSegment, isVerified } = this.leader;
    assert.equal(problem, undefined);
    const { objects, notes, origin, takeBackup } = this;
    const run = { through, lastSegment, surveyor: "only", report: () => {}, now: () => Date.now() };
    if (isVerified)
      await maintainArchive({ ...run, objects, notes, origin, takeBackup, folder: "archive", keepDays: 1 });
    return this;
  }

  readonly readLog: ReadStoredLog = async (from, each) => {
    this.entries.slice(Math.max(from - 1, this.trimmed)).every((entry) => each(entry));
    return this.entries[this.trimmed - 1] ?? { index: logIndex(0), term: term(0) };
  };

  readonly takeBackup = async (output: BackupOutput): Promise<{ index: number }> => {
    const [writer, snapshot] = [new BackupWriter(output, this.origin), await this.#store.openSnapshot()];
    await writer.begin();
    for (const table of ["orders", "cancellations", "journal", "answers"] as const)
      await writer.add(table, await snapshot.rows(table, 0, 1e6));
    await writer.install(snapshot.index, snapshot.term, snapshotState(snapshot));
    return snapshot;
  };

  #commit(command: Command): void {
    this.#t.mock.timers.tick(400);
    const payload = encodeBatch(Date.now(), [encodeCommand(command)]);
    this.#apply({ index: logIndex(this.entries.length + 1), term: term(this.#term), payload });
  }

  #apply(entry: LogEntry): void {
    this.entries.push(entry);
    this.#term = entry.term;
    for (const shipper of this.shippers) shipper.add(entry.index, true);
    if (entry.payload.length === 0) return;
    const { rows } = apply(this.#market, decodeBatch(entry.payload), this.#rows);
    this.#rows.remember(rows);
    this.#store.append(entry.index, entry.term, rows);
  }
}
