/**
 * `POST /customers/forget`: erases a customer's personal data. Each request searches one part of the market's history,
 * erases what it finds there, and returns a cursor for the next request. The erasure is complete when a request finds
 * nothing. Unless the caller insists, a part with an unfinished order is refused.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { type JournalChange, schema } from "../../../app/schema.ts";
import { findRefusedHolds, isUnshipped } from "../../../features/customers/unfinished-orders.ts";
import { present } from "../../../lib/assert.ts";
import { type OrderNumber, orderNumber, type Position } from "../../../lib/units.ts";
import { personalRowOf } from "../../../market/changes/erased-rows.ts";
import { numbersOf } from "../../../market/money/purchase.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { TableReads, TableRefused, TableUnavailable } from "../../http/exports/table-reads.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowOperators } from "../../http/request/caller.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  recordWait,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { changeFeedLimits, listLimits } from "../../http/request/limits.ts";
import { malformed, outcomeUnknown, problem, readTimedOut } from "../../http/request/problem.ts";
import { actorForCommands, route } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { flag, integerIn, text } from "../../http/schemas/fields.ts";
import { annotate, describe, field, mustBe, object, optional } from "../../http/schemas/reader.ts";
import { array, data, integer, reply, string } from "../../http/schemas/replies.ts";
import { allDigits } from "../../http/schemas/url.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { submitCommand } from "../../http/writes/submit-command.ts";
import { holdId } from "../holds/schemas.ts";
import type { CustomerRecords } from "./customer-records.ts";
import { findOwnerlessRecords, type NamedPurchase } from "./ownerless-records.ts";
import {
  type CheckedOrders,
  checkOrders,
  searchRefusedHolds,
  searchUnfinishedOrders,
  unfinishedOrdersView,
} from "./unfinished-check.ts";

interface ErasureRequest {
  /** Empty if `purchase` is given. */
  readonly customer: string;
  readonly purchase?: NamedPurchase | undefined;
  readonly after: number;
  readonly force: boolean;
}

const erasureCursor = field({ type: "string", pattern: allDigits.source }, (value) =>
  typeof value === "string" && allDigits.test(value) && Number.isSafeInteger(Number(value))
    ? Number(value)
    : mustBe("the value of the next field in an earlier reply", value),
);

const permissionRevokedProblem = problem(
  "unauthorized",
  "The caller's permission was revoked while the request was in progress. Nothing happened.",
);

const erasureRequestSchema = object("this request", {
  customer: optional(text),
  order: optional(
    describe(
      "Instead of `customer`: the number of an order that has no customer. Its hold and exchanges are erased too.",
      integerIn(0, Number.MAX_SAFE_INTEGER),
    ),
  ),
  hold: optional(
    describe(
      "Instead of `customer`: the id of a hold that has no customer. Its order is erased too.",
      holdId,
    ),
  ),
  after: optional(erasureCursor),
  force: optional(
    describe("If true, erase even if an order is not yet shipped, or a refund may be unpaid.", flag),
  ),
});

export const api = featureApi({
  routes: [
    route("POST /customers/forget", {
      summary:
        "Erase a customer's personal data, such as the name and payment references in their orders and holds (docs/office/erase-a-customer.md). It is refused while one of their orders is not yet shipped, or a refund may be unpaid. If a waiting list has offered units to the customer, that offer ends. If the reply has `next`, send the request again with that value as `after`.",
      allow: allowOperators(),
      body: annotate(erasureRequestSchema, { examples: [{ customer: "c-1093" }] }),
      reply: data(
        reply(
          { orders: integer },
          {
            next: string,
            unshipped: describe(
              "With `force`: the numbers of the erased orders that still have units to ship.",
              array(integer),
            ),
          },
        ),
      ),
      hasPosition: true,
      errors: ["outcome-unknown", "order-not-found", "hold-not-found", "orders-unfinished"],
      handle({ context, http, body: { customer, order, hold, after = 0, force = false } }) {
        if ([customer, order, hold].filter((each) => each !== undefined).length !== 1)
          return respondProblem(
            http,
            malformed("customer must be a text, unless order or hold replaces it; give exactly one of them"),
          );
        const purchase = order === undefined ? hold && { hold } : { order: orderNumber(order) };
        void eraseCustomer(context, http, { customer: customer ?? "", purchase, after, force });
      },
    }),
  ],
  refusals: { "orders-unfinished": unfinishedOrdersView },
  changes: {
    "customer-erased": {
      orders: describe(
        "In a `customer-erased` change: the numbers of the orders from which the customer was erased.",
        array(integer),
      ),
      changes: describe(
        "Erasing a customer also removes them from the feed's earlier changes about their holds. This field lists the positions of those changes.",
        array(integer),
      ),
    },
  },
});

/** What one request erases. */
interface ErasurePart extends CustomerRecords, CheckedOrders {
  /** The market's position at the time of the search. */
  readonly position: Position;
}

async function findPart(context: RouteContext, request: ErasureRequest): Promise<ErasurePart> {
  const { customer, purchase, after, force } = request;
  const reads = await TableReads.open(context);
  const { position } = reads;
  // This ends, because one order's purchase always fits into a command.
  for (let rowsMax: number = requestLimits.erasedRows; ; rowsMax = Math.ceil(rowsMax / 2)) {
    const records = purchase
      ? await findOwnerlessRecords(context, reads, purchase, after, rowsMax)
      : await findCustomerRecords(context, reads, request, rowsMax);
    if (force) return { ...records, position, refusedHolds: [], unfinished: [], linkedOrders: [] };
    const checked = await checkOrders(reads, records.orders);
    if (checked === undefined) continue;
    const searchesAhead = after === 0 && !purchase;
    const others = searchesAhead ? await searchUnfinishedOrders(reads, customer, context.now) : [];
    const byNumber = new Map([...checked.unfinished, ...others].map((order) => [order.number, order]));
    const unfinished = [...byNumber.values()].sort((a, b) => a.number - b.number);
    const refusedHolds =
      searchesAhead && records.refusedHolds.length === 0
        ? await searchRefusedHolds(reads, customer, records.next, context.now)
        : records.refusedHolds;
    return { ...records, ...checked, position, unfinished, refusedHolds };
  }
}

async function eraseCustomer(
  context: RouteContext,
  http: NodeHttpContext,
  request: ErasureRequest,
): Promise<void> {
  const { customer, after, force } = request;
  const askedMs = context.now();
  const found = await findPart(context, request).catch((error: unknown) => {
    if (error instanceof TableUnavailable) return readTimedOut;
    if (error instanceof TableRefused) return error.problem;
    throw error;
  });
  recordWait(http, "read replica", askedMs);
  if ("reason" in found) return respondProblem(http, found);
  const { orders, changes, ownerless, next, unfinished, refusedHolds: holds, linkedOrders } = found;
  if (unfinished.length + holds.length > 0)
    return respondProblem(
      http,
      refusalToProblem(context, { reason: "orders-unfinished", orders: unfinished, holds }),
    );
  let { position } = found;
  // The first request (`after` is 0) always submits an erasure, even if the search found nothing. The market's tables
  // may name the customer even if no order or change does.
  if (orders.length + changes.size > 0 || after === 0) {
    const by = actorForCommands(http);
    const command = {
      customer,
      orders: numbersOf(orders),
      changes: [...changes],
      ...(ownerless && { ownerless }),
      ...(!force && { ifFinished: { linkedOrders } }),
      ...(by && { by }),
    };
    const done = await submitCommand(context, { kind: "forget-customer", ...command, sharedNotes: true });
    recordWait(http, "commit", askedMs);
    if (done?.kind === "refused") {
      const isUnfinished = done.refusal.reason === "orders-unfinished";
      return respondProblem(
        http,
        isUnfinished ? refusalToProblem(context, done.refusal) : permissionRevokedProblem,
      );
    }
    if (done?.kind !== "done") return respondProblem(http, outcomeUnknown);
    position = done.position;
    if (context.replicas.hasWork) await sleep(changeFeedLimits.freshMs);
  }
  const unshipped = numbersOf(orders.filter(isUnshipped));
  const erased = {
    orders: orders.length,
    ...(unshipped.length > 0 && { unshipped }),
    next: next?.toString(),
  };
  return respondData(http, JSON.stringify(erased), addPositionHeader([], position));
}

/** Reads the orders in few queries, because they are mostly all that the customer has in their range. */
async function readOrdersOf(
  reads: TableReads,
  customer: string,
  numbers: ReadonlySet<OrderNumber>,
): Promise<readonly OrderState[]> {
  if (numbers.size === 0) return [];
  const inRange = await reads.ordersBetween({ customer }, Math.min(...numbers), Math.max(...numbers) + 1);
  const known = new Map(inRange.map((state) => [state.order.number, state]));
  const states: OrderState[] = [];
  for (const number of numbers)
    states.push(known.get(number) ?? present(await reads.order(number), "an order that the feed shows"));
  return states;
}

async function findCustomerRecords(
  context: RouteContext,
  reads: TableReads,
  { customer, after }: ErasureRequest,
  rowsMax: number,
): Promise<CustomerRecords> {
  const orders = new Set<OrderNumber>();
  const changes = new Set<Position>();
  const found: JournalChange[] = [];
  const untilMs = context.now() + listLimits.continueMs;
  let next: number | undefined = after;
  while (next !== undefined && orders.size + changes.size === 0 && context.now() < untilMs) {
    const page = await reads.readSelectedChanges({ customer }, next, rowsMax);
    next = page.next;
    for (const row of page.rows) {
      for (const change of row.changes) {
        if (personalRowOf(schema, change) === undefined) continue;
        found.push(change);
        if (change.kind === "order-placed" || change.kind === "order-cancelled")
          orders.add(change.order.number);
        else changes.add(row.position);
        // An exchange may have a note, which is stored under the customer of the old order.
        if (change.kind === "order-placed" && change.order.details?.exchange) changes.add(row.position);
      }
    }
  }
  // If this search found anything, return a cursor even at the end of the history. Changes made during the erasure may
  // still name the customer, so the caller must search once more.
  return {
    orders: await readOrdersOf(reads, customer, orders),
    changes,
    refusedHolds: findRefusedHolds(schema, found),
    next: next ?? (orders.size + changes.size > 0 ? reads.position : undefined),
  };
}
