/** What every tier knows about the items from the market file, as the originals know it from their source code. */
import type { ItemDefinition } from "../../src/market/definition/definition.ts";
import { foldName } from "../../src/market/values/names.ts";

/** Ids count from 1, in the order of the market file. */
export type MarketItem = ItemDefinition & { readonly id: number };

export class MarketItems {
  readonly topics: ReadonlySet<string | undefined>;
  readonly #byNameOrId = new Map<string, MarketItem>();

  constructor(items: readonly ItemDefinition[]) {
    this.topics = new Set(items.map(({ topic }) => topic));
    for (const [i, definition] of items.entries()) {
      const item = { ...definition, id: i + 1 };
      this.#byNameOrId.set(foldName(item.name), item).set(String(item.id), item);
    }
  }

  /** Finds an item by its id, or by its name in any case. */
  find(nameOrId: string): MarketItem | undefined {
    return this.#byNameOrId.get(foldName(nameOrId.normalize("NFC")));
  }

  /** The name under which catalogs and caches keep an item. An unknown one stays, since a student's catalog may have it. */
  exactName(nameOrId: string): string {
    return this.find(nameOrId)?.name ?? nameOrId;
  }
}
