/** Sends what rules 16 added to the shop's commands, and meets their new refusals. Drawn commands rarely get there. */
import { named } from "../../../src/app/fixture.test-support.ts";
import { queueSkipped } from "../../../src/features/orders/admission.ts";
import { present } from "../../../src/lib/assert.ts";
import type { Hash128 } from "../../../src/lib/hash128.ts";
import { type OrderNumber, position } from "../../../src/lib/units.ts";
import { strangerActor } from "../../../src/market/changes/stranger.ts";
import { requestLimits } from "../../../src/market/values/request-limits.ts";
import type { HistoryWriter } from "./history-writer.test-support.ts";

const byName = (name: string) => ({ kind: "name", name }) as const;
const newId = (shop: HistoryWriter): Hash128 => [shop.entries.length, 0, 0, 9];
const lastOrder = (shop: HistoryWriter) => present(shop.orders.at(-1), "an order");
const single = (name: string, quantity: number) =>
  ({ shape: "single", lines: [named(name, quantity)] }) as const;
const holdLimits = { ticks: 60, ticksMax: 60, unitsMax: 100 };
const unsearched = { searched: position(0), recorded: position(0) };
const oneUnit = { lines: [{ line: 0, quantity: 1 }], restock: true };
const localKey = { id: 0, name: "local" };
const inCash = { by: { movement: { method: "cash", reference: "till 2" } } } as const;

function addItem(shop: HistoryWriter, prefix: string, quantity: number): string {
  const name = `${prefix} ${shop.rules}`;
  shop.send({ kind: "add-item", item: { name, priceMinor: 2_500, quantity } });
  return name;
}

/** Exchanges and refunds orders whose included tax names each possible part. */
function exchangeTaxedOrders(shop: HistoryWriter): void {
  for (const part of [{}, { of: "goods" }, { of: "order" }] as const) {
    const adjustments = [
      { kind: "shipping", amountMinor: 690 },
      { kind: "fee", amountMinor: 199 },
      { kind: "tax", amountMinor: 683, included: true, ...part },
    ] as const;
    shop.send({
      kind: "place",
      side: "buy",
      ...single("Oil", 4),
      adjustments,
      paidElsewhere: true,
      ...inCash,
    });
    const order = lastOrder(shop);
    const exchange = { kind: "exchange", order, returned: oneUnit, ...single("Wine", 1) } as const;
    shop.send({ ...exchange, adjustmentsOmitted: true });
    shop.send({ ...exchange, unpaid: true });
    shop.send({ kind: "cancel", order: lastOrder(shop) });
    shop.send({ kind: "refund", order, refundMinor: 690, of: "shipping", paidElsewhere: true, ...inCash });
    shop.send({ kind: "return-units", order, ...oneUnit });
  }
}

/** Corrects a deposit, pays a refund that the provider has refused, and repeats a movement as a restore does. */
function correctMovements(shop: HistoryWriter): void {
  const ofLast = () => ({ order: lastOrder(shop), purchase: [lastOrder(shop)], sharers: [] });
  const move = (amountMinor: number, more: object = {}) =>
    shop.send({
      ...({ kind: "move-money", amountMinor, method: "cash", blockedPayments: [] } as const),
      ...ofLast(),
      ...inCash,
      ...more,
    });
  shop.send({ kind: "place", side: "buy", ...single("Oil", 4), unpaid: true });
  move(2_000);
  for (const amountMinor of [-2_001, -500]) move(amountMinor, { correction: true, bookedMinor: 0 });
  for (const amountMinor of [1_501, 1_500])
    move(amountMinor, { method: "bank", formerMethod: "cash", bookedMinor: 0 });
  shop.send({ kind: "return-units", order: lastOrder(shop), ...oneUnit });
  for (const amountMinor of [3_000, 1_000])
    shop.send({ kind: "set-payment", ...ofLast(), paid: "provider", reference: "rest", amountMinor });

  shop.send({ kind: "place", side: "buy", ...single("Oil", 4), reference: "disputed" });
  shop.send({ kind: "refund", order: lastOrder(shop), refundMinor: 700 });
  shop.send({ kind: "record-payout", ...ofLast(), outcome: "failed", amountMinor: 700, failedMinor: 700 });
  move(-300, { method: "chargeback" });
  move(-400, { insteadMinor: 400, by: { carriedFrom: position(90_000) } });

  shop.send({ kind: "place", side: "sell", ...single("Cork", 1) });
  move(-33);
}

/** Ships the younger of two orders that share a short shelf, and takes back a unit that may have left either location. */
function shipFromShelves(shop: HistoryWriter): void {
  const name = addItem(shop, "Vase", 9);
  const placeOrder = (quantity: number): OrderNumber => {
    shop.send({ kind: "place", side: "buy", ...single(name, quantity) });
    return lastOrder(shop);
  };
  shop.send({ kind: "transfer", from: "default", to: "north", lines: [named(name, 5)] });
  const [older, order] = [placeOrder(2), placeOrder(6)];
  shop.send({ kind: "fulfill", order, ahead: shop.orders.slice(0, requestLimits.ordersAhead + 1) });
  shop.send({ kind: "fulfill", order, ahead: [older] });
  shop.send({ kind: "return-units", order, ...oneUnit });
  shop.send({ kind: "exchange", order, returned: oneUnit, ...single("Cork", 1) });
  shop.send({ kind: "return-units", order, ...oneUnit, location: "north" });
}

/** Confirms a hold with a wrong total, corrects that, and pays again. Then confirms and pays a hold that a buyer has named. */
function confirmHolds(shop: HistoryWriter): void {
  const hold = newId(shop);
  const confirmation = { hold, reference: "first", adjustments: [{ kind: "fee", amountMinor: 30 }] } as const;
  shop.send({ kind: "hold", hold, ...single("Oil", 1), ...holdLimits, reference: "cart" });
  for (const grandTotalMinor of [1_070, 1_100])
    shop.send({ kind: "confirm-hold", ...confirmation, grandTotalMinor });
  for (const reference of ["first", "second"])
    shop.send({ kind: "settle-hold", hold, reference, ...unsearched });

  const basket = { hold: newId(shop), ...single("Oil", 1), customer: "Cy", reference: "first" };
  shop.send({ kind: "hold", ...basket, ...holdLimits, by: { key: localKey, buyer: "Cy" } });
  shop.send({ kind: "confirm-hold", hold: basket.hold });
  shop.send({ kind: "settle-hold", hold: basket.hold, reference: "third", ...unsearched });
}

/** Asks for an erasure while an order is unshipped, while its refund is unpaid, and once it is finished. */
function eraseWhenFinished(shop: HistoryWriter): void {
  const customer = `Gil ${shop.rules}`;
  shop.send({ kind: "place", side: "buy", ...single("Oil", 2), customer, reference: "gil" });
  const order = lastOrder(shop);
  const erase = () =>
    shop.send({
      kind: "forget-customer",
      customer,
      orders: [order],
      changes: [],
      ifFinished: { linkedOrders: [] },
    });
  erase();
  shop.send({ kind: "fulfill", order });
  shop.send({ kind: "refund", order, refundMinor: 50 });
  erase();
  shop.send({ kind: "record-payout", order, purchase: [order], outcome: "settled", amountMinor: 0 });
  erase();
}

/** Reverses a sale period, empties a bundle's own stock, and lets a stranger order an item before and after it is hidden. */
function restrictItems(shop: HistoryWriter): void {
  const name = addItem(shop, "Hamper", 1);
  const item = byName(name);
  shop.send({ kind: "edit-item", item, uses: [{ item: byName("Cork"), units: 1 }] });
  for (const terms of [{ availableFrom: 2_000 }, { availableUntil: 1_000 }])
    shop.send({ kind: "edit-item", item, terms });
  const order = { kind: "place", side: "buy", ...single(name, 1), by: strangerActor } as const;
  for (let i = 0; i < 2; i++) shop.send(order);
  shop.send({ kind: "edit-item", item, terms: { hidden: true } });
  shop.send(order);
}

/** Gives a sold item a component, and lets an administrator order in its sale. Each succeeds only on request. */
function insist(shop: HistoryWriter): void {
  const name = addItem(shop, "Seat", 9);
  const order = { kind: "place", side: "buy", ...single(name, 1) } as const;
  const edit = { kind: "edit-item", item: byName(name), uses: [{ item: byName("Cork"), units: 1 }] } as const;
  shop.send(order);
  shop.send(edit);
  shop.send({ ...edit, force: true });
  const sale = { name: `gala-${shop.rules}`, items: [name], products: [], admissionSeconds: 10 };
  shop.send({ kind: "create-sale", ...sale, nonce: newId(shop), seedHash: "00", opensAt: 0 });
  shop.send({ ...order, by: { key: localKey } });
  shop.send({ ...order, by: { key: localKey }, admission: queueSkipped });
  shop.send({ kind: "change-sale", name: sale.name, state: "ended" });
}

/** Follows the reversed refund of a return with a smaller one, which must say how it is paid. */
function refundAfterReversal(shop: HistoryWriter): void {
  shop.send({ kind: "place", side: "buy", ...single("Oil", 4) });
  const order = lastOrder(shop);
  shop.send({ kind: "return-units", order, ...oneUnit });
  shop.send({ kind: "reverse-refund", order, refundId: 1 });
  shop.send({ kind: "refund", order, refundMinor: 100 });
  shop.send({ kind: "refund", order, refundMinor: 100, paidElsewhere: false });
}

export function useSafeDefaults(shop: HistoryWriter): void {
  exchangeTaxedOrders(shop);
  correctMovements(shop);
  shipFromShelves(shop);
  confirmHolds(shop);
  eraseWhenFinished(shop);
  restrictItems(shop);
  insist(shop);
  refundAfterReversal(shop);
}
