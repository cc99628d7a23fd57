/**
 * Publishes this host's record once a second, and reads the other hosts' records. A host counts as running while its
 * record keeps changing. Wall clocks are not compared for that, because they may be wrong. If a record stops changing,
 * its host is asked directly, because the fault may lie with the engine that stores the records.
 */
import type { Engine } from "../../../replication/external/port/engine.ts";
import { type HostRecord, hostKey, hostsPrefix } from "../data-directory/host-record.ts";

const heartbeatIntervalMs = 1_000;
/** A record that has not changed for this long is out of date. */
export const recordStaleAfterMs = 3_000;
const silentAfterMs = 5_000;
/**
 * After a host has been silent for this long, the market no longer waits for its replicas before trimming the log or
 * adopting a new rules version.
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
   * The connection to the engine. The registry closes it on `close`, and ignores its errors, so the caller must report
   * them.
   */
  readonly engine: Engine;
  readonly self: () => Promise<Omit<HostRecord, "beat">>;
  /** Resolves to whether the host answers a direct request. */
  readonly answers: (record: HostRecord) => Promise<boolean>;
  /** Called after each sync, whether the engine answered or not. */
  readonly synced: (self: Omit<HostRecord, "beat">, others: readonly KnownHost[]) => void;
}

const neverMs = Number.NEGATIVE_INFINITY;
const isAbandonedRecord = ({ beat }: HostRecord): boolean => Date.now() - beat > abandonedAfterMs;

export class HostRegistry {
  readonly #options: HostRegistryOptions;
  readonly #observationsByHost = new Map<string, HostObservation>();
  /** When the last successful read of the hosts' records began, on the monotonic clock. */
  #readAt = neverMs;
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: HostRegistryOptions) {
    this.#options = options;
  }

  get others(): readonly KnownHost[] {
    const now = performance.now();
    return Array.from(this.#observationsByHost.values(), ({ record, changedAt, heardAt, clockOffsetMs }) => {
      const isUp = now - heardAt < silentAfterMs;
      const isCurrent = now - changedAt < recordStaleAfterMs;
      // If the other host was ever seen running, measure its silence with the local monotonic clock. Otherwise rely on
      // the timestamp in its record.
      const isAbandoned = heardAt === neverMs ? isAbandonedRecord(record) : now - heardAt > abandonedAfterMs;
      return { record, isUp, isCurrent, isAbandoned, clockOffsetMs: isCurrent ? clockOffsetMs : undefined };
    });
  }

  /** Starts the periodic sync, and resolves after the first round. */
  async start(): Promise<void> {
    await this.#sync();
    if (!this.#closed) this.#timer = setTimeout(() => void this.start(), heartbeatIntervalMs);
  }

  /** Removes the record of a host that is gone. Rejects if the engine's request fails. */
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
    // Go on to read the records even if this write fails: an engine that is out of space refuses writes, but still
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
      this.#readAt = readAt;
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
      // Estimate the host's clock offset by assuming that it wrote the record halfway between the previous read and
      // now.
      const sinceMs = now - this.#readAt;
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
