/**
 * Publishes this host's record in etcd or PostgreSQL once a second, and reads the other hosts' records. A host counts
 * as running while its record keeps changing; wall clocks are not compared, because they may be wrong. If a record
 * stops changing, its host is asked directly, because the fault may lie with etcd or PostgreSQL.
 */
import type { Engine } from "../../../replication/external/port/engine.ts";
import { type HostRecord, hostKey, hostsPrefix } from "../data-directory/host-record.ts";

const heartbeatIntervalMs = 1_000;
/** A record that has not changed for this long is out of date. */
export const recordStaleAfterMs = 3_000;
const hostDownAfterMs = 5_000;
/**
 * After a host has been silent for this long, it counts as abandoned. Trimming the log and upgrading the rules version
 * then no longer wait for its replicas.
 */
const abandonedAfterMs = 24 * 60 * 60_000;

export interface KnownHost {
  readonly record: HostRecord;
  /** Whether the host has recently updated its record, or answered a direct request. */
  readonly isUp: boolean;
  /** Whether the host's record has changed recently, so that its contents are up to date. */
  readonly isCurrent: boolean;
  readonly isAbandoned: boolean;
  /** How far that host's wall clock is ahead of this host's, or `undefined` if unknown. */
  readonly clockOffsetMs: number | undefined;
}

interface HostObservation {
  record: HostRecord;
  changedAt: number;
  heardAt: number;
  clockOffsetMs: number | undefined;
  isAsked: boolean;
}

export interface HostRegistryOptions {
  /**
   * The connection to etcd or PostgreSQL. The registry closes it on `close`. It ignores the connection's errors, so the
   * caller must report them.
   */
  readonly engine: Engine;
  readonly self: () => Promise<Omit<HostRecord, "beat">>;
  /** Resolves to whether the host answers a direct request. */
  readonly answers: (record: HostRecord) => Promise<boolean>;
  /** Called with the hosts' records after each attempt to sync them, even if etcd or PostgreSQL did not answer. */
  readonly synced: (self: Omit<HostRecord, "beat">, others: readonly KnownHost[]) => void;
}

const neverMs = Number.NEGATIVE_INFINITY;
const isAbandonedRecord = ({ beat }: HostRecord): boolean => Date.now() - beat > abandonedAfterMs;

export class HostRegistry {
  readonly #options: HostRegistryOptions;
  readonly #observationsByHost = new Map<string, HostObservation>();
  /** When the last successful read of the hosts' records began, on the monotonic clock. */
  #lastReadStartedAt = neverMs;
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: HostRegistryOptions) {
    this.#options = options;
  }

  get others(): readonly KnownHost[] {
    const now = performance.now();
    return Array.from(this.#observationsByHost.values(), ({ record, changedAt, heardAt, clockOffsetMs }) => {
      const isUp = now - heardAt < hostDownAfterMs;
      const isCurrent = now - changedAt < recordStaleAfterMs;
      // If the other host was ever seen running, measure its silence with the local monotonic clock. Otherwise rely on
      // the timestamp in its record.
      const isAbandoned = heardAt === neverMs ? isAbandonedRecord(record) : now - heardAt > abandonedAfterMs;
      return { record, isUp, isCurrent, isAbandoned, clockOffsetMs: isCurrent ? clockOffsetMs : undefined };
    });
  }

  /** Starts to publish this host's record and read the others' periodically. Resolves after the first round. */
  async start(): Promise<void> {
    await this.#sync();
    if (!this.#closed) this.#timer = setTimeout(() => void this.start(), heartbeatIntervalMs);
  }

  /** Removes the record of a host that is gone. Rejects if the request to etcd or PostgreSQL fails. */
  async remove(name: string): Promise<void> {
    await this.#options.engine.removeRecord(hostKey(name));
    this.#observationsByHost.delete(name);
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    await this.#options.engine.close();
  }

  async #sync(): Promise<void> {
    const { engine, synced } = this.#options;
    const self = await this.#options.self();
    // Read the records even if this write fails. When etcd or PostgreSQL is out of space, it refuses writes but still
    // answers reads.
    await engine
      .putRecord(hostKey(self.name), JSON.stringify({ ...self, beat: Date.now() }))
      .catch(() => undefined);
    const readAt = performance.now();
    const all = await engine
      .records(hostsPrefix)
      .then((texts) => Array.from(texts.values(), (text): HostRecord => JSON.parse(text)))
      .catch(() => undefined);
    if (all !== undefined) {
      // Skip this host's own record, and those with another cluster id: hosts of a former market may still write to the
      // same place.
      const isOther = ({ name, cluster = self.cluster }: HostRecord): boolean =>
        name !== self.name && cluster === self.cluster;
      const records = all.filter(isOther);
      for (const record of records) this.#observe(record);
      for (const name of this.#observationsByHost.keys())
        if (!records.some((record) => record.name === name)) this.#observationsByHost.delete(name);
      this.#lastReadStartedAt = readAt;
    }
    for (const observed of this.#observationsByHost.values()) void this.#probeIfSilent(observed);
    if (!this.#closed) synced(self, this.others);
  }

  #observe(record: HostRecord): void {
    const now = performance.now();
    const observed = this.#observationsByHost.get(record.name);
    if (observed === undefined) {
      // A record that is seen for the first time may be stale. Assume that its host is up, until later reads show that
      // the record does not change.
      const heardAt = isAbandonedRecord(record) ? neverMs : now;
      this.#observationsByHost.set(record.name, {
        record,
        changedAt: neverMs,
        heardAt,
        clockOffsetMs: undefined,
        isAsked: false,
      });
    } else if (observed.record.beat !== record.beat) {
      // Estimate the other host's clock offset, assuming that it wrote its record halfway between the previous read and
      // now.
      const sinceMs = now - this.#lastReadStartedAt;
      const clockOffsetMs = sinceMs < recordStaleAfterMs ? record.beat + sinceMs / 2 - Date.now() : undefined;
      Object.assign(observed, { record, changedAt: now, heardAt: now, clockOffsetMs });
    }
  }

  async #probeIfSilent(observed: HostObservation): Promise<void> {
    if (observed.isAsked || this.#closed || performance.now() - observed.heardAt < 1.5 * heartbeatIntervalMs)
      return;
    observed.isAsked = true;
    if (await this.#options.answers(observed.record)) observed.heardAt = performance.now();
    observed.isAsked = false;
  }
}
