/**
 * Lets a follower apply entries in bulk. Under load an entry has some tens of orders and comes every few milliseconds.
 * Applying each at once costs a follower and its catalogs a quarter more processor time, and no client waits for it:
 * a follower acknowledges an entry when it is on disk. So a follower that has caught up rests for a moment, unless
 * somebody waits for its state. That saves about 7 % of a whole market's processor time.
 */
import { workPerTurn } from "../../market/values/work.ts";

/** A leader delays its catalogs' changes as long. Stale reads from catalogs and followers are older by this. */
export const applyRestMs = 20;
/** After so much work (market/values/work.ts) there is nothing more to gain. */
const bulkWork = workPerTurn / 2;

export class ApplyPace {
  readonly #isAwaited: () => boolean;
  #resting: { readonly timer: NodeJS.Timeout; readonly end: () => void } | undefined;

  /** `isAwaited`: whether anybody waits for the next entries. Call `hurry` whenever that becomes true. */
  constructor(isAwaited: () => boolean) {
    this.#isAwaited = isAwaited;
  }

  /** Resolves when the next entries are to be applied. `work`: of those that were just applied. */
  restAfter(work: number): Promise<void> | undefined {
    if (work >= bulkWork || this.#isAwaited()) return undefined;
    return new Promise((end) => {
      this.#resting = { timer: setTimeout(() => this.hurry(), applyRestMs), end };
    });
  }

  /** Ends the current rest, if there is one. */
  hurry(): void {
    clearTimeout(this.#resting?.timer);
    this.#resting?.end();
    this.#resting = undefined;
  }
}
