/**
 * Lets a damaged replica heal itself. The healer starts the scrubs, compares the replica's state hashes with those of
 * the others, and gives up the database when rebuild-rules.ts allows it. All replicas apply the same commands, so a
 * different hash means that a database was altered or a machine is faulty, and any of its answers may be wrong.
 *
 * Replicas coordinate only through their statuses, and each decides only about its own database.
 */
import type { ClusterStatus, ScrubStatus } from "../../protocol/process.ts";
import { repairReplicasMin } from "../../protocol/recovery-advice.ts";
import type { CopyMark } from "../../storage/sqlite/file/copy-mark.ts";
import {
  compareReplicas,
  findDivergencePosition,
  hasRoomForRebuild,
  mayRebuild,
  replicasOf,
} from "./rebuild-rules.ts";
import type { Scrubber } from "./scrubber.ts";

/** The replica calls `Healer.poll` at this interval. */
export const healerPollMs = 5_000;

/** An idle replica asks for the cluster's status only once in this many polls, because that wakes every process. */
const idlePollsPerRequest = 12;

export interface HealerOwner {
  readonly name: string;
  readonly scrubber: Scrubber;
  readonly copyMark: CopyMark;
  /** Whether this process began by rebuilding its database. */
  readonly wasRebuilt: boolean;
  state(): {
    readonly position: number;
    /**
     * The position of the last request or change. A refused request counts, because a diverged replica may have omitted
     * its change. Idle ticks and the renewals of webhooks do not.
     */
    readonly activePosition: number;
    readonly replicaCount: number;
    readonly mayScrub: boolean;
  };
  cluster(): Promise<ClusterStatus>;
  warn(message: string): void;
  /** Ends the process. The next start quarantines the database, and rebuilds it from the log and the other replicas. */
  rebuild(reason: string): void;
}

/** Routine scrubs run one at a time. Of the replicas whose scrubs are due, the one with the lowest id goes first. */
function isTurnToScrub(name: string, cluster: ClusterStatus): boolean {
  // A replica that does not answer has only an old status.
  const replicas = replicasOf(cluster).filter(({ up, silent }) => up && !silent);
  const [first] = replicas.filter(({ scrub }) => scrub?.isDue).toSorted((a, b) => a.id - b.id);
  return first?.name === name && !replicas.some(({ scrub }) => scrub?.isRunning);
}

export class Healer {
  readonly #owner: HealerOwner;
  /** The highest position at which all replicas are known to agree, or 0 if they have not since the start. */
  #agreedPosition = 0;
  /** The position at which the replicas were first seen to differ, until they agree again. */
  #disputedPosition: number | undefined;
  /** The highest position at which any replica requests a scrub. */
  #scrubRequestedPosition = 0;
  /** This replica's position at the previous poll, if `mayRebuild` held then. */
  #replaceablePosition: number | undefined;
  #wantsRebuild = false;
  #idlePolls = 0;
  #isAsking = false;
  #isClosed = false;

  constructor(owner: HealerOwner) {
    this.#owner = owner;
  }

  get status(): ScrubStatus {
    const { scrubber, state } = this.#owner;
    const { status } = scrubber;
    const isDamaged = status.problem !== undefined;
    const requestedPosition = isDamaged ? status.position : this.#disputedPosition;
    return {
      ...status,
      ...(state().mayScrub && scrubber.isDue && { isDue: true }),
      ...(requestedPosition !== undefined && { requestedPosition }),
      ...(this.#disputedPosition !== undefined && { disputedPosition: this.#disputedPosition }),
      ...(isDamaged && this.#wantsRebuild && { wantsRebuild: true }),
      ...(this.#owner.copyMark.isUnconfirmed && { isUnconfirmedCopy: true }),
    };
  }

  async poll(): Promise<void> {
    const { name, scrubber, state } = this.#owner;
    const isAlone = state().replicaCount === 1;
    const compares = !this.#isAsking && this.#isComparisonDue();
    const { isDue, isRunning } = this.status;
    const cluster = compares || (isDue && !isRunning && !isAlone) ? await this.#askForStatus() : undefined;
    if (compares && cluster !== undefined && !this.#isClosed) this.#judge(cluster);
    if (this.#isClosed || !state().mayScrub) return;
    await scrubber.poll({
      requestedPosition: this.#scrubRequestedPosition,
      isOwnTurn: isAlone || (cluster !== undefined && isTurnToScrub(name, cluster)),
    });
  }

  async #askForStatus(): Promise<ClusterStatus | undefined> {
    if (this.#isAsking) return undefined;
    this.#isAsking = true;
    // Ignore a failure: if the supervisor does not respond, this process is about to end anyway.
    const cluster = await this.#owner.cluster().catch(() => undefined);
    this.#isAsking = false;
    return cluster;
  }

  close(): void {
    this.#isClosed = true;
  }

  #isComparisonDue(): boolean {
    const { activePosition, replicaCount } = this.#owner.state();
    if (replicaCount < repairReplicasMin) {
      // The group may have shrunk since these were set.
      this.#wantsRebuild = false;
      this.#disputedPosition = undefined;
      return false;
    }
    const hasAgreed = this.#agreedPosition > 0 && this.#agreedPosition >= activePosition;
    const isSettled = hasAgreed && this.status.requestedPosition === undefined;
    return !isSettled || ++this.#idlePolls >= idlePollsPerRequest;
  }

  #judge(cluster: ClusterStatus): void {
    this.#idlePolls = 0;
    this.#recordComparison(cluster);
    const position = findDivergencePosition(this.#owner.name, cluster);
    const reason =
      position === undefined
        ? this.#repairableDamage(cluster)
        : `the state at position ${position} differs from that of the majority`;
    if (reason === undefined) return;
    this.close();
    this.#owner.rebuild(reason);
  }

  #recordComparison(cluster: ClusterStatus): void {
    const replicas = replicasOf(cluster);
    const comparison = compareReplicas(replicas);
    if (comparison.kind === "equal") {
      this.#agreedPosition = Math.max(this.#agreedPosition, comparison.position);
      this.#owner.copyMark.confirm(comparison.position);
      if (comparison.position >= (this.#disputedPosition ?? 0)) this.#disputedPosition = undefined;
    } else if (comparison.kind === "different" && this.#disputedPosition === undefined) {
      this.#disputedPosition = comparison.position;
      this.#owner.warn(`The replicas' states differ at position ${comparison.position}.`);
    }
    const requests = replicas.map(({ scrub }) => scrub?.requestedPosition ?? 0);
    this.#scrubRequestedPosition = Math.max(this.#disputedPosition ?? 0, ...requests);
  }

  /** Describes the damage that a scrub has found, if it is this replica's turn to rebuild. */
  #repairableDamage(cluster: ClusterStatus): string | undefined {
    const { name, scrubber, wasRebuilt, state } = this.#owner;
    // If a rebuild has not helped, more of them would only fill the disk with quarantined files.
    this.#wantsRebuild = (!wasRebuilt || scrubber.wasEverClean) && hasRoomForRebuild(cluster);
    const previous = this.#replaceablePosition;
    const isReplaceable = this.status.wantsRebuild && mayRebuild(name, cluster, previous ?? 0);
    this.#replaceablePosition = isReplaceable ? state().position : undefined;
    // Two polls in a row must agree, so that replicas which find damage at the same time see each other.
    if (!isReplaceable || previous === undefined) return undefined;
    return `a scrub found damage in the database: ${scrubber.status.problem}`;
  }
}
