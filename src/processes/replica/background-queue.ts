/**
 * Lets the leader propose background commands, such as the parts of an import, so that an order waits for one of them
 * at most. Front-ends and the leader itself submit such commands, and all take turns in this queue.
 *
 * While V8 marks a large heap, every allocation does some of the marking, and a command can take ten times as long as
 * usual. So a slow command is followed by a pause of the same length. Orders pass in that pause, and V8's helper thread
 * gets a processor to finish the marking.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { ignoreOperatingFailure } from "../../lib/failure.ts";
import { pacingLimits } from "../../lib/pacing.ts";

/** A part of an import is usually committed and applied in a quarter of this time. */
const slowCommandMs = 40;

export interface BackgroundQueueOwner {
  /** Resolves when the store's write buffer has room for a background command. A full buffer stops all orders. */
  whenStoreHasRoom(): Promise<void>;
  /** Resolves when all commands that were proposed so far are applied. */
  whenProposedIsApplied(): Promise<void>;
}

export class BackgroundQueue {
  readonly #owner: BackgroundQueueOwner;
  #lastTurn: Promise<void> = Promise.resolve();

  constructor(owner: BackgroundQueueOwner) {
    this.#owner = owner;
  }

  /**
   * Calls `propose` exactly once, after all earlier turns, and resolves when its own turn has ended. It is also called
   * if the store has failed or the leadership has ended, so that the command's submitter gets an answer.
   */
  add(propose: () => void): Promise<void> {
    this.#lastTurn = this.#lastTurn.then(() => this.#takeTurn(propose));
    return this.#lastTurn;
  }

  async #takeTurn(propose: () => void): Promise<void> {
    await this.#owner.whenStoreHasRoom().catch(ignoreOperatingFailure);
    const startedMs = performance.now();
    propose();
    await this.#owner.whenProposedIsApplied().catch(ignoreOperatingFailure);
    const tookMs = performance.now() - startedMs;
    if (tookMs >= slowCommandMs) await sleep(Math.min(tookMs, pacingLimits.pauseMsMax));
  }
}
