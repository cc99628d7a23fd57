/**
 * Answers read requests from a catalog's items, at the position that its change feed has reached. A catalog stores no
 * orders and cannot know whether its state is the latest. So it refuses requests for orders or for the latest state
 * with `not-leader`, and the front-end then asks an order replica.
 */

import { OperatingFailure } from "../../lib/failure.ts";
import { listQueryTimeSlices } from "../../lib/pacing.ts";
import { position } from "../../lib/units.ts";
import { emptyItemTable } from "../../market/items/item-table.ts";
import type { ReadContext } from "../../protocol/reads/answer-reads.ts";
import { queryItems } from "../../protocol/reads/item-queries.ts";
import { ListQueue, type ListTask } from "../../protocol/reads/list-queue.ts";
import type { Page } from "../../protocol/reads/pages.ts";
import { PositionWaiters } from "../../protocol/reads/position-waiters.ts";
import { isItemQuery, type Query } from "../../protocol/reads/read-request.ts";
import { type CatalogItems, catalogRow } from "./catalog-items.ts";

export interface CatalogReadContext extends ReadContext {
  readonly applied: PositionWaiters;
  /** The catalog's items, as of the last applied log position (`applied.position`). */
  items: CatalogItems;
}

/** Creates the state from which a catalog answers reads. It starts empty, at log position 0. */
export function createReadContext(): CatalogReadContext {
  return {
    applied: new PositionWaiters(position(0)),
    items: emptyItemTable(),
    lists: new ListQueue(listQueryTimeSlices.catalog),
    readPoint: () =>
      Promise.reject(
        new OperatingFailure(
          "not-leader",
          "A catalog cannot confirm that its data is current. Ask the leader.",
        ),
      ),
  };
}

/** A character that occurs in no item's text, so a search for this character has to examine every item. */
const neverMatchingSearchText = "\uffff";

/**
 * Builds the search index in advance. Otherwise the first search would have to build it, which takes seconds with
 * 1,000,000 items.
 */
export function buildSearchIndex(host: CatalogReadContext): void {
  const task = runQuery(host, { kind: "items", q: neverMatchingSearchText, after: 0, limit: 1 });
  if (typeof task !== "function") return;
  const nullRequester = { reply: () => {}, isDisconnected: false, isBacklogged: false };
  const { applied, lists } = host;
  lists.add({
    requester: nullRequester,
    correlationId: 0,
    receivedMs: Number.POSITIVE_INFINITY,
    task,
    position: () => applied.position,
  });
}

export function runQuery(host: CatalogReadContext, query: Query): Page | Promise<Page> | ListTask {
  if (isItemQuery(query)) return queryItems(() => host.items, catalogRow, query);
  return Promise.reject(new OperatingFailure("not-leader", "A catalog answers only queries about items."));
}
