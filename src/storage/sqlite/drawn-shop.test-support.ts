/** Draws a shop's history through the real rules: sales, refunds, erasures, restores and wrong clocks. */
import { idempotencyKeyId, named } from "../../app/fixture.test-support.ts";
import {
  apply,
  type Command,
  decodeCommand,
  emptyMarket,
  encodeCommand,
  latestRules,
  schema,
} from "../../app/schema.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { itemId, position } from "../../lib/units.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { StoredRowCache } from "../../market/state/stored-rows.ts";

const hourMs = 3_600_000;
export const itemNames = ["Cup", "Pot", "Tea", "Set", "Rare"];
/** One more item, which only the first order buys. */
export const soldOnceItem = itemId(itemNames.length + 1);

export function drawnShop(seed: number) {
  const [random, market, stored] = [seededRandom(seed), emptyMarket(), new StoredRowCache(schema)];
  const below = (bound: number): number => integerBetween(random, 0, bound - 1);
  const pick = <T>(values: readonly T[]): T => values[below(values.length)] as T;
  const entries: RowChanges[] = [];
  /** The orders of each order's purchase. */
  const purchases = new Map<number, number[]>();
  let [trueTime, clockError] = [1_767_225_600_000, 0];

  function send(body: object): RowChanges {
    const command = decodeCommand(
      encodeCommand({ id: idempotencyKeyId(entries.length), ...body } as Command),
    );
    const { rows } = apply(market, { at: trueTime + clockError, commands: [command] }, stored);
    stored.remember(rows);
    entries.push(rows);
    for (const { number, details } of rows.orders) {
      const purchase = purchases.get(details?.exchange?.of ?? -1) ?? [];
      purchases.set(number, purchase);
      purchase.push(number);
    }
    return rows;
  }

  const item = (name: string) => ({ kind: "name", name });
  const line = () => named(below(40) === 0 ? "Rare" : pick(itemNames.slice(0, 4)), 2 + below(3));
  const basket = () => ({
    shape: "lines",
    lines: [line(), line()].slice(below(2)),
    customer: `buyer ${below(30)}`,
  });
  /** Now and then it is another order's. */
  const reference = (): string => `pay ${below(12) === 0 ? pick([...purchases.keys()]) : market.nextOrder}`;
  const payment = () =>
    pick([{ reference: reference() }, { reference: reference() }, { paidElsewhere: true }, {}]);
  const oneUnit = { lines: [{ line: 0, quantity: 1 }], restock: true };

  function checkOut(): void {
    const hold = [entries.length, 0, 0, 9];
    send({ kind: "hold", hold, ...basket(), ticks: 30, ticksMax: 60, unitsMax: 100 });
    if (below(4) > 0) send({ kind: "confirm-hold", hold, version: 1, reference: reference() });
  }

  function erase(customer: string): void {
    const isTheirs = (row: object): boolean => JSON.stringify(row).includes(`"${customer}"`);
    const orders = entries.flatMap((rows) => rows.orders.filter(isTheirs).map(({ number }) => number));
    const changes = entries.flatMap((rows) => rows.journal.filter(isTheirs).map((row) => row.position));
    send({ kind: "forget-customer", customer, orders, changes });
  }

  function changeOrder(): void {
    const order = pick([...purchases.keys()].slice(-pick([5, 500])));
    const about = { order, purchase: [...(purchases.get(order) ?? [])], sharers: [] };
    const paidElsewhere = below(3) > 0;
    const settled = { kind: "record-payout", ...about, outcome: "settled", amountMinor: 0 };
    send(
      pick([
        { kind: "refund", order, refundMinor: 7, paidElsewhere },
        { kind: "refund", order, refundMinor: 9, paidElsewhere: true },
        { kind: "return-units", order, ...oneUnit, paidElsewhere },
        { kind: "cancel", order },
        { kind: "reverse-refund", order, refundId: 1 },
        { kind: "correct-refund", order, refundId: 1, refundMinor: 3 },
        {
          kind: "exchange",
          order,
          returned: oneUnit,
          shape: "single",
          lines: [named("Cup", 1)],
          ...payment(),
        },
        { kind: "fulfill", order },
        { kind: "annotate-order", order, metadata: [{ key: "payout", value: "look" }] },
        { kind: "set-payment", ...about, paid: "provider", reference: reference() },
        { kind: "set-payment", ...about, paid: pick(["unpaid", "elsewhere"]) },
        { kind: "move-money", ...about, amountMinor: pick([-7, 100]), blockedPayments: [] },
        { kind: "settle-by-hand", ...about },
        { ...settled, outcome: "failed", amountMinor: 7 },
        settled,
        settled,
      ]),
    );
  }

  function restore(): void {
    market.position = position(market.position + 2 ** 47 + below(1_000));
    send({ kind: "skip-orders", next: market.nextOrder + 1_000 });
  }

  function step(): void {
    trueTime += below(hourMs / 2);
    if (below(25) === 0) clockError = hourMs * pick([0, 0, 0, -0.01, -3, 30, -9_000, 9_000]);
    const action = below(100);
    if (action < 20 || purchases.size === 0)
      send({ kind: "place", side: "buy", ...basket(), ...(below(9) === 0 ? { unpaid: true } : payment()) });
    else if (action < 32) checkOut();
    else if (action < 88) changeOrder();
    else if (action < 90)
      send({ kind: "edit-item", item: item("Tea"), terms: { requiresShipping: below(2) === 0 } });
    else if (action < 95)
      send({
        kind: "edit-item",
        item: item(pick(itemNames)),
        ...pick([{ priceMinor: 100 + below(3) }, { delta: 5 }]),
      });
    else if (action < 99) erase(`buyer ${below(30)}`);
    else if (market.position < 2 ** 50) restore();
  }

  const items = [...itemNames, "Once"].map((name) => ({
    name,
    priceMinor: 100,
    quantity: name === "Set" ? 0 : 90_000,
  }));
  const definition = { name: "stocks", resource: "stocks", currency: "USD", sides: ["buy"], items };
  send({ kind: "found", rules: latestRules, definition });
  send({ kind: "edit-item", item: item("Pot"), terms: { requiresShipping: true } });
  send({
    kind: "edit-item",
    item: item("Set"),
    uses: ["Cup", "Tea"].map((name) => ({ item: item(name), units: 1 })),
  });
  send({ kind: "place", side: "buy", shape: "single", lines: [named("Once", 1)] });
  // No step changes that order.
  purchases.clear();

  let drawnCount = 0;
  return {
    below,
    pick,
    send,
    /** Returns the entries of some more steps. */
    draw(steps: number): readonly RowChanges[] {
      for (let i = 0; i < steps; i++) step();
      const drawn = entries.slice(drawnCount);
      drawnCount = entries.length;
      return drawn;
    },
  };
}
