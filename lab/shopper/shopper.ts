/**
 * One simulated client of `bazaar shop`: it runs its shopping iterations, and remembers its orders until it has
 * verified them.
 */

import { CheckedClient, type ShopRunContext } from "./checked-client.ts";
import type { RandomChoices } from "./choices.ts";
import { OwnOrders } from "./own-orders.ts";

/**
 * The maximum number of unverified orders of all clients together, about 50 MB. Above this limit each new order causes
 * the oldest one to be verified immediately, so that ordering never pauses.
 */
const maxUnverifiedOrders = 200_000;
/** On average, one in this many orders is queried and verified right after it is placed. */
const immediateVerificationOneIn = 16;
/** In query mode, how many orders each client places first, so that it has some to query. */
const ordersBeforeQueries = 10;

export class Shopper {
  readonly #context: ShopRunContext;
  readonly #choices: RandomChoices;
  readonly #client: CheckedClient;
  readonly #unverifiedOrders: OwnOrders;

  constructor(
    shop: ShopRunContext,
    number: number,
    choices: RandomChoices,
    remembered = maxUnverifiedOrders,
  ) {
    this.#context = shop;
    this.#choices = choices;
    this.#client = new CheckedClient(shop, number);
    this.#unverifiedOrders = new OwnOrders(Math.ceil(remembered / shop.options.clients));
  }

  /** In query mode, places the initial orders. Called once, before the first iteration. */
  async prepare(): Promise<void> {
    const { mode, order } = this.#context.options;
    if (mode !== "query" || order !== undefined) return;
    for (let i = 0; i < ordersBeforeQueries; i++) await this.#order(this.#choices.item());
  }

  async runIteration(): Promise<void> {
    const { options, tally } = this.#context;
    const name = this.#choices.item();
    switch (options.mode) {
      case "session": {
        const item = await this.#client.lookUp(name);
        const wants = this.#choices.chance(options.p);
        if (item !== undefined && item.quantity > 0 && wants) await this.#order(name);
        break;
      }
      case "mixed":
        if (this.#choices.chance(options.p)) await this.#order(name);
        else await this.#browse(name);
        break;
      case "search":
        await this.#search(name);
        break;
      case "lookup":
        await this.#client.lookUp(name);
        break;
      case "order":
        await this.#order(name);
        break;
      case "query": {
        const own = this.#unverifiedOrders.at(this.#choices.below(Math.max(1, this.#unverifiedOrders.count)));
        if (options.order !== undefined) await this.#client.queryGivenOrder(options.order);
        else if (own === undefined) await this.#order(name);
        else await this.#client.verifyOrder(own);
        break;
      }
    }
    tally.rounds++;
  }

  /**
   * Queries and verifies all of this client's remaining orders, at the end of the run. Stops at the first query that
   * gets no answer.
   */
  async verifyAll(): Promise<void> {
    for (const own of this.#unverifiedOrders.takeAll()) if (!(await this.#client.verifyOrder(own))) break;
  }

  /** Reads an item: by a look-up or, half of the time if the item has a topic, by a search. */
  async #browse(name: string): Promise<void> {
    const hasTopic = this.#context.items.get(name)?.topic !== undefined;
    if (hasTopic && this.#choices.chance(0.5)) await this.#search(name);
    else await this.#client.lookUp(name);
  }

  async #search(name: string): Promise<void> {
    const item = this.#context.items.get(name);
    if (item !== undefined) await this.#client.search(item);
  }

  async #order(name: string): Promise<void> {
    const { mode, verify } = this.#context.options;
    const request = { name, quantity: this.#choices.quantity(), type: this.#choices.side() };
    const sampled = this.#choices.chance(1 / immediateVerificationOneIn);
    const own = await this.#client.order(request);
    if (own === undefined) return;
    // In order mode, the total time is that of the orders alone, provided that they are all verified afterwards.
    if (sampled && (mode !== "order" || verify === "sample")) await this.#client.verifyOrder(own);
    if (verify === "sample" && mode !== "query") return;
    const forgotten = this.#unverifiedOrders.add(own);
    if (forgotten !== undefined) await this.#client.verifyOrder(forgotten);
  }
}
