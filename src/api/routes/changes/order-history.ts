/** `GET /orders/<number>/history`: lists the entries of the change feed that concern one order. */

import { unitsWrittenOff } from "../../../features/orders/write-off.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import { eventChanges } from "../../../market/changes/event-changes.ts";
import { orderCancelled, orderPlaced, unitsReturned } from "../../../market/changes/order-changes.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { type RenderedChange, renderChanges } from "../../http/pages/render-change-page.ts";
import { tryDecode } from "../../http/reads/decoding.ts";
import { failRead, uncachedHeaders, withLinearizableFreshness } from "../../http/reads/read-services.ts";
import { addPositionHeader, respondData, respondProblem } from "../../http/request/http-context.ts";
import { orderNotFound } from "../../http/request/problem.ts";
import type { Call } from "../../http/route.ts";

/** The kinds of change that the history shows. Side effects, such as an ended hold or a waiting-list offer, are left out. */
const historyKinds: ReadonlySet<string> = new Set([
  orderPlaced.name,
  unitsReturned.name,
  orderCancelled.name,
  unitsWrittenOff.name,
  ...eventChanges.map(({ name }) => name),
]);

export function readOrderHistory({ context, http, parameter: order }: Call<OrderNumber>): void {
  const shown: string[] = [];
  const readPage = (freshness: Freshness, after: number, deadlineMs: number): void => {
    const withinMs = requestTimeouts.readDeadlineMs;
    const query = { kind: "changes", order, after, limit: requestLimits.pageMax, withinMs } as const;
    context.replicas.askList(query, freshness, deadlineMs, (found) => {
      const page = found.kind === "rows" ? renderHistoryPage(context.renderer, order, found.rows) : undefined;
      if (found.kind === "failed" || page === undefined) return failRead(http);
      shown.push(...page);
      const { next, position } = found;
      if (next !== undefined && next < position) return readPage(freshness, next, deadlineMs);
      const headers = addPositionHeader(uncachedHeaders(context, http, false), position);
      return next === undefined
        ? respondProblem(http, orderNotFound(order), headers)
        : respondData(http, `[${shown.join()}]`, headers);
    });
  };
  return withLinearizableFreshness(context, (freshness) =>
    freshness === undefined
      ? failRead(http)
      : readPage(freshness, 0, context.now() + requestTimeouts.readDeadlineMs),
  );
}

/** A command may change several orders, and each shows only its own part. */
function belongsTo(order: OrderNumber, { change, row }: RenderedChange): boolean {
  const isOthers = "order" in change && typeof change.order === "number" && change.order !== order;
  const isPrompt =
    change.kind === "order-refunded" && row.changes.some(({ kind }) => kind === "payout-prompted");
  const isImplied = change.kind === "payment-changed" && !row.changes.includes(change);
  return historyKinds.has(change.kind) && !isOthers && !isPrompt && !isImplied;
}

const isSettledOutcome = (change: RenderedChange["change"]): boolean =>
  change.kind === "payout-recorded" && change.outcome === "settled";

/**
 * Renders one order's changes as JSON, from a page of the change feed. Returns undefined if the rows cannot be decoded,
 * which the caller treats like a timeout.
 */
function renderHistoryPage(
  renderer: Renderer,
  order: OrderNumber,
  rows: Uint8Array,
): readonly string[] | undefined {
  return tryDecode(() =>
    [...renderChanges(renderer, rows, isSettledOutcome)].flatMap((each) =>
      belongsTo(order, each) ? each.json : [],
    ),
  );
}
