/**
 * The interface to a front-end's session with the market. If a client sends no idempotency key, the session's id and a
 * sequence number identify the command instead, so that it is executed only once.
 */

import type { SessionId } from "../../../lib/units.ts";

/**
 * A front-end's session with the market, which numbers its requests. When a request ends, each of its sequence numbers
 * must be passed to `markDelivered` or `keepAnswer`.
 */
export interface OpenSession {
  readonly id: SessionId;
  /** Allocates `count` consecutive sequence numbers, one by default, and returns the first. */
  allocate(count?: number): number;
  /**
   * Lets the market drop the stored reply for this sequence number, because it was delivered or the command was
   * certainly not executed.
   */
  markDelivered(sequence: number): void;
  /**
   * Makes the market keep the stored reply for this sequence number, because the client may repeat the request. Has no
   * effect if the market was already told to drop that reply.
   */
  keepAnswer(sequence: number): void;
}

export interface SessionSource {
  /** Undefined until the first session is open, and between a lost session and the next one. */
  readonly session: OpenSession | undefined;
  /** Reports that the market no longer knows this session. If it is the current one, a new one is opened. */
  forget(id: SessionId): void;
}
