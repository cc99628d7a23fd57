/**
 * Generates random legal histories for testing the checkers. A model market executes one operation after another. Each
 * operation gets a start and an end time around the moment when it took effect, and is recorded as its client would see
 * it.
 */
import { integerBetween, type Random } from "../../src/lib/random.ts";
import { RandomHolds } from "../features/holds/random-holds.test-support.ts";
import {
  type HistoryHeader,
  type InitialItem,
  type MarketLimits,
  type Operation,
  type OrderedLine,
  placesOrder,
} from "./history.ts";
import type {
  ClientInterval,
  DrawnLines,
  ModelItem,
  ModelMarket,
  WriteDecision,
} from "./model-market.test-support.ts";

export interface RandomHistoryPlan {
  readonly operations: number;
  /** The probability that the outcome of an order, cancellation or change stays unknown. */
  readonly unknown: number;
  /**
   * The probability that an operation is left out of the history. Above 0, the header marks the history as incomplete.
   */
  readonly unrecorded: number;
  /**
   * The maximum time between an operation's linearization point and its start or end. For scale, consecutive
   * operations' linearization points are 100 time units apart.
   */
  readonly spread?: number;
  readonly items?: readonly string[];
  /**
   * Whether to generate operations on holds. If so, linearization points are a second apart, because holds last for
   * seconds.
   */
  readonly holds?: boolean;
}

export interface GeneratedHistory {
  readonly header: HistoryHeader;
  readonly operations: Operation[];
}

const defaultItems = ["FishCo", "BoarCo", "MenhirCo"];
const initialPriceMinor = 1_000;
const marketLimits = { maxQuantity: 60, maxPerOrder: 12 } as const satisfies MarketLimits;

/** An acknowledged order and, once it is cancelled, the log position of its cancellation. */
interface PlacedOrder {
  readonly order: Operation;
  cancelledAt?: number;
}

export function generateRandomHistory(random: Random, plan: RandomHistoryPlan): GeneratedHistory {
  const { items = defaultItems, holds = false } = plan;
  const unit = holds ? secondNs / 100 : 1;
  const spread = (plan.spread ?? 400) * unit;
  const market = new RandomMarket(random, items);
  const initial = market.items.map(({ name, quantity, priceMinor }): InitialItem => {
    return { item: name, quantity, volume: 0, priceMinor };
  });
  const operations: Operation[] = [];
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  for (let i = 0; i < plan.operations; i++) {
    const instant = (i + 1) * 100 * unit;
    const client = between(0, 9);
    const interval = {
      client,
      start: Math.max(0, instant - between(1, spread)),
      end: instant + between(1, spread),
    };
    market.holds.expireDueHolds(instant);
    const ofHold =
      holds && random() < holdsShare ? market.holds.drawOperation(interval, `key-${i}`, instant) : undefined;
    const operation = ofHold ?? market.executeRandomOperation(interval, `key-${i}`);
    if (operation === undefined) continue;
    const isWrite = operation.key !== undefined;
    if (isWrite && random() < 0.05) {
      // Add a copy of the write that gets no answer and never takes effect.
      operations.push({ ...requestFields(operation), key: `never-${i}`, end: null, status: null });
    }
    const isHidden = isWrite && random() < plan.unknown;
    if (placesOrder(operation) && operation.status === 200 && !isHidden)
      market.rememberOrder({ side: "buy", ...operation });
    if (operation.op === "hold" && isHidden) market.holds.forget(operation);
    if (random() < plan.unrecorded) continue;
    if (!isHidden) {
      operations.push(operation);
      continue;
    }
    operations.push({
      ...requestFields(operation),
      ...(random() < 0.5 ? { end: null, status: null } : { status: 504 }),
    });
    if (random() >= 0.3) continue;
    const start = instant + spread + 100 * unit;
    operations.push({ ...operation, start, end: start + between(1, 400) * unit });
  }
  const cancellationsNeedRoom = market.cancellationsNeedRoom;
  const header = { complete: plan.unrecorded === 0, rules: { ...marketLimits, cancellationsNeedRoom } };
  return { header: header.complete ? { ...header, initial } : header, operations };
}

/** Strips the answer from an operation, leaving only the fields that its client knew when sending the request. */
function requestFields({
  status,
  position,
  value,
  reason,
  number,
  ...told
}: Operation): Omit<Operation, "status"> {
  const { op, lines } = told;
  const { hold: _hold, ...withoutHold } = told;
  const rest = op === "hold" ? withoutHold : told;
  const known = op === "cancel" && number !== undefined ? { ...rest, number } : rest;
  if (lines === undefined) return known;
  const { item: _, ...ofLines } = known;
  const isOrdered = op === "cancel" || (op !== "hold" && op.endsWith("hold"));
  return { ...ofLines, lines: isOrdered ? lines : lines.map(({ priceMinor: __, ...line }) => line) };
}

const secondNs = 1_000_000_000;
/** The fraction of generated operations that concern holds, if `RandomHistoryPlan.holds` is set. */
const holdsShare = 0.35;

class RandomMarket implements ModelMarket {
  readonly holds: RandomHolds;
  readonly items: readonly ModelItem[];
  readonly cancellationsNeedRoom: boolean;
  readonly #random: Random;
  readonly #placedOrders: PlacedOrder[] = [];
  #position = 1;
  #nextOrderNumber = 0;

  constructor(random: Random, names: readonly string[]) {
    this.#random = random;
    this.holds = new RandomHolds(this, random);
    this.cancellationsNeedRoom = random() < 0.5;
    this.items = names.map((name) => {
      return { name, quantity: 40, held: 0, volume: 0, priceMinor: initialPriceMinor, position: 1 };
    });
  }

  /** Records an acknowledged order, so that later random operations can query or cancel it. */
  rememberOrder(order: Operation): void {
    this.#placedOrders.push({ order });
  }

  /**
   * Executes a random operation and returns its record. Returns `undefined` if it drew a query or a cancellation while
   * no order exists.
   */
  executeRandomOperation(interval: ClientInterval, key: string): Operation | undefined {
    const dice = this.#random();
    if (dice < 0.38) return this.#placeRandomOrder(interval, key);
    if (dice < 0.46) return this.#cancelRandomOrder(interval, key);
    if (dice < 0.5) return this.#changeRandomItem(interval, key);
    if (dice < 0.85) return this.#readRandomItem(interval);
    if (dice < 0.92) return this.#queryRandomOrder(interval);
    if (dice < 0.94) return { ...interval, op: "query", number: this.#nextOrderNumber, status: 404 };
    const rows = this.items.map(({ name, position: _, held: __, ...value }) => ({ item: name, ...value }));
    return { ...interval, op: "list", status: 200, position: this.#position, rows };
  }

  #randomInteger(low: number, high: number): number {
    return integerBetween(this.#random, low, high);
  }

  #pick<T>(from: readonly T[]): T | undefined {
    return from[this.#randomInteger(0, Math.max(0, from.length - 1))];
  }

  nextNumber(): number {
    return this.#nextOrderNumber++;
  }

  /** Advances the log position by 1 to 3, because in a real market unrecorded commands also take up positions. */
  nextPosition(): number {
    this.#position += this.#randomInteger(1, 3);
    return this.#position;
  }

  drawLines(): DrawnLines {
    const count = this.#random() < 0.6 ? 1 : this.#randomInteger(1, 4);
    const lines = Array.from({ length: count }, () => this.#drawLine());
    const [only] = lines as [OrderedLine];
    const isPlain = count === 1 && only.limitMinor === undefined;
    return { drawn: lines, ...(isPlain ? { item: only.item, quantity: only.quantity } : { lines }) };
  }

  trade(side: "buy" | "sell", lines: readonly OrderedLine[]): WriteDecision {
    return (
      this.#findPriceRefusal(side, lines) ??
      this.#moveStock(lines, side === "buy" ? -1 : 1, marketLimits.maxPerOrder)
    );
  }

  pricesOf({ drawn, lines }: DrawnLines): Pick<Operation, "value" | "lines"> {
    const told = drawn.map((line) => ({ ...line, priceMinor: this.itemOf(line).priceMinor }));
    return lines === undefined ? { value: { priceMinor: told[0]?.priceMinor as number } } : { lines: told };
  }

  #placeRandomOrder(interval: ClientInterval, key: string): Operation {
    const side = this.#random() < 0.7 ? "buy" : "sell";
    const drawn = this.drawLines();
    const { drawn: lines, ...asked } = drawn;
    const order = { ...interval, op: "order", side, ...asked, key } as const;
    const decision = this.trade(side, lines);
    if (decision.status !== 200) return { ...order, ...decision };
    for (const line of lines) this.itemOf(line).volume += line.quantity;
    return { ...order, ...decision, ...this.pricesOf(drawn), number: this.nextNumber() };
  }

  #drawLine(): OrderedLine {
    const { name: item, priceMinor } = this.#pick(this.items) as ModelItem;
    const quantity = this.#randomInteger(1, 9);
    return this.#random() < 0.8
      ? { item, quantity }
      : { item, quantity, limitMinor: priceMinor + this.#randomInteger(-1, 1) };
  }

  itemOf({ item }: Pick<OrderedLine, "item">): ModelItem {
    return this.items.find(({ name }) => name === item) as ModelItem;
  }

  #findPriceRefusal(side: Operation["side"], lines: readonly OrderedLine[]): WriteDecision | undefined {
    for (const line of lines) {
      const { priceMinor } = this.itemOf(line);
      const { item, limitMinor = priceMinor } = line;
      if (side === "buy" ? priceMinor <= limitMinor : priceMinor >= limitMinor) continue;
      const position = this.nextPosition();
      return { item, status: 409, position, reason: "price-changed", value: { priceMinor } };
    }
    return undefined;
  }

  #cancelRandomOrder(interval: ClientInterval, key: string): Operation | undefined {
    const placed = this.#pick(this.#placedOrders);
    if (placed === undefined) return undefined;
    const { item, side, quantity = 0, lines, number } = placed.order;
    const ordered = lines ?? [{ item: item as string, quantity }];
    const facts = lines === undefined ? { item, quantity } : { lines };
    const cancellation = {
      ...interval,
      op: "cancel",
      ...facts,
      side,
      number,
      status: null,
      key,
    } as Operation;
    if (placed.cancelledAt !== undefined) {
      return { ...cancellation, status: 409, position: this.nextPosition(), reason: "already-cancelled" };
    }
    const decision = this.#moveStock(ordered, side === "buy" ? 1 : -1, "cancel");
    if (decision.status === 200) placed.cancelledAt = decision.position;
    return { ...cancellation, ...decision };
  }

  #changeRandomItem(interval: ClientInterval, key: string): Operation {
    const item = this.#pick(this.items) as ModelItem;
    const delta = this.#random() < 0.5 ? undefined : this.#randomInteger(-20, 20);
    const priceMinor =
      delta === undefined || this.#random() < 0.3 ? this.#randomInteger(1_000, 1_010) : undefined;
    const change = {
      ...interval,
      op: "change",
      item: item.name,
      ...(delta !== undefined && { delta }),
      ...(priceMinor !== undefined && { priceMinor }),
      key,
    } as const;
    const moved = this.#moveStock(
      [{ item: item.name, quantity: Math.abs(delta ?? 0) }],
      Math.sign(delta ?? 0),
    );
    if (moved.status !== 200) return { ...change, ...moved };
    item.priceMinor = priceMinor ?? item.priceMinor;
    const { quantity, volume } = item;
    return { ...change, ...moved, value: { quantity, volume, priceMinor: item.priceMinor } };
  }

  /**
   * Adds the units of all lines to the stock (`sign` 1) or removes them (`sign` -1). If that is refused for any item,
   * nothing changes. `most` is the maximum number of units per item. A cancellation passes "cancel" instead.
   */
  #moveStock(
    lines: readonly OrderedLine[],
    sign: number,
    most: number | "cancel" = Number.POSITIVE_INFINITY,
  ): WriteDecision {
    const position = this.nextPosition();
    const units = new Map<ModelItem, number>();
    for (const line of lines) {
      const item = this.itemOf(line);
      units.set(item, (units.get(item) ?? 0) + line.quantity);
    }
    for (const [item, asked] of units) {
      const refused = this.#findStockRefusal(item, asked, sign, most);
      // Record which item caused the refusal. For a single-item request, that is simply the requested item.
      if (refused !== undefined) return { item: item.name, position, ...refused };
    }
    for (const [item, asked] of units) {
      item.quantity += sign * asked;
      item.position = position;
    }
    return { status: 200, position };
  }

  #findStockRefusal(
    { quantity, held }: ModelItem,
    asked: number,
    sign: number,
    most: number | "cancel",
  ): Pick<Operation, "status" | "reason" | "value"> | undefined {
    if (sign < 0 && quantity < asked) {
      return { status: 409, reason: "insufficient-stock", value: { quantity } };
    }
    const room = Math.max(0, marketLimits.maxQuantity - quantity - held);
    const reason = "max-quantity-exceeded";
    if (sign > 0 && room < asked && (most !== "cancel" || this.cancellationsNeedRoom))
      return { status: 409, reason, value: { quantity: room } };
    if (most !== "cancel" && asked > most) return { status: 409, reason, value: { quantity: most } };
    return undefined;
  }

  #readRandomItem(interval: ClientInterval): Operation {
    const { name, position, held: _, ...value } = this.#pick(this.items) as ModelItem;
    return { ...interval, op: "read", item: name, status: 200, position, value };
  }

  #queryRandomOrder(interval: ClientInterval): Operation | undefined {
    const placed = this.#pick(this.#placedOrders);
    if (placed === undefined) return undefined;
    const { order, cancelledAt } = placed;
    const { item, side, quantity, number, value, lines } = order;
    const facts = lines === undefined ? { item, quantity, value } : { lines };
    const found = { ...facts, side, number, position: cancelledAt ?? order.position };
    return {
      ...interval,
      ...found,
      op: "query",
      cancelled: cancelledAt !== undefined,
      status: 200,
    } as Operation;
  }
}

/**
 * Returns a copy of the operation with its quantity increased by `units`. If it has lines, the last line is increased.
 */
export function withMoreUnits(operation: Operation, units: number): Operation {
  const { quantity = 0, lines } = operation;
  const last = lines?.at(-1);
  if (lines === undefined || last === undefined) return { ...operation, quantity: quantity + units };
  return { ...operation, lines: lines.with(-1, { ...last, quantity: last.quantity + units }) };
}

/** The seed of this test run (scripts/test-seed.ts). */
export function firstSeed(): number {
  return Number(process.env.BAZAAR_TEST_SEED ?? 1);
}
