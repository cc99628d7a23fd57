/**
 * The actions available to the console's screens. The console's server performs them. A saved recording rejects them
 * all.
 */
import type { Attempt } from "../../client/transport.ts";
import type { FaultRequest } from "../../health/faults.ts";

export interface MarketReply {
  readonly status: number;
  /** Parsed JSON. */
  readonly body: unknown;
  /** The log position from the reply's `Bazaar-Position` header. */
  readonly position: number | undefined;
  /** The reply's `X-Cache` header. */
  readonly cache: string | undefined;
  readonly tookMs: number;
}

export interface ConsoleActions {
  /** Show the screen with this path, such as `/timeline`. */
  go(path: string): void;
  /** Injects or ends a fault, and resolves to a description of the result. Rejects with a message for the user. */
  fault(request: FaultRequest): Promise<string>;
  /**
   * Sends a request to the market's API. `path` is relative to `/api/`, and `body` is sent as JSON. Rejects with a message
   * for the user if there is no answer. Sending that change again is then safe.
   */
  market(method: Attempt["method"], path: string, body?: unknown): Promise<MarketReply>;
  /** The bodies of the changes to this path that have no answer yet. A button with several steps repeats these first. */
  unanswered<Body>(method: Attempt["method"], path: string): readonly Body[];
  /**
   * Calls one of the console server's own endpoints, such as `recording`. Rejects with an error to show to the user.
   */
  ask(path: string, body?: unknown): Promise<unknown>;
  /**
   * Asks the user, once per tab, to confirm that simulated buyers may place real orders. Throws if the user declines.
   * A sample market needs no confirmation.
   */
  confirmSimulation(): void;
}
