/**
 * Draws random orders of the items that clients know. An order has one or more lines, sometimes two for the same item.
 * A line names its item by name, id or SKU, and may have a price limit near the current price.
 */
import { present } from "../../../src/lib/assert.ts";
import type { Operation, OrderedLine } from "../../check/history.ts";
import type { Schedule } from "../machines/schedule.ts";

export interface KnownItem {
  readonly id: number;
  readonly name: string;
  readonly sku: string | undefined;
  /** The price from the latest answer to any client. */
  priceMinor: number;
  quantity: number;
}

/** The items that clients know from answers, with their last known state. */
export class KnownItems {
  readonly all: KnownItem[] = [];

  /** Add an item that now exists. */
  add(item: KnownItem): void {
    if (this.all.every(({ name }) => name !== item.name)) this.all.push(item);
  }

  byName(name: string): KnownItem {
    return present(
      this.all.find((item) => item.name === name),
      `the item ${name}`,
    );
  }

  /** Update an item from an answer. */
  updateFromAnswer({ op, status, item: name, value }: Operation): void {
    if (name === undefined || status !== 200 || (op !== "read" && op !== "change")) return;
    const item = this.all.find((one) => one.name === name);
    if (item === undefined) return;
    item.priceMinor = value?.priceMinor ?? item.priceMinor;
    item.quantity = value?.quantity ?? item.quantity;
  }
}

/** A requested line, with the item's id or SKU if it is not requested by name. */
export interface OrderRequestLine extends OrderedLine {
  readonly by?: { readonly id: number } | { readonly sku: string };
}

export interface OrderRequest {
  readonly side: "buy" | "sell";
  readonly lines: readonly OrderRequestLine[];
  /**
   * Whether the order is sent in the API's short form, without a `lines` array. That form allows only one line, and no
   * item ids.
   */
  readonly short: boolean;
  readonly reference?: string;
}

const probabilities = {
  short: 0.5,
  sameItem: 0.5,
  limit: 0.35,
  fairLimit: 0.8,
  id: 0.25,
  sku: 0.25,
  reference: 0.15,
} as const;
const linesMax = 4;
const unitsMax = 5;

export function singleItemOrder(item: string, side: OrderRequest["side"], quantity: number): OrderRequest {
  return { side, lines: [{ item, quantity }], short: true };
}

/** Picks the first item half of the time, so that it is contended. */
export function pickItem(schedule: Schedule, { all }: KnownItems): KnownItem {
  return schedule.chance(0.5) ? present(all[0], "an item") : schedule.pick(all);
}

export function drawOrderRequest(schedule: Schedule, items: KnownItems): OrderRequest {
  const side = schedule.chance(0.55) ? "buy" : "sell";
  const quantity = (): number => schedule.between(1, unitsMax);
  const reference = schedule.chance(probabilities.reference)
    ? { reference: `ref-${schedule.between(1, 9)}` }
    : {};
  const limit = (item: KnownItem): Pick<OrderRequestLine, "limitMinor"> =>
    schedule.chance(probabilities.limit) ? { limitMinor: drawPriceLimit(schedule, side, item) } : {};
  if (schedule.chance(probabilities.short)) {
    const item = pickItem(schedule, items);
    const line = { item: item.name, quantity: quantity(), ...maybeUseSku(schedule, item), ...limit(item) };
    return { side, lines: [line], short: true, ...reference };
  }
  const lines: OrderRequestLine[] = [];
  for (let left = schedule.between(1, linesMax); left > 0; left--) {
    const before = lines.at(-1);
    const item =
      before !== undefined && schedule.chance(probabilities.sameItem)
        ? items.byName(before.item)
        : pickItem(schedule, items);
    lines.push({
      item: item.name,
      quantity: quantity(),
      ...(schedule.chance(probabilities.id) ? { by: { id: item.id } } : maybeUseSku(schedule, item)),
      ...limit(item),
    });
  }
  return { side, lines, short: false, ...reference };
}

function maybeUseSku(schedule: Schedule, { sku }: KnownItem): Pick<OrderRequestLine, "by"> {
  return sku !== undefined && schedule.chance(probabilities.sku) ? { by: { sku } } : {};
}

/**
 * Draws a price limit for an order line. Usually the last known price satisfies it; otherwise it misses that price by
 * one cent, so that the order should be refused.
 */
function drawPriceLimit(schedule: Schedule, side: OrderRequest["side"], { priceMinor }: KnownItem): number {
  const leeway = schedule.chance(probabilities.fairLimit) ? schedule.pick([0, 0, 50]) : -1;
  return Math.max(0, side === "buy" ? priceMinor + leeway : priceMinor - leeway);
}
