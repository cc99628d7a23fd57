/** What the screens can ask for. Whoever shows them provides it: the console's server, or nothing for a recording. */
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
  /** Resolves to what was done. Rejects with a message for the user. */
  fault(request: FaultRequest): Promise<string>;
  /** A request to the market's API. `path` follows `/api/`; `body` is sent as JSON. */
  market(method: string, path: string, body?: unknown): Promise<MarketReply>;
  /** Another request to the console. Rejects with a message for the user. */
  ask(path: string, body?: unknown): Promise<unknown>;
  /** Asks once in each tab before anything simulated buys. Throws a message for the user if they refuse. */
  confirmSimulation(): void;
}
