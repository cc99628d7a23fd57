/** Encodes an import's changes into *parts*, each of which is sent to the market as one command. */

import { setImmediate } from "node:timers/promises";
import { type ImportRow, importRow } from "../../features/imports/import-rows.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { Finding } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import { BundleComponents } from "./bundle-components.ts";
import type { ItemChange, ItemEdit } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";

export class ChangeWriter {
  readonly parts: Uint8Array[] = [];
  readonly #components = new BundleComponents();
  /** A bundle's components must exist first, so it waits for the end if a later row may add one. */
  readonly #waitingBundles: ItemChange[] = [];
  /** A part ends with the change that crosses `partBytes`, so the buffer has some room beyond that. */
  readonly #currentPart = new ByteWriter(importLimits.partBytes + 1_024);
  readonly #market: MarketLookup;
  readonly #context: PlanContext;
  #rowsWritten = 0;
  #locationsWritten = 0;

  constructor(market: MarketLookup, context: PlanContext) {
    this.#market = market;
    this.#context = context;
  }

  /** Writes the locations that the file has added so far, and then a batch of changes, which may refer to them. */
  async write(changes: readonly ItemChange[]): Promise<void> {
    const { added } = this.#context.locations;
    for (const location of added.slice(this.#locationsWritten))
      this.#encode({ kind: "add-location", ...location });
    this.#locationsWritten = added.length;
    await this.#components.lookUp(changes, this.#market);
    for (const change of changes) {
      if (this.#components.areKnown(change)) this.#writeChange(change);
      else this.#waitingBundles.push(change);
      this.#components.remember(change);
    }
  }

  async finish(): Promise<void> {
    for (const [i, change] of this.#waitingBundles.entries()) {
      if ((i + 1) % importLimits.rowsPerBatch === 0) await setImmediate();
      this.#writeChange(change);
    }
    if (this.#currentPart.length > 0) this.parts.push(this.#currentPart.finish());
  }

  #writeChange(change: ItemChange): void {
    const { line, links, source } = change;
    const { product } = links;
    const uses = links.uses && this.#components.resolve(change);
    if (uses instanceof Finding) return this.#context.findings.add(uses.at(line));
    if (change.kind === "added") {
      const item = { ...change.item, ...(product && { product }), ...(uses?.length && { uses }) };
      return this.#encode({ kind: "add-item", ...(source && { source }), item });
    }
    return this.#encode({
      kind: "edit-item",
      item: { kind: "id", id: change.item.id },
      ...withMove(change.edit, this.#context.locations.notForSaleNames),
      ...(product !== undefined && { product }),
      ...(uses && { uses }),
      ...(source && { source }),
    });
  }

  #encode(row: ImportRow): void {
    importRow.write(this.#currentPart, row);
    if (
      ++this.#rowsWritten % importLimits.partRows === 0 ||
      this.#currentPart.length >= importLimits.partBytes
    )
      this.parts.push(this.#currentPart.finish());
  }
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
