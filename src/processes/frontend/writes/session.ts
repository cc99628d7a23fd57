/**
 * A front-end's session with the market. It gives each write request a sequence number. The market stores each reply
 * under that number, until the session reports that the reply was delivered.
 *
 * Some replies must be kept for the rest of the session, and their sequence numbers are called *open*. That applies if
 * the client was told "outcome unknown", or has retried with the idempotency key. Such a client may miss the next reply
 * too, and retry again.
 */

import { sessionLimits } from "../../../api/http/request/limits.ts";
import type { OpenSession } from "../../../api/http/services/sessions.ts";
import type { CommandOf } from "../../../app/schema.ts";
import type { SessionId } from "../../../lib/units.ts";

export class Session implements OpenSession {
  readonly id: SessionId;
  #nextSequence = 1;
  /**
   * All requests with a lower sequence number have finished. Their replies were either delivered, or are kept for
   * retries (`#openSequences`).
   */
  #allFinishedBelow = 1;
  /** The sequence numbers of requests that have finished while an earlier request is still pending. */
  readonly #finishedOutOfOrder = new Set<number>();
  readonly #openSequences = new Set<number>();
  /**
   * The `below` value of the last `acknowledge` command. The market has forgotten the replies with lower sequence
   * numbers, except those listed as open.
   */
  #acknowledgedBelow = 1;
  #finishedSinceAcknowledgement = 0;
  #lastAcknowledgementMs: number;

  constructor(id: SessionId, nowMs: number) {
    this.id = id;
    this.#lastAcknowledgementMs = nowMs;
  }

  allocate(count = 1): number {
    const first = this.#nextSequence;
    this.#nextSequence += count;
    return first;
  }

  /**
   * Whether this session must be replaced by a new one, because the market keeps too many of its replies for retries.
   */
  get isExhausted(): boolean {
    return this.#openSequences.size >= sessionLimits.open;
  }

  markDelivered(sequence: number): void {
    if (!this.#openSequences.has(sequence)) this.#markFinished(sequence);
  }

  keepAnswer(sequence: number): void {
    if (
      sequence >= this.#nextSequence ||
      sequence < this.#acknowledgedBelow ||
      this.#openSequences.has(sequence)
    )
      return;
    this.#openSequences.add(sequence);
    this.#markFinished(sequence);
  }

  #markFinished(sequence: number): void {
    if (sequence < this.#allFinishedBelow || sequence >= this.#nextSequence) return;
    this.#finishedSinceAcknowledgement++;
    if (sequence !== this.#allFinishedBelow) {
      this.#finishedOutOfOrder.add(sequence);
      return;
    }
    this.#allFinishedBelow++;
    while (this.#finishedOutOfOrder.size > 0 && this.#finishedOutOfOrder.delete(this.#allFinishedBelow))
      this.#allFinishedBelow++;
  }

  /**
   * Whether requests have finished since the last `acknowledge` command, which lets the market forget their replies.
   * Always false once `isExhausted` is true, because the session then sends no more such commands.
   */
  get hasUnacknowledged(): boolean {
    return this.#finishedSinceAcknowledgement > 0 && !this.isExhausted;
  }

  /**
   * Returns an `acknowledge` command if one is due. That command lets the market forget the replies that were
   * delivered. Once `isExhausted` is true, none is returned, because it could list more than `sessionLimits.open`
   * replies to keep.
   */
  acknowledge(nowMs: number, force = false): CommandOf<"acknowledge"> | undefined {
    if (this.isExhausted) return undefined;
    const waitedMs = nowMs - this.#lastAcknowledgementMs;
    const due =
      force ||
      this.#finishedSinceAcknowledgement >= sessionLimits.acknowledgeEvery ||
      (this.#finishedSinceAcknowledgement > 0 && waitedMs >= sessionLimits.acknowledgeMs) ||
      waitedMs >= sessionLimits.refreshMs;
    if (!due) return undefined;
    this.#finishedSinceAcknowledgement = 0;
    this.#lastAcknowledgementMs = nowMs;
    const below = this.#allFinishedBelow;
    this.#acknowledgedBelow = below;
    const open = [...this.#openSequences].filter((sequence) => sequence < below).sort((a, b) => a - b);
    return { kind: "acknowledge", session: this.id, below, open };
  }

  /**
   * Call this if the last acknowledgement may not have reached the market. The same requests are then acknowledged
   * again soon.
   */
  acknowledgementLost(): void {
    this.#finishedSinceAcknowledgement++;
  }
}
