/** `GET /purchases`: the purchases whose money needs staff. A replica finds candidates, and each is checked as a whole. */
import { type CardRefunder, payoutSettings } from "../../../features/orders/operation.ts";
import {
  isUnpaid,
  needsStaff,
  purchaseForApi,
  type ShownPurchase,
} from "../../../features/orders/shown-purchase.ts";
import { present } from "../../../lib/assert.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { currentDigest } from "../../../market/money/order-payment.ts";
import { isUnsettled, linkedOrders } from "../../../market/money/purchase.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { isSameCustomer } from "../../../market/values/customer-key.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { respondCollectedPage, type SearchStep } from "../../http/collected-page.ts";
import type { TableReads } from "../../http/exports/table-reads.ts";
import type { Call } from "../../http/route.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { limit, parameter, queryBoolean, queryInteger } from "../../http/schemas/url.ts";
import { orderConditions, toOrderSelection } from "../orders/reading/order-conditions.ts";
import { readPurchase, readSharers } from "../orders/reading/read-purchase.ts";

export const purchaseFilters = {
  customer: orderConditions.customer,
  order: parameter("Only the purchase of this order.", queryInteger(0, 10 ** 15 - 1)),
  unconfirmed: parameter("Has no effect: refunds that nobody has confirmed are always listed.", queryBoolean),
  unpaid: parameter("Has no effect: orders that are or may be unpaid are always listed.", queryBoolean),
  before: orderConditions.before,
  limit,
};
type Filter = ValuesOf<typeof purchaseFilters>;
type Listing = Filter & { readonly cardRefunds: CardRefunder | undefined };
type ListedPurchase = ShownPurchase &
  Record<"customer" | "debtor", string | undefined> & { placedAt: string };

/**
 * Returns the order's purchase if the order is its newest candidate, so that a purchase is listed only once. A purchase
 * that only shares a payment is found by its first order.
 */
async function candidatePurchase(
  reads: TableReads,
  state: OrderState,
  { customer, order, cardRefunds }: Listing,
): Promise<ListedPurchase | undefined> {
  const isCandidate = (each: OrderState): boolean => {
    if (order !== undefined) return each.order.number === order;
    if (customer === undefined) return isUnsettled(each);
    // A customer's payment may also have to pay the refunds of an order that was handed on to somebody else.
    return isSameCustomer(each.order.customer, customer);
  };
  const { number, side } = state.order;
  const isPlain =
    !isUnsettled(state) && linkedOrders(state).length === 0 && currentDigest(state) === undefined;
  if (side === "sell" || isPlain || number !== (order ?? number)) return undefined;
  const purchase = await readPurchase(reads, number, state);
  const { states } = purchase;
  if ((states.findLast(isCandidate) ?? states[0])?.order.number !== number) return undefined;
  const shown = purchaseForApi(purchase, await readSharers(reads, purchase), cardRefunds);
  if (!needsStaff(shown)) return undefined;
  const first = present(states[0], "the first order").order;
  const debtor = shown.payments.findLastIndex(
    (each) => isUnpaid(each) || (each.paid === "unstated" && each.amountMinor > 0),
  );
  return {
    ...shown,
    customer: first.customer,
    debtor: states[debtor]?.order.customer,
    placedAt: new Date(first.at).toISOString(),
  };
}

async function* searchPurchases(reads: TableReads, filter: Listing): AsyncGenerator<SearchStep, void> {
  const { customer, order, before } = filter;
  const selection = {
    ...((customer ?? order) === undefined && {
      unsettled: true as const,
      mayNeedStaff: true as const,
    }),
    ...toOrderSelection({
      ...(customer !== undefined && { customer }),
      ...(order !== undefined && { q: `#${order}` }),
      ...(before !== undefined && { before }),
    }),
  };
  for await (const { orders, next } of reads.newestOrders(selection, requestLimits.pageDefault)) {
    for (const state of orders) {
      const [row, cursor] = [await candidatePurchase(reads, state, filter), state.order.number];
      yield { found: row ? [{ row, cursor }] : [], next: cursor };
    }
    yield { found: [], next };
  }
}

export function listPurchases(call: Call<undefined, Filter>): void {
  const { cardRefunds } = readSettingValues(payoutSettings, call.context.config);
  const listing = { ...call.query, cardRefunds };
  respondCollectedPage(call, "before", (reads) => searchPurchases(reads, listing));
}
