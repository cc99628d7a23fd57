/** The operator of a rehearsal's copy, who reads its stock and gives the shop a key. */

import type { BazaarClient } from "../../src/client/client.ts";
import type { Item } from "../../src/client/types.ts";
import { present } from "../../src/lib/assert.ts";
import { usageFailure } from "../../src/lib/command-line/command-failure.ts";
import { refusalFailure } from "./buyer-api.ts";

export async function itemNamed(client: BazaarClient, name: string | number): Promise<Item> {
  const result = await client.item(name);
  if (result.kind === "found") return result.item;
  throw usageFailure(`The market has no item ${JSON.stringify(name)}.`, "`bazaar export items` lists them.");
}

/** The items with these names, and those that they use. */
export async function stockOf(client: BazaarClient, names: readonly string[]): Promise<Item[]> {
  const items = await Promise.all(names.map((name) => itemNamed(client, name)));
  const used = new Set(items.flatMap(({ uses = [] }) => uses.map(({ id }) => id)));
  for (const { id } of items) used.delete(id);
  return [...items, ...(await Promise.all([...used].map((id) => itemNamed(client, id))))];
}

/** Returns the secret of a key for the shop's server. */
export async function addShopKey(client: BazaarClient): Promise<string> {
  let result = await client.addKey({ name: "rehearsal", scopes: ["checkout", "read"] });
  if (result.kind === "refused") {
    // The market has reached its limit of keys. The copy needs none of the existing keys, so one can be revoked.
    const old = (await client.keys()).find(({ status }) => status !== "revoked");
    await client.revokeKey(present(old, "one of too many keys").id);
    result = await client.addKey({ name: "rehearsal", scopes: ["checkout", "read"] });
  }
  if (result.kind === "refused") throw refusalFailure("a key for the shop", result);
  return result.secret;
}
