/** Finds the items that the imported bundles name in their `uses`, in the market or among the file's rows. */

import type { ItemId } from "../../lib/units.ts";
import type { ComponentsRequest } from "../../market/items/item-links.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import type { ItemChange } from "./item-change.ts";

/** It has no id yet if this import adds it. */
interface Component {
  readonly id?: ItemId;
  readonly name: string;
  readonly hasUses: boolean;
}

export class BundleComponents {
  /** `undefined` says that the market has no item of that name. */
  readonly #byName = new Map<string, Component | undefined>();
  /** The existing items that the import turns into bundles, and into components. No item may be both. */
  readonly #bundleIds = new Set<ItemId>();
  readonly #componentIds = new Set<ItemId>();

  async lookUp(changes: readonly ItemChange[], market: MarketLookup): Promise<void> {
    const used = new Set(changes.flatMap(({ links }) => links.uses?.map(({ name }) => name) ?? []));
    const names = [...used].filter((name) => !this.#byName.has(nameKey(name)));
    if (names.length === 0) return;
    for (const name of names) this.#byName.set(nameKey(name), undefined);
    for (const { id, name, links } of await market.items({ ids: [], names, skus: [] }))
      this.#byName.set(nameKey(name), { id, name, hasUses: links?.uses !== undefined });
  }

  /** Remembers an added or renamed item, which the market does not know by that name yet. */
  remember(change: ItemChange): void {
    const name = change.kind === "added" ? change.item.name : change.edit.texts?.name;
    if (name === undefined) return;
    const component =
      change.kind === "added"
        ? { name, hasUses: Boolean(change.links.uses?.length) }
        : { id: change.item.id, name, hasUses: change.item.links?.uses !== undefined };
    this.#byName.set(nameKey(name), component);
  }

  areKnown({ links: { uses = [] } }: ItemChange): boolean {
    return uses.every(({ name }) => this.#byName.get(nameKey(name)) !== undefined);
  }

  resolve(change: ItemChange): ComponentsRequest | Finding {
    const bundleId = change.kind === "added" ? undefined : change.item.id;
    const resolved: ComponentsRequest[number][] = [];
    for (const { name, units } of change.links.uses ?? []) {
      if (bundleId !== undefined) this.#bundleIds.add(bundleId);
      const component = this.#byName.get(nameKey(name));
      if (component === undefined)
        return finding.invalidLink`The row uses ${{ name }}, but neither the market nor a valid row of the file has such an item. Correct the name or that item's row, or add a row for it.`;
      const { id } = component;
      if (component.hasUses || (id !== undefined && this.#bundleIds.has(id)))
        return finding.invalidLink`${{ item: component.name }} cannot be used as a component, because it uses other items itself. List those items in the uses column instead.`;
      if (bundleId !== undefined && this.#componentIds.has(bundleId))
        return finding.invalidLink`This item cannot use other items, because an earlier row makes it a component of a bundle, and bundles cannot be nested. List these items in that row's uses column instead.`;
      if (id !== undefined) this.#componentIds.add(id);
      resolved.push({ item: id ? { kind: "id", id } : { kind: "name", name: component.name }, units });
    }
    return resolved;
  }
}
