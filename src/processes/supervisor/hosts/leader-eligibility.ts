/**
 * Decides after each sync with the other hosts whether this host's replicas are fit to lead. fitness.ts has the
 * criteria.
 */
import type { LeaderFitness } from "../../../protocol/process.ts";
import { newHostPosition } from "../data-directory/highest-position.ts";
import type { HostRecord } from "../data-directory/host-record.ts";
import { hasBetterConnectedCandidate, hasSuccessor, isClockOutlier } from "./fitness.ts";
import { type KnownHost, recordStaleAfterMs } from "./host-registry.ts";

/**
 * A replica counts as poorly connected only after this many consecutive syncs have found it so, because a new process
 * needs a moment to connect.
 */
const poorlyConnectedRoundsMin = 3;

/**
 * The sync round in which a draining host gives up leadership, counting consecutive rounds in which another host could
 * take over. Waiting one round lets hosts that begin to drain together learn of each other.
 *
 * During this round the host's replicas are rated `unfit`, because a leader rated `last-resort` does not resign if it
 * has recently done so. Afterwards they are rated `last-resort`, so that they can lead again if no other host takes
 * over.
 */
const handOverRound = 2;

const leadershipObstacles = {
  wrongClock:
    "this host's clock differs from those of most hosts: its replicas do not lead until the clock is corrected",
  // Trust the other host's report. This host may have appended to the truncated log while that host was away, so its
  // own check of the log's position may pass.
  lostLog: "another host has found that the log lacks entries: no replica leads; see `bazaar status`",
  newHost:
    "a new host cannot tell whether the log is complete, so it leads only after it has heard from another host. " +
    "Start another host; if all are gone for good, remove each with `bazaar member remove HOST`",
} as const;

/** Whether the host knows the market's highest position, unlike a host that has just joined. */
const isEstablishedHost = ({ record }: KnownHost): boolean => record.highestPosition !== newHostPosition;

export class LeaderEligibility {
  readonly #startedAt = performance.now();
  /** For each replica, the number of consecutive syncs in which more hosts could reach another replica. */
  readonly #poorlyConnectedRounds = new Map<number, number>();
  /** The number of syncs in a row in which this host was draining and had a successor. */
  #drainRounds = 0;
  #hasSuccessor = false;
  #hasFinishedDiscovery = false;
  #hasWrongClock = false;
  #hasMetEstablishedHost = false;
  #obstacle: string | undefined;

  /** Explains to the operator why no replica of this host should lead. Undefined if they may lead now or soon. */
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
   * sync.
   */
  evaluate(self: Omit<HostRecord, "beat">, others: readonly KnownHost[]): ReadonlyMap<number, LeaderFitness> {
    const current = others.filter(({ isCurrent }) => isCurrent);
    // After starting, a host first waits for the other hosts' records: they may show that its clock is wrong, or that
    // the log is missing entries.
    this.#hasFinishedDiscovery ||=
      current.length === others.length || performance.now() - this.#startedAt > recordStaleAfterMs;
    this.#hasWrongClock = isClockOutlier(current.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []));
    const hosts = [self, ...current.map(({ record }) => record)];
    this.#hasMetEstablishedHost ||= current.some(isEstablishedHost);
    const isUnchecked =
      self.highestPosition === newHostPosition &&
      !this.#hasMetEstablishedHost &&
      others.some(isEstablishedHost);
    if (this.#hasWrongClock) this.#obstacle = leadershipObstacles.wrongClock;
    else if (current.some(({ record }) => record.isLogLost === true))
      this.#obstacle = leadershipObstacles.lostLog;
    else this.#obstacle = isUnchecked && this.#hasFinishedDiscovery ? leadershipObstacles.newHost : undefined;
    this.#hasSuccessor = hasSuccessor(
      self.orders.map(({ id }) => id),
      hosts,
    );
    this.#drainRounds = self.isDraining === true && this.#hasSuccessor ? this.#drainRounds + 1 : 0;
    return new Map(
      self.orders.map(({ id }) => {
        const rounds = hasBetterConnectedCandidate(id, hosts)
          ? (this.#poorlyConnectedRounds.get(id) ?? 0) + 1
          : 0;
        this.#poorlyConnectedRounds.set(id, rounds);
        if (this.#obstacle !== undefined || !this.#hasFinishedDiscovery) return [id, "unfit"];
        if (this.#drainRounds === handOverRound) return [id, "unfit"];
        return [
          id,
          rounds >= poorlyConnectedRoundsMin || this.#drainRounds > handOverRound ? "last-resort" : "fit",
        ];
      }),
    );
  }
}
