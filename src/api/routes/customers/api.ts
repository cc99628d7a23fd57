/**
 * `POST /customers/forget`: erases a customer's personal data. Each request searches one part of the market's history,
 * erases what it finds there, and returns a cursor for the next request. The erasure is complete when a request finds
 * nothing.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { schema } from "../../../app/schema.ts";
import { type OrderNumber, orderNumber, type Position } from "../../../lib/units.ts";
import type { PersonalRow } from "../../../market/changes/change.ts";
import { personalRowOf } from "../../../market/changes/erased-rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { balancesSince, connectorsSince, customerKeysSince } from "../../../market/versions.ts";
import { TableReads, TableRefused, TableUnavailable } from "../../http/exports/table-reads.ts";
import { featureApi } from "../../http/feature-api.ts";
import type { ReadServices } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { hasRulesVersion } from "../../http/request/has-rules.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  recordWait,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { changeFeedLimits, listLimits } from "../../http/request/limits.ts";
import {
  malformed,
  outcomeUnknown,
  problem,
  readTimedOut,
  rulesVersionProblem,
} from "../../http/request/problem.ts";
import { actorForCommands, route } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { integerIn, text } from "../../http/schemas/fields.ts";
import { annotate, describe, field, mustBe, object, optional } from "../../http/schemas/reader.ts";
import { array, data, integer, reply, string } from "../../http/schemas/replies.ts";
import { allDigits } from "../../http/schemas/url.ts";
import { submitCommand } from "../../http/writes/submit-command.ts";
import { holdId } from "../holds/schemas.ts";
import type { CustomerRecords } from "./customer-records.ts";
import { findOwnerlessRecords, type NamedPurchase } from "./ownerless-records.ts";

interface ErasureRequest {
  /** Empty if `purchase` is given. */
  readonly customer: string;
  readonly purchase?: NamedPurchase | undefined;
  readonly after: number;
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
});

export const api = featureApi({
  routes: [
    route("POST /customers/forget", {
      summary:
        "Erase a customer's personal data, such as the name and payment references in their orders and holds (docs/erasure.md). If a waiting list has offered units to the customer, that offer ends. If the reply has `next`, send the request again with that value as `after`.",
      allow: allowOperators(),
      since: 4,
      body: annotate(erasureRequestSchema, { examples: [{ customer: "c-1093" }] }),
      reply: data(
        reply(
          { orders: integer },
          {
            next: string,
            unshipped: describe(
              "The numbers of the erased orders that still have units to ship.",
              array(integer),
            ),
          },
        ),
      ),
      hasPosition: true,
      errors: ["outcome-unknown", "order-not-found", "hold-not-found"],
      handle({ context, http, body: { customer, order, hold, after = 0 } }) {
        if ([customer, order, hold].filter((each) => each !== undefined).length !== 1)
          return respondProblem(
            http,
            malformed("customer must be a text, unless order or hold replaces it; give exactly one of them"),
          );
        const purchase = order === undefined ? hold && { hold } : { order: orderNumber(order) };
        const tooEarly = purchase && rulesVersionProblem(context.replicas.rules, connectorsSince);
        if (tooEarly !== undefined) return respondProblem(http, tooEarly);
        void eraseCustomer(context, http, { customer: customer ?? "", purchase, after });
      },
    }),
  ],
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

async function eraseCustomer(
  context: RouteContext,
  http: NodeHttpContext,
  { customer, purchase, after }: ErasureRequest,
): Promise<void> {
  const comparesKeys = hasRulesVersion(context.replicas.rules, customerKeysSince);
  // Newer rules versions also erase other spellings of the customer's name. Older ones erase only exact matches.
  const isErased = (row: PersonalRow): boolean => comparesKeys || row.customer === customer;
  const askedMs = context.now();
  const search = purchase
    ? findOwnerlessRecords(context, purchase, after)
    : findCustomerRecords(context, { customer, after }, isErased);
  const found = await search.catch((error: unknown) => {
    if (error instanceof TableUnavailable) return readTimedOut;
    if (error instanceof TableRefused) return error.problem;
    throw error;
  });
  recordWait(http, "read replica", askedMs);
  if ("reason" in found) return respondProblem(http, found);
  const { orders, unshipped, changes, ownerless, next } = found;
  let { position } = found;
  // The first request (`after` is 0) always submits an erasure, even if the search found nothing. The market's tables
  // may name the customer even if no order or change does.
  if (orders.size + changes.size > 0 || after === 0) {
    const by = actorForCommands(context, http);
    const command = {
      customer,
      orders: [...orders],
      changes: [...changes],
      ...(ownerless && { ownerless }),
      ...(by && { by }),
    };
    const later = hasRulesVersion(context.replicas.rules, balancesSince) && ({ sharedNotes: true } as const);
    const done = await submitCommand(context, { kind: "forget-customer", ...command, ...later });
    recordWait(http, "commit", askedMs);
    if (done?.kind === "refused") return respondProblem(http, permissionRevokedProblem);
    if (done?.kind !== "done") return respondProblem(http, outcomeUnknown);
    position = done.position;
    if (context.replicas.hasWork) await sleep(changeFeedLimits.freshMs);
  }
  const erased = { orders: orders.size, ...(unshipped.length > 0 && { unshipped }), next: next?.toString() };
  return respondData(http, JSON.stringify(erased), addPositionHeader([], position));
}

/**
 * Returns the customer's orders that still have units to ship. Only the range spanned by `numbers` is searched.
 * `numbers` must be ascending, and must include all of the customer's shippable orders in that range.
 */
async function findUnshippedOrders(
  reads: TableReads,
  customer: string,
  numbers: readonly OrderNumber[],
): Promise<readonly OrderNumber[]> {
  const [first, last] = [numbers[0], numbers.at(-1)];
  if (first === undefined || last === undefined) return [];
  const open = { customer, search: { fulfillment: ["unfulfilled", "partial"] } } as const;
  return (await reads.ordersBetween(open, first, last + 1)).map(({ order }) => order.number);
}

async function findCustomerRecords(
  services: ReadServices,
  { customer, after }: ErasureRequest,
  isErased: (row: PersonalRow) => boolean,
): Promise<CustomerRecords> {
  const reads = await TableReads.open(services);
  const orders = new Set<OrderNumber>();
  const changes = new Set<Position>();
  const shipping: OrderNumber[] = [];
  const untilMs = services.now() + listLimits.continueMs;
  let next: number | undefined = after;
  while (next !== undefined && orders.size + changes.size === 0 && services.now() < untilMs) {
    const page = await reads.readSelectedChanges({ customer }, next, requestLimits.erasedRows);
    next = page.next;
    for (const row of page.rows) {
      for (const change of row.changes) {
        const personal = personalRowOf(schema, change);
        if (personal === undefined || !isErased(personal)) continue;
        if (change.kind === "order-placed" || change.kind === "order-cancelled")
          orders.add(change.order.number);
        else changes.add(row.position);
        if (change.kind !== "order-placed") continue;
        if (change.order.details?.shipping) shipping.push(change.order.number);
        // An exchange may have a note, which is stored under the customer of the old order.
        if (change.order.details?.exchange) changes.add(row.position);
      }
    }
  }
  const unshipped = await findUnshippedOrders(reads, customer, shipping);
  // If this search found anything, return a cursor even at the end of the history. Changes made during the erasure may
  // still name the customer, so the caller must search once more.
  const { position } = reads;
  return {
    orders,
    unshipped,
    changes,
    next: next ?? (orders.size + changes.size > 0 ? position : undefined),
    position,
  };
}
