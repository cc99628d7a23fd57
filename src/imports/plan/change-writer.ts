/**
 * Encodes the planned changes of an import into *parts*: chunks of bytes, each of which the submit stage sends as one
 * command. A *bundle* is an item that takes its stock from other items, its components, which it lists in `uses`. The
 * components must exist first, so a bundle is written after them.
 */
import { setImmediate } from "node:timers/promises";
import { type ImportRow, importRow } from "../../features/imports/import-rows.ts";
import type { ItemSource } from "../../features/imports/sources.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { defaultLocation, stockAt } from "../../market/items/item-stock.ts";
import { Finding } from "../findings/finding.ts";
import type { FindingList } from "../findings/finding-list.ts";
import { importLimits } from "../findings/limits.ts";
import type { ImportLocations } from "../match/import-locations.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import type { ItemDifference } from "./comparison.ts";
import { ImportLinks } from "./import-links.ts";
import type { StockChange } from "./stock-comparison.ts";

export interface PlannedChange {
  readonly line: number;
  readonly difference: ItemDifference;
  /** The item's identity in the shop system that exported the file, if the market must store it. */
  readonly source?: ItemSource | undefined;
}

export class ChangeWriter {
  readonly parts: Uint8Array[] = [];
  /**
   * Resolves an item's *links*: its product and its components. This class uses it to find a bundle's components. It is
   * public because `record-comparison.ts` uses it to register each variant with its product.
   */
  readonly linkResolver = new ImportLinks();
  /** The changes that `finish` writes: bundles with a component not yet found, and those given to `writeAtEnd`. */
  readonly #changesForEnd: PlannedChange[] = [];
  /** A part ends with the change that crosses `partBytes`, so the buffer starts with some room beyond that. */
  readonly #currentPart = new ByteWriter(importLimits.partBytes + 1_024);
  readonly #market: MarketLookup;
  readonly #locations: ImportLocations;
  readonly #findings: FindingList;
  #encodedCount = 0;
  #locationsWritten = 0;

  constructor(market: MarketLookup, locations: ImportLocations, findings: FindingList) {
    this.#market = market;
    this.#locations = locations;
    this.#findings = findings;
  }

  /** Writes the file's new locations that are not yet written, and then a batch of changes, which may refer to them. */
  async write(changes: readonly PlannedChange[]): Promise<void> {
    for (const location of this.#locations.added.slice(this.#locationsWritten)) {
      this.#encode({ kind: "add-location", ...location });
      this.#locationsWritten++;
    }
    const componentNames = changes.flatMap(
      ({ difference }) => difference.links.uses?.map(({ name }) => name) ?? [],
    );
    const names = this.linkResolver.namesToLookUp(componentNames);
    if (names.length > 0)
      this.linkResolver.recordLookup(names, await this.#market.items({ ids: [], names, skus: [] }));
    for (const planned of changes) {
      const { difference } = planned;
      const { uses = [] } = difference.links;
      if (this.linkResolver.canResolveUses(uses)) this.#writeChange(planned);
      else this.#changesForEnd.push(planned);
      // A later bundle may name this added or renamed item as a component. The market does not know the new name yet,
      // so the resolver must remember it. `hasUses` marks the item as a bundle, which cannot be a component.
      if (difference.kind === "added")
        this.linkResolver.recordFileItem({ name: difference.item.name, hasUses: uses.length > 0 });
      else if (difference.edit.texts?.name !== undefined) {
        const { id, links } = difference.item;
        const { name } = difference.edit.texts;
        this.linkResolver.recordFileItem({ id, name, hasUses: links?.uses !== undefined });
      }
    }
  }

  /** Queues a change that is planned after the last batch, so that `finish` writes it. Ignores `undefined`. */
  writeAtEnd(planned: PlannedChange | undefined): void {
    if (planned !== undefined) this.#changesForEnd.push(planned);
  }

  /** Writes the changes that still wait, and completes the last part. */
  async finish(): Promise<void> {
    for (const [i, planned] of this.#changesForEnd.entries()) {
      if ((i + 1) % importLimits.rowsPerBatch === 0) await setImmediate();
      this.#writeChange(planned);
    }
    if (this.#currentPart.length > 0) this.#endPart();
  }

  #writeChange({ line, difference, source }: PlannedChange): void {
    const { product, uses: componentsByName } = difference.links;
    const existingItemId = difference.kind === "added" ? undefined : difference.item.id;
    const uses = componentsByName
      ? this.linkResolver.resolveUses(componentsByName, existingItemId)
      : undefined;
    if (uses instanceof Finding) return this.#findings.add(uses.at(line));
    if (difference.kind === "added") {
      const item = { ...difference.item, ...(product && { product }), ...(uses?.length && { uses }) };
      return this.#encode({ kind: "add-item", ...(source && { source }), item });
    }
    const { item, edit } = difference;
    return this.#encode({
      kind: "edit-item",
      item: { kind: "id", id: item.id },
      ...edit,
      // `supplied` is the net number of units ever put into the stock at the location `default`. The market compares
      // it, to detect that somebody has adjusted that stock since this plan read it.
      ...(edit.delta !== undefined && { supplied: stockAt(item, defaultLocation).supplied }),
      ...(product !== undefined && { product }),
      ...(uses !== undefined && { uses }),
      ...(source && { source }),
      // This must come after `...edit`, because a move replaces the edit's `delta`.
      ...expressAsMove(edit, this.#locations.notForSaleNames),
    });
  }

  #encode(entry: ImportRow): void {
    importRow.write(this.#currentPart, entry);
    const isAtRowLimit = ++this.#encodedCount % importLimits.partRows === 0;
    if (isAtRowLimit || this.#currentPart.length >= importLimits.partBytes) this.#endPart();
  }

  /** `ByteWriter.finish` also empties the writer for the next part. */
  #endPart(): void {
    this.parts.push(this.#currentPart.finish());
  }
}

/**
 * Turns units that leave `default` and arrive at other locations into a *move*. For example, -5 at `default` and +3 at
 * `north` give `moved: 3` and a new `delta` of -2. Returns `{}` if nothing moves.
 *
 * Moves matter because of a limit. The market applies all of an import's stock decreases in one step, so it accepts
 * only `importRemovalsMax` of them. A move does not lower what can be bought, and does not count towards that limit.
 * Sending units to a location that is not for sale does lower what can be bought, so it is never expressed as a move.
 */
function expressAsMove(
  { delta = 0, stocks = [] }: StockChange,
  notForSaleLocations: ReadonlySet<string>,
): { readonly delta?: number; readonly moved?: number } {
  const increases = stocks.filter((stock) => stock.delta > 0);
  if (increases.some(({ location }) => notForSaleLocations.has(location))) return {};
  const unitsLeavingDefault = -delta;
  const unitsArriving = increases.reduce((sum, stock) => sum + stock.delta, 0);
  const moved = Math.min(unitsLeavingDefault, unitsArriving);
  return moved > 0 ? { delta: delta + moved, moved } : {};
}
