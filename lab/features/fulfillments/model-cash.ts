/** What a buyer can work out from the receipt with a calculator. Nothing here is rounded to cents. */
import { present } from "../../../src/lib/assert.ts";
import {
  type Adjustment,
  type Basket,
  type Breakdown,
  type Line,
  type ReplyTax,
  shopItems,
  sum,
} from "./model-actions.ts";

export const lineListPrice = ({ name, quantity }: Line): number => shopItems[name].priceMinor * quantity;

export const sumAmounts = (all: readonly { readonly amountMinor: number }[]): number =>
  sum(all.map(({ amountMinor }) => amountMinor));

export const nameOfTax = ({ label, included = false }: Omit<ReplyTax, "amountMinor">): string =>
  `${label}/${included}`;

export const amountOfTax = (name: string, taxes: readonly ReplyTax[]): number =>
  sumAmounts(taxes.filter((tax) => nameOfTax(tax) === name));

function sumAdjustments({ adjustments = [] }: Basket, counts: (adjustment: Adjustment) => boolean): number {
  return sumAmounts(adjustments.filter((each) => !each.included && counts(each)));
}

/** What the shop charges for the basket. */
export const basketGrandTotal = (basket: Basket): number =>
  sum(basket.lines.map(lineListPrice)) + sumAdjustments(basket, () => true);

const receiptTaxes = ({ adjustments = [] }: Basket): readonly Adjustment[] =>
  adjustments.filter(({ kind }) => kind === "tax");

/** The payment, in the form of a refund's breakdown. */
export function receiptOf(basket: Basket): Breakdown {
  const total = (name: Adjustment["kind"]): number => sumAdjustments(basket, ({ kind }) => kind === name);
  return {
    goodsMinor: sum(basket.lines.map(lineListPrice)),
    discountMinor: total("discount"),
    shippingMinor: total("shipping"),
    feeMinor: total("fee"),
    taxes: receiptTaxes(basket),
  };
}

/** A line's index, or a charge. */
type Part = number | "shipping" | "fee";

/** How much of an added adjustment belongs to a line. One for all goods is the same percentage of each line. */
function amountOnLine(basket: Basket, line: number, adjustment: Adjustment): number {
  const { kind, of, amountMinor } = adjustment;
  if (kind === "shipping" || kind === "fee" || of) return 0;
  if (adjustment.line !== undefined) return adjustment.line === line ? amountMinor : 0;
  const values = basket.lines.map(
    (each, i) =>
      lineListPrice(each) + sumAdjustments(basket, (own) => own.kind === "discount" && own.line === i),
  );
  return (amountMinor * present(values[line], "a line")) / sum(values);
}

function paidForLine(basket: Basket, line: number): number {
  const added = basket.adjustments?.filter(({ included }) => !included) ?? [];
  return (
    lineListPrice(present(basket.lines[line], "a line")) +
    sum(added.map((each) => amountOnLine(basket, line, each)))
  );
}

/** What one unit of a line has cost, with discounts and taxes. Assumes that no discount makes a line free. */
export const paidPerUnit = (basket: Basket, line: number): number =>
  paidForLine(basket, line) / present(basket.lines[line], "a line").quantity;

const paidFor = (basket: Basket, part: Part): number =>
  typeof part === "number"
    ? paidForLine(basket, part)
    : sumAdjustments(basket, ({ kind, of }) => kind === part || of === part);

/** An included tax that names no part is in every price without a tax of its own. If those total less, it is in the goods. */
function pricesWithUnnamedTax(basket: Basket, tax: Adjustment): readonly Part[] {
  const lines = [...basket.lines.keys()];
  const untaxed = [...lines, "shipping" as const, "fee" as const].filter(
    (part) =>
      paidFor(basket, part) > 0 &&
      !basket.adjustments?.some(({ kind, line, of }) => kind === "tax" && (line ?? of) === part),
  );
  return sum(untaxed.map((part) => paidFor(basket, part))) >= tax.amountMinor ? untaxed : lines;
}

/** The fraction of a part's payment that is the tax `name`, which is not the tax on postage. */
export function taxRate(basket: Basket, part: Part, name: string): number {
  const rateOf = (tax: Adjustment): number => {
    if (!tax.included || tax.line !== undefined)
      return typeof part === "number" ? amountOnLine(basket, part, tax) / paidForLine(basket, part) : 0;
    const prices = pricesWithUnnamedTax(basket, tax);
    return prices.includes(part) ? tax.amountMinor / sum(prices.map((each) => paidFor(basket, each))) : 0;
  };
  return sum(receiptTaxes(basket).map((tax) => (nameOfTax(tax) === name ? rateOf(tax) : 0)));
}
