/**
 * Simulated buyers who authenticate with tokens. Each buyer holds the same few items again and again, and so reaches
 * the per-buyer limits on held units and holding time. Buyers also try to access each other's holds and orders. Their
 * writes are recorded in the history, like those of all other clients.
 */
import type { Operation } from "../../check/history.ts";
import type { Clients, Sender } from "../../sim/market/clients.ts";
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

export class Buyers {
  readonly #clients: Clients;
  readonly #callers: Callers;
  readonly #operator: Operator;
  readonly #reportSituation: (situation: AccessSituation) => void;
  readonly #createdHolds: (PlacedHold & { readonly buyer: string })[] = [];
  readonly #orderNumbers: number[] = [];
  readonly #lastKeyNumberByBuyer = new Map<string, number>();

  constructor(
    { clients, reached }: SimulationContext<AccessSituation>,
    callers: Callers,
    operator: Operator,
  ) {
    this.#clients = clients;
    this.#callers = callers;
    this.#operator = operator;
    this.#reportSituation = reached;
  }

  start(): void {
    for (const [i, buyer] of buyerNames.entries())
      for (let tab = 0; tab < tabsPerBuyer; tab++) void this.#keepShopping(firstBuyerClientId + i, buyer);
    this.#clients.repeat(crossBuyerAccessEveryMs, () => this.#tryCrossBuyerAccess());
  }

  /**
   * Reads the final state of every buyer's hold with the shop's API key, and retries each read until it is answered.
   */
  async queryAllHolds(): Promise<void> {
    const clients = this.#clients;
    await Promise.all(
      this.#createdHolds.map(async (held) => {
        while ((await queryHold(clients, firstBuyerClientId, held)) === undefined)
          await clients.http.wait(100);
      }),
    );
  }

  get #canSignTokens(): boolean {
    return this.#operator.shopKey.by.keyId !== undefined;
  }

  async #keepShopping(client: number, buyer: string): Promise<void> {
    const clients = this.#clients;
    while (!clients.isStopped) {
      if (this.#canSignTokens && !clients.isBusy) await this.#holdAndFollowUp(client, buyer);
      await clients.http.wait(clients.schedule.random() * 1_500);
    }
  }

  async #holdAndFollowUp(client: number, buyer: string): Promise<void> {
    const clients = this.#clients;
    const { schedule, http } = clients;
    const lines = schedule.pick(holdQuantities).map((quantity) => {
      return { item: schedule.pick(["Rope", "Rope", "Chair"]), quantity };
    });
    const made = await this.#writeAsBuyer(
      client,
      buyer,
      placeHoldWrite({ side: "buy", lines, short: false }, schedule.pick(holdDurations)),
    );
    if (made?.status !== 200 || made.hold === undefined) return;
    const held = { hold: made.hold, lines, reference: undefined, buyer };
    this.#createdHolds.push(held);
    await http.wait(schedule.random() * 1_200);
    if (clients.isStopped) return;
    const plan = schedule.pick(["release", "release", "extend", "pay", "leave"]);
    if (plan === "extend")
      await this.#writeAsBuyer(client, buyer, extendHoldWrite(held, schedule.pick(holdDurations)));
    if (plan === "release")
      await this.#writeAsBuyer(client, buyer, {
        ...releaseHoldWrite(held),
        others: [extendHoldWrite(held, 1).request],
      });
    if (plan !== "pay") return;
    const { number } = (await writeWithNewKey(clients, client, confirmHoldWrite(held, "paid"))) ?? {};
    if (number === undefined) return;
    this.#orderNumbers.push(number);
    this.#reportSituation("a buyer's hold was confirmed");
  }

  /**
   * Sends a write with the buyer's token until it is answered. All buyers deliberately use the same idempotency keys as
   * the shop (`key-1`, `key-2`, ...), to test that the market keeps them apart. The recorded history prefixes each key
   * with the buyer's name.
   */
  #writeAsBuyer(client: number, buyer: string, write: Write): Promise<Operation | undefined> {
    const { schedule, ports } = this.#clients;
    const number = (this.#lastKeyNumberByBuyer.get(buyer) ?? 0) + 1;
    this.#lastKeyNumberByBuyer.set(buyer, number);
    const key = `key-${number}`;
    const withToken = this.#callers.authenticatedSender((port) =>
      this.#callers.buyerToken(this.#operator.shopKey, buyer, port),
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
    return writeUntilAnswered(
      this.#clients,
      { client, write: own, key: `${buyer} ${key}` },
      schedule.pick(ports),
    );
  }

  /**
   * Lets a buyer try to read arbitrary orders, or to read, extend or release another buyer's hold. These requests must
   * have no effect, so they are not recorded in the history.
   */
  #tryCrossBuyerAccess(): void {
    const { schedule, ports, nextOrderNumber: nextNumber } = this.#clients;
    if (this.#createdHolds.length === 0) return;
    const held = schedule.pick(this.#createdHolds.slice(-recentHoldCount));
    const buyer = schedule.pick(buyerNames.filter((name) => name !== held.buyer));
    const number = schedule.pick([
      ...this.#orderNumbers.slice(-recentHoldCount),
      schedule.between(0, nextNumber),
    ]);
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
    this.#callers.sendProbe(this.#callers.buyerToken(this.#operator.shopKey, buyer, port), port, request);
  }
}
