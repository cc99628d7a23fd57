/** Lays out an order's payment, a refund, and a period's payments as rows that add up from top to bottom. */
import { sum } from "../../market/money/allocation/line-shares.ts";
import type { TaxIdentity } from "../../market/money/allocation/payment-parts.ts";
import type { Api } from "./office.ts";

/** A `total` is the sum of the plain rows above it. A `detail` explains the total above it, and adds nothing. */
export type ReceiptRow = readonly [text: string, minor: number, kind?: "total" | "detail" | undefined];

/** The names of the kinds of adjustments, in the order of a receipt. */
const adjustmentLabels = { discount: "Discount", shipping: "Shipping", fee: "Fee", tax: "Tax" };

export const taxLabel = ({ label = "Tax", included }: Partial<TaxIdentity>): string =>
  included ? `${label}, included` : label;

export function adjustmentText({ kind, of, ...named }: Api["Adjustment"]): string {
  if (kind === "tax") return taxLabel(named);
  return [
    adjustmentLabels[kind],
    of && `on ${of === "order" ? "the whole order" : of}`,
    named.label && `(${named.label})`,
  ]
    .filter(Boolean)
    .join(" ");
}

export function orderReceipt(order: Partial<Api["Order"]> & { totalMinor: number }): readonly ReceiptRow[] {
  const { totalMinor, grandTotalMinor = totalMinor, refundedMinor = 0, adjustments = [], exchange } = order;
  const rowsOf = (kind: string, isIncluded = false): readonly ReceiptRow[] => {
    const chosen = adjustments.filter((each) => each.kind === kind && Boolean(each.included) === isIncluded);
    return [...Map.groupBy(chosen, adjustmentText)].map(([text, all]) => [
      text,
      sum(all.map((each) => each.amountMinor)),
    ]);
  };
  const details = [...rowsOf("tax", true)];
  if (exchange)
    details.push(
      [`Credit from order #${exchange.of}`, exchange.creditMinor],
      [`Difference, ${exchange.differenceMinor < 0 ? "to" : "from"} the customer`, exchange.differenceMinor],
    );
  const refunds = (order.returns ?? []).flatMap(({ exchangedFor, refundMinor = 0 }): ReceiptRow[] =>
    exchangedFor === undefined ? [] : [[`Credit to order #${exchangedFor}`, -refundMinor || 0]],
  );
  const paidBack = refundedMinor + sum(refunds.map(([, minor]) => minor));
  if (paidBack !== 0) refunds.push(["Refunds", -paidBack]);
  if (refunds.length > 0) refunds.push(["Total after refunds", grandTotalMinor - refundedMinor, "total"]);
  return [
    ["Subtotal", totalMinor],
    ...Object.keys(adjustmentLabels).flatMap((kind) => rowsOf(kind)),
    ["Total", grandTotalMinor, "total"],
    ...details.map(([text, minor]): ReceiptRow => [text, minor, "detail"]),
    ...refunds,
  ];
}

export function breakdownRows({ taxes, ...parts }: Api["RefundBreakdown"]): readonly ReceiptRow[] {
  const rows: readonly ReceiptRow[] = [
    ["Goods", parts.goodsMinor],
    ["Discount", parts.discountMinor],
    ["Shipping", parts.shippingMinor],
    ["Fees", parts.feeMinor],
    ...taxes.map((tax): ReceiptRow => [taxLabel(tax), tax.amountMinor, tax.included ? "detail" : undefined]),
  ];
  return rows.filter(([, minor]) => minor !== 0);
}

type Totals = Omit<Api["SalesReport"]["periods"][number], "since">;

/** Payments less refunds, without any tax. It includes shipping and fees, which the report has only before refunds. */
export const netSales = ({ netMinor = 0, taxes = [] }: Totals): number =>
  netMinor - sum(taxes.map((tax) => tax.netMinor));

export function periodReceipt(total: Api["SalesReport"]["total"]): readonly ReceiptRow[] {
  const { paidMinor = 0, netMinor = 0 } = total;
  const charges: readonly ReceiptRow[] = [
    ["Goods at their prices", total.revenueMinor + total.returnedMinor],
    ["Discounts", total.discountMinor ?? 0],
    ["Shipping", total.shippingMinor ?? 0],
    ["Fees", total.feeMinor ?? 0],
    ["Added taxes", total.taxMinor ?? 0],
  ];
  const rows: readonly ReceiptRow[] = [
    ...charges,
    ["Credit in exchanges", paidMinor - sum(charges.map(([, minor]) => minor))],
    ["Gross payments", paidMinor, "total"],
    ["Refunds and chargebacks", netMinor - paidMinor],
    ["Net payments", netMinor, "total"],
    ["Taxes, less those refunded", netSales(total) - netMinor],
    ["Net sales", netSales(total), "total"],
  ];
  return rows.filter(([, minor, kind]) => minor !== 0 || kind);
}
