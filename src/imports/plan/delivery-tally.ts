/**
 * Adds up the rows of an imported delivery note, whose units are added to the stock.
 *
 * The market stores each delivery's name with a digest of its rows. If the name is used again, the digest tells a
 * harmless repetition of the import from a different file. It also reveals a repetition under another name.
 */

import type { AddedDelivery, StockDelivery } from "../../features/imports/deliveries.ts";
import { equalHash, type Hash128, HashSum, hash128 } from "../../lib/hash128.ts";
import { defaultLocation, stockAt } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import {
  type ItemFileRow,
  lacksLocation,
  optionsLabel,
  rowQuantities,
} from "../interpret/columns/item-row.ts";
import type { PlannedChange } from "./change-writer.ts";
import { noLinksChange } from "./link-comparison.ts";
import { toStockChange } from "./stock-comparison.ts";

type ReceivedItem = { line: number; item: ItemRow; units: Map<string, number> };

const nonZeroQuantities = (row: ItemFileRow) => rowQuantities(row).filter(({ quantity }) => quantity > 0);

/**
 * Normalizes a delivery's name, which may be typed again with other letter case or white space. The market stores the
 * result, so this computation must never change.
 */
export const foldDeliveryName = (name: string): string =>
  name.normalize("NFKC").toLowerCase().trim().replace(/\s+/g, " ");

/** A digest has one hash for each item and location, so the hash of the previous sum is replaced. */
function replaceUnits(digest: HashSum, key: string, before: number, after: number): void {
  if (before > 0) digest.subtract(hash128(Buffer.from(key + before)));
  digest.add(hash128(Buffer.from(key + after)));
}

/**
 * A row is *listed* if it stands in the file, and its units are *received* if it also matches an item. Pass every row
 * to `addListedRow`, and each that matches to `addMatchedRow`. Then `changes` yields what to add to the stock.
 */
export class DeliveryTally {
  /** The delivery that the market already has under this name. */
  readonly earlier: AddedDelivery | undefined;
  /** The units of all rows, including those that match no item. */
  listedUnits = 0;
  readonly #name: string;
  readonly #isLocationKnownForFile: boolean;
  readonly #listedByItemAndLocation = new Map<string, number>();
  readonly #digest = new HashSum();
  /** The digest that the rows would have at `default`. It is used only if they all have the same location. */
  readonly #digestAtDefault = new HashSum();
  readonly #listedLocations = new Set<string>();
  readonly #receivedByItemId = new Map<number, ReceivedItem>();
  #receivedUnits = 0;

  /**
   * `name` is the delivery's name. `isLocationKnownForFile` is true if rows need not name a location, for example
   * because the user has chosen one location for the whole file.
   */
  constructor(name: string, earlier: AddedDelivery | undefined, isLocationKnownForFile = false) {
    this.#name = name;
    this.earlier = earlier;
    this.#isLocationKnownForFile = isLocationKnownForFile;
  }

  /** A row without units changes no stock, so its item need not be found. */
  needsMatching(row: ItemFileRow): boolean {
    return nonZeroQuantities(row).length > 0;
  }

  /**
   * Adds a row to the digest and to `listedUnits`. The digest depends neither on the market's items, nor on how the
   * file was sorted and saved. It is stored, so its computation must never change.
   */
  addListedRow(row: ItemFileRow): void {
    // Spreadsheets drop the leading zeros of a numeric code.
    const sku = row.sku?.replace(/^0+(?=\d+$)/, "");
    // The options stand in columns of their own, such as `Size`, or else together in the column `options`.
    const options = row.optionColumnsIdentity?.options ?? row.options ?? [];
    const itemKey = sku ?? [row.name ?? "", optionsLabel(options)].map(nameKey);
    for (const { location, quantity } of nonZeroQuantities(row)) {
      const keyAt = (name: string): string => JSON.stringify([itemKey, nameKey(name)]);
      const key = keyAt(location);
      const before = this.#listedByItemAndLocation.get(key) ?? 0;
      replaceUnits(this.#digest, key, before, before + quantity);
      if (location !== defaultLocation)
        replaceUnits(this.#digestAtDefault, keyAt(defaultLocation), before, before + quantity);
      this.#listedLocations.add(location);
      this.#listedByItemAndLocation.set(key, before + quantity);
      this.listedUnits += quantity;
    }
  }

  /**
   * Adds a row's units to those that its item receives. The row's locations must be spelled as in the market. Returns
   * an error if the item has no stock of its own, or if it is unclear at which location the units arrived.
   */
  addMatchedRow(row: ItemFileRow, item: ItemRow): Finding | undefined {
    if (item.links?.hasNoStock)
      return finding.noOwnStock`${{ item: item.name }} has no stock of its own. List the items that it uses instead.`;
    // `places` are the item's stocks by location. `isAside` marks a location whose stock is not for sale.
    const otherStockForSale = item.places?.find(
      ({ location, isAside }) => location !== defaultLocation && !isAside,
    );
    const hasUnitsWithoutLocation =
      lacksLocation(row) && row.quantityAtDefault !== 0 && !this.#isLocationKnownForFile;
    if (otherStockForSale && hasUnitsWithoutLocation)
      return finding.missingLocation`${{ item: item.name }} is stocked at ${{ location: otherStockForSale.location }}, and the row names no location. Say where its units arrived, ${askForLocation(otherStockForSale.location)}.`;
    const { line } = row;
    const entry: ReceivedItem = this.#receivedByItemId.get(item.id) ?? { line, item, units: new Map() };
    this.#receivedByItemId.set(item.id, entry);
    for (const { location, quantity } of nonZeroQuantities(row)) {
      entry.units.set(location, (entry.units.get(location) ?? 0) + quantity);
      this.#receivedUnits += quantity;
    }
    return undefined;
  }

  /** Yields one change for each item, so that the market checks the sum of the item's rows against the stock limit. */
  *changes(): Iterable<PlannedChange> {
    for (const { line, item, units } of this.#receivedByItemId.values()) {
      // `supplied` is a running total of the net units put into stock. It lets the market notice that somebody has
      // adjusted the stock since the import read the item.
      const deltas = [...units].map(([location, delta]) => ({
        location,
        delta,
        supplied: stockAt(item, location).supplied,
      }));
      const edit = toStockChange(deltas);
      const difference = {
        kind: "changed",
        item,
        edit,
        links: noLinksChange,
        isQuantityIgnored: false,
      } as const;
      yield { line, difference };
    }
  }

  /**
   * The digests that an earlier import of these rows may have stored. The first is stored now. It leaves out a note's
   * single location, which the user may choose differently the next time. Bazaar 1.0 stored the last.
   */
  get digests(): readonly [Hash128, ...Hash128[]] {
    const isAtOtherLocation = this.#listedLocations.size === 1 && !this.#listedLocations.has(defaultLocation);
    return isAtOtherLocation ? [this.#digestAtDefault.value(), this.#digest.value()] : [this.#digest.value()];
  }

  /** What the market stores about this delivery. `contents` is the digest. */
  get deliveryToStore(): StockDelivery {
    const name = this.#name;
    return {
      foldedName: foldDeliveryName(name),
      name,
      contents: this.digests[0],
      units: this.#receivedUnits,
    };
  }

  /** Whether the name was used for other contents. Valid after all rows are in the digest. */
  get differsFromEarlier(): boolean {
    const { earlier } = this;
    return earlier !== undefined && !this.digests.some((digest) => equalHash(earlier.contents, digest));
  }
}
