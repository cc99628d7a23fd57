/** Draws purchases that were paid through a provider, and what staff and payout programs later say about their money. */
import { named } from "../../../src/app/fixture.test-support.ts";
import { present } from "../../../src/lib/assert.ts";
import { type OrderNumber, orderNumber, position } from "../../../src/lib/units.ts";
import { revisionsOf } from "../../../src/market/changes/order-revision.ts";
import { referenceDigest } from "../../../src/market/money/order-payment.ts";
import { linkedOrders, purchaseVersion } from "../../../src/market/money/purchase.ts";
import { prices } from "./draw-orders.test-support.ts";
import type { HistoryWriter } from "./history-writer.test-support.ts";

type Step = (shop: HistoryWriter, order: OrderNumber) => unknown;

export function ordersOfPurchase(shop: HistoryWriter, order: OrderNumber): readonly OrderNumber[] {
  const linked = new Set([order]);
  for (const number of linked)
    for (const other of linkedOrders(shop.order(number))) if (shop.orders.includes(other)) linked.add(other);
  return [...linked].sort((a, b) => a - b);
}

/** Names the order's purchase as a front-end does. Some callers saw an outdated version. */
function namePurchase(shop: HistoryWriter, order: OrderNumber) {
  const purchase = ordersOfPurchase(shop, order);
  const version = purchaseVersion(purchase.map((number) => shop.order(number)));
  return { order, purchase, purchaseVersion: shop.oneIn(10) ? version - 1 : version };
}

/** Draws the revision that staff saw, which is sometimes outdated. */
export const drawRevision = (shop: HistoryWriter, order: OrderNumber) =>
  shop.rules >= 13 &&
  shop.oneIn(2) && {
    ifRevision: Math.max(0, revisionsOf(shop.order(order)).length - shop.pick([0, 0, 0, 0, 0, 1])),
  };

/** There are few ids, so that some purchases share a payment. */
export const drawPaymentId = (shop: HistoryWriter): string => `pi-${shop.rules}-${shop.integer(1, 30)}`;

/** The largest amount exceeds every charge. */
const drawAmount = (shop: HistoryWriter) =>
  shop.rules >= 14 && shop.oneIn(2) && { amountMinor: shop.pick([0, 50, 700, 10_000_000]) };

const setPayment: Step = (shop, order) =>
  shop.send({
    kind: "set-payment",
    ...namePurchase(shop, order),
    ...drawRevision(shop, order),
    ...shop.pick([
      { paid: "provider", reference: drawPaymentId(shop), ...drawAmount(shop) },
      { paid: "provider", reference: drawPaymentId(shop), by: { note: "mistyped" } },
      { paid: "provider", reference: drawPaymentId(shop), droppedSharer: orderNumber(90_000) },
      { paid: "provider", digest: referenceDigest(drawPaymentId(shop)) },
      { paid: "provider" },
      { paid: "elsewhere", ...drawAmount(shop) },
      { paid: "unpaid" },
    ]),
    sharers: shop.oneIn(5) ? [shop.pick(shop.orders)] : [],
  });

const recordPayout: Step = (shop, order) => {
  const outcome = shop.pick([
    { outcome: "settled", amountMinor: 0 },
    { outcome: "failed", amountMinor: 50, failedMinor: 50 },
    { outcome: "shortfall", amountMinor: 7 },
    { outcome: "refused", cause: "exceeds-payments", amountMinor: 50 },
    { outcome: "unknown", cause: "no-payment", amountMinor: 0 },
    { outcome: "unknown", cause: "transferring", amountMinor: 50, transferKey: `payout-${order}` },
  ]);
  for (let times = shop.pick([1, 1, 2]); times > 0; times--)
    shop.send({ kind: "record-payout", ...namePurchase(shop, order), ...outcome });
};

const settleByHand: Step = (shop, order) =>
  shop.send({
    kind: "settle-by-hand",
    ...namePurchase(shop, order),
    ...drawRevision(shop, order),
    ...(shop.oneIn(4) && { failedMinor: 20 }),
  });

const refund: Step = (shop, order) => shop.send({ kind: "refund", order, refundMinor: 50 });

const exchange: Step = (shop, order) =>
  shop.send({
    kind: "exchange",
    order,
    returned: { lines: [{ line: 0, quantity: 1 }], restock: true },
    shape: "single",
    lines: [named(shop.pick(["Wine", "Cork"]), 2)],
    ...drawRevision(shop, order),
    ...shop.pick([{}, { paidElsewhere: true }, { reference: drawPaymentId(shop) }]),
  });

const steps = [
  setPayment,
  setPayment,
  setPayment,
  recordPayout,
  recordPayout,
  settleByHand,
  refund,
  exchange,
];

/** Places `count` orders, and changes their payments. A fifth of the steps may concern any earlier order. */
export function drawPayments(shop: HistoryWriter, count: number): void {
  for (let i = 0; i < count; i++) {
    shop.send({
      kind: "place",
      side: "buy",
      shape: "single",
      lines: [named("Oil", 4)],
      customer: shop.pick(["Ann", "Bob", "Cy"]),
      reference: drawPaymentId(shop),
    });
    shop.pick([refund, exchange])(shop, present(shop.orders.at(-1), "an order"));
    for (let step = 0; step < 8; step++)
      shop.pick(steps)(shop, shop.pick(shop.oneIn(5) ? shop.orders : shop.orders.slice(-3)));
  }
}

/**
 * Places unpaid orders, takes goods back or exchanges them, and then records payments that state their amounts.
 * Each series of payments has its own orders, so that the recorded views show its result.
 */
export function payLater(shop: HistoryWriter): void {
  const newest = (): OrderNumber => present(shop.orders.at(-1), "an order");
  const cash = (amountMinor: number) => ({ paid: "elsewhere", amountMinor }) as const;
  const returned = { lines: [{ line: 0, quantity: 1 }], restock: true };

  for (const isExchange of [false, true]) {
    const chargedMinor = isExchange ? prices.Wine - prices.Oil : 4 * prices.Oil;
    const id = `later-${shop.entries.length}`;
    const card = { paid: "provider", reference: id } as const;
    const carried = {
      paid: "provider",
      digest: referenceDigest(`${id}-erased`),
      by: { carriedFrom: position(90_000) },
    } as const;
    for (const payments of [
      [],
      [cash(0)],
      [cash(500), cash(500), cash(3 * prices.Oil)],
      [cash(chargedMinor + 1), cash(chargedMinor)],
      [cash(500), { paid: "unpaid" }, { paid: "elsewhere" }],
      [{ ...card, amountMinor: 700 }, card, { ...card, reference: `${id}-corrected` }],
      [{ ...carried, amountMinor: 700 }],
    ] as const) {
      shop.send({
        kind: "place",
        side: "buy",
        shape: "single",
        lines: [named("Oil", 4)],
        customer: isExchange ? "Bob" : "Ann",
      });
      const ofNewest = () => ({ order: newest(), purchase: ordersOfPurchase(shop, newest()), sharers: [] });
      if (isExchange) {
        shop.send({ kind: "set-payment", ...ofNewest(), ...cash(4 * prices.Oil) });
        shop.send({
          kind: "exchange",
          order: newest(),
          returned,
          shape: "single",
          lines: [named("Wine", 1)],
        });
      }
      shop.send({ kind: "set-payment", ...ofNewest(), paid: "unpaid" });
      if (!isExchange) shop.send({ kind: "return-units", order: newest(), ...returned });
      for (const payment of payments) shop.send({ kind: "set-payment", ...ofNewest(), ...payment });
      refund(shop, newest());
    }
  }
}

const moveMoney: Step = (shop, order) =>
  shop.send({
    kind: "move-money",
    ...namePurchase(shop, order),
    ...drawRevision(shop, order),
    amountMinor: shop.pick([50, 50, 700, -50, -50, -700]),
    ...shop.pick([{}, {}, {}, { correction: true }, { formerMethod: "unspecified" }]),
    sharers: [],
    blockedPayments: [],
    ...shop.pick([
      { method: "cash", by: { movement: { method: "cash" } } },
      { method: "bank", by: { movement: { method: "bank", reference: `RF-${order}` } } },
    ]),
  });

/** Places orders that say how they are paid, and moves money between their refunds, payments and payouts. */
export function drawMovements(shop: HistoryWriter): void {
  for (let i = 0; i < 16; i++) {
    shop.send({
      kind: "place",
      side: "buy",
      shape: "single",
      lines: [named("Oil", 4)],
      customer: shop.pick(["Ann", "Bob"]),
      ...shop.pick([
        { unpaid: true },
        { unpaid: true },
        { paidElsewhere: true },
        { reference: `moved-${i}` },
      ]),
    });
    const order = present(shop.orders.at(-1), "an order");
    for (let step = 0; step < 8; step++)
      shop.pick([moveMoney, moveMoney, moveMoney, refund, refund, recordPayout, setPayment])(shop, order);
  }
}
