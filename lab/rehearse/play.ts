/**
 * Runs the rehearsed sale from start to end. Buyers arrive, and the leader is killed when half of the units are held.
 * Once every buyer has an answer, some orders are cancelled, so that the waiting list gets offers.
 */
import type { BazaarClient } from "../../src/client/client.ts";
import type { Order, Sale } from "../../src/client/types.ts";
import type { Market } from "../harness/market.ts";
import { ClientGroup } from "../shopper/client-group.ts";
import { type BuyerContext, createBuyer } from "./buyer.ts";
import { refusalFailure } from "./buyer-api.ts";
import { greedyTricks } from "./greedy-tricks.ts";
import { fetchItemsWithComponents } from "./operator.ts";
import { type RehearsalOptions, secondsBeforeOpening } from "./options.ts";
import type { BuyerRole } from "./roles.ts";
import { Tally } from "./tally.ts";

export interface SaleRehearsalContext
  extends Pick<BuyerContext, "api" | "key" | "shop" | "items" | "wantsMax"> {
  readonly market: Market;
  /** A client with the operator's credentials. */
  readonly client: BazaarClient;
  readonly options: RehearsalOptions;
  readonly roles: readonly BuyerRole[];
  readonly sale: Sale;
  /** The number of units that are available when the sale is created. */
  readonly units: number;
  readonly readOrders: () => Promise<readonly Order[]>;
  readonly say: (line: string) => void;
}

export type SaleRehearsalResult = Awaited<ReturnType<typeof playSale>>;

const feedPollMs = 500;
const killPollMs = 20;
const progressIntervalMs = 10_000;

/** Runs the sale until all buyers have finished, or until it stalls. Rejects if a request gets no usable answer. */
export async function playSale(context: SaleRehearsalContext) {
  const { market, client, api, key, shop, options, roles, sale, items, units, wantsMax, say } = context;
  const opensMs = Date.parse(sale.opensAt);
  const tally = new Tally();
  const group = new ClientGroup();
  let killedLeader: string | undefined;
  let isQueueOver = false;

  /**
   * Keeps reading the change feed until `isReached` is true. If the sale makes no progress for too long, returns a
   * description of the stall instead.
   */
  async function followFeedUntil(
    goal: string,
    isReached: () => Promise<boolean>,
  ): Promise<string | undefined> {
    let last = { progress: -1, atMs: 0 };
    for (let saidMs = Date.now(); ; await api.sleep(feedPollMs)) {
      group.throwIfFailed();
      await shop.readFeed();
      if (await isReached()) return undefined;
      const nowMs = Date.now();
      const progress = tally.finishedBuyerCount + tally.holdCount + tally.offerCount + shop.payments.length;
      if (progress !== last.progress || nowMs < opensMs) last = { progress, atMs: nowMs };
      const patienceSeconds =
        2 * (sale.admissionSeconds + options.holdSeconds) + Math.ceil(tally.longestPollPauseSeconds) + 60;
      if (nowMs - last.atMs > 1_000 * patienceSeconds)
        return `the sale stood still for ${patienceSeconds} s before ${goal}`;
      if (nowMs - saidMs < progressIntervalMs) continue;
      saidMs = nowMs;
      const seconds = Math.round((nowMs - opensMs) / 1_000);
      const time = seconds < 0 ? `opens in ${-seconds} s` : `open for ${seconds} s`;
      const holds = `${tally.waitsUntilAdmitted.count} admitted, ${tally.holdCount + tally.offerCount} holds, ${shop.payments.length} payments`;
      say(`${time}: ${holds}; ${tally.finishedBuyerCount} of ${roles.length} buyers are done`);
    }
  }

  async function killLeader(): Promise<void> {
    const half = Math.min(units, roles.filter(({ kind }) => kind !== "leaving").length) / 2;
    // Check the available units as well as the number of holds, because one hold of a bundle takes several units.
    const isHalfway = (): boolean => tally.holdCount >= half || tally.availableUnits <= units / 2;
    while (!isHalfway() || Date.now() < opensMs) {
      if (isQueueOver) return;
      await api.sleep(killPollMs);
    }
    await market.leader();
    killedLeader = await market.killOrPauseLeader("kill");
    say(`killed the leader, ${killedLeader}`);
  }

  /**
   * Cancels some orders of each item, and returns how many it cancelled. The number is kept low so that the buyers on
   * the item's waiting list will buy all the freed units, even though some buyers do not pay.
   */
  async function cancelSomeOrders(orders: readonly Order[]): Promise<number> {
    const reliable = roles.filter(({ pays }) => pays === "on-time" || pays === "twice");
    const waiting = Map.groupBy(reliable, ({ customer }) => shop.awaitedOffers.get(customer)?.item);
    const chosen = [...Map.groupBy(orders, ({ lines }) => lines[0]?.name ?? "")].flatMap(([item, own]) => {
      const takers = Math.floor((waiting.get(item)?.length ?? 0) / 2 / wantsMax);
      return own.slice(0, Math.min(takers, Math.ceil(options.shares.cancel * own.length)));
    });
    for (const { number } of chosen) {
      const result = await client.cancelOrder(number);
      if (result.kind === "refused") throw refusalFailure("a cancellation", result);
    }
    const customers = new Set(chosen.map(({ customer }) => customer));
    for (const story of tally.buyerRecords) if (customers.has(story.customer)) story.outcome = "cancelled";
    return chosen.length;
  }

  async function haveHoldsAndOffersEnded(): Promise<boolean> {
    if (group.running.size > 0) return false;
    const awaited = new Set(Array.from(shop.awaitedOffers.values(), ({ item }) => item));
    const stock = await fetchItemsWithComponents(client, items);
    return stock.every(({ name, quantity, held }) => held === 0 && (quantity === 0 || !awaited.has(name)));
  }

  const { readOrders } = context;
  const { holdSeconds, frontends, hasBuyerTokens } = options;
  const leadMs = 1_000 * secondsBeforeOpening(roles.length);
  const stage: BuyerContext = {
    ...{ api, key, shop, tally, sale: sale.name, items, opensMs, leadMs },
    ...{ holdSeconds, frontends, hasBuyerTokens, wantsMax, start: (task) => group.start(task()) },
  };
  for (const role of roles) {
    const buyer = createBuyer(stage, role);
    group.start(buyer.visit(role.kind === "greedy" ? greedyTricks(buyer, stage) : undefined));
  }
  if (options.killsLeader) group.start(killLeader());
  /** Why the rehearsal was abandoned, if the sale stalled. */
  let stall = await followFeedUntil(
    "every buyer has an answer",
    async () => tally.finishedBuyerCount === roles.length,
  );
  isQueueOver = true;
  /** The time from the sale's opening until every buyer had left the queue and finished paying. */
  const queueSeconds = Math.max(0, Date.now() - opensMs) / 1_000;
  const orders = await readOrders();
  const cancelled = stall === undefined ? await cancelSomeOrders(orders) : 0;
  stall ??= await followFeedUntil("the last holds and offers have ended", () => haveHoldsAndOffersEnded());
  /** The time from the sale's creation to the end of the rehearsal. */
  const seconds = (Date.now() - opensMs + leadMs) / 1_000;
  const lastOrder = orders.at(-1);
  /** When the last order was placed before the rehearsal began to cancel orders, in Unix milliseconds. */
  const lastOrderMs = lastOrder && Date.parse(lastOrder.at);
  return { tally, queueSeconds, seconds, lastOrderMs, cancelled, killed: killedLeader, stall };
}
