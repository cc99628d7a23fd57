/**
 * Publishes this host's record in etcd or PostgreSQL once a second, and reads the other hosts' records. A host counts
 * as running while its record keeps changing; wall clocks are not compared, because they may be wrong. If a record
 * stops changing, its host is asked directly, because the fault may lie with etcd or PostgreSQL. The records of
 * hosts that stay silent are removed; a host that returns simply writes its record again.
 *
 * A stored record may have come with a copy of the database, and describe a host of the original. So a host is *proven*
 * only once its record lists this host's run, a random id that no earlier copy has. Only proven hosts are contacted.
 *
 * Trimming and new rules still wait for hosts that are not proven. The TLS handshake names the listener's run, so a
 * reused address leads nowhere. A proof outlasts an outage of the engine. It ends if the peer reports a working engine
 * for ten seconds while its record stays unchanged.
 */
import { within } from "../../../lib/waiting.ts";
import { oldestServedRules } from "../../../market/versions.ts";
import type { ClusterStatus } from "../../../protocol/process.ts";
import { type Engine, progressKeyPrefix } from "../../../replication/external/port/engine.ts";
import { isOtherMarketsLog } from "../../../replication/external/verify-log-history.ts";
import { newHostPosition } from "../data-directory/highest-position.ts";
import { type HostRecord, hostKey, hostsPrefix, type PeerHost } from "../data-directory/host-record.ts";

const heartbeatIntervalMs = 1_000;
/** A starting host syncs more often for the time in which the running hosts normally prove themselves. */
export const proofWait = { withinMs: 1_500, everyMs: 150 } as const;
/** A host that reports no failed writes for this long, while its record here stays unchanged, writes to another log. */
const partedAfterMs = 10_000;
/** A record that has not changed for this long is out of date. */
export const recordStaleAfterMs = 3_000;
/** A twin's heartbeat counts for this long, so that stray writes do not add up over a host's lifetime. */
const twinBeatLifetimeMs = 60_000;
const hostDownAfterMs = 5_000;
/**
 * After a host has been silent for this long, it counts as abandoned. Trimming the log and upgrading the rules version
 * then no longer wait for its replicas.
 */
const abandonedAfterMs = 24 * 60 * 60_000;
/** A host's record is removed only after this host has itself seen it stay unchanged for this long. */
const goneAfterMs = 5 * 60_000;
/** How long a stopping host waits for its last write. Without that write, its next start only takes longer. */
const lastWriteTimeoutMs = 500;

export interface KnownHost extends PeerHost {
  /** Whether the host is proven, and has recently updated its record, or answered a direct request. */
  readonly isUp: boolean;
  /** Whether the host is proven, and its record has changed recently, so that its contents are up to date. */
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
  isProven: boolean;
  /** When a direct request last explained why the record does not change: the host, or its engine, was failing. */
  excusedAt: number;
}

export interface HostRegistryOptions {
  /**
   * The connection to etcd or PostgreSQL. The registry closes it on `close`. It ignores the connection's errors, so the
   * caller must report them.
   */
  readonly engine: Engine;
  readonly self: () => Promise<Omit<HostRecord, "beat">>;
  /** Whether the market comes back without any of its hosts, so that a silent host is not awaited for a day. */
  readonly areHostsDisposable: boolean;
  /** Called if a host that started earlier runs under this host's name. The registry has then stopped writing. */
  readonly onTwin: (twin: HostRecord) => void;
  /** Asks the host directly. Resolves to `undefined` if it does not answer. */
  readonly statusOf: (
    peer: PeerHost,
  ) => Promise<Pick<ClusterStatus, "engineProblem" | "processes"> | undefined>;
  /** Called with the hosts' records after each attempt to sync them, even if etcd or PostgreSQL did not answer. */
  readonly synced: (self: Omit<HostRecord, "beat">, others: readonly KnownHost[]) => void;
}

const neverMs = Number.NEGATIVE_INFINITY;
const isTooOld = ({ knownRules = 0, isStopped }: HostRecord): boolean =>
  knownRules < oldestServedRules && isStopped !== true;
const isAbandonedRecord = ({ beat }: HostRecord): boolean => Date.now() - beat > abandonedAfterMs;

export class HostRegistry {
  readonly #options: HostRegistryOptions;
  readonly #observationsByHost = new Map<string, HostObservation>();
  /** When the last successful read of the hosts' records began, on the monotonic clock. */
  #lastReadStartedAt = neverMs;
  /** Since when this host has read and written the records without a failure or a pause, on the monotonic clock. */
  #steadySince = performance.now();
  /** This host's last record. Undefined until the records have been read once, and after a twin was found. */
  #published: HostRecord | undefined;
  /** The heartbeats that an earlier start has recently written under this host's name, each with the time of its first reading. */
  readonly #twinBeats = new Map<number, number>();
  /** Whether the last read found the record of another start under this host's name. */
  #isNameContested = false;
  /** Whether the log now belongs to another market, whose hosts may have the same names. */
  #isLogForeign = false;
  readonly #startedAt = performance.now();
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: HostRegistryOptions) {
    this.#options = options;
  }

  get others(): readonly KnownHost[] {
    const now = performance.now();
    return Array.from(this.#observationsByHost.values(), (observed) => {
      const { record, changedAt, heardAt } = observed;
      const isProven = observed.isProven && record.isStopped !== true;
      const isUp = isProven && now - heardAt < hostDownAfterMs;
      // The last record of a host that has just stopped still says how far the log had come.
      const isCurrent = observed.isProven && now - changedAt < recordStaleAfterMs;
      // If the other host was ever seen running, measure its silence with the local monotonic clock. Otherwise rely on
      // the timestamp in its record.
      const isAbandoned = heardAt === neverMs ? isAbandonedRecord(record) : now - heardAt > abandonedAfterMs;
      const clockOffsetMs = isCurrent ? observed.clockOffsetMs : undefined;
      return { record, isProven, isUp, isCurrent, isAbandoned, clockOffsetMs };
    });
  }

  /** Whether this host has just started, and a host that may be running is not proven yet. */
  get awaitsProofs(): boolean {
    const isOpen = ({ record, isProven }: KnownHost): boolean => !isProven && record.isStopped !== true;
    // A host that is too old must not be missed, even if its heartbeat is late.
    const waitMs = this.others.some(({ record }) => isTooOld(record)) ? hostDownAfterMs : proofWait.withinMs;
    return performance.now() - this.#startedAt < waitMs && this.others.some(isOpen);
  }

  /** The names of the hosts that are older than the previous release, and have written their records since this host started. */
  get tooOldHosts(): readonly string[] {
    return [...this.#observationsByHost.values()].flatMap(({ record, heardAt }) =>
      isTooOld(record) && heardAt !== neverMs ? record.name : [],
    );
  }

  /** Starts to publish this host's record and read the others' periodically. Resolves after the first round. */
  async start(): Promise<void> {
    await this.#sync();
    // Twins that keep in step could each overwrite the other's record before it is read.
    const usualMs = this.#isNameContested ? heartbeatIntervalMs / 2 : heartbeatIntervalMs;
    const pauseMs = this.awaitsProofs ? proofWait.everyMs : usualMs;
    if (!this.#closed) this.#timer = setTimeout(() => void this.start(), pauseMs);
  }

  /** Removes the records of a host that is gone. Rejects if a request to etcd or PostgreSQL fails. */
  async remove({ name, orders }: HostRecord): Promise<void> {
    const { engine } = this.#options;
    for (const { id } of orders) await engine.removeRecord(`${progressKeyPrefix}${id}`);
    await engine.removeRecord(hostKey(name));
    this.#observationsByHost.delete(name);
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    if (this.#published !== undefined)
      await within(lastWriteTimeoutMs, this.#publish({ ...this.#published, isStopped: true }));
    await this.#options.engine.close();
  }

  async #sync(): Promise<void> {
    const { engine, synced } = this.#options;
    const self = await this.#options.self();
    const isFirst = this.#published === undefined;
    // Read before writing, because the write would overwrite the record of a twin.
    const readAt = performance.now();
    const logRead = engine.read().catch(() => undefined);
    const records = await engine
      .records(hostsPrefix)
      .then((texts) => Array.from(texts.values(), (text): HostRecord => JSON.parse(text)))
      // Skip records with another cluster id: hosts of a former market may still write to the same place.
      .then((all) => all.filter(({ cluster = self.cluster }) => cluster === self.cluster))
      .catch(() => undefined);
    const log = await logRead;
    if (log && self.cluster !== undefined) this.#isLogForeign = isOtherMarketsLog(log, self.cluster);
    if (this.#closed) return;
    if (isFirst && records === undefined) return synced(self, []);
    const underOwnName = records?.find(({ name }) => name === self.name);
    const starts = this.#published?.starts ?? (underOwnName?.starts ?? 0) + 1;
    if (underOwnName !== undefined && this.#yieldsToTwin(underOwnName, starts, self.run)) return;
    const isPaused = performance.now() - this.#lastReadStartedAt > hostDownAfterMs;
    if (records !== undefined) {
      for (const record of records) if (record !== underOwnName) this.#observe(record, self.run);
      for (const name of this.#observationsByHost.keys())
        if (!records.some((record) => record.name === name)) this.#observationsByHost.delete(name);
      this.#lastReadStartedAt = readAt;
    }
    const sees = this.others.flatMap(({ record }) => record.run ?? []);
    const isWritten = await this.#publish({ ...self, starts, sees, beat: Date.now() });
    // The other hosts' silence proves nothing while etcd or PostgreSQL fails, or is out of space and refuses writes.
    if (records === undefined || !isWritten || isPaused) this.#steadySince = performance.now();
    else await this.#removeGoneHost(self);
    for (const observed of this.#observationsByHost.values()) void this.#probeIfSilent(observed);
    if (!this.#closed) synced(self, this.others);
  }

  /** Writes this host's record, and resolves to whether that succeeded. */
  #publish(record: HostRecord): Promise<boolean> {
    this.#published = record;
    if (this.#isLogForeign) return Promise.resolve(false);
    return this.#options.engine.putRecord(hostKey(record.name), JSON.stringify(record)).then(
      () => true,
      () => false,
    );
  }

  /**
   * Stops this host, and returns true, if `found` shows that an earlier start runs under its name. That happens if both
   * began at once, or if the earlier one was paused or cut off when this one began.
   */
  #yieldsToTwin(found: HostRecord, starts: number, run = ""): boolean {
    const { starts: itsStarts = 0, run: itsRun = "" } = found;
    this.#isNameContested = itsRun !== run;
    const now = performance.now();
    for (const [beat, readAt] of this.#twinBeats)
      if (now - readAt > twinBeatLifetimeMs) this.#twinBeats.delete(beat);
    const isEarlier = itsStarts < starts || (itsStarts === starts && itsRun < run);
    if (isEarlier && !this.#twinBeats.has(found.beat)) this.#twinBeats.set(found.beat, now);
    // A host that has died leaves one heartbeat, and a second one may arrive late.
    if (this.#twinBeats.size <= 2) return false;
    this.#closed = true;
    this.#published = undefined;
    this.#options.onTwin(found);
    return true;
  }

  /** Removes the record of at most one host that has been silent for long, so that the next heartbeat is not delayed. */
  async #removeGoneHost({ highestPosition = 0, knownRules = 0 }: Omit<HostRecord, "beat">): Promise<void> {
    // To a new host, the other records are the evidence that the log must be checked (leader-eligibility.ts).
    if (highestPosition <= newHostPosition) return;
    const gone = this.others.find(({ record, isAbandoned }) => {
      const { heardAt = neverMs } = this.#observationsByHost.get(record.name) ?? {};
      const isSilent = performance.now() - Math.max(heardAt, this.#steadySince) > goneAfterMs;
      // A host of an older version keeps its full day, because it could not follow the rules that it holds back.
      const isDisposable = this.#options.areHostsDisposable && (record.knownRules ?? 0) >= knownRules;
      return isSilent && (isAbandoned || isDisposable);
    });
    if (gone !== undefined) await this.remove(gone.record).catch(() => undefined);
  }

  #observe(record: HostRecord, ownRun = ""): void {
    const now = performance.now();
    // A new heartbeat was written after the previous read. If that is long ago, its host may have died since.
    const sinceMs = now - this.#lastReadStartedAt;
    const isFresh = sinceMs < recordStaleAfterMs;
    const observed = this.#observationsByHost.get(record.name);
    const heardAt = isFresh ? now : Math.max(this.#lastReadStartedAt, observed?.heardAt ?? neverMs);
    const isProof = record.sees?.includes(ownRun) === true;
    if (observed === undefined) {
      this.#observationsByHost.set(record.name, {
        record,
        changedAt: neverMs,
        heardAt,
        clockOffsetMs: undefined,
        isAsked: false,
        isProven: isProof,
        excusedAt: now,
      });
    } else if (observed.record.beat === record.beat) observed.record = record;
    else {
      // Estimate the other host's clock offset, assuming that it wrote its record halfway between the previous read and
      // now.
      const clockOffsetMs = isFresh ? record.beat + sinceMs / 2 - Date.now() : undefined;
      const isProven = isProof || (observed.isProven && observed.record.run === record.run);
      Object.assign(observed, { record, changedAt: now, heardAt, clockOffsetMs, isProven });
    }
  }

  async #probeIfSilent(observed: HostObservation): Promise<void> {
    if (!observed.isProven || observed.isAsked || this.#closed || observed.record.isStopped === true) return;
    if (performance.now() - observed.heardAt < 1.5 * heartbeatIntervalMs) return;
    observed.isAsked = true;
    const status = await this.#options.statusOf(observed);
    const now = performance.now();
    if (status !== undefined) observed.heardAt = now;
    if (status === undefined || [status, ...status.processes].some(({ engineProblem }) => engineProblem))
      observed.excusedAt = now;
    if (now - Math.max(observed.changedAt, observed.excusedAt, this.#steadySince) > partedAfterMs)
      observed.isProven = false;
    observed.isAsked = false;
  }
}
