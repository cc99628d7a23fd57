/**
 * The front-end's part in refusing an erasure. The rules decide each command, but see only the orders that it lists. So
 * the front-end lists whole purchases, and looks at a customer's other orders and holds before the first command.
 */
import { type Refusal, schema } from "../../../app/schema.ts";
import {
  findRefusedHolds,
  findUnfinishedOrders,
  type UnfinishedOrder,
} from "../../../features/customers/unfinished-orders.ts";
import { formatHash, type Hash128 } from "../../../lib/hash128.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import { collectPurchase } from "../../../market/money/purchase.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { OrderSelection, TableReads } from "../../http/exports/table-reads.ts";
import { describe, optional } from "../../http/schemas/reader.ts";
import { array, boolean, integer, reply, string } from "../../http/schemas/replies.ts";
import type { RefusalView } from "../../http/writes/change-context.ts";

/** After this time, the search among a customer's other orders ends. The rules still refuse the command that lists one. */
const searchMsMax = 3_000;
/** A message names at most this many orders for each reason. */
const namedOrdersMax = 20;

export interface CheckedOrders {
  readonly unfinished: readonly UnfinishedOrder[];
  /** The other orders of their purchases. */
  readonly linkedOrders: readonly OrderNumber[];
}

/** Returns `undefined` if the purchases have more other orders than one command can list. */
export async function checkOrders(
  reads: TableReads,
  states: readonly OrderState[],
): Promise<CheckedOrders | undefined> {
  const known = new Map(states.map((state) => [state.order.number, state]));
  const linkedOrders: OrderNumber[] = [];
  const visited = new Set<OrderNumber>();
  const read = async (number: OrderNumber): Promise<OrderState | undefined> => {
    visited.add(number);
    const state = known.get(number) ?? (await reads.order(number));
    if (state !== undefined && !known.has(number)) {
      known.set(number, state);
      linkedOrders.push(number);
    }
    return state;
  };
  for (const { order } of states) {
    if (!visited.has(order.number)) await collectPurchase(order.number, read);
    if (linkedOrders.length > requestLimits.erasedRows) return undefined;
  }
  return { unfinished: findUnfinishedOrders(states, (number) => known.get(number)), linkedOrders };
}

/** Returns some of the customer's unfinished orders. The replica filters, so finished orders cost the front-end nothing. */
export async function searchUnfinishedOrders(
  reads: TableReads,
  customer: string,
  now: () => number,
): Promise<readonly UnfinishedOrder[]> {
  const filters: readonly OrderSelection[] = [
    { search: { fulfillment: ["unfulfilled", "partial"] } },
    { unsettled: true },
  ];
  const untilMs = now() + searchMsMax;
  const found = await Promise.all(
    filters.map(async (filter) => {
      for await (const { orders } of reads.newestOrders({ customer, ...filter }, requestLimits.pageDefault)) {
        const { unfinished = [] } = (await checkOrders(reads, orders)) ?? {};
        if (unfinished.length > 0 || now() >= untilMs) return unfinished;
      }
      return [];
    }),
  );
  return found.flat();
}

/** Returns some of the holds for which a payment of this customer was refused after the position `from`. */
export async function searchRefusedHolds(
  reads: TableReads,
  customer: string,
  from: number | undefined,
  now: () => number,
): Promise<readonly Hash128[]> {
  const untilMs = now() + searchMsMax;
  for (let after = from; after !== undefined && now() < untilMs;) {
    const page = await reads.readSelectedChanges({ customer }, after, requestLimits.erasedRows);
    const changes = page.rows.flatMap((row) => row.changes);
    const holds = findRefusedHolds(schema, changes);
    if (holds.length > 0) return holds;
    after = page.next;
  }
  return [];
}

function nameOrders(
  orders: readonly UnfinishedOrder[],
  reason: Exclude<keyof UnfinishedOrder, "number">,
): string {
  const names = orders.filter((order) => order[reason]).map(({ number }) => `#${number}`);
  return names.slice(0, namedOrdersMax).join(", ") + (names.length > namedOrdersMax ? " and more" : "");
}

function explain({ orders, holds }: Extract<Refusal, { reason: "orders-unfinished" }>): string {
  const [unshipped, unpaid, owing] = (["unshipped", "unpaidRefund", "unpaid"] as const).map((reason) =>
    nameOrders(orders, reason),
  );
  return [
    "The erasure was refused, because it would remove an address, a name or a payment's id that you still need.",
    unshipped && `Not yet shipped: ${unshipped}. Ship or cancel these orders.`,
    unpaid && `A refund may be unpaid: ${unpaid}. Pay it out, or settle the purchase by hand.`,
    owing && `The buyer still owes money: ${owing}. Collect it, or settle the purchase by hand.`,
    holds.length > 0 &&
      `A payment was refused for the hold ${holds.slice(0, namedOrdersMax).map(formatHash).join(", ")}. Check at your payment provider that it was refunded, and then erase anyway.`,
  ]
    .filter(Boolean)
    .join(" ");
}

export const unfinishedOrdersView: RefusalView<Extract<Refusal, { reason: "orders-unfinished" }>> = {
  status: 409,
  meaning:
    "The erasure was refused, because an order is not yet shipped or paid, or a refund may be unpaid. Finish these `orders`, or send `force`.",
  facts: {
    orders: describe(
      "The orders that prevent the erasure. If a customer has very many, only some are listed.",
      array(reply({ number: integer, unshipped: boolean, unpaidRefund: boolean, unpaid: boolean })),
    ),
    holds: describe(
      "The holds for which a payment was refused. Bazaar cannot know whether you have refunded it, so only `force` erases its id.",
      array(string),
    ),
    plainMessage: optional(string),
  },
  values: (refusal) => ({
    orders: refusal.orders,
    holds: refusal.holds.map(formatHash),
    plainMessage: explain(refusal),
  }),
  message: (refusal) => `${explain(refusal)} To erase anyway, send "force": true.`,
};
