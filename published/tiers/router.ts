/** How a front-end of the published protocols chooses the server for a request. */
import type { Design } from "../../src/protocol/designs.ts";
import type { TierContents } from "../../src/protocol/tier-contents.ts";
import type { Handler, Link, Reply, Request } from "../protocol/messages.ts";
import type { Emit, Trace } from "../protocol/trace.ts";

/** A server that does not answer a ping within this time is taken for dead. No document names a time. */
export const pingTimeoutMs = 500;

export interface RouterDependencies {
  readonly design: Design;
  /** The links to the order servers, keyed by id. */
  readonly orders: ReadonlyMap<number, Link>;
  readonly catalogs: ReadonlyMap<number, Link>;
  readonly emit: Emit;
}

export interface Router {
  /** The id of the order replica that leads, if there is one. */
  readonly leader: number | undefined;
  readonly deadTiers: NonNullable<TierContents["deadTiers"]>;
  /** Finds out which servers are alive. It is called at the start, and then at the design's interval, if it has one. */
  heartbeat(): Promise<void>;
  /** Sends an order or a query to an order server. Rejects with `NoAnswer` if its outcome is unknown. */
  ask(request: Request, trace: Trace): Promise<Reply>;
  /** Returns the catalog for the next request. Throws `NoAnswer` if all are known to be down. */
  nextCatalog(): Link;
  /** Answers the servers' questions about each other. */
  readonly handle: Handler;
}
