/** Compares a market's order logs and stock with what its clients were told. Replicas can agree and still be wrong. */
import type { OrderOutcome } from "../../shopper/options.ts";
import { sumField } from "../report.ts";

type Order = Omit<OrderOutcome, "outcome">;
/** Units by item name. */
type Stock = ReadonlyMap<string, number>;

export interface MarketRecords {
  /** Nothing but orders may have changed the stock since. */
  readonly initial: Stock;
  /** Each log should hold every order. `unreadable` counts lines. */
  readonly logs: readonly {
    readonly name: string;
    readonly orders: readonly Order[];
    readonly unreadable: number;
  }[];
  readonly catalogs: readonly { readonly name: string; readonly stock: Stock }[];
}

export interface Difference {
  /** reconciliation-text.ts explains each kind, and says what it counts. */
  readonly kind:
    | "missing"
    | `extra-${OrderOutcome["outcome"] | "unrequested"}`
    | "unreadable"
    | `stock-${"within-unknown" | "beyond-unknown" | "against-log"}`
    | "catalogs-differ";
  readonly where: string;
  readonly count: number;
}

export interface Reconciliation extends Readonly<Record<OrderOutcome["outcome"], number>> {
  readonly logs: readonly { readonly name: string; readonly orders: number }[];
  readonly differences: readonly Difference[];
}

const contentOf = ({ name, side, quantity }: Order): string => `${side} ${quantity} ${name}`;

/** Removes the first order with the content of `wanted`, and its number if it has one. Returns false if none matches. */
function removeMatch(orders: Order[], wanted: Order): boolean {
  const index = orders.findIndex(
    (one) =>
      (wanted.number === undefined || one.number === wanted.number) && contentOf(one) === contentOf(wanted),
  );
  if (index >= 0) orders.splice(index, 1);
  return index >= 0;
}

function unitsOf(orders: readonly Order[], item: string, side: Order["side"]): number {
  return sumField(
    orders.filter((one) => one.name === item && one.side === side),
    "quantity",
  );
}

/**
 * Each request accounts for at most one entry of each log. Stock is compared item by item, so that a surplus of one item
 * cannot hide a shortage of another. Only differences with a count above zero are returned.
 */
export function reconcile(
  outcomes: readonly OrderOutcome[],
  { initial, logs, catalogs }: MarketRecords,
): Reconciliation {
  const { confirmed = [], refused = [], unknown = [] } = Object.groupBy(outcomes, ({ outcome }) => outcome);
  const confirmedContents = new Set(confirmed.map(contentOf));
  const differences: Difference[] = [];
  const add = (kind: Difference["kind"], where: string, count: number): void => {
    if (count > 0) differences.push({ kind, where, count });
  };
  for (const { name, orders, unreadable } of logs) {
    const rest = [...orders];
    const match = (requests: readonly Order[]): number =>
      requests.filter((one) => removeMatch(rest, one)).length;
    add("missing", name, confirmed.length - match(confirmed));
    add("extra-unknown", name, match(unknown));
    add("extra-refused", name, match(refused));
    const repeated = rest.filter((one) => confirmedContents.has(contentOf(one))).length;
    add("extra-confirmed", name, repeated);
    add("extra-unrequested", name, rest.length - repeated);
    add("unreadable", name, unreadable);
  }
  const sumOverItems = (units: (item: string) => number): number =>
    [...initial.keys()].reduce((sum, item) => sum + Math.abs(units(item)), 0);
  for (const [i, { name, stock }] of catalogs.entries()) {
    const above = (other: Stock, item: string): number => (stock.get(item) ?? 0) - (other.get(item) ?? 0);
    const surplus = (orders: readonly Order[], item: string): number =>
      above(initial, item) + unitsOf(orders, item, "buy") - unitsOf(orders, item, "sell");
    const withinUnknown = sumOverItems((item) => {
      const units = surplus(confirmed, item);
      return Math.min(Math.abs(units), unitsOf(unknown, item, units < 0 ? "buy" : "sell"));
    });
    add("stock-within-unknown", name, withinUnknown);
    add("stock-beyond-unknown", name, sumOverItems((item) => surplus(confirmed, item)) - withinUnknown);
    for (const log of logs)
      add(
        "stock-against-log",
        `${name} against ${log.name}`,
        sumOverItems((item) => surplus(log.orders, item)),
      );
    for (const other of catalogs.slice(i + 1))
      add(
        "catalogs-differ",
        `${name} against ${other.name}`,
        sumOverItems((item) => above(other.stock, item)),
      );
  }
  return {
    confirmed: confirmed.length,
    refused: refused.length,
    unknown: unknown.length,
    logs: logs.map(({ name, orders }) => ({ name, orders: orders.length })),
    differences,
  };
}
