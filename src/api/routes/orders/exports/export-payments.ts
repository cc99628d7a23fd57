/**
 * Exports the payments and refunds of orders as CSV, one row for each with its own time. The file serves to reconcile
 * with a payment provider's statement, or to add up taxes.
 */

import { setImmediate } from "node:timers/promises";
import { refundReference } from "../../../../market/changes/shown-order.ts";
import { sum } from "../../../../market/money/allocation/line-shares.ts";
import { collectedTaxes, type TaxWithBase } from "../../../../market/money/allocation/taxable-amounts.ts";
import { outsideMovementsOf, receivedOutside, total } from "../../../../market/money/book/movements.ts";
import type { Movement } from "../../../../market/money/book-step.ts";
import { grandTotal, type RefundStep, refundSteps } from "../../../../market/money/order-amounts.ts";
import { currentReference, statedWay } from "../../../../market/money/order-payment.ts";
import {
  type RefundBreakdown,
  withBreakdowns,
  withRefundedTaxes,
} from "../../../../market/money/refund-breakdown.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { TurnWorkBudget } from "../../../../market/values/work.ts";
import type { Cell, CsvLineFormatter } from "../../../http/exports/csv-table.ts";
import { isInPeriod, type TableReads } from "../../../http/exports/table-reads.ts";
import { type OrderConditions, toOrderSelection } from "../reading/order-conditions.ts";
import { readUnpaid, type Unpaid } from "../reading/read-unpaid.ts";

interface Payment {
  readonly kind: "payment" | "exchange" | "exchange-return" | RefundStep["kind"];
  readonly at: number;
  /**
   * The factor that converts the amounts to money received by the shop. It is 1 for payments. It is -1 for refunds and
   * their reversals, whose amounts are stored as money paid to the buyer.
   */
  readonly sign: 1 | -1;
  readonly totalMinor: number;
  /** In an exchange, the part of the total that was paid with the credit for the returned goods, and not with money. */
  readonly creditMinor: number;
  readonly breakdown: Omit<RefundBreakdown, "taxes">;
  readonly taxes: readonly TaxWithBase[];
  readonly refundReference?: string | undefined;
  /** The money that bypassed the provider, if the row is marked so. It is negative if the buyer got it. */
  readonly paidElsewhereMinor: number | undefined;
  /** Absent for refunds. */
  readonly unpaid?: Unpaid;
}

/** Estimates what it costs to work out and format a payment or refund (market/values/work.ts). */
const workToExport = ({ taxes }: Payment): number => 10 * (1 + taxes.length);

/** Finds the new orders of these orders' exchanges, except those that a restore has dropped. */
async function findCreditedOrders(
  reads: TableReads,
  orders: readonly OrderState[],
): Promise<ReadonlySet<number>> {
  const [loaded, credited] = [new Set(orders.map(({ order }) => order.number)), new Set<number>()];
  for (const { exchangedFor: number } of orders.flatMap(({ returns = [] }) => returns))
    if (number !== undefined && (loaded.has(number) || (await reads.order(number)))) credited.add(number);
  return credited;
}

const isHandedOut = ({ amountMinor, isOwn, refundId, takesBack, corrects }: Movement): boolean =>
  !isOwn &&
  refundId === undefined &&
  corrects !== "method" &&
  ((takesBack ?? corrects) ? amountMinor > 0 : amountMinor < 0);

/** Money that went out as a movement, or its correction. It pays refunds that have their own rows, so its total is 0. */
const handedOutRow = ({ at, amountMinor }: Movement): Payment => ({
  kind: amountMinor < 0 ? "refund" : "reversal",
  at,
  sign: -1,
  totalMinor: 0,
  creditMinor: 0,
  breakdown: { goodsMinor: 0, discountMinor: 0, shippingMinor: 0, feeMinor: 0 },
  taxes: [],
  paidElsewhereMinor: amountMinor,
});

/** As in the sales report, a return is a credit only if an order has received it. */
function* paymentsAndRefunds(
  state: OrderState,
  credited: ReadonlySet<number>,
  unpaid: Unpaid,
): Iterable<Payment> {
  const { order } = state;
  if (order.side !== "buy") return;
  const { exchange, adjustments = [] } = order.details ?? {};
  const amountOf = (kind: string): number =>
    sum(adjustments.map((each) => (each.kind === kind ? each.amountMinor : 0)));
  const handedOut = outsideMovementsOf(state).filter(isHandedOut);
  const receivedMinor = receivedOutside(state) - total(handedOut);
  yield {
    kind: exchange === undefined ? "payment" : "exchange",
    at: order.at,
    sign: 1,
    totalMinor: grandTotal(order),
    creditMinor: exchange?.creditMinor ?? 0,
    breakdown: {
      goodsMinor: order.totalMinor,
      discountMinor: amountOf("discount"),
      shippingMinor: amountOf("shipping"),
      feeMinor: amountOf("fee"),
    },
    taxes: collectedTaxes(order),
    paidElsewhereMinor: receivedMinor || (statedWay(state) === "elsewhere" ? 0 : undefined),
    unpaid,
  };
  const refunds = withRefundedTaxes(order, withBreakdowns(order, refundSteps(state)));
  for (const {
    kind,
    at,
    refundMinor,
    breakdown,
    taxes,
    exchangedFor = -1,
    texts,
    isPaidElsewhere,
  } of refunds) {
    const creditMinor = credited.has(exchangedFor) ? refundMinor : 0;
    yield {
      kind: credited.has(exchangedFor) ? "exchange-return" : kind,
      at,
      sign: -1,
      totalMinor: refundMinor,
      creditMinor,
      breakdown,
      taxes,
      refundReference: refundReference(texts),
      paidElsewhereMinor: isPaidElsewhere ? creditMinor - refundMinor : undefined,
    };
  }
  yield* handedOut.map(handedOutRow);
}

/** One layout of the payments export. */
interface PaymentsLayout {
  /** The CSV columns between `kind` and `currency`. */
  readonly headings: string;
  /** The columns after `customer`. Programs may find the others by their position. */
  readonly lastHeadings?: readonly string[];
  /**
   * Returns the cells of a payment's rows, for `headings` and then `lastHeadings`. Cells that are numbers are amounts in
   * the currency's smallest unit.
   */
  rows(payment: Payment): readonly (readonly (number | string)[])[];
}

const amountHeadings = {
  headings: "amount,goods,discount,shipping,fee,tax,included_tax,exchange_credit",
  lastHeadings: ["paid_elsewhere", "unpaid"],
};

const lastCells = ({ paidElsewhereMinor, unpaid }: Payment): readonly (number | "")[] => [
  paidElsewhereMinor ?? "",
  typeof unpaid === "number" ? unpaid : "",
];

function amountCells({ sign, totalMinor, creditMinor, breakdown, taxes }: Payment): readonly number[] {
  const { goodsMinor, discountMinor, shippingMinor, feeMinor } = breakdown;
  const tax = (included: boolean): number =>
    sum(taxes.map((each) => (each.included === included ? each.amountMinor : 0)));
  const parts = [goodsMinor, discountMinor, shippingMinor, feeMinor, tax(false), tax(true), -creditMinor];
  return [totalMinor - creditMinor, ...parts].map((amount) => sign * amount);
}

const paymentsLayouts = {
  /**
   * The default CSV layout. A refund's row shows only its total and leaves the other amount columns empty. Those
   * columns then add up to the gross amounts in the sales report.
   */
  payments: {
    ...amountHeadings,
    rows: (payment) =>
      payment.kind === "exchange-return"
        ? []
        : [
            [
              ...amountCells(payment).map((amount, i) => (i > 0 && payment.sign < 0 ? "" : amount)),
              ...lastCells(payment),
            ],
          ],
  },
  parts: { ...amountHeadings, rows: (payment) => [[...amountCells(payment), ...lastCells(payment)]] },
  taxes: {
    headings: "label,included,collected,refunded,net",
    lastHeadings: ["taxable_collected", "taxable_refunded", "taxable_net", "undetermined"],
    rows: ({ sign, taxes }) => {
      const cells = (amount: number): readonly number[] =>
        sign > 0 ? [amount, 0, amount] : [0, amount, -amount];
      return taxes.map(({ label = "", included, amountMinor, taxableMinor, doubt = "" }) => [
        ...[label, `${included}`, ...cells(amountMinor)],
        ...(taxableMinor === undefined ? ["", "", ""] : cells(taxableMinor)),
        doubt,
      ]);
    },
  },
} as const satisfies Readonly<Record<string, PaymentsLayout>>;

/** Changed orders are remembered in blocks of this many numbers, so that a long period takes little memory. */
const ordersPerBlock = 8;

/** Yields the selected orders that were placed or changed in the period, and some of their neighbors, oldest first. */
async function* readChangedOrders(
  reads: TableReads,
  conditions: OrderConditions,
): AsyncGenerator<readonly OrderState[], void> {
  const { since, until, ...others } = conditions;
  if ((since ?? until) === undefined) return yield* reads.orders(toOrderSelection(others));
  const blocks = new Set<number>();
  for await (const rows of reads.changes(conditions))
    for (const change of rows.flatMap(({ changes }) => changes)) {
      if (!("order" in change) || change.order === undefined) continue;
      const number = typeof change.order === "number" ? change.order : change.order.number;
      blocks.add(Math.floor(number / ordersPerBlock));
    }
  for (const first of Float64Array.from(blocks).sort()) {
    if (blocks.has(first - 1)) continue;
    let end = first;
    while (blocks.has(end)) end++;
    const after = Math.max(others.after ?? -1, first * ordersPerBlock - 1);
    const before = Math.min(others.before ?? Number.MAX_SAFE_INTEGER, end * ordersPerBlock);
    if (before > after + 1) yield* reads.orders(toOrderSelection({ ...others, after, before }));
  }
}

/**
 * Yields the CSV text. `since` and `until` filter the payments and refunds by time; the other conditions filter their
 * orders.
 */
export async function* exportPayments(
  reads: TableReads,
  currency: string,
  conditions: OrderConditions,
  name: keyof typeof paymentsLayouts,
  formatCsvLine: CsvLineFormatter,
): AsyncGenerator<string, void> {
  const table: PaymentsLayout = paymentsLayouts[name];
  const cell = (value: number | string): Cell => (typeof value === "string" ? value : { minor: value });
  const headings = table.headings.split(",");
  const rows = (state: OrderState, payment: Payment): readonly string[] =>
    table.rows(payment).map((values) => {
      const { order } = state;
      const texts = [currency, currentReference(state), payment.refundReference, order.customer];
      const cells = values.map(cell).toSpliced(headings.length, 0, ...texts);
      return formatCsvLine([order.number, new Date(payment.at), payment.kind, ...cells]);
    });
  yield formatCsvLine([
    ...["order_number", "at", "kind", ...headings, "currency", "reference", "refund_reference", "customer"],
    ...(table.lastHeadings ?? []),
  ]);
  for await (const orders of readChangedOrders(reads, conditions)) {
    const credited = await findCreditedOrders(reads, orders);
    const placed = orders.filter(({ order }) => isInPeriod(conditions, order.at));
    const unpaid = await readUnpaid(reads, table.lastHeadings?.includes("unpaid") ? placed : []);
    const lines: string[] = [];
    const turn = new TurnWorkBudget();
    for (const state of orders)
      for (const payment of paymentsAndRefunds(state, credited, unpaid.get(state.order.number) ?? 0)) {
        if (isInPeriod(conditions, payment.at)) lines.push(...rows(state, payment));
        // One order's payment and refunds can have 25,000 taxes, and handling them at once would delay other requests.
        if (turn.shouldYieldAfter(workToExport(payment))) yield setImmediate(lines.splice(0).join(""));
      }
    yield lines.join("");
  }
}
