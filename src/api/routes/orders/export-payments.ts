/** The payments and refunds of orders as CSV, each with its own time, for comparison with a payment provider's list. */
import { grandTotal, refundable, refundOfReturn } from "../../../market/changes/order-amounts.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { addPayment, noCash } from "../../../market/revenue/cash-totals.ts";
import { eventsOfKind } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { decimal } from "../../../market/values/money.ts";
import { isIn, type Period, type TableReads } from "../../http/exports/table-reads.ts";
import { type OrderConditions, orderSelection } from "./order-conditions.ts";
import { neutralized } from "./orders-csv.ts";

const partColumns = ["goods", "discount", "shipping", "fee", "tax", "included_tax", "exchange_credit"];

interface Payment {
  readonly kind: "payment" | "exchange" | "return" | "refund" | "cancellation";
  readonly at: number;
  /** Negative if the shop pays. */
  readonly amountMinor: number;
  /** The values of `partColumns`. */
  readonly parts?: readonly number[];
  readonly refundReference?: string | undefined;
}

/** The return of an exchange pays nothing out: the new order has the difference. */
function* paymentsOf(state: OrderState): Iterable<Payment> {
  const { order, returns = [], cancellation } = state;
  if (order.side !== "buy") return;
  const cash = noCash();
  addPayment(cash, order);
  const exchange = order.details?.exchange;
  const credit = exchange?.creditMinor ?? 0;
  const { discountMinor, shippingMinor, feeMinor, taxMinor, includedTaxMinor } = cash;
  yield {
    kind: exchange === undefined ? "payment" : "exchange",
    at: order.at,
    amountMinor: grandTotal(order) - credit,
    parts: [
      order.totalMinor,
      discountMinor,
      shippingMinor,
      feeMinor,
      taxMinor,
      includedTaxMinor,
      -credit,
    ].map(Number),
  };
  for (const row of returns)
    if (row.exchangedFor === undefined)
      yield { kind: "return", at: row.at, amountMinor: -refundOfReturn(order, row) };
  for (const { at, refundMinor, texts } of eventsOfKind(state, "order-refunded"))
    yield { kind: "refund", at, amountMinor: -refundMinor, refundReference: texts?.reference };
  if (cancellation !== undefined)
    yield { kind: "cancellation", at: cancellation.at, amountMinor: -refundable(state) };
}

/** A range of numbers with all orders that were placed or changed in the period. */
async function changedOrders(
  reads: TableReads,
  period: Period,
): Promise<{ readonly first: number; readonly end: number }> {
  if (period.since === undefined) return { first: 0, end: Number.MAX_SAFE_INTEGER };
  let [first, end] = [Number.MAX_SAFE_INTEGER, 0];
  for await (const rows of reads.changes(period)) {
    for (const change of rows.flatMap(({ changes }) => changes)) {
      if (!("order" in change) || change.order === undefined) continue;
      const number = typeof change.order === "number" ? change.order : change.order.number;
      [first, end] = [Math.min(first, number), Math.max(end, number + 1)];
    }
  }
  return { first, end };
}

/** `since` and `until` select payments and refunds; the other conditions select their orders. */
export async function* exportPayments(
  reads: TableReads,
  { currency, digits }: Renderer,
  conditions: OrderConditions,
): AsyncGenerator<string, void> {
  const money = (minor: number | undefined): string =>
    minor === undefined ? "" : `${minor < 0 ? "-" : ""}${decimal(Math.abs(minor), digits)}`;
  const row = ({ order }: OrderState, { kind, at, amountMinor, parts, refundReference }: Payment): string => {
    const amounts = [amountMinor, ...partColumns.map((_, i) => parts?.[i])].map(money);
    const texts = [order.reference, refundReference, order.customer].map((text = "") => neutralized(text));
    return `${[order.number, new Date(at).toISOString(), kind, ...amounts, currency, ...texts].join(",")}\r\n`;
  };
  yield `order_number,at,kind,amount,${partColumns.join(",")},currency,reference,refund_reference,customer\r\n`;
  const { first, end } = await changedOrders(reads, conditions);
  const { since, until, after = -1, before = end, ...others } = conditions;
  const range = { after: Math.max(after, first - 1), before: Math.min(before, end) };
  for await (const orders of reads.orders(orderSelection({ ...others, ...range }))) {
    yield orders
      .flatMap((state) =>
        [...paymentsOf(state)].filter(({ at }) => isIn(conditions, at)).map((payment) => row(state, payment)),
      )
      .join("");
  }
}
