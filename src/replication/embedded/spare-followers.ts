/**
 * Sends entries in bulk to the followers that a commit does not need. Of three replicas, the leader and the faster
 * follower are a majority. The other follower gets a stream of entries every `holdMs`, and so wakes up, syncs and
 * answers once for many of them.
 *
 * Messages are only delayed, which Raft allows, and stay in order. An entry after a pause is not delayed, nor is the
 * beginning of a round, so leases and barriers do not wait. If a needed follower stops, one commit takes up to `holdMs`
 * longer. The spare follower is then ahead, and takes its place.
 */
import type { ReplicaId } from "../../lib/units.ts";
import type { Message } from "../raft/message.ts";
import { countsTowardMajority, type Progress } from "../raft/progress.ts";

const holdMs = 8;

interface Follower {
  held: Message[];
  timer: NodeJS.Timeout | undefined;
  /** When this follower was last sent entries, and the newest heartbeat round that it was sent. */
  sentMs: number;
  round: number;
  /** The highest index that this follower has accepted, and when it did. */
  match: number;
  matchedMs: number;
}

export interface SpareFollowersHost {
  /** The progress of the other members, while this one leads. */
  progress(): ReadonlyMap<ReplicaId, Progress> | undefined;
  send(message: Message): void;
}

export class SpareFollowers {
  readonly #host: SpareFollowersHost;
  readonly #followers = new Map<ReplicaId, Follower>();

  constructor(host: SpareFollowersHost) {
    this.#host = host;
  }

  send(message: Message): void {
    const follower = this.#follower(message.to);
    follower.held.push(message);
    const hasEntries = message.kind === "append" && message.entries.length > 0;
    const leftMs = follower.sentMs + holdMs - performance.now();
    if (hasEntries && message.round === follower.round && leftMs > 0 && this.#isSpare(message.to))
      follower.timer ??= setTimeout(() => this.#release(follower), leftMs);
    else this.#release(follower);
  }

  received(message: Message): void {
    const follower = this.#follower(message.from);
    if (message.kind !== "accepted" || message.match === follower.match) return;
    follower.match = message.match;
    follower.matchedMs = performance.now();
  }

  close(): void {
    for (const { timer } of this.#followers.values()) clearTimeout(timer);
  }

  #release(follower: Follower): void {
    clearTimeout(follower.timer);
    follower.timer = undefined;
    for (const message of follower.held.splice(0)) {
      this.#host.send(message);
      if (message.kind !== "append") continue;
      follower.round = message.round;
      if (message.entries.length > 0) follower.sentMs = performance.now();
    }
  }

  /**
   * Whether the leader has a majority without this follower, counting only voters that are ahead of it or reached the
   * same index earlier.
   */
  #isSpare(id: ReplicaId): boolean {
    const { match, matchedMs } = this.#follower(id);
    let voters = 1;
    let ahead = 1;
    for (const [otherId, progress] of this.#host.progress() ?? []) {
      if (progress.voter) voters++;
      const other = this.#follower(otherId);
      const isAhead = other.match > match || (other.match === match && other.matchedMs < matchedMs);
      if (isAhead && countsTowardMajority(progress)) ahead++;
    }
    return ahead > 1 && 2 * ahead > voters;
  }

  #follower(id: ReplicaId): Follower {
    let follower = this.#followers.get(id);
    if (follower === undefined) {
      follower = { held: [], timer: undefined, sentMs: -holdMs, round: 0, match: 0, matchedMs: 0 };
      this.#followers.set(id, follower);
    }
    return follower;
  }
}
