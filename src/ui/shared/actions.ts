/**
 * The actions available to the console's screens. The console's server performs them. A saved recording rejects them
 * all.
 */
import type { FaultRequest } from "../../health/faults.ts";

export interface MarketReply {
  readonly status: number;
  /** Parsed JSON. */
  readonly body: unknown;
  /** The log position from the reply's `Bazaar-Position` header. */
  readonly position: number | undefined;
  /** The reply's `X-Cache` header. */
  readonly cache: string | null;
  readonly tookMs: number;
}

export interface ConsoleActions {
  /** Show the screen with this path, such as `/timeline`. */
  go(path: string): void;
  /** Injects or ends a fault, and resolves to a description of the result. Rejects with a message for the user. */
  fault(request: FaultRequest): Promise<string>;
  /** Sends a request to the market's API. `path` is relative to `/api/`, and `body` is sent as JSON. */
  market(method: string, path: string, body?: unknown): Promise<MarketReply>;
  /**
   * Calls one of the console server's own endpoints, such as `recording`. Rejects with an error to show to the user.
   */
  ask(path: string, body?: unknown): Promise<unknown>;
  /**
   * Asks the user, once per tab, to confirm that simulated buyers may place real orders. Throws if the user declines.
   */
  confirmSimulation(): void;
}
