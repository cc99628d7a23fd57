/**
 * What a bookkeeper can check about refunds, with the receipt, the order's page and a calculator. These laws only add up
 * and compare, so they cannot share a mistake with the rules that allocate refunds. Each throws if it is broken.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import {
  type Basket,
  type Breakdown,
  type LineUnits,
  postageTaxLabel,
  type ReplyData,
  sum,
} from "./model-actions.ts";
import { assertMatchesModel } from "./model-assertion.ts";
import { amountOfTax, nameOfTax, paidPerUnit, receiptOf, sumAmounts, taxRate } from "./model-cash.ts";
import type { Order } from "./model-order.ts";
import { isPaidElsewhere, type Refund } from "./model-till.ts";

/** How far rounding may move the amount of one line from the calculator's. */
const roundingMinor = 3;
const columns = ["goodsMinor", "discountMinor", "shippingMinor", "feeMinor"] as const;

function assertBetween(what: string, amount: number, low: number, high: number, lines = 1): void {
  assert(
    amount >= low - lines * roundingMinor && amount <= high + lines * roundingMinor,
    () => `${what} is ${amount}, not between ${low.toFixed(1)} and ${high.toFixed(1)}`,
  );
}

const totalOf = (breakdown: Breakdown): number =>
  sum(columns.map((column) => breakdown[column])) +
  sumAmounts(breakdown.taxes.filter(({ included }) => !included));

/** The money that a receipt or a refund has for each part. The shop's only discount on shipping makes it free. */
function moneyByPart(
  { adjustments = [] }: Basket,
  breakdown: Breakdown,
): Record<"goods" | "shipping" | "fee", number> {
  const isFree = adjustments.some(({ kind, of }) => kind === "discount" && of === "shipping");
  const shipping =
    (isFree ? 0 : breakdown.shippingMinor) +
    amountOfTax(nameOfTax({ label: postageTaxLabel }), breakdown.taxes);
  return { goods: totalOf(breakdown) - shipping - breakdown.feeMinor, shipping, fee: breakdown.feeMinor };
}

/** An amount of the receipt, less the same amount of each standing refund. */
const unrefunded = ({ basket, till }: Order, amountIn: (breakdown: Breakdown) => number): number =>
  amountIn(receiptOf(basket)) -
  sum(till.standingRefunds.map(({ breakdown }) => amountIn(present(breakdown, "a breakdown"))));

const paidForKeptUnits = (order: Order, line: number): number =>
  paidPerUnit(order.basket, line) * order.keptUnits(line).length;

/** What the order's page promises for a return of all kept units of a line. */
const returnable = (order: Order, shown: ReplyData, line: number): number =>
  shown.returnableMinor?.[line] ?? paidForKeptUnits(order, line);

/** Checks all laws on an order as the market shows it, and notes the new breakdowns in its till. */
export function checkRefunds(order: Order, shown: ReplyData): void {
  const added = order.till.refunds.filter(({ breakdown }) => breakdown === undefined);
  checkEachIsListedOnce(order, shown);
  for (const refund of added) checkTakenFromItsPart(order, shown, refund);
  checkWithinReceipt(order, shown);
  checkNothingIsWithheld(order, shown);
  order.till.shown = shown;
  assertMatchesModel(`the debt of order ${shown.number}`, shown.owedMinor, undefined);
}

/** The order lists exactly the accepted refunds, with their marks. A breakdown adds up, and never changes. */
function checkEachIsListedOnce({ till }: Order, shown: ReplyData): void {
  const { number, returns = [], refunds = [], refundId, refundMinor } = shown;
  const {
    refundBreakdown: breakdown,
    refundPaidElsewhere: paidElsewhere,
    refundReversedAt: reversedAt,
  } = shown;
  const cancellation =
    refundId === undefined ? [] : [{ refundId, refundMinor, breakdown, paidElsewhere, reversedAt }];
  const listed = [...returns, ...refunds, ...cancellation].sort((a, b) => a.refundId - b.refundId);
  const standing = till.standingRefunds;
  assertMatchesModel(
    `the refunds of order ${number} (id, amount, paid elsewhere, standing)`,
    listed.map((each) => [each.refundId, each.refundMinor, each.paidElsewhere ?? false, !each.reversedAt]),
    till.refunds.map((each) => [each.id, each.amountMinor, isPaidElsewhere(each), standing.includes(each)]),
  );
  assertMatchesModel(
    `what order ${number} has paid elsewhere`,
    shown.paidElsewhereMinor ?? 0,
    sumAmounts(standing.filter(isPaidElsewhere)),
  );
  for (const [i, refund] of till.refunds.entries()) {
    const what = `the breakdown of refund ${refund.id} of order ${number}`;
    refund.breakdown ??= present(listed[i]?.breakdown, what);
    assertMatchesModel(what, listed[i]?.breakdown, refund.breakdown);
    assertMatchesModel(`the sum of ${what}`, totalOf(refund.breakdown), refund.amountMinor);
  }
}

/** A new refund takes from other parts only when its own is used up. It gives back taxes at the rates of its parts. */
function checkTakenFromItsPart(order: Order, shown: ReplyData, refund: Refund): void {
  const { basket } = order;
  const what = `refund ${refund.id} of order ${shown.number}`;
  const breakdown = present(refund.breakdown, what);
  const taken = moneyByPart(basket, breakdown);
  const { target: { of, line } = {}, lines: returned } = refund;
  const ownLines = line !== undefined && returnable(order, shown, line) > 0 ? [line] : returned;
  if (ownLines) assertMatchesModel(`the goods of ${what}`, taken.goods, refund.amountMinor);
  if (of && unrefunded(order, (each) => moneyByPart(basket, each)[of]) > 0)
    assertMatchesModel(`the ${of} of ${what}`, taken[of], refund.amountMinor);
  const lines = ownLines ?? [...basket.lines.keys()];
  for (const name of receiptOf(basket)
    .taxes.filter(({ label }) => label !== postageTaxLabel)
    .map(nameOfTax)) {
    const ofCharges = sum(
      (["shipping", "fee"] as const).map((part) => taken[part] * taxRate(basket, part, name)),
    );
    const due = lines.map((each) => taken.goods * taxRate(basket, each, name) + ofCharges);
    assertBetween(
      `the tax ${name} of ${what}`,
      amountOfTax(name, breakdown.taxes),
      Math.min(...due),
      Math.max(...due),
      lines.length,
    );
  }
}

/** No part or tax gives back more than was paid for it. Refunding everything gives back the receipt, to the cent. */
function checkWithinReceipt(order: Order, { number }: ReplyData): void {
  const { basket, till } = order;
  const check = (name: string, amountIn: (breakdown: Breakdown) => number): void => {
    const left = unrefunded(order, amountIn);
    assert(
      till.balanceMinor === 0 ? left === 0 : left >= 0,
      `order ${number} has ${left} left of ${name}, and ${till.balanceMinor} in all`,
    );
  };
  for (const part of ["goods", "shipping", "fee"] as const)
    check(part, (each) => moneyByPart(basket, each)[part]);
  for (const name of receiptOf(basket).taxes.map(nameOfTax))
    check(`the tax ${name}`, ({ taxes }) => amountOfTax(name, taxes));
  if (till.balanceMinor === 0) for (const column of columns) check(column, (each) => each[column]);
}

/**
 * Unless staff have decided otherwise, the shop keeps money only for the goods that the buyer keeps, and none of a
 * cancelled order. So a correction must refund what it frees.
 */
function checkNothingIsWithheld(order: Order, shown: ReplyData): void {
  const { basket, till } = order;
  const lines = [...basket.lines.keys()];
  for (const line of lines)
    assertBetween(
      `what is returnable of line ${line} of order ${shown.number}`,
      returnable(order, shown, line),
      0,
      paidForKeptUnits(order, line),
    );
  const promised = sum(lines.map((line) => returnable(order, shown, line)));
  assertBetween(
    `what the shop keeps for the goods of order ${shown.number}`,
    order.isCancelled ? till.balanceMinor : unrefunded(order, (each) => moneyByPart(basket, each).goods),
    promised,
    till.hasChosenAmount ? till.balanceMinor : promised,
    shown.returnableMinor || promised === 0 ? 0 : lines.length,
  );
}

/**
 * A return refunds its units' share of what the order's page has promised. Call this before the units are marked as
 * returned.
 */
export function checkDefaultRefund(
  order: Order,
  lines: readonly LineUnits[],
  { amountMinor }: Pick<Refund, "amountMinor">,
): void {
  const { shown } = order.till;
  if (shown === undefined) return;
  const share = sum(
    lines.map(
      ({ line, quantity }) => (returnable(order, shown, line) * quantity) / order.keptUnits(line).length,
    ),
  );
  assertBetween(`the refund for a return of order ${shown.number}`, amountMinor, share, share, lines.length);
}
