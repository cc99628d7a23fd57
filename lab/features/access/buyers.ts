/**
 * Simulated buyers who authenticate with tokens. Each buyer holds the same few items again and again, and so reaches
 * the per-buyer limits on held units and holding time. Buyers also try to access each other's holds and orders. Their
 * writes are recorded in the history, like those of all other clients.
 */
import type { Operation } from "../../check/history.ts";
import type { Sender } from "../../sim/market/clients.ts";
import { writeUntilAnswered, writeWithNewKey } from "../../sim/market/retried-write.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import type { Write } from "../../sim/market/writes.ts";
import {
  confirmHoldWrite,
  extendHoldWrite,
  type PlacedHold,
  placeHoldWrite,
  queryHold,
  releaseHoldWrite,
} from "../holds/requests.ts";
import type { Callers } from "./callers.ts";
import type { Operator } from "./operator.ts";
import type { AccessSituation } from "./situations.ts";

/**
 * Two names differ only in case. A search by customer finds both, but the market must treat them as different buyers.
 */
const buyerNames = ["ann@example.com", "Ann@example.com", "bob"] as const;
const tabsPerBuyer = 2;
const holdDurations = [1, 2, 3, 8] as const;
/** Each array gives the quantities of one hold's lines. No single hold exceeds the limit of units per buyer. */
const holdQuantities = [[1], [2], [3], [1, 1], [1, 2]] as const;
const crossBuyerAccessEveryMs = 400;
/**
 * Attempts to access another buyer's hold or order target only the newest ones, because new holds are likely to be
 * active. This is the number of candidates.
 */
const recentHoldCount = 5;
const firstBuyerClientId = 3_000_000;

export function createBuyers(
  { clients, reached }: SimulationContext<AccessSituation>,
  callers: Callers,
  operator: Operator,
) {
  const { schedule, http, ports } = clients;
  const createdHolds: (PlacedHold & { readonly buyer: string })[] = [];
  const orderNumbers: number[] = [];
  const lastKeyNumberByBuyer = new Map<string, number>();

  async function keepShopping(client: number, buyer: string): Promise<void> {
    while (!clients.isStopped) {
      const canSignTokens = operator.shopKey.by.keyId !== undefined;
      if (canSignTokens && !clients.isBusy) await holdAndFollowUp(client, buyer);
      await http.wait(schedule.random() * 1_500);
    }
  }

  async function holdAndFollowUp(client: number, buyer: string): Promise<void> {
    const lines = schedule.pick(holdQuantities).map((quantity) => {
      return { item: schedule.pick(["Rope", "Rope", "Chair"]), quantity };
    });
    const made = await writeAsBuyer(
      client,
      buyer,
      placeHoldWrite({ side: "buy", lines, short: false }, schedule.pick(holdDurations)),
    );
    if (made?.status !== 200 || made.hold === undefined) return;
    const held = { hold: made.hold, lines, reference: undefined, buyer };
    createdHolds.push(held);
    await http.wait(schedule.random() * 1_200);
    if (clients.isStopped) return;
    const plan = schedule.pick(["release", "release", "extend", "pay", "leave"]);
    if (plan === "extend")
      await writeAsBuyer(client, buyer, extendHoldWrite(held, schedule.pick(holdDurations)));
    if (plan === "release")
      await writeAsBuyer(client, buyer, {
        ...releaseHoldWrite(held),
        others: [extendHoldWrite(held, 1).request],
      });
    if (plan !== "pay") return;
    const { number } = (await writeWithNewKey(clients, client, confirmHoldWrite(held, "paid"))) ?? {};
    if (number === undefined) return;
    orderNumbers.push(number);
    reached("a buyer's hold was confirmed");
  }

  /**
   * Sends a write with the buyer's token until it is answered. All buyers deliberately use the same idempotency keys as
   * the shop (`key-1`, `key-2`, ...), to test that the market keeps them apart. The recorded history prefixes each key
   * with the buyer's name.
   */
  function writeAsBuyer(client: number, buyer: string, write: Write): Promise<Operation | undefined> {
    const number = (lastKeyNumberByBuyer.get(buyer) ?? 0) + 1;
    lastKeyNumberByBuyer.set(buyer, number);
    const key = `key-${number}`;
    const withToken = callers.authenticatedSender((port) =>
      callers.buyerToken(operator.shopKey, buyer, port),
    );
    const sender: Sender = (port, request, timeoutMs) =>
      withToken(port, { ...request, headers: { ...request.headers, "idempotency-key": key } }, timeoutMs);
    const own: Write = {
      ...write,
      // Each buyer may hold units only for a limited time, so the market may grant a shorter hold than requested. The
      // history therefore records only the guaranteed minimum of one second.
      asked: { ...write.asked, ...(write.asked.expiresIn !== undefined && { expiresIn: 1 }) },
      request: { ...write.request, sender },
      // `others` lists different requests with which the test may reuse this idempotency key. Keep only the first,
      // because buyers lack the permission for the rest.
      others: write.others.slice(0, 1).map((other) => ({ ...other, sender })),
    };
    return writeUntilAnswered(clients, { client, write: own, key: `${buyer} ${key}` });
  }

  /**
   * Lets a buyer try to read arbitrary orders, or to read, extend or release another buyer's hold. These requests must
   * have no effect, so they are not recorded in the history.
   */
  function tryCrossBuyerAccess(): void {
    const { nextOrderNumber: nextNumber } = clients;
    if (createdHolds.length === 0) return;
    const held = schedule.pick(createdHolds.slice(-recentHoldCount));
    const buyer = schedule.pick(buyerNames.filter((name) => name !== held.buyer));
    const number = schedule.pick([...orderNumbers.slice(-recentHoldCount), schedule.between(0, nextNumber)]);
    const reads = [`/holds/${held.hold}`, `/orders/${number}`, "/orders"].map((url) => ({
      method: "GET",
      url,
    }));
    const request = schedule.pick([
      ...reads,
      extendHoldWrite(held, 2).request,
      releaseHoldWrite(held).request,
    ]);
    const port = schedule.pick(ports);
    callers.sendProbe(callers.buyerToken(operator.shopKey, buyer, port), port, request);
  }

  return {
    start(): void {
      for (const [i, buyer] of buyerNames.entries())
        for (let tab = 0; tab < tabsPerBuyer; tab++) void keepShopping(firstBuyerClientId + i, buyer);
      clients.repeat(crossBuyerAccessEveryMs, () => tryCrossBuyerAccess());
    },

    /**
     * Reads the final state of every buyer's hold with the shop's API key, and retries each read until it is answered.
     */
    async queryAllHolds(): Promise<void> {
      const query = (held: PlacedHold) =>
        http.insist(100, () => queryHold(clients, firstBuyerClientId, held));
      await Promise.all(createdHolds.map(query));
    },
  };
}
