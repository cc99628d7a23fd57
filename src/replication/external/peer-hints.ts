/**
 * What a replica's connections to the other replicas suggest. A closed connection is a *hint* that the peer has died.
 * A hint only decides when this replica tries to take over, so a false one costs at most a change of the leader.
 */
import type { ReplicaId } from "../../lib/units.ts";
import { engineTimes } from "./port/engine-times.ts";

/** A dead leader can still have one write in flight, which defeats the first attempt to take over. */
const attemptsPerHint = 2;

interface Hint {
  /** Afterwards the peer's silence says as much as the hint, and its record may belong to a later leadership. */
  readonly until: number;
  attemptsLeft: number;
}

export class PeerHints {
  readonly #connected = new Set<ReplicaId>();
  readonly #hints = new Map<ReplicaId | undefined, Hint>();

  connected(peer: ReplicaId): void {
    this.#connected.add(peer);
    this.spend(peer, attemptsPerHint);
  }

  /** A peer gives at most one hint in `silenceMs`, so that a network which resets connections cannot stall the orders. */
  lost(peer: ReplicaId): void {
    const now = performance.now();
    if (this.#connected.delete(peer) && now >= (this.#hints.get(peer)?.until ?? 0))
      this.#hints.set(peer, { until: now + engineTimes.silenceMs, attemptsLeft: attemptsPerHint });
  }

  suspects(peer: ReplicaId | undefined): boolean {
    const hint = this.#hints.get(peer);
    return hint !== undefined && hint.attemptsLeft > 0 && performance.now() < hint.until;
  }

  /** Counts attempts to take over from this peer. */
  spend(peer: ReplicaId | undefined, attempts = 1): void {
    const hint = this.#hints.get(peer);
    if (hint !== undefined) hint.attemptsLeft -= attempts;
  }

  /**
   * Returns the connected peer whose id is farthest from `self`. A host's replicas have adjacent ids, and may be
   * stopping together.
   */
  successorOf(self: ReplicaId): ReplicaId | undefined {
    return [...this.#connected].sort((a, b) => Math.abs(b - self) - Math.abs(a - self))[0];
  }
}
