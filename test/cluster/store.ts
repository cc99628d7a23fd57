/**
 * Simulates a replica's state store, reduced to what the log needs: the last entry that it has durably applied, and
 * copying a snapshot from another replica. A copy takes time. It fails and starts over if either replica crashes or
 * their link is cut. The snapshot is installed *before* the Raft core is told, and a crash may happen in between.
 */
import { present } from "../../src/lib/assert.ts";
import { logIndex } from "../../src/lib/units.ts";
import type { LogBase } from "../../src/replication/raft/log-view.ts";
import type { LogCluster } from "./cluster.ts";
import { baseAt } from "./disk.ts";
import type { SimReplica } from "./replica.ts";

/** The durable content of a simulated replica's state store. */
export class SimStore {
  /** The index and term of the last log entry applied to this store. The index is 0 if there is none. */
  lastApplied: LogBase = baseAt(0, 0);
  /** Whether a snapshot is being copied into this store, and has not been installed yet. */
  copying = false;

  get index(): number {
    return this.lastApplied.index;
  }

  /** Records that the entries up to `index` are applied. Applying an entry a second time changes nothing. */
  apply(index: number, term: number): void {
    if (index > this.index) this.lastApplied = baseAt(index, term);
  }

  lose(): void {
    this.lastApplied = baseAt(0, 0);
    this.copying = false;
  }
}

/**
 * Applies the committed entries up to `through` to the state store. Half of the time it applies only some of them, to
 * simulate a delayed flush. It also compacts the log now and then, and returns the log's new base if it did.
 */
export function applyAndCompact(
  cluster: LogCluster,
  { store, disk, running }: SimReplica,
  through: number,
): LogBase | undefined {
  const { schedule, compaction, coverage } = cluster;
  if (store.index < disk.base.index) return undefined;
  if (through > store.index) {
    const flushed = schedule.chance(0.5) ? through : schedule.between(store.index, through);
    store.apply(flushed, present(running.log.termAt(logIndex(flushed)), "the term of what is applied"));
  }
  if (disk.behind || !schedule.chance(compaction.chance)) return undefined;
  const most = Math.min(store.index, running.delivered, disk.compactableIndex) - compaction.kept;
  if (most <= disk.base.index) return undefined;
  const index = schedule.between(disk.base.index + 1, most);
  const base = baseAt(index, present(disk.termAt(index), "an entry on disk"));
  disk.compact(base);
  coverage.reached("a log was compacted");
  return base;
}

/**
 * Copies a snapshot from another replica into this replica's state store. Each restart of the replica gets a new
 * copier.
 */
export class SnapshotCopier {
  readonly #cluster: LogCluster;
  readonly #replica: SimReplica;
  /** The minimum log index that the copied snapshot must include. */
  #minSnapshotIndex = 0;
  #active = false;

  constructor(cluster: LogCluster, replica: SimReplica) {
    this.#cluster = cluster;
    this.#replica = replica;
  }

  get isActive(): boolean {
    return this.#active;
  }

  /** Starts copying a snapshot that includes the log index `through`, unless a copy is already running. */
  requestSnapshot(through: number): void {
    const { disk, store } = this.#replica;
    // Never accept a snapshot that is older than this replica's current state.
    this.#minSnapshotIndex = Math.max(this.#minSnapshotIndex, through, disk.base.index, store.index);
    if (this.#active) return;
    this.#active = true;
    disk.behind = true;
    this.#afterRandomDelay(5, () => {
      this.#replica.step({ kind: "state-machine", ready: false });
      this.#copySnapshot();
    });
  }

  #copySnapshot(): void {
    const { schedule, coverage, network, snapshotCopyMsMax: copyMs } = this.#cluster;
    const { id, machine, store } = this.#replica;
    const source = this.#pickSourceReplica();
    if (source === undefined) return this.#afterRandomDelay(50, () => this.#copySnapshot());
    // Discard this replica's old state. This is done only after a source was found, so that the state survives while
    // there is none.
    store.lose();
    store.copying = true;
    const { incarnation } = source;
    const state = source.store.lastApplied;
    schedule.trace(() => `${id} copies ${state.index} from ${source.id}`);
    this.#afterRandomDelay(copyMs, () => {
      const isAlive = source.machine.isRunning && source.incarnation === incarnation && !source.store.copying;
      const isCut = network.isCut(source.machine, machine) || network.isCut(machine, source.machine);
      if (isAlive && !isCut) return this.#installSnapshot(state);
      coverage.reached("copying a snapshot failed");
      this.#copySnapshot();
    });
  }

  #pickSourceReplica(): SimReplica | undefined {
    const running = this.#cluster.replicas.filter(
      ({ id, machine, store }) =>
        id !== this.#replica.id && machine.isRunning && !machine.isPaused && !store.copying,
    );
    const sources = running.filter(({ store }) => store.index >= this.#minSnapshotIndex);
    if (sources.length > 0) return this.#cluster.schedule.pick(sources);
    // No store is recent enough, so use a replica that has the committed entries but has not yet written them to its
    // store. Write them now, because at the end of a run no further entry may arrive to trigger that write.
    const source = running.find(
      (each) => each.store.index >= each.disk.base.index && each.running.delivered >= this.#minSnapshotIndex,
    );
    if (source === undefined) return undefined;
    const { delivered, log } = source.running;
    source.store.apply(delivered, present(log.termAt(delivered), "the term of what is applied"));
    return source;
  }

  #installSnapshot(state: LogBase): void {
    const { store, id } = this.#replica;
    store.lastApplied = state;
    store.copying = false;
    this.#cluster.schedule.trace(() => `${id} installs ${state.index}`);
    this.#cluster.onInstalled(this.#replica);
    this.#afterRandomDelay(5, () => {
      this.#active = false;
      this.#minSnapshotIndex = 0;
      this.#replica.step({ kind: "restored", base: state });
    });
  }

  #afterRandomDelay(ms: number, run: () => void): void {
    this.#replica.later(this.#cluster.schedule.random() * ms, run);
  }
}
