/**
 * Recognizes a delivery note that was imported before. The market stores each delivery's name with a digest of its
 * rows, which tells a repetition from a different file of that name, and reveals a repetition under another name.
 */

import type { AddedDelivery, StockDelivery } from "../../features/imports/deliveries.ts";
import { equalHash, type Hash128, HashSum, hash128 } from "../../lib/hash128.ts";
import { defaultLocation } from "../../market/items/item-stock.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, optionsLabel, rowQuantities } from "../interpret/columns/item-row.ts";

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

export class DeliveryNote {
  /** The delivery that the market already has under this name. */
  readonly earlier: AddedDelivery | undefined;
  /** The units of all rows, including those that match no item. */
  listedUnits = 0;
  /** The units that are added to the items' stocks. */
  receivedUnits = 0;
  readonly #name: string;
  readonly #listedByItemAndLocation = new Map<string, number>();
  readonly #digest = new HashSum();
  /** The digest that the rows would have at `default`. It is used only if they all have the same location. */
  readonly #digestAtDefault = new HashSum();
  readonly #listedLocations = new Set<string>();

  constructor(name: string, earlier: AddedDelivery | undefined) {
    this.#name = name;
    this.earlier = earlier;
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
    for (const { location, quantity } of rowQuantities(row).filter((stock) => stock.quantity > 0)) {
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
   * The digests that an earlier import of these rows may have stored. The first is stored now. It leaves out a note's
   * single location, which the user may choose differently the next time. Bazaar 1.0 stored the last.
   */
  get digests(): readonly [Hash128, ...Hash128[]] {
    const isAtOtherLocation = this.#listedLocations.size === 1 && !this.#listedLocations.has(defaultLocation);
    return isAtOtherLocation ? [this.#digestAtDefault.value(), this.#digest.value()] : [this.#digest.value()];
  }

  get deliveryToStore(): StockDelivery {
    const [name, [contents]] = [this.#name, this.digests];
    return { foldedName: foldDeliveryName(name), name, contents, units: this.receivedUnits };
  }

  /** Whether the name was used for other contents. Valid after all rows are in the digest. */
  get differsFromEarlier(): boolean {
    const { earlier } = this;
    return earlier !== undefined && !this.digests.some((digest) => equalHash(earlier.contents, digest));
  }
}
