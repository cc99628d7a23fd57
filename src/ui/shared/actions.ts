/** The actions that screens can request. The console's server carries them out. A recording supports none. */
import type { FaultRequest } from "../model/faults.ts";

export interface MarketReply {
  readonly status: number;
  /** Parsed JSON. */
  readonly body: unknown;
  /** The log position of the answer. */
  readonly position: number | undefined;
  readonly tookMs: number;
}

export interface Actions {
  /** Show the screen with this path, such as `/timeline`. */
  go(path: string): void;
  /** Injects or ends a fault, and resolves to a description of the result. Rejects with a message for the user. */
  fault(request: FaultRequest): Promise<string>;
  /** A request to the market's API. `path` follows `/api/`; `body` is sent as JSON. */
  market(method: string, path: string, body?: unknown): Promise<MarketReply>;
  /** Sends any other request to the console's server. Rejects with a message for the user. */
  ask(path: string, body?: unknown): Promise<unknown>;
  /** Asks once in each tab before anything simulated buys. Throws a message for the user if they refuse. */
  confirmSimulation(): void;
}
