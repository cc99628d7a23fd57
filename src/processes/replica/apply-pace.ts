/**
 * Lets a follower apply entries in bulk. Under load an entry has some tens of orders and comes every few milliseconds.
 * Applying each at once costs a follower and its catalogs a quarter more processor time, and no client waits for it:
 * a follower acknowledges an entry when it is on disk. So a follower that has caught up pauses briefly, unless
 * somebody waits for its state. That saves about 7 % of a whole market's processor time.
 */
import { workPerTurn } from "../../market/values/work.ts";

/**
 * The pause in which entries collect before they are applied. A leader delays its catalogs' changes equally long. Stale
 * reads from catalogs and followers lag by this much more.
 */
export const applyPauseMs = 20;
/** The amount of work (market/values/work.ts) beyond which larger batches save nothing. */
const bulkWork = workPerTurn / 2;

export class ApplyPace {
  readonly #isAwaited: () => boolean;
  #pause: { readonly timer: NodeJS.Timeout; readonly end: () => void } | undefined;

  /** `isAwaited` returns whether anybody waits for the next entries. Call `endPause` whenever that becomes true. */
  constructor(isAwaited: () => boolean) {
    this.#isAwaited = isAwaited;
  }

  /** Resolves when the next entries are to be applied. `work` is the work of the entries that were just applied. */
  pauseAfter(work: number): Promise<void> | undefined {
    if (work >= bulkWork || this.#isAwaited()) return undefined;
    return new Promise((end) => {
      this.#pause = { timer: setTimeout(() => this.endPause(), applyPauseMs), end };
    });
  }

  /** Ends the current pause, if there is one. */
  endPause(): void {
    clearTimeout(this.#pause?.timer);
    this.#pause?.end();
    this.#pause = undefined;
  }
}
