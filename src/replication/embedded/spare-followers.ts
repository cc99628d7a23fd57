/**
 * Batches the entries for *spare* followers: those that the leader does not need for a majority. With three replicas,
 * the leader and the faster follower are a majority. The other follower gets its entries only every `batchIntervalMs`, so it
 * wakes up, syncs and answers once for many of them.
 *
 * Messages are only delayed, which Raft allows, and stay in order. The first entry after an idle period is not delayed.
 * Nor is a new heartbeat round, so leases and read barriers do not wait. If a needed follower stops, one commit takes
 * up to `batchIntervalMs` longer. The spare follower is then ahead, and is no longer treated as spare.
 */
import type { ReplicaId } from "../../lib/units.ts";
import type { Message } from "../raft/message.ts";
import { countsTowardMajority, type Progress } from "../raft/progress.ts";

/** A busy follower applies its entries no more often than this anyway (processes/replica/apply-pace.ts). */
const batchIntervalMs = 20;

interface FollowerState {
  held: Message[];
  timer: NodeJS.Timeout | undefined;
  /** When this follower was last sent entries, and the newest heartbeat round that it was sent. */
  sentMs: number;
  round: number;
  /** The highest index that this follower has accepted, and when it did. */
  match: number;
  matchedMs: number;
}

export interface SpareFollowersOwner {
  /** The replication progress of each follower, or `undefined` if this replica is not the leader. */
  progress(): ReadonlyMap<ReplicaId, Progress> | undefined;
  send(message: Message): void;
}

export class SpareFollowers {
  readonly #owner: SpareFollowersOwner;
  readonly #followers = new Map<ReplicaId, FollowerState>();

  constructor(host: SpareFollowersOwner) {
    this.#owner = host;
  }

  send(message: Message): void {
    const follower = this.#getOrCreateFollower(message.to);
    follower.held.push(message);
    const hasEntries = message.kind === "append" && message.entries.length > 0;
    const leftMs = follower.sentMs + batchIntervalMs - performance.now();
    if (hasEntries && message.round === follower.round && leftMs > 0 && this.#isSpare(message.to))
      follower.timer ??= setTimeout(() => this.#sendHeldMessages(follower), leftMs);
    else this.#sendHeldMessages(follower);
  }

  onMessageReceived(message: Message): void {
    const follower = this.#getOrCreateFollower(message.from);
    if (message.kind !== "accepted" || message.match === follower.match) return;
    follower.match = message.match;
    follower.matchedMs = performance.now();
  }

  close(): void {
    for (const { timer } of this.#followers.values()) clearTimeout(timer);
  }

  #sendHeldMessages(follower: FollowerState): void {
    clearTimeout(follower.timer);
    follower.timer = undefined;
    for (const message of follower.held.splice(0)) {
      this.#owner.send(message);
      if (message.kind !== "append") continue;
      follower.round = message.round;
      if (message.entries.length > 0) follower.sentMs = performance.now();
    }
  }

  /**
   * Whether the leader can commit without this follower, because the leader and the faster voters already form a
   * majority. A voter is faster if it has accepted a higher index, or the same index earlier.
   */
  #isSpare(id: ReplicaId): boolean {
    const { match, matchedMs } = this.#getOrCreateFollower(id);
    let voters = 1;
    let ahead = 1;
    for (const [otherId, progress] of this.#owner.progress() ?? []) {
      if (progress.voter) voters++;
      const other = this.#getOrCreateFollower(otherId);
      const isAhead = other.match > match || (other.match === match && other.matchedMs < matchedMs);
      if (isAhead && countsTowardMajority(progress)) ahead++;
    }
    return ahead > 1 && 2 * ahead > voters;
  }

  #getOrCreateFollower(id: ReplicaId): FollowerState {
    let follower = this.#followers.get(id);
    if (follower === undefined) {
      follower = { held: [], timer: undefined, sentMs: -batchIntervalMs, round: 0, match: 0, matchedMs: 0 };
      this.#followers.set(id, follower);
    }
    return follower;
  }
}
