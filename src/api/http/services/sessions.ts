/** A command without a client's idempotency key is identified by the front-end's session and a sequence number. */

import type { SessionId } from "../../../lib/units.ts";

/** Every allocated sequence must be passed to `markDelivered` or `keepAnswer` when its request ends. */
export interface OpenSession {
  readonly id: SessionId;
  /** Allocates `count` consecutive sequences, one by default, and returns the first. */
  allocate(count?: number): number;
  /** Lets the market forget the reply: it was delivered, or the command was certainly not executed. */
  markDelivered(sequence: number): void;
  /**
   * Makes the market keep the reply, because the client may repeat the request. Has no effect if the market was already
   * told to forget the reply.
   */
  keepAnswer(sequence: number): void;
}

export interface SessionSource {
  /** Undefined until the first session is open, and between a lost session and the next one. */
  readonly session: OpenSession | undefined;
  /** Reports that the market no longer knows this session. If it is the current one, a new one is opened. */
  forget(id: SessionId): void;
}
