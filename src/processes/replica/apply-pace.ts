/**
 * Lets a follower apply entries in bulk. Under load, an entry with some tens of orders arrives every few milliseconds.
 * Applying each entry at once costs a follower and its catalogs 25 % more processor time, although no client waits for
 * it: a follower acknowledges an entry as soon as it is on disk. So a follower that has caught up pauses briefly,
 * unless a reader waits for its state. That saves about 7 % of a whole market's processor time.
 *
 * A follower acknowledges nothing while it applies a long command. If all did that at once, orders would wait, and the
 * leader might step down. So they pause before such a command, each for a different time.
 */
import type { ReplicaId } from "../../lib/units.ts";
import { workPerTurn } from "../../market/values/work.ts";

/**
 * How long a follower lets committed entries accumulate before it applies them. A leader delays the changes that it
 * sends to catalogs by the same time. So stale reads from catalogs and followers lag by this much more.
 */
export const applyPauseMs = 20;
/**
 * A follower pauses in order to apply entries in larger batches. It skips the pause after a batch with at least this
 * estimated cost (market/values/work.ts), because still larger batches would save nothing.
 */
const minWorkToSkipPause = workPerTurn / 2;
/**
 * Followers take turns with a long command, by their ids. That leaves a majority of three, five or seven replicas free,
 * if their ids are consecutive and the command ends within its turn. Stale reads lag by up to two turns more.
 */
const longCommandTurns = { count: 3, ms: 200 } as const;

export class ApplyPacer {
  readonly #voterId: ReplicaId | undefined;
  readonly #isAwaited: () => boolean;
  #pause: { readonly timer: NodeJS.Timeout; readonly end: () => void } | undefined;

  /**
   * `isAwaited` returns whether anybody waits for the next entries. Call `endPause` whenever that becomes true. Without
   * a `voterId`, the replica takes no turns with long commands.
   */
  constructor(isAwaited: () => boolean, voterId?: ReplicaId) {
    this.#voterId = voterId;
    this.#isAwaited = isAwaited;
  }

  /**
   * Returns a promise that resolves when the applier should continue, or undefined if it should not pause. `work` is
   * the estimated cost of the entries just applied.
   */
  pauseAfter(work: number): Promise<void> | undefined {
    return work >= minWorkToSkipPause ? undefined : this.#pauseFor(applyPauseMs);
  }

  /** Like `pauseAfter`, before a command that is declared as `isLong`. */
  pauseBeforeLongCommand(): Promise<void> | undefined {
    if (this.#voterId === undefined) return undefined;
    return this.#pauseFor(applyPauseMs + (this.#voterId % longCommandTurns.count) * longCommandTurns.ms);
  }

  #pauseFor(ms: number): Promise<void> | undefined {
    if (this.#isAwaited()) return undefined;
    return new Promise((end) => {
      this.#pause = { timer: setTimeout(() => this.endPause(), ms), end };
    });
  }

  /** Ends the current pause, if there is one. */
  endPause(): void {
    clearTimeout(this.#pause?.timer);
    this.#pause?.end();
    this.#pause = undefined;
  }
}
