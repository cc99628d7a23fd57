/** Generates orders, and what staff then do to them. An action fits any order, so a history stays valid when it shrinks. */
import * as fc from "fast-check";

export const prices = [8900, 1070, 333, 0] as const;

type Drawn<Of> = Of extends fc.Arbitrary<infer Value> ? Value : never;
const record = <Fields>(
  fields: { [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
): fc.Arbitrary<Fields> => fc.record(fields, { noNullPrototype: true }) as fc.Arbitrary<Fields>;
const maybe = <Value>(value: fc.Arbitrary<Value>): fc.Arbitrary<Value | undefined> =>
  fc.option(value, { nil: undefined, freq: 2 });

const basket = record({
  lines: fc.array(
    record({
      item: fc.nat(prices.length - 1),
      quantity: fc.integer({ min: 1, max: 3 }),
      percentOff: fc.constantFrom(0, 13, 30),
      rates: fc.subarray([7, 19]),
    }),
    { minLength: 1, maxLength: 3 },
  ),
  included: fc.boolean(),
  charges: fc.subarray([
    [
      { kind: "shipping", amountMinor: 690 },
      { kind: "tax", label: "19%", amountMinor: 110, of: "shipping", included: true },
    ],
    [{ kind: "fee", amountMinor: 150 }],
  ]),
  percentOff: fc.constantFrom(0, 11),
});

/** The body of an order. A line with two taxes states their taxable amounts. */
export function orderBody({ lines, included, charges, percentOff }: Drawn<typeof basket>): object {
  const adjustments: object[] = charges.flat();
  const addDiscount = (price: number, percent: number, line?: number): void => {
    if (price * percent > 0)
      adjustments.push({ kind: "discount", amountMinor: -Math.ceil((price * percent) / 100), line });
  };
  for (const [line, { item, quantity, rates, ...own }] of lines.entries()) {
    const price = (prices[item] ?? 0) * quantity;
    addDiscount(price, own.percentOff, line);
    addDiscount(price, percentOff);
    for (const rate of rates) {
      const stated = rates.length > 1 && { taxableMinor: Math.floor(price / 3) };
      const amountMinor = Math.floor((price * rate) / 300);
      adjustments.push({ kind: "tax", label: `${rate}%`, amountMinor, line, included, ...stated });
    }
  }
  return {
    lines: lines.map(({ item, quantity }) => ({ name: `item ${item}`, quantity })),
    ...(adjustments.length > 0 && { adjustments }),
  };
}

/** Amounts are cut to what is left of the payment. Indexes wrap around. */
export interface Action {
  readonly kind: "refund" | "return" | "exchange" | "cancel" | "correct" | "reverse" | "erase";
  readonly minor?: number | undefined;
  readonly part?: "order" | "goods" | "shipping" | "fee" | number | undefined;
  readonly paidElsewhere?: boolean | undefined;
  readonly freedPaidElsewhere?: boolean;
  readonly reference?: string | undefined;
  /** The lines of which a unit comes back. */
  readonly lines?: readonly number[];
  /** The refund to correct or reverse. */
  readonly index?: number;
}

/** Equal amounts are frequent, because the inference after a reversal looks for them. */
export const minor = fc.oneof(fc.constantFrom(500, 0, 1070, 8900, 99_999), fc.nat(600), fc.nat(9000));
export const part = fc.constantFrom<Action["part"]>(0, 1, 2, "order", "goods", "shipping", "fee");
const [index, lines] = [fc.nat(5), fc.array(fc.nat(2), { minLength: 1, maxLength: 2 })];
const [paidElsewhere, reference] = [maybe(fc.boolean()), maybe(fc.constant("secret"))];

export const actions = {
  refund: record({ kind: fc.constant("refund"), minor, part, paidElsewhere, reference }),
  return: record({ kind: fc.constant("return"), lines, minor: maybe(minor), paidElsewhere }),
  exchange: record({ kind: fc.constant("exchange"), lines }),
  cancel: record({ kind: fc.constant("cancel"), paidElsewhere }),
  correct: record({
    ...{ kind: fc.constant("correct"), index, minor: maybe(minor), part: maybe(part) },
    ...{ paidElsewhere, reference, freedPaidElsewhere: fc.boolean() },
  }),
  reverse: record({ kind: fc.constant("reverse"), index }),
  erase: record({ kind: fc.constant("erase") }),
} satisfies Record<Action["kind"], fc.Arbitrary<Action>>;

type Weights = Partial<Record<Action["kind"], number>>;
export const usualWeights: Weights = { refund: 6, return: 6, correct: 5, exchange: 1, cancel: 1, erase: 1 };

export function actionLists(weights: Weights, maxLength: number): fc.Arbitrary<readonly Action[]> {
  const choices = Object.entries(weights).map(([kind, weight]) => ({
    weight,
    arbitrary: actions[kind as Action["kind"]],
  }));
  return fc.array(fc.oneof(...choices), { maxLength });
}

export interface History {
  readonly basket: Drawn<typeof basket>;
  /** The rules under which the order is placed, and `early` is done with the requests of version 0.6. */
  readonly rules: number;
  readonly early: readonly Action[];
  readonly later: readonly Action[];
}

/** `reverse` is the weight of reversals among the actions. */
export const histories = (reverse: number): fc.Arbitrary<History> =>
  record({
    basket,
    rules: fc.constantFrom(12, 11, 10),
    early: actionLists({ refund: 6, return: 6, exchange: 1, reverse }, 4),
    later: actionLists({ ...usualWeights, reverse }, 7),
  });
