/**
 * Simulated buyers with tokens. Each holds the same few items again and again, and so reaches the limits. They also ask
 * for each other's holds and orders. Their changes are part of the history, like those of all other clients.
 */
import type { Operation } from "../../check/history.ts";
import type { Clients, Sender } from "../../sim/market/clients.ts";
import { writeUntilAnswered, writeWithKey } from "../../sim/market/retried-write.ts";
import type { Scene } from "../../sim/market/simulated-feature.ts";
import type { Write } from "../../sim/market/writes.ts";
import { confirmation, extension, type HeldUnits, hold, queryHold, release } from "../holds/requests.ts";
import type { Callers } from "./callers.ts";
import type { Operator } from "./operator.ts";
import type { AccessSituation } from "./situations.ts";

/** A search by customer finds both spellings of Ann, but they are different buyers. */
const names = ["ann@example.com", "Ann@example.com", "bob"] as const;
const tabsPerBuyer = 2;
const holdDurations = [1, 2, 3, 8] as const;
/** The quantities of a hold's lines. Each hold alone is within the limit of units. */
const baskets = [[1], [2], [3], [1, 1], [1, 2]] as const;
const foreignAccessEveryMs = 400;
/** Buyers try to access the newest holds, which are likely to be active. */
const recentHolds = 5;
const firstClient = 3_000_000;

export class Buyers {
  readonly #clients: Clients;
  readonly #callers: Callers;
  readonly #operator: Operator;
  readonly #reached: (situation: AccessSituation) => void;
  readonly #held: (HeldUnits & { readonly buyer: string })[] = [];
  readonly #orders: number[] = [];
  readonly #lastKeys = new Map<string, number>();

  constructor({ clients, reached }: Scene<AccessSituation>, callers: Callers, operator: Operator) {
    this.#clients = clients;
    this.#callers = callers;
    this.#operator = operator;
    this.#reached = reached;
  }

  start(): void {
    for (const [i, buyer] of names.entries())
      for (let tab = 0; tab < tabsPerBuyer; tab++) void this.#keepShopping(firstClient + i, buyer);
    this.#clients.repeat(foreignAccessEveryMs, () => this.#pry());
  }

  /** Queries the final state of every hold as the shop, and retries until each query is answered. */
  async queryAll(): Promise<void> {
    const clients = this.#clients;
    await Promise.all(
      this.#held.map(async (held) => {
        while ((await queryHold(clients, firstClient, held)) === undefined) await clients.http.wait(100);
      }),
    );
  }

  get #hasTokens(): boolean {
    return this.#operator.shopKey.by.keyId !== undefined;
  }

  async #keepShopping(client: number, buyer: string): Promise<void> {
    const clients = this.#clients;
    while (!clients.isStopped) {
      if (this.#hasTokens && !clients.isBusy) await this.#shop(client, buyer);
      await clients.http.wait(clients.schedule.random() * 1_500);
    }
  }

  async #shop(client: number, buyer: string): Promise<void> {
    const clients = this.#clients;
    const { schedule, http } = clients;
    const lines = schedule.pick(baskets).map((quantity) => {
      return { item: schedule.pick(["Rope", "Rope", "Chair"]), quantity };
    });
    const made = await this.#write(
      client,
      buyer,
      hold({ side: "buy", lines, short: false }, schedule.pick(holdDurations)),
    );
    if (made?.status !== 200 || made.hold === undefined) return;
    const held = { hold: made.hold, lines, reference: undefined, buyer };
    this.#held.push(held);
    await http.wait(schedule.random() * 1_200);
    if (clients.isStopped) return;
    const plan = schedule.pick(["release", "release", "extend", "pay", "leave"]);
    if (plan === "extend") await this.#write(client, buyer, extension(held, schedule.pick(holdDurations)));
    if (plan === "release")
      await this.#write(client, buyer, { ...release(held), others: [extension(held, 1).request] });
    if (plan !== "pay") return;
    const { number } = (await writeWithKey(clients, client, confirmation(held, "paid"))) ?? {};
    if (number === undefined) return;
    this.#orders.push(number);
    this.#reached("a buyer's hold was confirmed");
  }

  /** All buyers send the same idempotency keys as the shop. Only the history tells them apart, by a prefix. */
  #write(client: number, buyer: string, write: Write): Promise<Operation | undefined> {
    const { schedule, ports } = this.#clients;
    const number = (this.#lastKeys.get(buyer) ?? 0) + 1;
    this.#lastKeys.set(buyer, number);
    const key = `key-${number}`;
    const withToken = this.#callers.sender((port) =>
      this.#callers.token(this.#operator.shopKey, buyer, port),
    );
    const sender: Sender = (port, request, timeoutMs) =>
      withToken(port, { ...request, headers: { ...request.headers, "idempotency-key": key } }, timeoutMs);
    const own: Write = {
      ...write,
      // The market shortens a hold to the time that the buyer has left, so the history claims a duration of only one
      // second.
      asked: { ...write.asked, ...(write.asked.expiresIn !== undefined && { expiresIn: 1 }) },
      request: { ...write.request, sender },
      // A buyer may not make the remaining calls in this list.
      others: write.others.slice(0, 1).map((other) => ({ ...other, sender })),
    };
    return writeUntilAnswered(
      this.#clients,
      { client, write: own, key: `${buyer} ${key}` },
      schedule.pick(ports),
    );
  }

  /** Asks for any order, or for another buyer's hold. The history lacks these requests, since they must have no effect. */
  #pry(): void {
    const { schedule, ports, nextNumber } = this.#clients;
    if (this.#held.length === 0) return;
    const held = schedule.pick(this.#held.slice(-recentHolds));
    const buyer = schedule.pick(names.filter((name) => name !== held.buyer));
    const number = schedule.pick([...this.#orders.slice(-recentHolds), schedule.between(0, nextNumber)]);
    const reads = [`/holds/${held.hold}`, `/orders/${number}`, "/orders"].map((url) => ({
      method: "GET",
      url,
    }));
    const request = schedule.pick([...reads, extension(held, 2).request, release(held).request]);
    const port = schedule.pick(ports);
    this.#callers.probe(this.#callers.token(this.#operator.shopKey, buyer, port), port, request);
  }
}
