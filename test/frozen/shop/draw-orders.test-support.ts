/** Draws orders with several taxes, and the parcels, returns, exchanges, refunds and reversals that their state allows. */
import { named } from "../../../src/app/fixture.test-support.ts";
import type { OrderNumber } from "../../../src/lib/units.ts";
import { countUnits, unitsByLine } from "../../../src/market/changes/order-units.ts";
import { historyForApi } from "../../../src/market/changes/shown-order.ts";
import type { Adjustment } from "../../../src/market/tables/order-details.ts";
import { drawRevision } from "./draw-payments.test-support.ts";
import type { HistoryWriter } from "./history-writer.test-support.ts";

export const prices = { Wine: 8_900, Oil: 1_070, Cork: 33, Guide: 499, Box: 10_501, Sample: 0 } as const;
const names = Object.keys(prices) as (keyof typeof prices)[];

export function drawPurchase(shop: HistoryWriter) {
  const chosen = new Set(Array.from({ length: shop.integer(1, 4) }, () => shop.pick(names)));
  const basket = [...chosen].map((name) => ({ name, quantity: shop.integer(1, 6) }));
  const totals = basket.map(({ name, quantity }) => prices[name] * quantity);
  const total = totals.reduce((sum, each) => sum + each);
  const included = shop.oneIn(2) && ({ included: true } as const);
  const tax = (rate: number, base: number): Adjustment => ({
    kind: "tax",
    label: `VAT ${rate} %`,
    amountMinor: Math.round((base * rate) / (included ? 100 + rate : 100)),
    ...included,
    ...(shop.rules >= 12 &&
      shop.oneIn(3) && { taxableMinor: included ? Math.round((base * 100) / (100 + rate)) : base }),
  });
  const discount = (base: number): Adjustment => ({
    kind: "discount",
    amountMinor: -Math.ceil(base / shop.integer(4, 11)),
  });
  const adjustments: Adjustment[] = [];
  const taxesLines = !shop.oneIn(4);
  for (const [line, base] of totals.entries()) {
    if (taxesLines) adjustments.push({ ...tax(shop.pick([19, 19, 7, 7, 0]), base), line });
    if (shop.oneIn(6)) adjustments.push({ ...tax(2, base), line });
    if (base > 0 && shop.oneIn(4)) adjustments.push({ ...discount(base), line });
    if (shop.oneIn(8)) adjustments.push({ kind: shop.pick(["fee", "shipping"]), amountMinor: 125, line });
  }
  if (!taxesLines) adjustments.push(tax(19, total));
  if (shop.oneIn(6)) adjustments.push({ kind: "tax", amountMinor: Math.round(total / 70) });
  if (total > 0 && shop.oneIn(3)) adjustments.push(discount(total));
  if (shop.oneIn(4)) adjustments.push({ kind: "fee", amountMinor: 199 });
  if (!shop.oneIn(4)) {
    adjustments.push({ kind: "shipping", amountMinor: 690 });
    if (shop.rules >= 10 && !shop.oneIn(4)) adjustments.push({ ...tax(19, 690), of: "shipping" });
    if (shop.rules >= 10 && shop.oneIn(4)) adjustments.push({ ...discount(690), of: "shipping" });
  }
  return {
    shape: "lines" as const,
    lines: basket.map(({ name, quantity }) => named(name, quantity)),
    ...(shop.rules >= 9 && !shop.oneIn(10) && { adjustments }),
    ...(shop.rules >= 9 && shop.oneIn(3) && { metadata: [{ key: "address", value: "1 High St" }] }),
    ...(shop.oneIn(3) && { sourcing: { from: ["north", "default"], isWhole: shop.oneIn(2) } }),
  };
}

interface ShownRefund {
  readonly refundId?: number;
  readonly refundMinor?: number;
  readonly reversedAt?: string;
  readonly line?: number;
  readonly of?: "shipping";
}

interface ShownOrder extends ShownRefund {
  readonly grandTotalMinor?: number;
  readonly refundedMinor?: number;
  readonly owedMinor?: number;
  readonly returns?: readonly ShownRefund[];
  readonly refunds?: readonly ShownRefund[];
  readonly fulfillments?: readonly { readonly id: number; readonly cancelledAt?: string }[];
}

/** What staff see of an order when they choose their next step. */
function inspect(shop: HistoryWriter, order: OrderNumber) {
  const state = shop.order(order);
  const shown = historyForApi(state) as ShownOrder;
  const units = unitsByLine(state).flatMap((ranges, line) =>
    (["fulfilled", "unfulfilled"] as const).map((status) => ({
      line,
      status,
      count: countUnits(ranges[status]),
    })),
  );
  return {
    order,
    state,
    owed: shown.owedMinor,
    refundable: (shown.grandTotalMinor ?? 0) - (shown.refundedMinor ?? 0),
    units: state.cancellation ? [] : units.filter(({ count }) => count > 0),
    refunds: [...(shown.returns ?? []), ...(shown.refunds ?? []), shown].filter(({ refundId }) => refundId),
    parcels: shown.fulfillments?.filter(({ cancelledAt }) => !cancelledAt) ?? [],
  };
}
type Inspected = ReturnType<typeof inspect>;
type Step = (shop: HistoryWriter, order: Inspected) => void;

const drawAmount = (shop: HistoryWriter, max: number): number =>
  shop.integer(0, Math.floor(max / shop.pick([1, 3, 10, 40])));

function drawReturn(shop: HistoryWriter, { units, refundable }: Inspected) {
  const [first, second] = [shop.pick(units), shop.pick(units)];
  const chosen = first.line === second.line || shop.oneIn(2) ? [first] : [first, second];
  const restock = !shop.oneIn(4);
  return {
    lines: chosen.map(({ line, count }) => ({ line, quantity: shop.oneIn(2) ? 1 : shop.integer(1, count) })),
    restock,
    ...((restock || shop.rules >= 11) &&
      shop.oneIn(3) && { location: shop.pick(["default", "north", "damaged"]) }),
    ...(shop.rules >= 9 && !shop.oneIn(5) && { states: chosen.map(({ status }) => status) }),
    ...(shop.oneIn(4) && { refundMinor: shop.oneIn(5) ? 0 : drawAmount(shop, refundable) }),
  };
}

const drawPaidElsewhere = (shop: HistoryWriter) =>
  shop.rules >= 12 && shop.oneIn(4) && { paidElsewhere: !shop.oneIn(4) };

const returnUnits: Step = (shop, seen) => {
  if (seen.units.length > 0)
    shop.send({
      kind: "return-units",
      order: seen.order,
      ...drawReturn(shop, seen),
      ...drawRevision(shop, seen.order),
      ...drawPaidElsewhere(shop),
    });
};

const exchange: Step = (shop, seen) => {
  if (seen.units.length > 0)
    shop.send({
      kind: "exchange",
      order: seen.order,
      returned: drawReturn(shop, seen),
      ...drawPurchase(shop),
    });
};

const drawReference = (shop: HistoryWriter) => shop.oneIn(3) && { reference: `re-${shop.entries.length}` };

const refund: Step = (shop, { order, state, refundable, owed }) => {
  if (refundable === 0) return;
  const line = shop.integer(0, state.order.lines.length - 1);
  const refundMinor = drawAmount(shop, refundable);
  const request = shop.pick([
    { refundMinor },
    { refundMinor: owed ?? refundMinor },
    { refundMinor: drawAmount(shop, state.order.lines[line]?.priceMinor ?? 0), line },
    { refundMinor: shop.pick([100, 345, 690]), of: "shipping" },
  ]);
  shop.send({
    kind: "refund",
    order,
    ...request,
    ...drawRevision(shop, order),
    ...drawReference(shop),
    ...drawPaidElsewhere(shop),
  });
};

/** Records a reversed refund again: unchanged, in halves, or with a misplaced decimal point. */
const recordAgain: Step = (shop, { order, refunds, refundable }) => {
  const reversed = refunds.filter(({ reversedAt }) => reversedAt);
  if (reversed.length === 0 || refundable === 0) return;
  const { refundMinor = 0, line, of } = shop.pick(reversed);
  const target = !shop.oneIn(4) && { ...(line !== undefined && { line }), ...(of && { of }) };
  for (const factor of shop.pick([[1], [1], [1], [0.5, 0.5], [0.1], [1.2], [10]]))
    shop.send({
      kind: "refund",
      order,
      refundMinor: Math.min(Math.ceil(refundMinor * factor), refundable),
      ...target,
      ...drawReference(shop),
    });
};

const reverse: Step = (shop, { order, refunds }) => {
  const standing = refunds.filter(({ reversedAt }) => !reversedAt);
  if (standing.length === 0) return;
  shop.send({
    kind: "reverse-refund",
    order,
    refundId: shop.pick(standing).refundId ?? 0,
    ...drawRevision(shop, order),
  });
  if (shop.oneIn(2)) recordAgain(shop, inspect(shop, order));
};

const correct: Step = (shop, { order, refunds, refundable }) => {
  if (refunds.length === 0) return;
  const { refundId = 0, refundMinor = 0 } = shop.pick(refunds);
  shop.send({
    kind: "correct-refund",
    order,
    refundId,
    refundMinor: drawAmount(shop, refundable + refundMinor),
    freedPaidElsewhere: shop.oneIn(4),
    ...drawRevision(shop, order),
    ...(shop.oneIn(4) && { paidElsewhere: true }),
  });
};

const ship: Step = (shop, { order, state, units }) => {
  const itemsOf = (line: number) => state.order.details?.shipping?.find((each) => each.line === line)?.items;
  const open = units.filter(({ line, status }) => status === "unfulfilled" && itemsOf(line));
  if (open.length === 0) return;
  const { line, count } = shop.pick(open);
  const quantity = shop.integer(1, count);
  const lines = [{ line, quantity }];
  const location = shop.pick(["default", "north"]);
  const parts = (itemsOf(line) ?? []).map((id) => ({
    line,
    id,
    quantity,
    location: shop.pick(["default", "north"]),
  }));
  shop.send({
    kind: "fulfill",
    order,
    tracking: `DHL ${shop.entries.length}`,
    ...drawRevision(shop, order),
    ...shop.pick([{}, { lines }, { lines, location }, { lines, parts }]),
  });
};

const changeParcel: Step = (shop, { order, parcels }) => {
  if (parcels.length === 0) return;
  const parcel = { order, fulfillment: shop.pick(parcels).id, ...drawRevision(shop, order) };
  shop.send(
    shop.oneIn(2)
      ? { kind: "cancel-fulfillment", ...parcel }
      : { kind: "change-tracking", ...parcel, tracking: "UPS 2" },
  );
};

const annotate: Step = (shop, { order }) => {
  shop.send({
    kind: "annotate-order",
    order,
    metadata: [{ key: "address", value: shop.oneIn(2) ? null : "2 Low St" }],
    by: { note: "by phone" },
    ...drawRevision(shop, order),
  });
};

const cancel: Step = (shop, { order }) => {
  shop.send({
    kind: "cancel",
    order,
    ...drawRevision(shop, order),
    ...(shop.oneIn(4) && { writeOff: true }),
    ...drawPaidElsewhere(shop),
  });
};

const weights: readonly (readonly [Step, number])[] = [
  [returnUnits, 12],
  [reverse, 10],
  [refund, 8],
  [ship, 6],
  [correct, 5],
  [changeParcel, 4],
  [recordAgain, 2],
  [exchange, 1],
  [annotate, 1],
  [cancel, 1],
];
const steps = weights.flatMap(([step, weight]) => Array<Step>(weight).fill(step));

/** Places `count` orders, and changes them. A fifth of the steps may concern the orders of earlier rules. */
export function drawOrders(shop: HistoryWriter, count: number): void {
  const earlier = shop.orders.length;
  for (let i = 0; i < count; i++) {
    shop.send({
      kind: "place",
      side: "buy",
      customer: shop.pick(["Ann", "Bob", "Cy"]),
      ...drawPurchase(shop),
    });
    for (let step = 0; step < 18; step++) {
      const order = shop.pick(shop.oneIn(5) ? shop.orders : shop.orders.slice(earlier).slice(-4));
      shop.pick(steps)(shop, inspect(shop, order));
    }
  }
}
