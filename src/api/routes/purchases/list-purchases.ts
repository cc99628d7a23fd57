/** `GET /purchases`: the purchases whose money needs staff. A replica finds candidates, and each is checked as a whole. */
import { type CardRefunder, payoutSettings } from "../../../features/orders/operation.ts";
import { present } from "../../../lib/assert.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { isUnsettled, linkedOrders } from "../../../market/money/purchase.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { isSameCustomer } from "../../../market/values/customer-key.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { TableReads } from "../../http/exports/table-reads.ts";
import { respondPage } from "../../http/pages/next-link.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import { addPositionHeader } from "../../http/request/http-context.ts";
import type { Call } from "../../http/route.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { limit, parameter, queryBoolean, queryInteger } from "../../http/schemas/url.ts";
import { orderConditions, toOrderSelection } from "../orders/reading/order-conditions.ts";
import { readPurchase, readSharers } from "../orders/reading/read-purchase.ts";
import { purchaseForApi } from "./shown-purchase.ts";

/** After this time, a page ends with the purchases found so far. */
const pageTimeLimitMs = 1_000;

export const purchaseFilters = {
  customer: orderConditions.customer,
  order: parameter("Only the purchase of this order.", queryInteger(0, 10 ** 15 - 1)),
  unconfirmed: parameter(
    "If true, also list purchases with refunds that no payout program has reported as paid.",
    queryBoolean,
  ),
  unpaid: parameter(
    "If true, also list purchases with an order that is or may be unpaid. Such purchases may lack the field `need`, which says why staff must look at a purchase.",
    queryBoolean,
  ),
  before: orderConditions.before,
  limit,
};
type Filter = ValuesOf<typeof purchaseFilters>;
type Listing = Filter & { readonly cardRefunds: CardRefunder | undefined };
type ListedPurchase = ReturnType<typeof purchaseForApi> & { customer: string | undefined; placedAt: string };

/** Returns the order's purchase if the order is its newest candidate, so that a purchase is listed only once. */
async function candidatePurchase(
  reads: TableReads,
  state: OrderState,
  { customer, order, unconfirmed, cardRefunds }: Listing,
): Promise<ListedPurchase | undefined> {
  const isCandidate = (each: OrderState): boolean => {
    if (order !== undefined) return each.order.number === order && each.order.side === "buy";
    if (customer === undefined) return isUnsettled(each);
    // A customer's payment may also have to pay the refunds of an order that was handed on to somebody else.
    return (
      isSameCustomer(each.order.customer, customer) && (isUnsettled(each) || linkedOrders(each).length > 0)
    );
  };
  if (!isCandidate(state)) return undefined;
  const purchase = await readPurchase(reads, state.order.number);
  if (purchase.states.findLast(isCandidate)?.order.number !== state.order.number) return undefined;
  const first = present(purchase.states[0], "the first order").order;
  return {
    ...purchaseForApi(purchase, await readSharers(reads, purchase), cardRefunds, unconfirmed),
    customer: first.customer,
    placedAt: new Date(first.at).toISOString(),
  };
}

async function hasAnyReference(reads: TableReads): Promise<boolean> {
  for await (const { orders } of reads.newestOrders({ isPayment: true }, 1))
    if (orders.length > 0) return true;
  return false;
}

async function readPage(reads: TableReads, filter: Listing, isLate: () => boolean): Promise<object> {
  const { customer, order, before, limit = requestLimits.pageDefault } = filter;
  const selection = {
    ...((customer ?? order) === undefined && { unsettled: true as const }),
    ...toOrderSelection({
      ...(customer !== undefined && { customer }),
      ...(order !== undefined && { q: `#${order}` }),
      ...(before !== undefined && { before }),
    }),
  };
  const data: object[] = [];
  let usesReferences: boolean | undefined;
  for await (const { orders, next } of reads.newestOrders(selection, requestLimits.pageDefault)) {
    for (const state of orders) {
      const shown = await candidatePurchase(reads, state, filter);
      // A shop whose orders name no payments pays its refunds without a program, so a missing reference is no fault.
      const mayBeNormal =
        selection.unsettled && !filter.unconfirmed && shown?.need?.reason === "no-payment" && !shown.payout;
      if (mayBeNormal) usesReferences ??= await hasAnyReference(reads);
      const isUnpaid = filter.unpaid && shown?.payments.some((one) => one.unpaidMinor ?? one.unpaidUnknown);
      if (shown && (isUnpaid || (shown.need && (!mayBeNormal || usesReferences)))) data.push(shown);
      if (data.length === limit || isLate()) return { data, next: `${state.order.number}` };
    }
    if (next !== undefined && isLate()) return { data, next: `${next}` };
  }
  return { data };
}

export async function listPurchases({ context, http, query }: Call<undefined, Filter>): Promise<void> {
  const reads = await TableReads.open(context);
  const untilMs = context.now() + pageTimeLimitMs;
  const { cardRefunds } = readSettingValues(payoutSettings, context.config);
  const page = await readPage(reads, { ...query, cardRefunds }, () => context.now() >= untilMs);
  const headers = addPositionHeader(uncachedHeaders(context, http, false), reads.position);
  return respondPage(http, JSON.stringify(page), headers, "before");
}
