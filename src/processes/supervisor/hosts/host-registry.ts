/**
 * Announces this host to the others once a second, and follows their announcements. Whether a host runs is judged by
 * changes of its record, never by comparing wall clocks, which may be wrong. If its record stops changing, the host is asked
 * directly, because the engine may be at fault.
 */
import type { Engine } from "../../../replication/external/port/engine.ts";
import { type HostRecord, hostKey, hostsPrefix } from "../data-directory/host-record.ts";

const heartbeatIntervalMs = 1_000;
/** A record that has not changed for this long is out of date. */
export const recordStaleAfterMs = 3_000;
const silentAfterMs = 5_000;
/** The replicas of a host that has been silent for this long no longer hold back the log's trimming and new rules. */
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
  /** The engine connection, which is closed together with the registry. The registry does not report its failures. */
  readonly engine: Engine;
  readonly self: () => Promise<Omit<HostRecord, "beat">>;
  /** Resolves to whether the host answers a direct request. */
  readonly answers: (record: HostRecord) => Promise<boolean>;
  /** Called after each sync, whether the engine answered or not. */
  readonly synced: (self: Omit<HostRecord, "beat">, others: readonly KnownHost[]) => void;
}

const never = Number.NEGATIVE_INFINITY;
const isAbandonedRecord = ({ beat }: HostRecord): boolean => Date.now() - beat > abandonedAfterMs;

export class HostRegistry {
  readonly #options: HostRegistryOptions;
  readonly #observed = new Map<string, HostObservation>();
  /** When the last successful read of the records began. */
  #readAt = never;
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: HostRegistryOptions) {
    this.#options = options;
  }

  get others(): readonly KnownHost[] {
    const now = performance.now();
    return Array.from(this.#observed.values(), ({ record, changedAt, heardAt, clockOffsetMs }) => {
      const isUp = now - heardAt < silentAfterMs;
      const isCurrent = now - changedAt < recordStaleAfterMs;
      // If the host was ever seen running, its silence is measured with this host's monotonic clock.
      const isAbandoned = heardAt === never ? isAbandonedRecord(record) : now - heardAt > abandonedAfterMs;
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
    this.#observed.delete(name);
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    await this.#options.engine.close();
  }

  async #sync(): Promise<void> {
    const { engine, synced } = this.#options;
    const self = await this.#options.self();
    // A full engine refuses writes, and still answers reads.
    await engine
      .putRecord(hostKey(self.name), JSON.stringify({ ...self, beat: Date.now() }))
      .catch(() => undefined);
    const readAt = performance.now();
    const all = await engine
      .records(hostsPrefix)
      .then((texts) => Array.from(texts.values(), (text): HostRecord => JSON.parse(text)))
      .catch(() => undefined);
    if (all !== undefined) {
      // Hosts of a former market may still write under the same name.
      const isOther = ({ name, cluster = self.cluster }: HostRecord): boolean =>
        name !== self.name && cluster === self.cluster;
      const records = all.filter(isOther);
      for (const record of records) this.#observe(record);
      for (const name of this.#observed.keys())
        if (!records.some((record) => record.name === name)) this.#observed.delete(name);
      this.#readAt = readAt;
    }
    for (const observed of this.#observed.values()) void this.#probeIfSilent(observed);
    if (!this.#closed) synced(self, this.others);
  }

  #observe(record: HostRecord): void {
    const now = performance.now();
    const observed = this.#observed.get(record.name);
    if (observed === undefined) {
      // A record that is seen for the first time may be stale. Its host counts as up until the record is seen not to change.
      const heardAt = isAbandonedRecord(record) ? never : now;
      this.#observed.set(record.name, {
        record,
        changedAt: never,
        heardAt,
        clockOffsetMs: undefined,
        isAsked: false,
      });
    } else if (observed.record.beat !== record.beat) {
      // The record was written between the previous read and now.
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
