/**
 * A front-end's session with the market. It allocates sequence numbers, and knows which of them are finished, so
 * that the market may forget their answers.
 *
 * A sequence is *finished* when its answer was delivered. It stays *open* if its client was told "outcome
 * unknown" or came back with the key: that client may miss the next reply too, and nothing tells us that a
 * reply arrived.
 */

import { sessionLimits } from "../../../api/http/request/limits.ts";
import type { OpenSession } from "../../../api/http/services/sessions.ts";
import type { CommandOf } from "../../../app/schema.ts";
import type { SessionId } from "../../../lib/units.ts";

export class Session implements OpenSession {
  readonly id: SessionId;
  #next = 1;
  /** Every sequence below this number is finished or open. */
  #endedBelow = 1;
  /** The sequences at or above `#endedBelow` that are finished or open. */
  readonly #ended = new Set<number>();
  readonly #open = new Set<number>();
  /** The limit in the last acknowledgement. Below it, the market keeps only what was open then. */
  #acknowledgedBelow = 1;
  #endedSinceAcknowledgement = 0;
  #acknowledgedMs: number;

  constructor(id: SessionId, nowMs: number) {
    this.id = id;
    this.#acknowledgedMs = nowMs;
  }

  allocate(count = 1): number {
    const first = this.#next;
    this.#next += count;
    return first;
  }

  /** Whether so many sequences are open that a new session must replace this one. */
  get isExhausted(): boolean {
    return this.#open.size >= sessionLimits.open;
  }

  markDelivered(sequence: number): void {
    if (!this.#open.has(sequence)) this.#end(sequence);
  }

  keepAnswer(sequence: number): void {
    if (sequence >= this.#next || sequence < this.#acknowledgedBelow || this.#open.has(sequence)) return;
    this.#open.add(sequence);
    this.#end(sequence);
  }

  #end(sequence: number): void {
    if (sequence < this.#endedBelow || sequence >= this.#next) return;
    this.#endedSinceAcknowledgement++;
    if (sequence !== this.#endedBelow) {
      this.#ended.add(sequence);
      return;
    }
    this.#endedBelow++;
    while (this.#ended.size > 0 && this.#ended.delete(this.#endedBelow)) this.#endedBelow++;
  }

  /** Whether any finished sequences still need to be, and can be, acknowledged to the market. */
  get hasUnacknowledged(): boolean {
    return this.#endedSinceAcknowledgement > 0 && !this.isExhausted;
  }

  /**
   * The acknowledgement to be submitted now, if one is due. An exhausted session returns none, so no acknowledgement lists
   * more than `sessionLimits.open` sequences.
   */
  acknowledge(nowMs: number, force = false): CommandOf<"acknowledge"> | undefined {
    if (this.isExhausted) return undefined;
    const waitedMs = nowMs - this.#acknowledgedMs;
    const due =
      force ||
      this.#endedSinceAcknowledgement >= sessionLimits.acknowledgeEvery ||
      (this.#endedSinceAcknowledgement > 0 && waitedMs >= sessionLimits.acknowledgeMs) ||
      waitedMs >= sessionLimits.refreshMs;
    if (!due) return undefined;
    this.#endedSinceAcknowledgement = 0;
    this.#acknowledgedMs = nowMs;
    const below = this.#endedBelow;
    this.#acknowledgedBelow = below;
    const open = [...this.#open].filter((sequence) => sequence < below).sort((a, b) => a - b);
    return { kind: "acknowledge", session: this.id, below, open };
  }

  /**
   * The last acknowledgement may not have reached the market. Another one, which includes it, is due soon.
   */
  acknowledgementLost(): void {
    this.#endedSinceAcknowledgement++;
  }
}
