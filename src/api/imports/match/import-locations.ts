/**
 * Translates the location names in an imported file to the market's stock locations, and collects the locations that
 * the file adds. Suppose that the market has the locations `default` and `North`:
 *
 *   the file says  the user has answered                 outcome
 *   North          nothing                               the units go to `North`
 *   Mall           with the *alias* `Mall=default`       the units go to `default`
 *   South          by *confirming* `South` as new        `South` is added, and the units go there
 *   Nroth          nothing                               a `Finding` tells the user that there is no such location
 *
 * A name in a heading, such as `on hand @ South`, needs no confirmation. Nor does any name in a column that the import
 * trusts to have real locations (`ItemFile.addsLocationsWithoutAsking`). The jobs `receive` and `count` never add a
 * location. In messages, an alias is called a "renamed location" or `--same-location`.
 */

import { nearest } from "../../../lib/nearest.ts";
import type { LocationDefinition } from "../../../market/definition/definition.ts";
import { defaultLocation, onHand } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { newTextProblem, textProblem } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { type Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { quoteList } from "../findings/quote-cell-text.ts";
import { askForLocation, askForSameLocation, byInterface, forgetRenamings } from "../findings/remedies.ts";
import { comparableText, nameKey } from "../interpret/columns/exported-item.ts";
import type { LocationInImportFile } from "../interpret/columns/store-columns.ts";

export const renamingAdvice = (name: string): Phrase =>
  phrase`For a renamed location, use ${askForSameLocation(name)}.`;

/** Offers to choose the location. The command line shows `message`, and the browser `text`. */
const chooseLocationRemedy: Phrase = {
  ...askForLocation(""),
  message: "--location",
  text: "“Choose the location”",
};

/** A finding lists the locations only if their names fit into this many characters. */
const listedNamesLengthMax = 120;

/** Continues a sentence about `location`, with advice on how to set its stock to 0. */
const emptyingAdvice = (location: string): string =>
  `empty it: import a separate count of these items, with 0 under ${JSON.stringify(`on hand @ ${location}`)}`;

const withoutAccentsAndCase = (name: string): string =>
  name.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();

export class ImportLocations {
  /** The locations that the file adds to the market. */
  readonly added: LocationDefinition[] = [];
  /** The names of the locations whose stock is not for sale. */
  readonly notForSaleNames = new Set<string>();
  /** The names that were refused because the job may add no locations. Only the first `listLengthMax` are kept. */
  readonly unknownNames = new Set<string>();
  readonly #locationsByName = new Map<string, LocationDefinition>();
  /** The location that each alias means, keyed by the `nameKey` of the file's name. */
  readonly #aliases = new Map<string, LocationDefinition>();
  /** The `nameKey` of each name that the user has confirmed as a new location. */
  readonly #confirmedNames = new Set<string>();
  /** How many more findings get a "Did you mean". Searching is costly, and a reply lists only the first findings. */
  #suggestionsLeft: number = importLimits.listLengthMax;
  readonly #jobAllowsNewLocations: boolean;

  /** `jobAllowsNewLocations` is false if the request has `job=receive` or `job=count`. */
  constructor(existing: readonly LocationDefinition[] = [], jobAllowsNewLocations = true) {
    this.#jobAllowsNewLocations = jobAllowsNewLocations;
    for (const location of [{ name: defaultLocation, sells: true }, ...existing]) this.#register(location);
  }

  get hasNonDefaultLocations(): boolean {
    return this.#locationsByName.size > 1;
  }

  /** Returns the location that a name in the file means. An alias takes precedence over a location of the same name. */
  find(name: string): LocationDefinition | undefined {
    const key = nameKey(name);
    return this.#aliases.get(key) ?? this.#locationsByName.get(key);
  }

  /** Finds or adds the location that a column's heading names. Returns a finding if neither is possible. */
  findOrAdd({ name, sells = true }: LocationInImportFile): LocationDefinition | Finding {
    const known = this.find(name);
    if (known?.sells && !sells)
      return finding.invalidLocation`The location ${{ location: known.name }} holds stock that is for sale, but the file's heading marks it as not for sale. Rename the column.`;
    if (known !== undefined) return known;
    return this.#jobAllowsNewLocations ? this.add({ name, sells }) : this.refuseNewLocation(name, "");
  }

  /** Records the user's confirmations and aliases. Returns a finding for a bad alias. */
  recordAnswers(newNames: readonly string[] = [], aliases: readonly string[] = []): Finding | undefined {
    for (const name of newNames) this.#confirmedNames.add(nameKey(name));
    for (const alias of aliases) {
      const splitIndex = this.#separatorIndex(alias);
      // `forgetRenamings` adds no text to the message. It only offers the user to import without any aliases.
      if (splitIndex <= 0)
        return finding.invalidLocation`${byInterface("--same-location", "A renamed location")} must be NAME=EXISTING, such as "Mall=default"; got ${{ pair: alias }}.${forgetRenamings}`;
      const name = alias.slice(0, splitIndex);
      const existingName = alias.slice(splitIndex + 1);
      const location = this.#locationsByName.get(nameKey(existingName));
      if (location === undefined) return this.notFoundProblem(existingName);
      if (nameKey(name) === defaultLocation && location.name !== defaultLocation)
        return finding.invalidLocation`"default" cannot mean another location. Use ${chooseLocationRemedy} instead.`;
      if (this.isConfirmedNew(name) || this.#aliases.has(nameKey(name)))
        return finding.invalidLocation`There are two answers for the location ${{ name }}. Give only one.`;
      this.#aliases.set(nameKey(name), location);
    }
    return undefined;
  }

  isConfirmedNew(name: string): boolean {
    return this.#confirmedNames.has(nameKey(name));
  }

  /**
   * Whether the user has said that the file's units belong at a location, by confirming it as new or by giving an alias
   * for it. `marketName` is the location's name in the market, which may differ from the file's.
   */
  isConfirmedTarget(marketName: string): boolean {
    return (
      this.isConfirmedNew(marketName) || [...this.#aliases.values()].some(({ name }) => name === marketName)
    );
  }

  /**
   * Returns a finding if an alias would double the item's stock. With `Mall=default`, the file's units for `Mall` go to
   * `default`, while the units that the market already has at its own location `Mall` stay there.
   */
  aliasProblem(item: ItemRow): Finding | undefined {
    // `places` are the item's stocks at the locations other than `default`.
    const aliasedStock = item.places?.find(
      (stock) => onHand(stock) > 0 && this.marketName(stock.location) !== stock.location,
    );
    return (
      aliasedStock &&
      finding.invalidLocation`${{ item: item.name }} has a stock of ${onHand(aliasedStock)} at ${{ location: aliasedStock.location }}, which would count twice if that name meant another location. First ${emptyingAdvice(aliasedStock.location)}. Then repeat this import.`
    );
  }

  /** The finding for a location name that `find` does not know. `remedies` is advice to append to the message. */
  notFoundProblem(name: string, remedies?: Phrase): Finding {
    const names = Array.from(this.#locationsByName.values(), (location) => location.name);
    const maySuggest = this.#suggestionsLeft-- > 0;
    const similar = maySuggest
      ? nearest(withoutAccentsAndCase(name), names.map(withoutAccentsAndCase))
      : undefined;
    const meant = similar ? names.find((each) => withoutAccentsAndCase(each) === similar) : undefined;
    const list = quoteList(names);
    const choices = list.length <= listedNamesLengthMax ? list : `the market's ${names.length} locations`;
    const advice = meant ? phrase`Did you mean ${{ meant }}?` : `Choose one of ${choices}.`;
    return finding.unknownLocation`There is no location ${{ name }}. ${advice} A new one must be added first.${remedies}`;
  }

  /** Refuses an unknown name because the job may add no locations. */
  refuseNewLocation(name: string, advice: Phrase | string): Finding {
    if (this.unknownNames.size < importLimits.listLengthMax) this.unknownNames.add(name);
    return this.notFoundProblem(name, phrase`${advice} ${renamingAdvice(name)}`);
  }

  /** Adds a location to the plan, unless the market would refuse it. */
  add({ name: given, sells }: LocationDefinition): LocationDefinition | Finding {
    const name = comparableText(given);
    const nameProblem = textProblem(name) ?? newTextProblem(name);
    if (nameProblem !== undefined) return finding.invalidLocation`The location ${{ name }} ${nameProblem}.`;
    if (this.#locationsByName.size === requestLimits.locationsMax)
      return finding.invalidLocation`The location ${{ name }} cannot be added, because a market has at most ${requestLimits.locationsMax}.`;
    this.added.push({ name, sells });
    return this.#register({ name, sells });
  }

  /**
   * Both names of an alias may contain "=". Returns the index of the first "=" that an existing location follows,
   * or else of the first "=", or else -1.
   */
  #separatorIndex(alias: string): number {
    for (const { index } of alias.matchAll(/=/g))
      if (this.#locationsByName.has(nameKey(alias.slice(index + 1)))) return index;
    return alias.indexOf("=");
  }

  /** Returns the market's name for a location of the file, or the same name if the market has no such location. */
  marketName(name: string): string {
    return this.find(name)?.name ?? name;
  }

  #register(location: LocationDefinition): LocationDefinition {
    this.#locationsByName.set(nameKey(location.name), location);
    if (!location.sells) this.notForSaleNames.add(location.name);
    return location;
  }
}
