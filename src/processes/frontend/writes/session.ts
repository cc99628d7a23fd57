/**
 * A front-end's session with the market. It gives each request a sequence number, and tracks which requests are
 * finished, so that the market may forget their stored replies.
 *
 * A sequence number is *finished* when its reply was delivered. It stays *open* if its client was told "outcome
 * unknown" or has retried with the idempotency key. Such a client may miss the next reply too, and the front-end cannot
 * know whether a reply arrived.
 */

import { sessionLimits } from "../../../api/http/request/limits.ts";
import type { OpenSession } from "../../../api/http/services/sessions.ts";
import type { CommandOf } from "../../../app/schema.ts";
import type { SessionId } from "../../../lib/units.ts";

export class Session implements OpenSession {
  readonly id: SessionId;
  #nextSequence = 1;
  /** Every sequence number below this one has ended: its reply was delivered, or must be kept for retries (`#openSequences`). */
  #endedBelow = 1;
  /** The sequence numbers at or above `#endedBelow` that ended out of order. */
  readonly #endedOutOfOrder = new Set<number>();
  readonly #openSequences = new Set<number>();
  /**
   * The `below` value of the last acknowledgement. Under this sequence number, the market keeps only the replies that
   * the acknowledgement listed as open.
   */
  #acknowledgedBelow = 1;
  #endedSinceAcknowledgement = 0;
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
   * Whether the market must keep so many of this session's replies for retries that a new session must replace this
   * one.
   */
  get isExhausted(): boolean {
    return this.#openSequences.size >= sessionLimits.open;
  }

  markDelivered(sequence: number): void {
    if (!this.#openSequences.has(sequence)) this.#endSequence(sequence);
  }

  keepAnswer(sequence: number): void {
    if (
      sequence >= this.#nextSequence ||
      sequence < this.#acknowledgedBelow ||
      this.#openSequences.has(sequence)
    )
      return;
    this.#openSequences.add(sequence);
    this.#endSequence(sequence);
  }

  #endSequence(sequence: number): void {
    if (sequence < this.#endedBelow || sequence >= this.#nextSequence) return;
    this.#endedSinceAcknowledgement++;
    if (sequence !== this.#endedBelow) {
      this.#endedOutOfOrder.add(sequence);
      return;
    }
    this.#endedBelow++;
    while (this.#endedOutOfOrder.size > 0 && this.#endedOutOfOrder.delete(this.#endedBelow))
      this.#endedBelow++;
  }

  /**
   * Whether some requests have ended since the last acknowledgement to the market. Always false for an exhausted
   * session, which sends no more acknowledgements.
   */
  get hasUnacknowledged(): boolean {
    return this.#endedSinceAcknowledgement > 0 && !this.isExhausted;
  }

  /**
   * Returns the `acknowledge` command to submit now, if one is due. It lets the market forget delivered replies. An
   * exhausted session returns none, so no command lists more than `sessionLimits.open` sequence numbers.
   */
  acknowledge(nowMs: number, force = false): CommandOf<"acknowledge"> | undefined {
    if (this.isExhausted) return undefined;
    const waitedMs = nowMs - this.#lastAcknowledgementMs;
    const due =
      force ||
      this.#endedSinceAcknowledgement >= sessionLimits.acknowledgeEvery ||
      (this.#endedSinceAcknowledgement > 0 && waitedMs >= sessionLimits.acknowledgeMs) ||
      waitedMs >= sessionLimits.refreshMs;
    if (!due) return undefined;
    this.#endedSinceAcknowledgement = 0;
    this.#lastAcknowledgementMs = nowMs;
    const below = this.#endedBelow;
    this.#acknowledgedBelow = below;
    const open = [...this.#openSequences].filter((sequence) => sequence < below).sort((a, b) => a - b);
    return { kind: "acknowledge", session: this.id, below, open };
  }

  /**
   * Call this if the last acknowledgement may not have reached the market. It makes another one due soon, which covers
   * the same requests.
   */
  acknowledgementLost(): void {
    this.#endedSinceAcknowledgement++;
  }
}
