/**
 * The archive that the replicas of a simulated market share. They run the production `Archiver`, with its shipper and
 * its maintenance schedule, on a storage that is slow and has outages. The maintenance process and the restore need
 * real files, so they are modelled: a full copy is a snapshot of a replica's database.
 */
import { apply, restoreMarket } from "../../../src/app/schema.ts";
import { present } from "../../../src/lib/assert.ts";
import type { ArchiveConfig } from "../../../src/protocol/archive.ts";
import { ArchiveFailure, type MarketObjects } from "../../../src/storage/archive/objects/objects.ts";
import {
  contiguousSegmentsAfter,
  decodeSegment,
  parseSegmentKey,
  type Segment,
} from "../../../src/storage/archive/objects/segment.ts";
import { Archiver, type ArchiverOwner } from "../../../src/storage/archive/shipping/archiver.ts";
import type { MaintenanceRun } from "../../../src/storage/archive/shipping/maintenance-schedule.ts";
import type { RunningArchiver } from "../../../src/storage/archive/shipping/start-archiver.ts";
import { decodeLogEntry, loadRowsForEntries } from "../../../src/storage/store/entry-input.ts";
import { MemoryStore } from "../../../src/storage/store/memory-store.ts";
import type { Snapshot } from "../../../src/storage/store/port.ts";
import { type AppendOnlyTable, rowFormats } from "../../../src/storage/store/row-ranges.ts";
import { snapshotState } from "../../../src/storage/store/snapshot-state.ts";
import { setArchiverStart } from "../modules/archive.ts";
import * as clock from "../modules/clock.ts";
import { setTimeout as sleep } from "../modules/timers-promises.ts";
import type { SimCluster } from "./cluster.ts";

const pollMs = 200;
const closeTimeoutMs = 3_000;
const requestMsMax = 40;
const outageChance = 0.004;
const outageMsMax = 12_000;

/** Runs one request to a storage. `act` is its effect. */
type SendRequest = <T>(act: () => T) => Promise<T>;

function objectsIn(stored: Map<string, Uint8Array>, send: SendRequest): MarketObjects {
  return {
    put: (key, bytes) => send(() => void stored.set(key, bytes)),
    delete: (key) => send(() => void stored.delete(key)),
    async get(key) {
      const bytes = await send(() => stored.get(key));
      if (bytes === undefined) throw new ArchiveFailure(`${key} does not exist`, undefined, "missing");
      return bytes;
    },
    async *list(folder, after = "") {
      yield* await send(() =>
        [...stored.keys()].filter((key) => key.startsWith(folder) && key > after).sort(),
      );
    },
  };
}

export function createArchive({ schedule, replicas }: SimCluster, hasOutages: boolean) {
  const stored = new Map<string, Uint8Array>();
  let newestCopy: Snapshot | undefined;
  let outageEndsAt = 0;
  /** A request can fail before or after its effect. */
  const send: SendRequest = async (act) => {
    const travel = async (): Promise<void> => {
      if (self.hasOutages && self.isReachable && schedule.chance(outageChance))
        outageEndsAt = schedule.now + schedule.random() * outageMsMax;
      await sleep(schedule.random() * requestMsMax);
      if (!self.isReachable) throw new ArchiveFailure("the simulated storage does not answer");
    };
    await travel();
    const result = act();
    await travel();
    return result;
  };
  /** How long a full copy takes. In some runs, the leader tries to trim its log several times before the first is done. */
  const fullCopyMs = schedule.pick([100, 100, 2_000, 14_000]);
  setArchiverStart((config, _, owner) => startArchiver(config, owner));

  function segments(): readonly Segment[] {
    return [...stored.keys()].flatMap((key) => parseSegmentKey(key) ?? []);
  }

  function segmentsAfter({ index }: Snapshot): readonly Segment[] {
    return contiguousSegmentsAfter(segments(), index);
  }

  function startArchiver(config: ArchiveConfig, owner: ArchiverOwner): RunningArchiver {
    // The checkers ask for the status outside the machine's events, so its clock is bound here.
    const machine = clock.currentMachine();
    const archiver = new Archiver(config, owner, {
      objects: objectsIn(stored, send),
      notes: objectsIn(new Map(), async (act) => act()),
      now: () => machine.clock,
      runMaintenance: (run) => maintain(run),
    });
    const timer = clock.setInterval(() => {
      void archiver.shipper.poll();
      void archiver.maintain();
    }, pollMs);
    return {
      shipper: archiver.shipper,
      // Simulated replicas never diverge, so a rebuild leaves nothing in the archive to get past.
      requestCopy: async () => {},
      get status() {
        return archiver.status;
      },
      get restorableThrough() {
        return archiver.restorableThrough;
      },
      close() {
        clock.clearInterval(timer);
        return archiver.close(sleep(closeTimeoutMs) as Promise<void>);
      },
    };
  }

  /** Reports whether the archive restores the entry `through` and all segments, and takes a full copy if it does not. */
  async function maintain({ through, report }: MaintenanceRun): Promise<void> {
    const examine = async (): Promise<boolean> => {
      const isRestorable = await send(
        () => self.restorableIndex >= Math.max(1, through, ...segments().map(({ last }) => last)),
      );
      report({ isRestorable, gaps: [] });
      return isRestorable;
    };
    if (await examine()) return;
    const { process, disk } = schedule.pick(replicas);
    if (!process.isReady) throw new Error(`${process.name} cannot be copied, because it is down`);
    const copy = await disk.store.rows.openSnapshot();
    await sleep(fullCopyMs);
    await send(() => {
      if (copy.index > (newestCopy?.index ?? 0)) newestCopy = copy;
    });
    await examine();
  }

  const self = {
    /** Whether further outages may begin. */
    hasOutages,
    get isReachable(): boolean {
      return schedule.now >= outageEndsAt;
    },

    /** The index of the last entry that a restore would reach, or 0 before the first full copy. */
    get restorableIndex(): number {
      if (stored.has("links/forked")) throw new Error("a shipper has recorded a fork of the only history");
      const copy = newestCopy;
      return copy === undefined ? 0 : (segmentsAfter(copy).at(-1)?.last ?? copy.index);
    },

    /** Builds a database from the newest full copy and the segments that follow it. Takes no virtual time. */
    async restore(): Promise<MemoryStore> {
      const copy = present(newestCopy, "a full copy");
      const store = new MemoryStore();
      const incoming = await store.beginCopy();
      for (const table of Object.keys(rowFormats) as AppendOnlyTable[])
        await incoming.add(table, await copy.rows(table, 0, Number.POSITIVE_INFINITY));
      const state = snapshotState(copy);
      await incoming.install(copy.index, copy.term, state);
      const market = restoreMarket(state);
      for (const segment of segmentsAfter(copy)) {
        const { entries } = await decodeSegment(segment, present(stored.get(segment.key), segment.key));
        for (const { index, term, payload } of entries) {
          if (index <= store.flushed || payload.length === 0) continue;
          const batch = decodeLogEntry(payload, index);
          const known = await loadRowsForEntries({ store, market }, [{ batch }]);
          store.append(index, term, apply(market, batch, known).rows);
        }
      }
      return store;
    },
  };
  return self;
}
