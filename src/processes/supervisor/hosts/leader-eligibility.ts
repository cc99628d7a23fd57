/**
 * Decides whether this host's replicas are fit to lead, after each exchange of status records with the other hosts (a
 * "sync"). fitness.ts has the criteria.
 */
import { quoteCommand } from "../../../lib/command-to-type.ts";
import type { LeaderFitness } from "../../../protocol/process.ts";
import { newHostPosition } from "../data-directory/highest-position.ts";
import type { HostRecord } from "../data-directory/host-record.ts";
import { hasBetterConnectedCandidate, hasSuccessor, isClockOutlier } from "./fitness.ts";
import { type KnownHost, recordStaleAfterMs } from "./host-registry.ts";
import { isDeposed, type LeaderTakeover, type ReplicaView } from "./leader-takeover.ts";

/**
 * A replica counts as poorly connected only if it appears so in this many consecutive syncs, because a new process
 * needs a moment to connect.
 */
const poorlyConnectedRoundsMin = 3;

/**
 * A draining host gives up leadership once this many consecutive syncs have shown that another host could take over.
 * The value is 2 so that hosts which start draining at the same time learn about each other first.
 *
 * In the last of these syncs, the host's replicas are rated `unfit`, which forces a leader among them to resign. The
 * milder rating `last-resort` is not enough if that leader has already resigned recently. In later syncs the replicas
 * are rated `last-resort`, so that they can lead again if no other host takes over.
 */
const drainRoundsBeforeHandover = 2;

/** The pause before the archive is asked again whether it confirms the log. */
const witnessRetryMs = 3_000;

/** Resolves to `undefined` if the archive confirms that the log is complete, and otherwise to the reason why it does not. */
export type ArchiveWitness = () => Promise<string | undefined>;

const leadershipObstacles = {
  wrongClock:
    "this host's clock differs from those of most hosts: its replicas do not lead until the clock is corrected",
  // The other host's finding counts even if the local check found no missing entries. This host may have appended to
  // the truncated log while the other host was away, which would hide the loss from the local check.
  lostLog: `another host has found that the log lacks entries: no replica leads; see ${quoteCommand("status")}`,
  newHost:
    "a new host cannot tell whether the log is complete, so it leads only after it has heard from another host. " +
    `Start another host; if all are gone for good, remove each with ${quoteCommand("member", "remove HOST")}`,
  unconfirmedLog:
    "this new host leads only after another host or the archive has confirmed that the log is complete",
} as const;

/** Whether the host has learned how far the market's log has advanced. A host that has just joined has not. */
const isEstablishedHost = ({ record }: KnownHost): boolean => record.highestPosition !== newHostPosition;

export class LeaderEligibility {
  readonly #takeover: LeaderTakeover | undefined;
  readonly #startedAt = performance.now();
  /**
   * For each replica, the number of consecutive `evaluate` calls that found another replica to be reachable from more
   * hosts.
   */
  readonly #poorlyConnectedRounds = new Map<number, number>();
  /**
   * The number of consecutive `evaluate` calls in which this host was draining and a replica on another host could have
   * taken over as leader.
   */
  #drainRounds = 0;
  #hasSuccessor = false;
  #hasFinishedDiscovery = false;
  #hasWrongClock = false;
  /** Whether this host, another one or the archive has vouched for the log. It is not stored, so a new start asks again. */
  #hasWitness = false;
  readonly #archive: ArchiveWitness | undefined;
  #archiveObjection: string | undefined;
  #askArchiveAtMs = 0;
  #obstacle: string | undefined;

  /** With `archive`, a new host always needs a witness, even if the records of all earlier hosts are gone. */
  constructor(archive?: ArchiveWitness, takeover?: LeaderTakeover) {
    this.#takeover = takeover;
    this.#archive = archive;
  }

  /**
   * The reason why no replica of this host should lead, as a message for the operator. Undefined if its replicas may
   * lead now or soon.
   */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** Whether a majority of the running hosts disagrees with this host's wall clock. */
  get hasWrongClock(): boolean {
    return this.#hasWrongClock;
  }

  /** Whether a replica on another host could take over as leader. If none can, a draining host keeps leading. */
  get hasSuccessor(): boolean {
    return this.#hasSuccessor;
  }

  /**
   * Rates how fit each of this host's replicas is to lead, and returns the ratings by replica id. Call it after each
   * exchange of status records with the other hosts.
   */
  evaluate(
    self: Omit<HostRecord, "beat">,
    others: readonly KnownHost[],
    replicas: readonly ReplicaView[] = [],
  ): ReadonlyMap<number, LeaderFitness> {
    const current = others.filter(({ isCurrent }) => isCurrent);
    // A host that has just started waits for the other hosts' status records before its replicas may lead. Those
    // records may show that this host's clock is wrong, or that the log is missing entries.
    this.#hasFinishedDiscovery ||=
      current.length === others.length || performance.now() - this.#startedAt > recordStaleAfterMs;
    this.#hasWrongClock = isClockOutlier(current.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []));
    const hosts = [self, ...current.map(({ record }) => record)];
    this.#hasWitness ||= self.highestPosition !== newHostPosition || current.some(isEstablishedHost);
    const isUnchecked = !this.#hasWitness && (this.#archive !== undefined || others.some(isEstablishedHost));
    if (isUnchecked) void this.#askArchive();
    const unchecked = this.#archive === undefined ? leadershipObstacles.newHost : this.#archiveObjection;
    if (this.#hasWrongClock) this.#obstacle = leadershipObstacles.wrongClock;
    else if (current.some(({ record }) => record.isLogLost === true))
      this.#obstacle = leadershipObstacles.lostLog;
    else this.#obstacle = isUnchecked && this.#hasFinishedDiscovery ? unchecked : undefined;
    this.#hasSuccessor = hasSuccessor(
      self.orders.map(({ id }) => id),
      hosts,
    );
    this.#drainRounds = self.isDraining === true && this.#hasSuccessor ? this.#drainRounds + 1 : 0;
    // Front-ends report nothing until they have found a leader. They will reach this host's own replicas.
    const expected =
      self.reaches?.length === 0 ? hosts.with(0, { ...self, reaches: self.candidates ?? [] }) : hosts;
    const givesWay = this.#drainRounds > drainRoundsBeforeHandover || isDeposed(self, others);
    const ratings = new Map<number, LeaderFitness>(
      self.orders.map(({ id }) => {
        const rounds = hasBetterConnectedCandidate(id, expected)
          ? (this.#poorlyConnectedRounds.get(id) ?? 0) + 1
          : 0;
        this.#poorlyConnectedRounds.set(id, rounds);
        if (this.#obstacle !== undefined || isUnchecked || !this.#hasFinishedDiscovery) return [id, "unfit"];
        if (this.#drainRounds === drainRoundsBeforeHandover) return [id, "unfit"];
        return [id, rounds >= poorlyConnectedRoundsMin || givesWay ? "last-resort" : "fit"];
      }),
    );
    const takingOver = this.#takeover?.evaluate(
      self,
      others,
      replicas,
      (id) => ratings.get(id) === "fit" && this.#poorlyConnectedRounds.get(id) === 0,
    );
    return takingOver === undefined ? ratings : ratings.set(takingOver, "claim");
  }

  async #askArchive(): Promise<void> {
    if (this.#archive === undefined || performance.now() < this.#askArchiveAtMs) return;
    this.#askArchiveAtMs = Number.POSITIVE_INFINITY;
    const objection = await this.#archive().catch(
      ({ message }: Error) => `the two cannot be compared: ${message}`,
    );
    this.#hasWitness ||= objection === undefined;
    this.#archiveObjection = objection && `${leadershipObstacles.unconfirmedLog}, but ${objection}`;
    this.#askArchiveAtMs = performance.now() + witnessRetryMs;
  }
}
