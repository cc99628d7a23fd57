/**
 * Finds the rates of the taxes that a market has recorded. Bazaar stores only their labels and amounts, so a rate is
 * what fits those. Where that is in doubt, the rate stays empty, and the form asks for it.
 */
import { type PricedLines, sum } from "../../market/money/allocation/line-shares.ts";
import {
  type PaymentPart,
  paymentParts,
  taxesOf,
  taxKey,
} from "../../market/money/allocation/payment-parts.ts";
import type { Api } from "./office.ts";
import type { TaxChoice } from "./quote.ts";

/** A tax's amount, the price without taxes that it was charged on, and how often it may have been rounded. */
type Sample = readonly [taxMinor: number, netMinor: number, roundings: number];

/** The steps in which rates are tried, simplest first, in thousandths of a percent. */
const rateSteps = [1_000, 500, 250, 100, 125];

const percentIn = (label = ""): number => Number(/(\d+(?:[.,]\d+)?)\s*%/.exec(label)?.[1]?.replace(",", "."));

const fitsSample = (percent: number, [taxMinor, netMinor, roundings]: Sample): boolean =>
  Math.abs((netMinor * percent) / 100 - taxMinor) <= (roundings / 2) * (1 + percent / 100);

/** The label's rate if it has one, or else the simplest rate. It must fit, and no other that is as simple. */
function findRate(label: string | undefined, fits: (percent: number) => boolean, steps: number[]): string {
  const candidates = Number.isNaN(percentIn(label))
    ? steps.map((step) => Array.from({ length: 100_000 / step }, (_, i) => (i * step) / 1_000))
    : [[percentIn(label)]];
  const found = candidates.map((rates) => rates.filter(fits)).find(({ length }) => length > 0);
  return found?.length === 1 ? `${found[0]}%` : "";
}

/**
 * The taxes of a report by day. One label may stand for several rates, whose average can look like a rate. So a derived
 * rate must fit every day, and the finer it is, the more days it needs.
 */
export const taxesInUse = ({ total, periods }: Api["SalesReport"]): readonly TaxChoice[] =>
  (total.taxes ?? []).flatMap(({ label, included, other }) => {
    const days = periods.flatMap(({ taxes = [], orders }) =>
      taxes
        .filter((tax) => tax.label === label && tax.included === included && tax.taxable?.undetermined === 0)
        .map((tax): Sample => [tax.collectedMinor, tax.taxable?.collectedMinor ?? 0, orders + 1]),
    );
    const fits = (percent: number) =>
      percent === percentIn(label) || days.every((day) => fitsSample(percent, day));
    return other ? [] : { label, included, rate: findRate(label, fits, rateSteps.slice(0, days.length)) };
  });

/** The taxes on each line of an order, and last on its shipping. They are undefined where the order does not tell. */
export function recordedTaxes(order: PricedLines): readonly (readonly TaxChoice[] | undefined)[] {
  const [parts, taxes] = [paymentParts(order).slice(0, -1), taxesOf(order)];
  const units = order.lines.map(({ quantity }) => quantity);
  const entries = Map.groupBy(order.details?.adjustments?.filter(({ kind }) => kind === "tax") ?? [], taxKey);
  const targets = taxes.map(
    (tax) => entries.get(taxKey(tax))?.map(({ line, of }) => (of === "shipping" ? units.length : line)) ?? [],
  );
  return parts.map((part, index) => {
    const own = taxes.flatMap(({ label, included }, i) => {
      if (!part.taxes[i] && !targets[i]?.includes(index)) return [];
      const sample = (of: readonly PaymentPart[], roundings: number): Sample => [
        sum(of.map((each) => each.taxes[i] ?? 0)),
        sum(of.map((each) => each.paid - sum(each.taxes))),
        roundings,
      ];
      // A tax on the whole order may or may not cover the shipping, and on several lines it may be an average of rates.
      const isOnOrder = targets[i]?.includes(undefined);
      const readings = isOnOrder
        ? [parts.slice(0, -1), parts].map((of) => sample(of, sum(units) + 1))
        : [sample([part], (units[index] ?? 1) + Math.sign((targets[i]?.length ?? 1) - 1))];
      const fits = (percent: number): boolean => readings.some((each) => fitsSample(percent, each));
      return { label, included, rate: findRate(label, fits, isOnOrder && units.length > 1 ? [] : rateSteps) };
    });
    const isUntold = taxes.length > 0 && (part.paid === 0 || targets.flat().includes(undefined));
    // If one tax has no rate, they may be on different parts of a bundle, and the others fit only by chance.
    if (own.some(({ rate }) => !rate)) return own.map((tax) => ({ ...tax, rate: "" }));
    return own.length === 0 && isUntold ? undefined : own;
  });
}
