/** `GET /purchases`: the purchases whose money is unsettled. A replica finds candidates, and each is checked as a whole. */
import { present } from "../../../lib/assert.ts";
import { balanceOf, needOf } from "../../../market/money/book/balance.ts";
import { currentDigest } from "../../../market/money/order-payment.ts";
import { hasMoneyChanges, linkedOrders } from "../../../market/money/purchase.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { isSameCustomer } from "../../../market/values/customer-key.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { type Cell, type CsvStyle, csvLineFormatter } from "../../http/exports/csv-table.ts";
import type { TableTextGenerator } from "../../http/exports/export-table.ts";
import { isInPeriod, type Period, type TableReads } from "../../http/exports/table-reads.ts";
import { periodParameters } from "../../http/period.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { limit, parameter, queryInteger } from "../../http/schemas/url.ts";
import { orderConditions, toOrderSelection } from "../orders/reading/order-conditions.ts";
import { readBook, readOrdersOfPurchase } from "../orders/reading/read-purchase.ts";
import { type PurchaseSettings, showPurchase } from "./show-purchase.ts";

export const purchaseFilters = {
  customer: orderConditions.customer,
  order: parameter("Only the purchase of this order.", queryInteger(0, 10 ** 15 - 1)),
  ...periodParameters,
  before: orderConditions.before,
  limit,
};
type Filter = Partial<Pick<ValuesOf<typeof purchaseFilters>, "customer" | "order" | "before">> & Period;

/**
 * Returns the order's purchase if the order is its newest candidate, so that a purchase is listed only once. A purchase
 * that only shares a payment is found by its first order.
 */
async function candidatePurchase(
  reads: TableReads,
  state: OrderState,
  { customer, order, ...period }: Filter,
  settings: PurchaseSettings,
) {
  const isCandidate = (each: OrderState): boolean => {
    if (order !== undefined) return each.order.number === order;
    if (customer === undefined) return hasMoneyChanges(each);
    // A customer's payment may also have to pay the refunds of an order that was handed on to somebody else.
    return isSameCustomer(each.order.customer, customer);
  };
  const { number, side } = state.order;
  const isPlain =
    !hasMoneyChanges(state) && linkedOrders(state).length === 0 && currentDigest(state) === undefined;
  if (side === "sell" || isPlain || number !== (order ?? number)) return undefined;
  const orders = await readOrdersOfPurchase(reads, number, state);
  const { states } = orders;
  if ((states.findLast(isCandidate) ?? states[0])?.order.number !== number) return undefined;
  const first = present(states[0], "the first order").order;
  if (!isInPeriod(period, first.at)) return undefined;
  const purchase = await readBook(reads, orders);
  if (needOf(balanceOf(purchase.book)) === undefined) return undefined;
  const shown = await showPurchase(reads, purchase, settings);
  const debtor = shown.payments.findLastIndex(
    ({ unpaidMinor, unpaidUnknown }) => unpaidMinor ?? unpaidUnknown,
  );
  return {
    ...shown,
    customer: first.customer,
    debtor: states[debtor]?.order.customer,
    placedAt: new Date(first.at),
  };
}
type ListedPurchase = NonNullable<Awaited<ReturnType<typeof candidatePurchase>>>;

export async function* searchPurchases(reads: TableReads, filter: Filter, settings: PurchaseSettings) {
  const { customer, order, before } = filter;
  const selection = {
    ...((customer ?? order) === undefined && ({ unsettled: true, mayNeedStaff: true } as const)),
    ...toOrderSelection({
      ...(customer !== undefined && { customer }),
      ...(order !== undefined && { q: `#${order}` }),
      ...(before !== undefined && { before }),
    }),
  };
  for await (const { orders, next } of reads.newestOrders(selection, requestLimits.pageDefault)) {
    for (const state of orders) {
      const [row, cursor] = [await candidatePurchase(reads, state, filter, settings), state.order.number];
      yield { found: row ? [{ row, cursor }] : [], next: cursor };
    }
    yield { found: [], next };
  }
}

const csvColumns: Readonly<Record<string, (row: ListedPurchase) => Cell>> = {
  order_number: ({ orders }) => orders[0],
  exchanges: ({ orders }) => orders.slice(1).join(" "),
  placed_at: ({ placedAt }) => placedAt,
  customer: ({ debtor, customer }) => debtor ?? customer,
  reason: ({ need }) => need?.reason,
  owed_by: ({ balance }) => balance.owedBy,
  amount: ({ balance }) => ({ minor: balance.amountMinor ?? 0 }),
  unverified: ({ balance }) => `${balance.unverified === true}`,
  by_hand: ({ balance }) => ({ minor: balance.byHandMinor ?? 0 }),
  pending: ({ balance }) => ({ minor: balance.pendingMinor ?? 0 }),
  currency: ({ currency }) => currency,
  references: ({ references }) => references.join(" "),
};

export async function* exportPurchases(
  ...[reads, { digits, currency }, options]: Parameters<TableTextGenerator<Period & CsvStyle>>
): AsyncGenerator<string, void> {
  const formatCsvLine = csvLineFormatter(digits, options);
  const format = ({ row }: { readonly row: ListedPurchase }): string =>
    options.format === "csv"
      ? formatCsvLine(Object.values(csvColumns).map((cell) => cell(row)))
      : `${JSON.stringify(row)}\n`;
  if (options.format === "csv") yield formatCsvLine(Object.keys(csvColumns));
  for await (const { found } of searchPurchases(reads, options, { currency }))
    yield found.map(format).join("");
}
