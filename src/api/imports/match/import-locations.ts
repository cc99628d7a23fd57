/** Tracks the stock locations during an import: those that the market has, and those that the file adds. */

import { nearest } from "../../../lib/nearest.ts";
import type { LocationDefinition } from "../../../market/definition/definition.ts";
import { defaultLocation, onHand } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { newTextProblem, textProblem } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { importLimits } from "../findings/limits.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import { listHeadings } from "../interpret/columns/column-choice.ts";
import { comparableText, nameKey } from "../interpret/columns/exported-item.ts";
import type { ImportedLocationStock, ItemFileRow } from "../interpret/columns/item-row.ts";
import type { LocationInImportFile } from "../interpret/columns/store-columns.ts";
import { columnFlag } from "../interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { emptyingAdvice } from "../plan/renamed-locations.ts";
import { rowQuantities } from "../plan/stock-comparison.ts";

export const renamingAdvice = "For a renamed location, use --same-location NAME=EXISTING.";

export const binsAdvice = `If all rows name bins of one location, use \`bazaar count\` with ${columnFlag("location", "")}.`;

/** An error message lists the locations only if their names fit into this many characters. */
const listedNamesLengthMax = 120;

const plainName = (name: string): string => name.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();

export class ImportLocations {
  readonly added: LocationDefinition[] = [];
  /** The names of the locations whose stock is not for sale. */
  readonly notForSaleNames = new Set<string>();
  /** The first names that were refused because the file may add no locations. */
  readonly unknownNames = new Set<string>();
  readonly #locationsByName = new Map<string, LocationDefinition>();
  /** What the user has said about the file's names, by `nameKey`: which location each means, or that it is new. */
  readonly #aliases = new Map<string, LocationDefinition>();
  readonly #confirmedNames = new Set<string>();
  /** A suggestion is costly, so only the problems that a reply lists get one. */
  #suggestionsLeft: number = importLimits.listed;
  readonly #mayAdd: boolean;

  /** `mayAdd`: whether the file may add locations. */
  constructor(existing: readonly LocationDefinition[] = [], mayAdd = true) {
    this.#mayAdd = mayAdd;
    for (const location of [{ name: defaultLocation, sells: true }, ...existing]) this.#register(location);
  }

  get hasNonDefaultLocations(): boolean {
    return this.#locationsByName.size > 1;
  }

  /** Records the options `newLocation` and `sameLocation`. Returns an error message if one is unusable. */
  recordAnswers(newNames: readonly string[] = [], pairs: readonly string[] = []): string | undefined {
    for (const name of newNames) this.#confirmedNames.add(nameKey(name));
    for (const pair of pairs) {
      // Both names may contain "=", so split where an existing location follows.
      const splits = Array.from(pair.matchAll(/=/g), ({ index }) => index);
      const after = (at: number) => this.#locationsByName.get(nameKey(pair.slice(at + 1)));
      const at = splits.find(after) ?? splits[0];
      if (!at)
        return `--same-location must be NAME=EXISTING, such as "Mall=default"; got ${quoteCellText(pair)}.`;
      const [name, location] = [pair.slice(0, at), after(at)];
      if (location === undefined) return this.notFoundMessage(pair.slice(at + 1));
      if (nameKey(name) === defaultLocation && location.name !== defaultLocation)
        return `"default" cannot mean another location. Use --location instead.`;
      if (this.isConfirmedNew(name) || this.#aliases.has(nameKey(name)))
        return `There are two answers for the location ${quoteCellText(name)}. Give only one.`;
      this.#aliases.set(nameKey(name), location);
    }
    return undefined;
  }

  isConfirmedNew(name: string): boolean {
    return this.#confirmedNames.has(nameKey(name));
  }

  /** Whether the user has said that the file's units belong at this location of the market. */
  isAnswered(name: string): boolean {
    return this.isConfirmedNew(name) || [...this.#aliases.values()].some((meant) => meant.name === name);
  }

  /** Returns an error message if an alias would leave units of the item uncounted, under the file's name. */
  aliasProblem(item: ItemRow): string | undefined {
    const left = item.places?.find(
      (at) => onHand(at) > 0 && (this.find(at.location)?.name ?? at.location) !== at.location,
    );
    return (
      left &&
      `${quoteCellText(item.name)} has a stock of ${onHand(left)} at ${quoteCellText(left.location)}, which would count twice if that name meant another location. First ${emptyingAdvice(left.location)}. Then repeat this import.`
    );
  }

  find(name: string): LocationDefinition | undefined {
    const key = nameKey(name);
    return this.#aliases.get(key) ?? this.#locationsByName.get(key);
  }

  /** The error message for a location name that `find` does not know. */
  notFoundMessage(name: string): string {
    const names = Array.from(this.#locationsByName.values(), (location) => location.name);
    const similar = this.#suggestionsLeft-- > 0 && nearest(plainName(name), names.map(plainName));
    const meant = similar && names.find((each) => plainName(each) === similar);
    const list = listHeadings(names);
    const choices = list.length <= listedNamesLengthMax ? list : `the market's ${names.length} locations`;
    const advice = meant ? `Did you mean ${quoteCellText(meant)}?` : `Choose one of ${choices}.`;
    return `There is no location ${quoteCellText(name)}. ${advice} A new one must be added first.`;
  }

  /** Finds a location that the file names, or adds it if it is new. Returns an error message if neither is possible. */
  findOrAdd({ name: given, sells = true }: LocationInImportFile): LocationDefinition | string {
    const known = this.find(given);
    if (known?.sells && !sells)
      return `The location ${quoteCellText(known.name)} holds stock that is for sale, but the file's heading marks it as not for sale. Rename the column.`;
    if (known !== undefined) return known;
    if (!this.#mayAdd) {
      if (this.unknownNames.size < importLimits.listed) this.unknownNames.add(given);
      return `${this.notFoundMessage(given)} If all rows name bins of one location, say so with ${columnFlag("location", "")}. ${renamingAdvice}`;
    }
    const name = comparableText(given);
    const wrong = textProblem(name) ?? newTextProblem(name);
    if (wrong !== undefined) return `The location ${quoteCellText(name)} ${wrong}.`;
    if (this.#locationsByName.size === requestLimits.locationsMax)
      return `The location ${quoteCellText(name)} cannot be added, because a market has at most ${requestLimits.locationsMax}.`;
    this.added.push({ name, sells });
    return this.#register({ name, sells });
  }

  /** Returns the row with its locations named as in the market, or an error message if one is unusable. */
  resolveRow(
    given: ItemFileRow,
    { addsLocations, columns, shop }: ItemFile,
    setStock: boolean,
  ): ItemFileRow | string {
    const notStockedAt = given.notStockedAt?.flatMap((name) => this.find(name)?.name ?? []);
    const binLocation = given.binLocation && this.find(given.binLocation)?.name;
    const row = { ...given, ...(notStockedAt && { notStockedAt }), ...(binLocation && { binLocation }) };
    if (row.stocks === undefined) return row;
    const advice = setStock
      ? binsAdvice
      : `To add all that the file names, use ${columnFlag("location", columns.get("location"))}. If they are shelves, leave them out with ${columnFlag("location", "")}.`;
    const stocks = new Map<string, ImportedLocationStock>();
    for (const { location: name, quantity } of rowQuantities(row)) {
      const location =
        addsLocations || !this.#mayAdd || this.isConfirmedNew(name)
          ? this.findOrAdd({ name })
          : (this.find(name) ?? `${this.notFoundMessage(name)} ${advice} ${renamingAdvice}`);
      if (typeof location === "string") return location;
      if (stocks.has(location.name))
        return `The item has two quantities for ${quoteCellText(location.name)}, under different names. ${setStock && !shop && columns.has("location") ? binsAdvice : "Write all of its units there under one name."}`;
      stocks.set(location.name, { location: location.name, quantity });
    }
    const committed = row.committed?.map((at) => ({
      ...at,
      location: this.find(at.location)?.name ?? at.location,
    }));
    const { stocks: _, ...others } = row;
    const atDefault = row.quantity === undefined && stocks.get(defaultLocation);
    stocks.delete(defaultLocation);
    return {
      ...others,
      ...(atDefault && { quantity: atDefault.quantity, namesDefault: true }),
      ...(stocks.size > 0 && { stocks: [...stocks.values()] }),
      ...(committed && { committed }),
    };
  }

  #register(location: LocationDefinition): LocationDefinition {
    this.#locationsByName.set(nameKey(location.name), location);
    if (!location.sells) this.notForSaleNames.add(location.name);
    return location;
  }
}
