/**
 * Computes the shipping, discounts and taxes of an order that staff enter by hand. Each tax is recorded per order line,
 * so that a later return refunds exactly the tax of the returned units.
 */

import { splitByWeight, sum } from "../../market/money/allocation/line-shares.ts";
import { itemNameInUrl } from "../../market/values/names.ts";
import { parseMinorUnits } from "../shared/format.ts";
import type { Api } from "../shared/market-data.ts";
import { type FormValues, parseAmountField, pickedFromForm } from "./form-values.ts";
import type { Order, SendRequest } from "./office.ts";
import { isSame } from "./refund-preview.ts";

export type Adjustment = Api["Adjustment"];

export interface QuotedLine {
  readonly id: number;
  readonly name: string;
  readonly quantity: number;
  readonly priceMinor: number;
  readonly product?: string | undefined;
}

interface Basket {
  readonly lines: readonly QuotedLine[];
  readonly adjustments: readonly Adjustment[];
}

export interface TaxChoice {
  readonly label: string | undefined;
  readonly included: boolean;
  /** A percentage such as “19%”, or an amount. It is empty if it is not known. */
  readonly rate: string;
}

/** What carries over from the returned units to a new line of an exchange. */
export interface CarriedAmounts {
  readonly discount: Adjustment;
  /** The replaced units' value and taxes. At the same value and rates, their cents stay, so that nothing is owed. */
  readonly old?: { valueMinor: number; taxes: readonly TaxChoice[]; amounts: readonly number[] } | undefined;
}

export const listPrice = ({ priceMinor, quantity }: Pick<QuotedLine, "priceMinor" | "quantity">): number =>
  priceMinor * quantity;

/** Multiplies an amount by a fraction. Halves are rounded up, and a denominator of 0 gives 0. */
export function scaleAmount(amount: number, numerator: number, denominator: number): number {
  const by = BigInt(denominator);
  return by === 0n ? 0 : Number((2n * BigInt(amount) * BigInt(numerator) + by) / (2n * by));
}

/** Rates are counted in millionths, which is four decimals of a percentage. */
const rateDenominator = 1_000_000;

/** Parses a percentage such as “8,875 %”. Returns undefined for any other text, which may be an amount. */
function parseRate(what: string, text: string): number | undefined {
  if (!text.endsWith("%")) return undefined;
  const rate = parseMinorUnits(text.slice(0, -1), 4);
  if (rate === undefined || rate > rateDenominator)
    throw new Error(`The ${what} is not a valid percentage. Enter one from 0 to 100, such as 19%.`);
  return rate;
}

/** The taxes that the form has for an item's id, or for the shipping. */
export function taxesFromForm(values: FormValues, of: number | "shipping"): readonly TaxChoice[] {
  const taxes: TaxChoice[] = [];
  for (let row = 0; `rate-${of}-${row}` in values; row++) {
    const [label, included, rate = ""] = ["label", "included", "rate"].map(
      (name) => values[`${name}-${of}-${row}`],
    );
    if (label || rate) taxes.push({ label: label || undefined, included: Boolean(included), rate });
  }
  return taxes;
}

/**
 * Computes the taxes on one line or the shipping. As on an invoice, each rate is rounded once for the whole order:
 * `taxed` keeps the value that each has been charged on so far.
 */
function taxAmounts(
  taxes: readonly TaxChoice[],
  valueMinor: number,
  decimals: number,
  taxed: Map<string, number>,
) {
  const rates = taxes.map(({ rate }) => parseRate("tax", rate));
  const gross = rateDenominator + sum(taxes.map(({ included }, i) => (included ? (rates[i] ?? 0) : 0)));
  return taxes.map(({ label, included, rate: text }, i) => {
    const [rate, divisor] = [rates[i], included ? gross : rateDenominator];
    if (rate === undefined) return parseAmountField("tax", text, decimals);
    const key = `${label} ${rate} ${divisor}`;
    const before = taxed.get(key) ?? 0;
    taxed.set(key, before + valueMinor);
    return scaleAmount(before + valueMinor, rate, divisor) - scaleAmount(before, rate, divisor);
  });
}

/**
 * Computes an order's shipping, discounts and taxes from the form. Invalid input throws an error to show to the user.
 * In an exchange, `carried` has an entry for each line, and an entered discount is added to the carried ones.
 */
export function computeAdjustments(
  lines: readonly QuotedLine[],
  values: FormValues,
  decimals: number,
  carried: readonly CarriedAmounts[] = [],
): readonly Adjustment[] {
  const prices = lines.map((each, i) => listPrice(each) + (carried[i]?.discount.amountMinor ?? 0));
  const shipping = parseAmountField("shipping", values.shipping || "0", decimals);
  const off = parseRate("discount", values.discount ?? "");
  const discount =
    off === undefined
      ? parseAmountField("discount", values.discount || "0", decimals)
      : scaleAmount(sum(prices), off, rateDenominator);
  if (discount > sum(prices))
    throw new Error("The discount is more than the items cost. Enter a smaller discount.");
  const bases = splitByWeight(discount, prices).map((share, i) => (prices[i] ?? 0) - share);
  const taxed = new Map<string, number>();
  const taxes = [...bases, ...(shipping > 0 ? [shipping] : [])].flatMap((valueMinor, line) => {
    const [chosen, old] = [taxesFromForm(values, lines[line]?.id ?? "shipping"), carried[line]?.old];
    const isKept = old?.valueMinor === valueMinor && isSame(old.taxes, chosen);
    const amounts = isKept ? old.amounts : taxAmounts(chosen, valueMinor, decimals, taxed);
    const tax = { kind: "tax", ...(lines[line] ? { line } : ({ of: "shipping" } as const)) } as const;
    return chosen.map(({ label, included }, i) => ({
      ...tax,
      ...(label && { label }),
      ...(included && { included }),
      amountMinor: amounts[i] ?? 0,
    }));
  });
  const all: readonly Adjustment[] = [
    { kind: "shipping", amountMinor: shipping },
    ...carried.map((each) => each.discount),
    { kind: "discount", amountMinor: -discount },
    ...taxes,
  ];
  // A tax of 0 is kept if it has a label, because the report sums the sales under each label.
  return all.filter(({ kind, label, amountMinor }) => amountMinor !== 0 || (kind === "tax" && label));
}

export const readItem = async (request: SendRequest, item: string | number): Promise<Api["Item"]> =>
  (await request<Api["Item"]>("GET", `items/${typeof item === "number" ? item : itemNameInUrl(item)}`)).data;

/** Looks up the items that the user picked, with their current prices. */
export async function lookUpEnteredLines(
  request: SendRequest,
  values: FormValues,
): Promise<readonly QuotedLine[]> {
  const lines: QuotedLine[] = [];
  for (const picked of pickedFromForm(values.items)) {
    const { id, name, priceMinor, product } = await readItem(request, picked.name);
    lines.push({ id, name, priceMinor, product, quantity: picked.units });
  }
  if (lines.length === 0) throw new Error("The list of items is empty. Pick at least one item.");
  return lines;
}

/** What a dry run says of a new order. It has no number or time, so that two reviews can be compared. */
export type Quote = Pick<Order, "lines" | "adjustments" | "totalMinor" | "grandTotalMinor" | "balance"> & {
  readonly exchange?: Order["exchange"];
};

/** Asks the market what an order or an exchange would record. It throws the refusal that the request would get. */
export async function readQuote(request: SendRequest, path: string, body: object): Promise<Quote> {
  const { data } = await request<Order>("POST", `${path}?dryRun=true`, body);
  const { lines, adjustments = [], totalMinor, grandTotalMinor = totalMinor, exchange, balance } = data;
  return { lines, adjustments, totalMinor, grandTotalMinor, exchange, ...(balance && { balance }) };
}

/** With `maxPriceMinor`, the market refuses the order if a price has risen since the user saw the summary. */
export const basketRequestBody = ({ lines, adjustments }: Basket, values: FormValues) => ({
  lines: lines.map(({ id, quantity, priceMinor }) => ({ id, quantity, maxPriceMinor: priceMinor })),
  adjustments,
  ...(values.customer && { customer: values.customer }),
  ...(values.reference && { reference: values.reference }),
  ...(values.address && { metadata: { address: values.address } }),
  ...(values.skipQueue && { skipQueue: true }),
});
