/**
 * Draws random actions of the simulated mail-order shop. Most are valid; some ask for one unit or one cent too much,
 * and must be refused.
 */
import type { Schedule } from "../../sim/machines/schedule.ts";
import {
  type Action,
  type Adjustment,
  type Basket,
  badgeLine,
  type LineUnits,
  type OrderAction,
  type ParcelRow,
  type PaymentMark,
  postageTaxLabel,
  type Return,
  regularItemNames,
} from "./model-actions.ts";
import { receiptOf } from "./model-cash.ts";
import type { Order, Unit } from "./model-order.ts";
import type { ShopModel } from "./model-shop.ts";

const locations = ["default", "annex"] as const;
const officeActions = ["refund", "refund", "cancel", "edit"] as const;
const warehouseActions = [
  "ship",
  "ship",
  "ship",
  "undo",
  "undo",
  "track",
  "return",
  "return",
  "return",
  "exchange",
  "exchange",
] as const;
const refundTargets = [{}, {}, { of: "goods" }, { of: "shipping" }, { of: "fee" }, { line: 0 }] as const;
const marks: readonly PaymentMark[] = [{}, {}, { paidElsewhere: false }, { paidElsewhere: true }];
const references: readonly PaymentMark[] = [{}, {}, { reference: "transfer 1" }];
const getsDoubleRefund = (number: number): boolean => number % 3 === 1;
/**
 * Only this many of the newest orders are changed, so that several changes hit the same order, concurrently or in
 * sequence.
 */
const recentOrdersToChange = 4;

/**
 * Draws a set of actions to send concurrently. A round that counts the stock still has purchases, but no shipments,
 * returns or exchanges, which would move the goods being counted.
 */
export function drawRound(schedule: Schedule, shop: ShopModel): readonly Action[] {
  const isCounting = schedule.chance(0.3);
  const actions: Action[] = isCounting ? drawStockCounts(schedule, shop) : [];
  // Each customer orders a few times, so that some customers reach their purchase limit.
  const customer = `member-${Math.floor(shop.orders.size / 3) + schedule.between(0, 1)}`;
  actions.push({ kind: schedule.pick(["order", "hold"] as const), basket: drawBasket(schedule, customer) });
  for (const [hold, { basket }] of shop.holds)
    if (schedule.chance(0.6)) actions.push({ kind: "pay", hold, basket });
  const open = [...shop.orders]
    .filter(([, order]) => order.keptUnits().length > 0)
    .slice(-recentOrdersToChange);
  const kinds = isCounting ? officeActions : [...officeActions, ...warehouseActions];
  for (let i = isCounting ? 1 : schedule.between(3, 7); i > 0 && open.length > 0; i--)
    actions.push(drawOrderChange(schedule, schedule.pick(kinds), ...schedule.pick(open)));
  if (!isCounting && open.length > 0)
    actions.push(...drawBadgeActions(schedule, shop, ...schedule.pick(open)));
  for (const [number, order] of open)
    if (getsDoubleRefund(number)) actions.push(...refundShippingTwice(number, order));
  const refunded = [...shop.orders]
    .filter(([, { till }]) => till.refunds.length > 0)
    .slice(-recentOrdersToChange);
  for (const [number, order] of refunded) {
    for (const refundId of order.till.misallocated)
      if (order.till.refunds[refundId - 1]?.state === "paid")
        actions.push({ kind: "correct", number, refundId, correction: { reallocate: true } });
    if (schedule.chance(0.4)) actions.push(drawOrderChange(schedule, "correct", number, order));
  }
  // Every third change names the revision that the round began with. Others of the round may overtake it.
  return withOneWayOfShipping(actions).map((action, i) =>
    "number" in action && i % 3 === 2 ? { ...action, ifRevision: shop.revisionOf(action.number) } : action,
  );
}

/**
 * An undo, or a parcel with a location, can add orders to the queue for a short shelf. A concurrent parcel without a
 * location may rightly follow the earlier or the later queue, so a round keeps only the kind that was drawn first.
 */
function withOneWayOfShipping(actions: readonly Action[]): readonly Action[] {
  const followsList = (action: Action): boolean => action.kind === "ship" && action.location === undefined;
  const shipping = actions.filter(({ kind }) => kind === "ship" || kind === "undo");
  const [kept] = shipping.map(followsList);
  return actions.filter((action) => !shipping.includes(action) || followsList(action) === kept);
}

/**
 * Returns the next step of this scenario: staff refund the shipping twice, and then withdraw the first refund. The
 * second has taken from other parts, so the market advises to allocate it anew.
 */
function refundShippingTwice(number: number, { basket, till }: Order): readonly Action[] {
  const refundMinor = receiptOf(basket).shippingMinor;
  const refund: Action = { kind: "refund", number, refundMinor, target: { of: "shipping" }, mark: {} };
  const [first, second] = till.refunds.filter(({ target }) => target?.of === "shipping");
  if (first === undefined)
    return refundMinor > 0 && till.balanceMinor >= 2 * refundMinor ? [refund, refund] : [];
  return second && first.state === "paid"
    ? [{ kind: "correct", number, refundId: first.id, correction: { refundMinor: 0 } }]
    : [];
}

/**
 * Draws the next step of this scenario: the order's customer joins the waiting list for the item "Badge", gets an
 * offer, and exchanges ordered units for the offered badge. Some customers try twice, or try to use another customer's
 * offer.
 */
function drawBadgeActions(
  schedule: Schedule,
  shop: ShopModel,
  number: number,
  order: Order,
): readonly Action[] {
  const { customer } = order.basket;
  const basket = { customer, lines: [badgeLine] };
  const own = [...shop.offers].find(([, each]) => each.customer === customer);
  const [offer] = own ?? (schedule.chance(0.3) ? shop.offers.entries().next().value : undefined) ?? [];
  if (offer !== undefined)
    return Array.from({ length: schedule.between(1, 2) }, () => ({
      kind: "exchange",
      number,
      back: drawReturn(schedule, order),
      basket,
      offer,
    }));
  if (shop.shelf.hasEnoughFor([badgeLine])) return [{ kind: "order", basket }];
  return [
    [...shop.waitingCustomers.values()].includes(customer) ? { kind: "deliver" } : { kind: "wait", customer },
  ];
}

/**
 * Generates the rows of a random import of shipped parcels. It repeats the last rows of earlier imports, and adds one
 * new parcel that can be shipped. It avoids fully refunded orders, which the import would skip.
 */
export function drawParcelTable(schedule: Schedule, shop: ShopModel): readonly ParcelRow[] {
  const repeated = shop.importedParcels
    .slice(-3)
    .filter(({ number }) => !shop.orders.get(number)?.isCancelled);
  const possible = [...shop.orders]
    .slice(-recentOrdersToChange)
    .flatMap(([number, order]) =>
      order.balanceMinor > 0
        ? order
            .unitsToShip()
            .map(({ line }) => ({ number, line, tracking: `UPS ${shop.importedParcels.length}` }))
        : [],
    )
    .filter((row) => shop.canImport(row));
  return possible.length === 0 ? repeated : [...repeated, schedule.pick(possible)];
}

/**
 * Generates random stocktaking actions. Each reports the true number of units on the shelf, one unit fewer, or that
 * number plus a delivery.
 */
function drawStockCounts(schedule: Schedule, { shelf }: ShopModel): Action[] {
  return (["Hoodie-M", "Hoodie-L"] as const).flatMap((name) =>
    locations.map((location): Action => {
      const delivered = shelf.findPieces(name, location, "free").length < 4 ? schedule.between(2, 9) : 0;
      const expected = shelf.onHand(name, location);
      const found = expected + schedule.pick([0, -1, delivered, delivered]);
      return { kind: "count", name, location, onHand: Math.max(0, found), expected };
    }),
  );
}

function drawBasket(schedule: Schedule, customer: string): Basket {
  const lines = Array.from({ length: schedule.between(1, 3) }, () => ({
    name: schedule.pick(regularItemNames),
    quantity: schedule.between(1, 3),
  }));
  const amount = (): number => schedule.between(1, 490);
  const line = (): number => schedule.between(0, lines.length - 1);
  const possible: readonly Adjustment[] = [
    { kind: "shipping", amountMinor: amount() },
    { kind: "fee", amountMinor: amount() },
    { kind: "discount", amountMinor: -amount() },
    { kind: "discount", amountMinor: -amount(), line: line() },
    { kind: "tax", amountMinor: amount() },
    { kind: "tax", amountMinor: amount(), label: "VAT" },
    { kind: "tax", amountMinor: amount(), line: line(), label: "VAT" },
    { kind: "tax", amountMinor: amount(), line: line(), label: "VAT", included: true },
    { kind: "tax", amountMinor: amount(), of: "shipping", label: postageTaxLabel },
    { kind: "tax", amountMinor: amount(), included: true },
  ];
  const adjustments = schedule.chance(0.2) ? [] : possible.filter(() => schedule.chance(0.5));
  const shipping = adjustments.find(({ kind }) => kind === "shipping");
  if (shipping && schedule.chance(0.3))
    adjustments.push({ kind: "discount", amountMinor: -shipping.amountMinor, of: "shipping" });
  return {
    customer,
    lines,
    ...(adjustments.length > 0 && { adjustments }),
    ...(schedule.chance(0.5) && { metadata: { address: `${amount()} High St` } }),
  };
}

function drawOrderChange(
  schedule: Schedule,
  kind: OrderAction["kind"],
  number: number,
  order: Order,
): OrderAction {
  switch (kind) {
    case "ship": {
      const open = order.unitsToShip();
      return {
        kind,
        number,
        tracking: "DHL 1",
        ...(open.length > 0 && schedule.chance(0.7) && { lines: drawUnits(schedule, open) }),
        ...(schedule.chance(0.6) && { location: schedule.pick(locations) }),
      };
    }
    case "undo":
    case "track": {
      if (order.parcels.length === 0) return drawOrderChange(schedule, "ship", number, order);
      const id = schedule.between(1, order.parcels.length);
      // Never undo a parcel that came from a CSV import. Imports have no idempotency key, so a delayed retry of the
      // import would ship that parcel again.
      if (kind === "undo" && !order.parcels[id - 1]?.isImported) return { kind, number, id };
      return { kind: "track", number, id, tracking: schedule.pick([null, "DHL 2", "DHL 3"]) };
    }
    case "return":
      return { kind, number, back: drawReturn(schedule, order), mark: schedule.pick(marks) };
    case "exchange":
      return {
        kind,
        number,
        back: drawReturn(schedule, order),
        basket: drawBasket(schedule, order.basket.customer),
      };
    case "refund":
      return {
        kind,
        number,
        refundMinor: drawRefund(schedule, order),
        target: schedule.pick(refundTargets),
        mark: drawRefundMark(schedule),
      };
    case "correct":
      return drawCorrection(schedule, number, order);
    case "cancel":
      return { kind, number, mark: schedule.pick(marks) };
    case "edit": {
      const value = schedule.chance(0.3) ? null : `text ${schedule.between(1, 99)}`;
      return { kind, number, metadata: { [schedule.pick(["address", "note"])]: value } };
    }
  }
}

/**
 * Picks one or two of `units` at random, possibly the same one twice, and returns the quantity picked per order line.
 */
function drawUnits(schedule: Schedule, units: readonly Unit[]): readonly LineUnits[] {
  const drawn = Array.from({ length: schedule.between(1, 2) }, () => schedule.pick(units));
  return [...Map.groupBy(drawn, ({ line }) => line)].map(([line, { length }]) => ({
    line,
    quantity: length,
  }));
}

/** A refund with a reference must say whether it was paid elsewhere. */
function drawRefundMark(schedule: Schedule): PaymentMark {
  const mark = { ...schedule.pick(marks), ...schedule.pick(references) };
  return mark.reference === undefined ? mark : { paidElsewhere: true, ...mark };
}

const drawRefund = (schedule: Schedule, { balanceMinor }: Order): number =>
  Math.max(1, schedule.pick([schedule.between(1, 900), balanceMinor - 300, balanceMinor, balanceMinor + 1]));

/** Prefers standing refunds without goods, since their corrections can free money for later returns. */
function drawCorrection(schedule: Schedule, number: number, { till }: Order): OrderAction {
  const preferred = till.standingRefunds.filter(({ target }) => target !== undefined);
  const old = schedule.pick(preferred.length > 0 && schedule.chance(0.6) ? preferred : till.refunds);
  const most = old.amountMinor + till.balanceMinor;
  const amounts = [0, schedule.between(0, old.amountMinor), schedule.between(0, most), most, most + 1];
  const correction = {
    ...(schedule.chance(0.7) && { refundMinor: schedule.pick(amounts) }),
    ...(old.target && schedule.chance(0.3) && { target: schedule.pick(refundTargets) }),
    ...(schedule.chance(0.3) && { freedPaidElsewhere: true }),
    ...(schedule.chance(0.25) && { reallocate: true as const }),
    ...schedule.pick(marks),
    ...schedule.pick(references),
  };
  return { kind: "correct", number, refundId: old.id, correction };
}

function drawReturn(schedule: Schedule, order: Order): Return {
  const lines = drawUnits(schedule, order.keptUnits()).map((units) => ({
    ...units,
    ...(schedule.chance(0.7) && {
      fulfilled: schedule.pick(order.keptUnits(units.line)).parcel !== undefined,
    }),
  }));
  const restock = schedule.chance(0.8);
  return {
    lines,
    restock,
    ...(restock && schedule.chance(0.25) && { location: schedule.pick(locations) }),
    ...(schedule.chance(0.2) && { refundMinor: drawRefund(schedule, order) }),
  };
}
