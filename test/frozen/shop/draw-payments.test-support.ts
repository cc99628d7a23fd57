/** Draws purchases that were paid through a provider, and what staff and payout programs later say about their money. */
import { named } from "../../../src/app/fixture.test-support.ts";
import { present } from "../../../src/lib/assert.ts";
import { type OrderNumber, orderNumber } from "../../../src/lib/units.ts";
import { revisionsOf } from "../../../src/market/changes/order-revision.ts";
import { referenceDigest } from "../../../src/market/money/order-payment.ts";
import { linkedOrders, purchaseVersion } from "../../../src/market/money/purchase.ts";
import type { HistoryWriter } from "./history-writer.test-support.ts";

type Step = (shop: HistoryWriter, order: OrderNumber) => unknown;

/** Names the order's purchase as a front-end does. Some callers saw an outdated version. */
function namePurchase(shop: HistoryWriter, order: OrderNumber) {
  const linked = new Set([order]);
  for (const number of linked)
    for (const other of linkedOrders(shop.order(number))) if (shop.orders.includes(other)) linked.add(other);
  const purchase = [...linked].sort((a, b) => a - b);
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
const drawPaymentId = (shop: HistoryWriter): string => `pi-${shop.rules}-${shop.integer(1, 30)}`;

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
