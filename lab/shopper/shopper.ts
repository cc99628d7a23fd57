/**
 * One simulated client of `bazaar shop`: it runs its shopping iterations, and remembers its orders until it has
 * verified them.
 */

import { CheckedClient, type ShopRunContext } from "./checked-client.ts";
import type { RandomChoices } from "./choices.ts";
import type { ShopMode, ShopOptions } from "./options.ts";
import type { AcknowledgedOrder } from "./verify.ts";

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
  /** A ring buffer, in which a new order replaces the oldest. */
  readonly #unverifiedOrders: AcknowledgedOrder[] = [];
  readonly #capacity: number;
  #keptCount = 0;

  constructor(
    shop: ShopRunContext,
    number: number,
    choices: RandomChoices,
    remembered = maxUnverifiedOrders,
  ) {
    this.#context = shop;
    this.#choices = choices;
    this.#client = new CheckedClient(shop, number);
    this.#capacity = Math.ceil(remembered / shop.options.clients);
  }

  /** In query mode, places the initial orders. Called once, before the first iteration. */
  async prepare(): Promise<void> {
    const { mode, order } = this.#context.options;
    if (mode !== "query" || order !== undefined) return;
    for (let i = 0; i < ordersBeforeQueries; i++) await this.#order(this.#choices.item());
  }

  async runIteration(): Promise<void> {
    await this.#steps[this.#context.options.mode](this.#choices.item(), this.#context.options);
    this.#context.tally.counts.rounds++;
  }

  readonly #steps: Readonly<Record<ShopMode, (name: string, options: ShopOptions) => Promise<unknown>>> = {
    session: async (name, { p }) => {
      const item = await this.#client.lookUp(name);
      if (this.#choices.chance(p) && item !== undefined && item.quantity > 0) await this.#order(name);
    },
    mixed: (name, { p }) => (this.#choices.chance(p) ? this.#order(name) : this.#browse(name)),
    search: (name) => this.#search(name),
    lookup: (name) => this.#client.lookUp(name),
    order: (name) => this.#order(name),
    query: (name, { order }) => {
      const own = this.#unverifiedOrders[this.#choices.below(Math.max(1, this.#unverifiedOrders.length))];
      if (order !== undefined) return this.#client.queryGivenOrder(order);
      return own === undefined ? this.#order(name) : this.#client.verifyOrder(own);
    },
  };

  /**
   * Queries and verifies all of this client's remaining orders, at the end of the run. Stops at the first query that
   * gets no answer.
   */
  async verifyAll(): Promise<void> {
    const oldest = this.#unverifiedOrders.splice(this.#keptCount % this.#capacity);
    for (const own of [...oldest, ...this.#unverifiedOrders])
      if (!(await this.#client.verifyOrder(own))) break;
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
    const [forgotten] = this.#unverifiedOrders.splice(this.#keptCount++ % this.#capacity, 1, own);
    if (forgotten !== undefined) await this.#client.verifyOrder(forgotten);
  }
}
