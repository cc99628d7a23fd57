/** Checks the products and uses of an import's rows against each other, and finds the items that are used. */

import type { ItemId } from "../../../lib/units.ts";
import type { ProductRequest, UsesRequest } from "../../../market/items/item-links.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { nameKey } from "../../spreadsheets/columns/exported-item.ts";
import type { NamedUse } from "./link-comparison.ts";
import { quoted } from "./quoted.ts";

/** An item whose stock other items may use. It has no id yet if the import adds it. */
interface UsedItem {
  readonly id?: ItemId;
  readonly name: string;
  readonly hasUses: boolean;
}

export class ImportLinks {
  /** The market's items that were looked up, keyed by name. `undefined` means that the market has no such item. */
  readonly #stored = new Map<string, UsedItem | undefined>();
  /** The names that the file gives to items, new or renamed. */
  readonly #given = new Map<string, UsedItem>();
  /** The existing items that use others according to the file, and the existing items that are used. */
  readonly #users = new Set<ItemId>();
  readonly #used = new Set<ItemId>();
  readonly #products = new Map<string, { variants: number; readonly first: ProductRequest }>();

  /** Returns the names that still have to be looked up in the market. */
  unknown(names: readonly string[]): readonly string[] {
    const open = names.filter((name) => !this.#stored.has(nameKey(name)) && !this.#given.has(nameKey(name)));
    return [...new Set(open)];
  }

  /** Records the result of a lookup. `items` are the market's items with these names. */
  learn(names: readonly string[], items: readonly ItemRow[]): void {
    for (const name of names) this.#stored.set(nameKey(name), undefined);
    for (const { id, name, links } of items)
      this.#stored.set(nameKey(name), { id, name, hasUses: links?.uses !== undefined });
  }

  /** Records an item that the file adds or renames. */
  name(pool: UsedItem): void {
    this.#given.set(nameKey(pool.name), pool);
  }

  /** Whether all of the used items are known by now. */
  knows(uses: readonly NamedUse[]): boolean {
    return uses.every(({ name }) => this.#pool(name) !== undefined);
  }

  /** Finds the used items, or says what is wrong. `user`: the id of the item that uses them, absent for a new one. */
  resolve(uses: readonly NamedUse[], user: ItemId | undefined): UsesRequest | string {
    if (user !== undefined && uses.length > 0) this.#users.add(user);
    const resolved: UsesRequest[number][] = [];
    for (const { name, units } of uses) {
      const pool = this.#pool(name);
      if (pool === undefined)
        return `The row uses ${quoted(name)}, but neither the market nor the file has such an item. Correct the name, or add a row for it.`;
      const { id } = pool;
      if (pool.hasUses || (id !== undefined && this.#users.has(id)))
        return `${quoted(pool.name)} cannot be used, because it uses items itself. Use those instead.`;
      if (user !== undefined && this.#used.has(user))
        return "This item cannot use other items, because an earlier row uses it and uses cannot be nested. Let that row use those items directly.";
      if (id !== undefined) this.#used.add(id);
      resolved.push({
        item: id === undefined ? { kind: "name", name: pool.name } : { kind: "id", id },
        units,
      });
    }
    return resolved;
  }

  /**
   * Gives a variant the terms of its product's first row, because the market may receive this variant first. Returns a
   * message on error.
   */
  join(request: ProductRequest): ProductRequest | string {
    const key = foldName(request.name);
    const product = this.#products.get(key) ?? { variants: 0, first: request };
    this.#products.set(key, product);
    if (++product.variants === requestLimits.variantsPerProduct + 1)
      return `The product ${quoted(request.name)} has more than ${requestLimits.variantsPerProduct} variants. Split it.`;
    const { terms } = product.first;
    if (request.terms !== undefined && JSON.stringify(request.terms) !== JSON.stringify(terms))
      return `The product ${quoted(request.name)} has other terms in its first row. Give the terms only in the first row, or identically in all rows.`;
    return terms === undefined ? request : { ...request, terms };
  }

  #pool(name: string): UsedItem | undefined {
    return this.#given.get(nameKey(name)) ?? this.#stored.get(nameKey(name));
  }
}
