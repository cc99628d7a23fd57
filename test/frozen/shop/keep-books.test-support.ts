/** Draws what staff, payout programs and restores add to the books of purchases, including those of earlier releases. */
import { named } from "../../../src/app/fixture.test-support.ts";
import { claimKey, type ProviderPayment } from "../../../src/features/orders/money/copy-provider.ts";
import { present } from "../../../src/lib/assert.ts";
import { type OrderNumber, position } from "../../../src/lib/units.ts";
import { bookOf, paymentDigestsOf } from "../../../src/market/money/book/book.ts";
import { total } from "../../../src/market/money/book/movements.ts";
import { purchaseVersion } from "../../../src/market/money/purchase.ts";
import { drawPaymentId, drawRevision, ordersOfPurchase } from "./draw-payments.test-support.ts";
import type { HistoryWriter } from "./history-writer.test-support.ts";

type Step = (shop: HistoryWriter, order: OrderNumber) => unknown;

const statesOf = (shop: HistoryWriter, order: OrderNumber) =>
  ordersOfPurchase(shop, order).map((number) => shop.order(number));

const readBook = (shop: HistoryWriter, order: OrderNumber) =>
  bookOf({ states: statesOf(shop, order), missingOrders: [] });

/** Names the order's purchase as a front-end does. Some callers saw an outdated version. */
const namePurchase = (shop: HistoryWriter, order: OrderNumber) => ({
  order,
  context: { orders: ordersOfPurchase(shop, order), isShared: shop.oneIn(15) },
  purchaseVersion: purchaseVersion(statesOf(shop, order)) - Number(shop.oneIn(15)),
});

const recordMovement: Step = (shop, order) =>
  shop.send({
    kind: "record-movement",
    ...namePurchase(shop, order),
    ...drawRevision(shop, order),
    overpaid: shop.oneIn(4),
    ...shop.pick([
      { amountMinor: shop.pick([50, 700, -50, -700]), method: "cash" },
      {
        amountMinor: shop.pick([50, -50]),
        method: "bank",
        by: { movement: { method: "bank", reference: "RF" } },
      },
      { amountMinor: 700, method: "provider", reference: drawPaymentId(shop) },
      { amountMinor: -50, method: "provider" },
    ]),
  });

const takeBack: Step = (shop, order) =>
  shop.send({
    kind: "record-movement",
    ...namePurchase(shop, order),
    ...shop.pick([{ amountMinor: 0 }, { amountMinor: 50, method: "bank" }]),
    takesBack: shop.pick(["m0.0", ...readBook(shop, order).movements.map(({ id }) => id)]),
    overpaid: false,
  });

const statePayment: Step = (shop, order) =>
  shop.send({
    kind: "state-payment",
    ...namePurchase(shop, order),
    ...shop.pick([
      { paid: "provider", reference: drawPaymentId(shop) },
      { paid: "provider", reference: drawPaymentId(shop), amountMinor: 700 },
      { paid: "elsewhere" },
      { paid: "unpaid" },
    ]),
  });

const refund: Step = (shop, order) => {
  const { context } = namePurchase(shop, order);
  shop.send({
    kind: "refund",
    order,
    refundMinor: 700,
    ...(shop.oneIn(4) && { paidElsewhere: true, context }),
  });
};

/** Copies the provider's records, and again once it has answered the claim. */
const payOut: Step = (shop, order) => {
  const book = readBook(shop, order);
  const { standing, references } = book;
  const payments = paymentDigestsOf(book).flatMap((digest) => {
    const receivedMinor = total(standing.filter((row) => row.digest === digest)) + (shop.oneIn(10) ? 7 : 0);
    return references.has(digest) ? { id: `${references.get(digest)}`, receivedMinor, digest } : [];
  });
  const copy = (refundsOf: (digest: number) => ProviderPayment["refunds"]) =>
    shop.send({
      kind: "copy-provider",
      ...namePurchase(shop, order),
      payments: payments.map(({ digest, ...payment }) => ({ ...payment, refunds: refundsOf(digest) })),
    });
  const reply = copy(() => []);
  const claim = reply?.kind === "copied" ? reply.claim : undefined;
  if (claim === undefined) return;
  const { id, attempt, amountMinor, payment, keyCount } = claim;
  const state = shop.pick(["done", "done", "pending", "failed", "refused", "refused", "refused", "lost"]);
  if (state === "refused")
    shop.send({ kind: "refuse-claim", ...namePurchase(shop, order), claim: id, attempt });
  if (state === "refused" || state === "lost") return;
  const made = { id: `re-${id}`, amountMinor, state, key: claimKey(payments[0]?.id, keyCount) };
  copy((digest) => (digest === payment ? [made] : []));
};

const writeOff: Step = (shop, order) => shop.send({ kind: "write-off-debt", ...namePurchase(shop, order) });
const resume: Step = (shop, order) => shop.send({ kind: "resume-purchase", ...namePurchase(shop, order) });

const carry: Step = (shop, order) =>
  shop.send({
    kind: "carry-book",
    ...namePurchase(shop, order),
    book: {
      movements: [
        { id: `m${90_000 + shop.entries.length}.0`, amountMinor: 50, method: "cash", state: "done" },
      ],
    },
    isCopy: false,
    references: [],
    by: { carriedFrom: position(90_000) },
  });

const steps = [
  recordMovement,
  recordMovement,
  takeBack,
  statePayment,
  refund,
  payOut,
  writeOff,
  resume,
  carry,
];

/** Places orders and changes their books. A fifth of the steps may concern any earlier order. */
export function keepBooks(shop: HistoryWriter): void {
  for (let i = 0; i < 30; i++) {
    shop.send({
      kind: "place",
      side: "buy",
      shape: "single",
      lines: [named("Oil", 4)],
      customer: shop.pick(["Ann", "Bob"]),
      ...shop.pick([
        { unpaid: true },
        { paidElsewhere: true },
        { reference: `book-${i}` },
        { reference: `book-${i}` },
      ]),
    });
    const order = present(shop.orders.at(-1), "an order");
    for (const step of [refund, payOut]) step(shop, order);
    for (let step = 0; step < 6; step++)
      shop.pick(steps)(shop, shop.oneIn(5) ? shop.pick(shop.orders) : order);
  }
}
