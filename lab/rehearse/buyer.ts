/** One simulated buyer of a rehearsal, who waits in the sale's queue, holds units once admitted, and pays. */

import type { QueueState as Place } from "../../src/client/sale-types.ts";
import type { Hold } from "../../src/client/types.ts";
import { createBuyerToken } from "../harness/buyer-token.ts";
import { type BuyerApi, type Reply, refusalFailure } from "./buyer-api.ts";
import type { BuyerRole } from "./roles.ts";
import type { Shop } from "./shop.ts";
import type { BuyerOutcome, BuyerRecord, Tally } from "./tally.ts";

/** The sale's settings and the services that all simulated buyers share. */
export interface BuyerContext {
  readonly api: BuyerApi;
  readonly shop: Shop;
  /** The secret of the simulated shop's API key. */
  readonly key: string;
  readonly tally: Tally;
  readonly sale: string;
  readonly items: readonly string[];
  /** When the sale opens, in Unix milliseconds. */
  readonly opensMs: number;
  /** The time from the sale's creation to its opening. */
  readonly leadMs: number;
  /** The most units that any buyer asks for. The buyers' quantities are spread evenly from 1 to this number. */
  readonly wantsMax: number;
  readonly holdSeconds: number;
  readonly frontends: number;
  readonly hasBuyerTokens: boolean;
  /** Starts a background task, which the rehearsal awaits before it ends. */
  readonly start: (task: () => Promise<void>) => void;
}

/**
 * Hooks through which a greedy buyer tries to cheat the queue. If `onArrival` obtains a hold, the buyer skips the queue
 * and pays for that hold.
 */
export interface GreedyTricks {
  onArrival(): Promise<Hold | undefined>;
  /**
   * Called in place of the buyer's sleep of `ms` between two polls of the queue, so that a greedy buyer can use the
   * time to cheat.
   */
  wait(ms: number): Promise<void>;
  readonly afterHold: () => Promise<void>;
}

const dayMs = 86_400_000;

export function createBuyer(stage: BuyerContext, role: BuyerRole) {
  const { api, shop, key, tally, sale, items, opensMs, leadMs, wantsMax, holdSeconds, start } = stage;
  const { customer, kind, taste, joinsWaitingList } = role;
  const buyerRecord: BuyerRecord = {
    customer,
    kind,
    outcome: "unfinished",
    ranks: [],
    rank: undefined,
    foundNothing: false,
  };
  /** Maps each queue ticket that this buyer has received to whether it was issued before the sale opened. */
  const tickets = new Map<string, boolean>();
  let token = "";
  let ownTicket: string | undefined;
  let waitingSinceMs = 0;
  let wasAdmitted = false;
  let hasTriedHold = false;
  tally.buyerRecords.push(buyerRecord);

  async function waitInQueue(tricks: GreedyTricks | undefined): Promise<Hold | BuyerOutcome> {
    const leavesMs = opensMs + (role.leaves ?? Number.POSITIVE_INFINITY) * leadMs;
    for (let dueMs = Date.now(); ;) {
      const place = await pollQueue(ownTicket);
      tally.pollLatencies.record(Math.max(0, Date.now() - dueMs) * 1e6);
      ownTicket = place.ticket;
      buyerRecord.rank = place.rank;
      tally.availableUnits = place.available;
      if (place.status === "missed") tally.missedAdmissionCount++;
      const isOver = place.status === "sold-out";
      const result = isOver
        ? await handleSoldOut()
        : place.status === "admitted" && (await handleAdmission(place));
      if (result) return result;
      dueMs = Date.now() + 1_000 * place.retryIn;
      tally.longestPollPauseSeconds = Math.max(tally.longestPollPauseSeconds, place.retryIn);
      if (dueMs > leavesMs) return "left-waiting";
      await (tricks === undefined ? api.sleep(1_000 * place.retryIn) : tricks.wait(1_000 * place.retryIn));
    }
  }

  /**
   * Tries to hold units after the buyer was admitted. Resolves to the hold, to a final outcome, or to `undefined` if
   * the buyer should stay in the queue.
   */
  async function handleAdmission({
    ticket,
    rank = -1,
    available,
  }: Place): Promise<Hold | BuyerOutcome | undefined> {
    if (!wasAdmitted) tally.waitsUntilAdmitted.record(Math.max(0, Date.now() - waitingSinceMs) * 1e6);
    wasAdmitted = true;
    tally.admittedRank = Math.max(tally.admittedRank, rank);
    tally.admittedTicket = { customer, ticket };
    if (kind === "leaving") return "left-admitted";
    if (hasTriedHold && available === 0) return undefined;
    hasTriedHold = true;
    let isOnlyRefused = true;
    for (let tried = 0; tried < items.length; tried++) {
      const reply = await holdWantedUnits(ticket, Math.floor(taste * items.length) + tried);
      if (reply.error === undefined) return reply.data;
      // The buyer's admission has just expired. Go back to polling the queue, which will report the expiry.
      if (reply.error.reason === "not-admitted") return undefined;
      if (reply.error.reason === "insufficient-stock") isOnlyRefused = false;
    }
    if (isOnlyRefused) return "refused";
    buyerRecord.foundNothing = true;
    return undefined;
  }

  /**
   * Requests a hold for as many units as this buyer wants. If it is refused but some units are still available, retries
   * with one unit fewer each time.
   */
  async function holdWantedUnits(ticket: string, choice: number): Promise<Reply<Hold>> {
    for (let quantity = 1 + (role.number % wantsMax); ; quantity--) {
      const startMs = performance.now();
      const reply = await requestHold(ticket, choice, quantity);
      tally.holdLatencies.record((performance.now() - startMs) * 1e6);
      if (reply.error === undefined) return reply;
      tally.recordRefusal(reply.error.reason);
      if (quantity === 1 || !reply.error.available) return reply;
    }
  }

  /**
   * Called when the queue reports that the sale is sold out: the buyer gives up or joins the waiting list. Resolves to
   * `undefined`, to keep queueing, if units have come back meanwhile.
   */
  async function handleSoldOut(): Promise<BuyerOutcome | undefined> {
    if (kind === "leaving") return "left-waiting";
    tally.waitsUntilSoldOut.record(Math.max(0, Date.now() - waitingSinceMs) * 1e6);
    if (!joinsWaitingList) return "sold-out";
    const item = items[Math.floor(taste * items.length)] as string;
    const take = (offer: Hold): void =>
      start(async () => {
        tally.offerCount++;
        buyerRecord.outcome = await shop.checkOut(offer, role);
      });
    shop.awaitedOffers.set(customer, { item, take });
    const body = { name: item, customer, expiresIn: holdSeconds };
    const { error } = await api.call({ path: "-/waiting-list", token: key, body });
    if (error === undefined) {
      tally.waitingListJoinCount++;
      return "waiting-list";
    }
    shop.awaitedOffers.delete(customer);
    tally.recordRefusal(error.reason);
    return error.reason === "item-available" ? undefined : "sold-out";
  }

  function sendQueueRequest(ticket: string | undefined, frontend = role.number): Promise<Reply<Place>> {
    return api.call<Place>({
      path: `-/sales/${sale}/queue`,
      token: token,
      body: { ticket },
      browser: customer,
      isPoll: true,
      frontend,
    });
  }

  /** Polls the queue with the buyer's ticket, or requests a new ticket. Records the ticket and its rank. */
  async function pollQueue(own: string | undefined, frontend?: number): Promise<Place> {
    const reply = await sendQueueRequest(own, frontend);
    if (reply.error !== undefined)
      throw refusalFailure("a buyer's request to join or poll the queue", reply.error);
    const { ticket, rank, opensIn } = reply.data;
    const isEarly = tickets.get(ticket) ?? opensIn !== undefined;
    tickets.set(ticket, isEarly);
    const { ranks } = buyerRecord;
    if (rank !== undefined && !ranks.some((told) => told.rank === rank && told.isEarly === isEarly))
      ranks.push({ customer, rank, isEarly });
    return reply.data;
  }

  /** Requests a hold. `choice` is the item's index, modulo the number of items. */
  function requestHold(ticket: string | undefined, choice = 0, quantity = 1): Promise<Reply<Hold>> {
    const name = items[choice % items.length];
    const body = { name, quantity, customer, expiresIn: holdSeconds, ticket };
    const sender = stage.hasBuyerTokens
      ? { token: token, browser: customer, frontend: role.number }
      : { token: key };
    return api.call<Hold>({ path: "holds", body, ...sender });
  }

  return {
    requestHold,
    pollQueue,
    sendQueueRequest,
    tickets,
    role,

    async visit(tricks?: GreedyTricks): Promise<void> {
      const arrivesMs = opensMs + role.arrives * leadMs;
      waitingSinceMs = Math.max(opensMs, arrivesMs);
      await api.sleep(arrivesMs - Date.now());
      token = createBuyerToken(key, customer, Date.now() + dayMs);
      const early = await tricks?.onArrival();
      // Use the first ticket, because later tickets have later places in the queue.
      [ownTicket] = tickets.keys();
      const result = early ?? (await waitInQueue(tricks));
      if (typeof result === "string") {
        // Keep an outcome that is already set: a waiting-list offer may have been handled before the reply to joining the
        // list arrived.
        if (buyerRecord.outcome === "unfinished") buyerRecord.outcome = result;
      } else {
        tally.holdCount++;
        if (tricks !== undefined) start(tricks.afterHold);
        buyerRecord.outcome = await shop.checkOut(result, role);
      }
      tally.finishedBuyerCount++;
    },
  };
}
export type Buyer = ReturnType<typeof createBuyer>;
