/**
 * Starts the market that the fuzzer targets, and observes what fuzzing must not disturb: that its processes keep
 * running, its stock adds up, and its memory stays bounded.
 */
import assert from "node:assert/strict";
import { call, dataOf } from "../../lab/harness/http.ts";
import { Market, type MarketOptions, type ProcessRow } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { itemNames } from "./http-heads.ts";
import type { Reply } from "./replies.ts";
import type { FuzzRequest } from "./requests.ts";

const initialStock = 1_000_000_000;
/**
 * The market's initial items. Two of the fuzzer's names are left out: "lamp" differs from "Lamp" only in case, and
 * "Nothing" serves as an unknown item.
 */
const marketItems = itemNames
  .filter((name) => name !== "lamp" && name !== "Nothing")
  .map((name, i) => ({
    name,
    ...(i % 2 === 0 && { topic: "tools" }),
    priceMinor: 100 + i,
    quantity: name === "Rare" ? 3 : initialStock,
  }));

export class FuzzedMarket {
  readonly market: Market;

  private constructor(market: Market) {
    this.market = market;
  }

  static async start(options: MarketOptions = {}): Promise<FuzzedMarket> {
    const definition = { name: "wares", resource: "wares", sides: ["buy", "sell"], items: marketItems };
    return new FuzzedMarket(await Market.start({ ...options, definition }));
  }

  async get(path: string): Promise<Readonly<Record<string, unknown>>> {
    const answer = await call(`${this.market.url}${path}`);
    assert.equal(answer.status, 200, answer.body);
    return JSON.parse(answer.body) as Readonly<Record<string, unknown>>;
  }

  async close(): Promise<void> {
    await this.market.close();
  }
}

/** Returns each process's name, pid and restart count, which fuzzing must not change. */
export async function listPidsAndRestarts({ market }: FuzzedMarket): Promise<readonly unknown[]> {
  const { processes } = await market.untilHealthy();
  return processes.map(({ name, pid, restarts }) => ({ name, pid, restarts }));
}

const mebibyte = 2 ** 20;

/** Returns each process's resident memory in MiB. */
export async function readResidentMiB({ market }: FuzzedMarket): Promise<ReadonlyMap<string, number>> {
  const { processes } = await market.status();
  const size = ({ rssBytes = 0 }: ProcessRow): number => Math.round(rssBytes / mebibyte);
  return new Map(processes.map((row) => [row.name, size(row)]));
}

interface ListedOrder {
  readonly number: number;
  readonly status: string;
  readonly type: "buy" | "sell";
  readonly lines: readonly { readonly id: number; readonly quantity: number }[];
}

async function fetchAllOrders(fuzzed: FuzzedMarket): Promise<ListedOrder[]> {
  const orders: ListedOrder[] = [];
  for (let before = ""; ;) {
    const page = await fuzzed.get(`/orders?limit=1000${before}`);
    orders.push(...(page.data as ListedOrder[]));
    if (page.next === undefined) return orders;
    before = `&before=${page.next}`;
  }
}

/**
 * Records the orders, new items and stock changes that replies have confirmed, to compare them with the market
 * afterwards.
 */
export class ConfirmedChanges {
  readonly placedOrderNumbers = new Set<number>();
  readonly addedItemIds = new Set<number>();
  /**
   * The number of orders and items that may or may not have been added, because their requests got no answer or an
   * unknown outcome.
   */
  unknownOutcomeCount = 0;
  /** The net units that PATCH requests added to each item's stock, keyed by item id. */
  readonly #stockDeltaByItem = new Map<number, number>();
  /** The idempotency keys of the stock changes that `#stockDeltaByItem` already includes. */
  readonly #recordedIdempotencyKeys = new Set<string>();
  /** Whether a stock change has an unknown outcome, in which case stock levels cannot be checked. */
  isStockUncertain = false;

  /** Records the orders and items that the reply to a successful POST confirms. */
  recordPostReply(body: Buffer): void {
    const { data } = JSON.parse(body.toString()) as { readonly data?: unknown };
    for (const one of Array.isArray(data)
      ? (data as { readonly data?: unknown }[]).map((slot) => slot.data)
      : [data]) {
      if (typeof one !== "object" || one === null) continue;
      const { order_number: number, id } = one as Record<string, unknown>;
      if (typeof number === "number") this.placedOrderNumbers.add(number);
      else if (typeof id === "number") this.addedItemIds.add(id);
    }
  }

  /**
   * Records the result of a PATCH of an item, once per idempotency key. The `Idempotent-Replayed` header cannot be used
   * to skip duplicates: after a leader change the front-end retries by itself, so even the first reply may have it.
   */
  recordItemChange({ body }: Pick<FuzzRequest, "body">, reply: Reply): void {
    if (reply.status === 504) this.isStockUncertain = true;
    if (reply.status !== 200 || body === undefined || body.length === 0) return;
    const key = present(reply.headers.get("idempotency-key"), "a change's key").replace(/^"(.*)"$/, "$1");
    if (this.#recordedIdempotencyKeys.has(key)) return;
    this.#recordedIdempotencyKeys.add(key);
    const { delta = 0 } = JSON.parse(body.toString().replace(/^\ufeff/, "")) as { readonly delta?: number };
    const { data } = JSON.parse(reply.body.toString()) as { readonly data: { readonly id: number } };
    this.#stockDeltaByItem.set(data.id, this.stockDelta(data.id) + delta);
  }

  /** Returns the net units that PATCH requests have added to an item's stock. */
  stockDelta(id: number): number {
    return this.#stockDeltaByItem.get(id) ?? 0;
  }

  /** Compares the recorded effects with the market's actual orders and stock. Returns a message for each difference. */
  async findDifferences(fuzzed: FuzzedMarket): Promise<string[]> {
    const found: string[] = [];
    const orders = await fetchAllOrders(fuzzed);
    const untold = orders
      .filter(({ number }) => !this.placedOrderNumbers.has(number))
      .map(({ number }) => number);
    if (untold.length > this.unknownOutcomeCount) {
      found.push(
        `${untold.length} orders that no reply confirmed (${untold.slice(0, 9)}), ${this.unknownOutcomeCount} unknown`,
      );
    }
    const lost = this.placedOrderNumbers.size - (orders.length - untold.length);
    if (lost !== 0) found.push(`${lost} acknowledged orders are missing`);
    const net = new Map<number, number>();
    for (const { type, status, lines } of orders) {
      if (status === "cancelled") continue;
      for (const { id, quantity } of lines) {
        net.set(id, (net.get(id) ?? 0) + (type === "sell" ? quantity : -quantity));
      }
    }
    for (const [i, { name, quantity }] of marketItems.entries()) {
      const item = dataOf(await call(`${fuzzed.market.url}/wares/${i + 1}`));
      const shown = Number(item.quantity) + Number(item.held);
      const expected = quantity + (net.get(i + 1) ?? 0) + this.stockDelta(i + 1);
      if (shown !== expected && !this.isStockUncertain)
        found.push(`${name}: ${shown} are left, its orders leave ${expected}`);
    }
    const check = await fuzzed.market.findReplicaDifferences("--deep");
    return check === "" ? found : [...found, check];
  }
}
