/** Encodes an import's changes into *parts*, each of which is sent to the market as one command. */

import { setImmediate } from "node:timers/promises";
import { type ImportRow, importRow } from "../../features/imports/import-rows.ts";
import { digestOfOverwritten } from "../../features/imports/overwritten-values.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import type { ItemId } from "../../lib/units.ts";
import type { ComponentsRequest } from "../../market/items/item-links.ts";
import { Finding, finding } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { MarketLookup } from "../match/candidate-items.ts";
import type { ItemChange, ItemEdit } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";

interface ChangeWriter {
  readonly parts: readonly Uint8Array[];
  add(change: ItemChange): void;
  /** Writes the locations that the file has added so far, and then the added changes, which may refer to them. */
  flush(): Promise<void>;
  finish(): Promise<void>;
}

export function createChangeWriter(market: MarketLookup, context: PlanContext): ChangeWriter {
  const { locations, findings } = context;
  const parts: Uint8Array[] = [];
  const components = new BundleComponents();
  const unwritten: ItemChange[] = [];
  /** A bundle's components must exist first, so it waits for the end if a later row may add one. */
  const waitingBundles: ItemChange[] = [];
  /** A part ends with the change that crosses `partBytes`, so the buffer has some room beyond that. */
  const currentPart = new ByteWriter(importLimits.partBytes + 1_024);
  let [rowsWritten, locationsWritten] = [0, 0];

  async function flush(): Promise<void> {
    for (const added of locations.added.slice(locationsWritten)) encode({ kind: "add-location", ...added });
    locationsWritten = locations.added.length;
    const changes = unwritten.splice(0);
    await components.lookUp(changes, market);
    for (const change of changes) {
      if (components.areKnown(change)) writeChange(change);
      else waitingBundles.push(change);
      components.remember(change);
    }
  }

  async function finish(): Promise<void> {
    await flush();
    for (const [i, change] of waitingBundles.entries()) {
      if ((i + 1) % importLimits.rowsPerBatch === 0) await setImmediate();
      writeChange(change);
    }
    if (currentPart.length > 0) parts.push(currentPart.finish());
  }

  function writeChange(change: ItemChange): void {
    const { line, links, source } = change;
    const { product } = links;
    const uses = links.uses && components.resolve(change);
    if (uses instanceof Finding) return findings.add(uses.at(line));
    if (change.kind === "added") {
      const item = { ...change.item, ...(product && { product }), ...(uses?.length && { uses }) };
      return encode({ kind: "add-item", ...(source && { source }), item });
    }
    const edit = { ...change.edit, ...(product !== undefined && { product }), ...(uses && { uses }) };
    const overwrites = digestOfOverwritten(change.item, edit);
    return encode({
      kind: "edit-item",
      item: { kind: "id", id: change.item.id },
      ...withMove(edit, locations.notForSaleNames),
      ...(overwrites !== undefined && { overwrites }),
      ...(source && { source }),
    });
  }

  function encode(row: ImportRow): void {
    importRow.write(currentPart, row);
    if (++rowsWritten % importLimits.partRows === 0 || currentPart.length >= importLimits.partBytes)
      parts.push(currentPart.finish());
  }

  return { parts, add: (change) => unwritten.push(change), flush, finish };
}

/**
 * Turns units that leave `default` and arrive at other locations into a *move*: -5 at `default` and +3 at `north` give
 * `moved: 3` and a `delta` of -2. The market accepts only `importRemovalsMax` decreases of what can be bought, and a
 * move is none, unless its units go to a location that is not for sale.
 */
function withMove(edit: ItemEdit, notForSaleLocations: ReadonlySet<string>): ItemEdit {
  const { delta = 0, stocks = [] } = edit;
  const increases = stocks.filter((stock) => stock.delta > 0);
  if (increases.some(({ location }) => notForSaleLocations.has(location))) return edit;
  const arriving = increases.reduce((sum, stock) => sum + stock.delta, 0);
  const moved = Math.min(-delta, arriving);
  return moved > 0 ? { ...edit, delta: delta + moved, moved } : edit;
}

/** It has no id yet if this import adds it. */
interface Component {
  readonly id?: ItemId;
  readonly name: string;
  readonly hasUses: boolean;
}

/** Finds the items that the imported bundles name in their `uses`, in the market or among the file's rows. */
class BundleComponents {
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
