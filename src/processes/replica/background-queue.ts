/**
 * Lets the leader propose background commands one at a time, so that orders do not queue behind many. These commands
 * apply the parts of an import. Front-ends and the leader itself submit them, and all take turns in this queue.
 *
 * While V8 marks a large heap, every allocation does some of the marking, and a command can take ten times as long as
 * usual. So a late command is followed by a pause as long as its delay. Orders pass in that pause, and V8's helper
 * thread gets a processor to finish the marking.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { AsyncMutex } from "../../lib/async-mutex.ts";
import { ignoreOperatingFailure } from "../../lib/failure.ts";
import { pacingLimits } from "../../lib/pacing.ts";

/** A command is late if it takes this much longer than the fastest recent one. Most take about 10 ms in all. */
const lateMs = 30;

/** The remembered time of the fastest command grows by this much with each command, in case the log has become slower. */
const forgottenMsPerCommand = 1;

export interface BackgroundQueueOwner {
  /** Resolves when the store's write buffer has room for a background command. A full buffer stops all orders. */
  whenStoreHasRoom(): Promise<void>;
  /** Resolves when all commands that were proposed so far are applied. */
  whenProposedIsApplied(): Promise<void>;
}

export class BackgroundQueue {
  readonly #owner: BackgroundQueueOwner;
  readonly #turns = new AsyncMutex();
  /** The time of the fastest recent command. With this baseline, a slow disk or network alone causes no pauses. */
  #fastestMs = Number.POSITIVE_INFINITY;

  constructor(owner: BackgroundQueueOwner) {
    this.#owner = owner;
  }

  /**
   * Calls `propose` exactly once, after all earlier turns, and resolves when its own turn has ended. It is also called
   * if the store has failed or the leadership has ended, so that the command's submitter gets an answer.
   */
  async add(propose: () => void): Promise<void> {
    const endTurn = await this.#turns.next();
    await this.#takeTurn(propose).finally(endTurn);
  }

  async #takeTurn(propose: () => void): Promise<void> {
    await this.#owner.whenStoreHasRoom().catch(ignoreOperatingFailure);
    const startedMs = performance.now();
    propose();
    await this.#owner.whenProposedIsApplied().catch(ignoreOperatingFailure);
    const tookMs = performance.now() - startedMs;
    this.#fastestMs = Math.min(tookMs, this.#fastestMs + forgottenMsPerCommand);
    const delayMs = tookMs - this.#fastestMs;
    if (delayMs >= lateMs) await sleep(Math.min(delayMs, pacingLimits.pauseMsMax));
  }
}
