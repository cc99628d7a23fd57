/**
 * Checks the links between imported rows: the product that a variant belongs to, and the component items whose stock a
 * bundle takes (its `uses`). Also finds those component items.
 */

import type { ItemId } from "../../lib/units.ts";
import type { ComponentsRequest, ProductRequest } from "../../market/items/item-links.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { NamedComponent } from "./link-comparison.ts";

/** An item that a bundle may name in its `uses`. It has no id yet if this import adds it. */
interface ComponentItem {
  readonly id?: ItemId;
  readonly name: string;
  readonly hasUses: boolean;
}

export class ImportLinks {
  /** The market's items that were looked up, keyed by name. `undefined` means that the market has no such item. */
  readonly #marketItemsByName = new Map<string, ComponentItem | undefined>();
  /** The items that the file adds or renames, keyed by their new names. */
  readonly #fileItemsByName = new Map<string, ComponentItem>();
  /** The existing items that the import turns into bundles, and into components. No item may be both. */
  readonly #bundleIds = new Set<ItemId>();
  readonly #componentIds = new Set<ItemId>();
  readonly #products = new Map<string, { variants: number; readonly firstRequest: ProductRequest }>();

  /** Filters `names` down to the item names that still have to be looked up in the market. */
  namesToLookUp(names: readonly string[]): readonly string[] {
    const unknown = names.filter(
      (name) => !this.#marketItemsByName.has(nameKey(name)) && !this.#fileItemsByName.has(nameKey(name)),
    );
    return [...new Set(unknown)];
  }

  /** Records the result of a lookup. `items` are the market's items with these names. */
  recordLookup(names: readonly string[], items: readonly ItemRow[]): void {
    for (const name of names) this.#marketItemsByName.set(nameKey(name), undefined);
    for (const { id, name, links } of items)
      this.#marketItemsByName.set(nameKey(name), { id, name, hasUses: links?.uses !== undefined });
  }

  /** Records an item that the file adds or renames. */
  recordFileItem(component: ComponentItem): void {
    this.#fileItemsByName.set(nameKey(component.name), component);
  }

  /** Whether every component item in `uses` has been found, in the market or in the rows so far. */
  canResolveUses(uses: readonly NamedComponent[]): boolean {
    return uses.every(({ name }) => this.#findComponent(name) !== undefined);
  }

  /** Finds the items that a bundle's `uses` names, or returns a finding. A new bundle has no `bundleId` yet. */
  resolveUses(uses: readonly NamedComponent[], bundleId: ItemId | undefined): ComponentsRequest | Finding {
    if (bundleId !== undefined && uses.length > 0) this.#bundleIds.add(bundleId);
    const resolved: ComponentsRequest[number][] = [];
    for (const { name, units } of uses) {
      const component = this.#findComponent(name);
      if (component === undefined)
        return finding.invalidLink`The row uses ${{ name }}, but neither the market nor a valid row of the file has such an item. Correct the name or that item's row, or add a row for it.`;
      const { id } = component;
      if (component.hasUses || (id !== undefined && this.#bundleIds.has(id)))
        return finding.invalidLink`${{ item: component.name }} cannot be used as a component, because it uses other items itself. List those items in the uses column instead.`;
      if (bundleId !== undefined && this.#componentIds.has(bundleId))
        return finding.invalidLink`This item cannot use other items, because an earlier row makes it a component of a bundle, and bundles cannot be nested. List these items in that row's uses column instead.`;
      if (id !== undefined) this.#componentIds.add(id);
      resolved.push({
        item: id === undefined ? { kind: "name", name: component.name } : { kind: "id", id },
        units,
      });
    }
    return resolved;
  }

  /**
   * Registers a variant with its product, and returns `request` with the product's terms of sale (limits and sale
   * dates) added. Returns a finding if the terms conflict, or if there are too many variants.
   *
   * The terms come from the product's first row in the file. They are copied to every variant, because the market may
   * receive the rows in a different order.
   */
  joinProduct(request: ProductRequest): ProductRequest | Finding {
    const key = foldName(request.name);
    const product = this.#products.get(key) ?? { variants: 0, firstRequest: request };
    this.#products.set(key, product);
    product.variants++;
    // The limit is reported only once for each product.
    const isFirstBeyondLimit = product.variants === requestLimits.variantsPerProduct + 1;
    if (isFirstBeyondLimit)
      return finding.invalidLink`The product ${{ item: request.name }} has more than ${requestLimits.variantsPerProduct} variants. Split it.`;
    const { terms } = product.firstRequest;
    if (request.terms !== undefined && JSON.stringify(request.terms) !== JSON.stringify(terms))
      return finding.invalidLink`The product ${{ item: request.name }} has other terms of sale in its first row than in this one. Give the product terms only in the first row, or identically in all rows.`;
    return terms === undefined ? request : { ...request, terms };
  }

  #findComponent(name: string): ComponentItem | undefined {
    return this.#fileItemsByName.get(nameKey(name)) ?? this.#marketItemsByName.get(nameKey(name));
  }
}
