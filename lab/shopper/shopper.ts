/**
 * One simulated client of `bazaar shop`: it runs its shopping iterations, and remembers its orders until it has
 * verified them.
 */

import { createCheckedClient, type ShopRunContext } from "./checked-client.ts";
import type { RandomChoices } from "./choices.ts";
import type { ShopMode } from "./options.ts";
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

export function createShopper(
  shop: ShopRunContext,
  number: number,
  choices: RandomChoices,
  remembered = maxUnverifiedOrders,
) {
  const { options, items, tally } = shop;
  const client = createCheckedClient(shop, number);
  const capacity = Math.ceil(remembered / options.clients);
  /** A ring buffer, in which a new order replaces the oldest. */
  const unverifiedOrders: AcknowledgedOrder[] = [];
  let keptCount = 0;
  const steps: Readonly<Record<ShopMode, (name: string) => Promise<unknown>>> = {
    session: async (name) => {
      const item = await client.lookUp(name);
      if (choices.chance(options.p) && item !== undefined && item.quantity > 0) await placeOrder(name);
    },
    mixed: (name) => (choices.chance(options.p) ? placeOrder(name) : browse(name)),
    search: (name) => search(name),
    lookup: (name) => client.lookUp(name),
    order: (name) => placeOrder(name),
    query: (name) => {
      const own = unverifiedOrders[choices.below(Math.max(1, unverifiedOrders.length))];
      if (options.order !== undefined) return client.queryGivenOrder(options.order);
      return own === undefined ? placeOrder(name) : client.verifyOrder(own);
    },
  };

  /** Reads an item: by a look-up or, half of the time if the item has a topic, by a search. */
  async function browse(name: string): Promise<void> {
    const hasTopic = items.get(name)?.topic !== undefined;
    if (hasTopic && choices.chance(0.5)) await search(name);
    else await client.lookUp(name);
  }

  async function search(name: string): Promise<void> {
    const item = items.get(name);
    if (item !== undefined) await client.search(item);
  }

  async function placeOrder(name: string): Promise<void> {
    const { mode, verify } = options;
    const request = { name, quantity: choices.quantity(), type: choices.side() };
    const sampled = choices.chance(1 / immediateVerificationOneIn);
    const own = await client.order(request);
    if (own === undefined) return;
    // In order mode, the total time is that of the orders alone, provided that they are all verified afterwards.
    if (sampled && (mode !== "order" || verify === "sample")) await client.verifyOrder(own);
    if (verify === "sample" && mode !== "query") return;
    const [forgotten] = unverifiedOrders.splice(keptCount++ % capacity, 1, own);
    if (forgotten !== undefined) await client.verifyOrder(forgotten);
  }

  return {
    /** In query mode, places the initial orders. Called once, before the first iteration. */
    async prepare(): Promise<void> {
      const { mode, order } = options;
      if (mode !== "query" || order !== undefined) return;
      for (let i = 0; i < ordersBeforeQueries; i++) await placeOrder(choices.item());
    },

    async runIteration(): Promise<void> {
      await steps[options.mode](choices.item());
      tally.counts.rounds++;
    },

    /**
     * Queries and verifies all of this client's remaining orders, at the end of the run. Stops at the first query that
     * gets no answer.
     */
    async verifyAll(): Promise<void> {
      const oldest = unverifiedOrders.splice(keptCount % capacity);
      for (const own of [...oldest, ...unverifiedOrders]) if (!(await client.verifyOrder(own))) break;
    },
  };
}
