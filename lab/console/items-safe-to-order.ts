/**
 * Finds the items that the console's shoppers and lessons can order without disturbing real buyers. Items in a sale or
 * with a waiting list are excluded: with the operator's token, the shoppers would bypass the sale's queue and buy its
 * stock, and units that they sold back would be offered to the waiting customers.
 */
import { BazaarClient } from "../../src/client/client.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import type { Item, Sale } from "../../src/client/types.ts";
import { itemsWithoutQueue } from "../../src/ui/model/sales.ts";

const requestTimeoutMs = 5_000;
const itemsMax = 100;

export interface ItemsSafeToOrder {
  /** The first `itemsMax` items that may be ordered. */
  readonly items: readonly Item[];
  /** Whether other items were left out because buyers queue for them. */
  readonly hasQueues: boolean;
}

export async function findItemsSafeToOrder({
  url,
  token,
}: {
  readonly url: string;
  readonly token: string | undefined;
}): Promise<ItemsSafeToOrder> {
  const client = new BazaarClient({
    url,
    deadlineMs: requestTimeoutMs,
    ...(token !== undefined && { token }),
  });
  try {
    const awaited = new Set<string>();
    let sales: readonly Sale[] = [];
    try {
      sales = await client.sales();
      for await (const { name } of client.eachWaitingListEntry()) awaited.add(name);
    } catch (error) {
      // A published system has no routes for sales and waiting lists, and answers 404.
      if (!(error instanceof ClientFailure && error.status === 404)) throw error;
    }
    const hasQueues = awaited.size > 0 || sales.some(({ status }) => status !== "ended");
    const items = hasQueues
      ? itemsWithoutQueue(await client.allItems(), sales, awaited)
      : (await client.items({ limit: itemsMax })).items;
    return { items: items.slice(0, itemsMax), hasQueues };
  } finally {
    client.close();
  }
}
