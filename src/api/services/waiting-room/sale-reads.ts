/**
 * Linearizable reads of sales. They go to the leader, because only the leader knows how many buyers are in each queue.
 */

import { type SaleView, type saleQueries, saleView } from "../../../features/waiting-room/queries.ts";
import type { Position } from "../../../lib/units.ts";
import type { OneOf } from "../../../market/state/reply.ts";
import { foldName } from "../../../market/values/names.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import type { RouteContext } from "../../http/route-context.ts";

export interface FoundSales {
  readonly views: readonly SaleView[];
  readonly more: boolean;
  readonly position: Position;
}

/** Receives the result of a read of sales, or `undefined` if no leader has answered. */
type OnSalesRead = (found: FoundSales | undefined) => void;

export class SaleReads {
  readonly #context: Pick<RouteContext, "replicas" | "now">;
  /**
   * For each sale that is being read now: the callbacks that wait for its next read. Keyed by the sale's case-folded
   * name.
   */
  readonly #waitingForNextRead = new Map<string, OnSalesRead[]>();

  constructor(context: Pick<RouteContext, "replicas" | "now">) {
    this.#context = context;
  }

  ask(query: OneOf<typeof saleQueries>, then: OnSalesRead): void {
    const { replicas, now } = this.#context;
    replicas.ask(query, { kind: "latest" }, "leader", now() + requestTimeouts.readDeadlineMs, (found) => {
      const views = found.kind === "rows" ? tryReadRows(found.rows, saleView) : undefined;
      then(
        found.kind === "rows" && views !== undefined
          ? { views, more: found.more, position: found.position }
          : undefined,
      );
    });
  }

  /**
   * Reads one sale by name. Any visitor can trigger this, so all requests that arrive during a read share the next
   * read.
   */
  readOne(given: string, then: OnSalesRead): void {
    const name = foldName(given);
    const waiting = this.#waitingForNextRead.get(name);
    if (waiting === undefined) this.#startSharedRead(name, [then]);
    else waiting.push(then);
  }

  #startSharedRead(name: string, readers: readonly OnSalesRead[]): void {
    const next: OnSalesRead[] = [];
    this.#waitingForNextRead.set(name, next);
    this.ask({ kind: "sale", name, withCensus: false }, (found) => {
      if (next.length > 0) this.#startSharedRead(name, next);
      else this.#waitingForNextRead.delete(name);
      for (const then of readers) then(found);
    });
  }
}
