/**
 * Translates the location names in a file to the market's locations. Suppose that the market has `default` and `North`:
 *
 *   the file says  the user has answered       outcome
 *   North          nothing                     the units go to `North`
 *   Mall           the *alias* `Mall=default`  the units go to `default`
 *   South          that `South` is new         `South` is added. A delivery or a count adds no locations.
 *   Nroth          nothing                     the user is asked
 */

import type { LocationDefinition } from "../../market/definition/definition.ts";
import { defaultLocation, onHand } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { submittedTextProblem } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { Finding, finding, type Phrase, phrase, quoteList } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import {
  askForLocation,
  askForSameLocation,
  jobRemedy,
  newLocationRemedy,
  without,
} from "../findings/remedies.ts";
import { comparableText, nameKey } from "../interpret/columns/exported-item.ts";
import { columnRemedy } from "../interpret/columns/item-fields.ts";
import { defaultFirst, type ItemFileRow, type RowStock } from "../interpret/columns/item-row.ts";
import type { LocationInImportFile } from "../interpret/columns/store-columns.ts";
import type { ItemFile } from "../interpret/item-file.ts";

const renamingAdvice = (name: string): Phrase =>
  phrase`For a renamed location, use ${askForSameLocation(name)}.`;

/** A finding lists the locations only if their names fit into this many characters. */
const listedNamesLengthMax = 120;

export class ImportLocations {
  /** The locations that the file adds to the market. */
  readonly added: LocationDefinition[] = [];
  readonly notForSaleNames = new Set<string>();
  /** The file's names that the user must still explain. Complete after `questions`. */
  readonly unknownNames = new Set<string>();
  readonly #existingNames: readonly string[];
  readonly #byName = new Map<string, LocationDefinition>();
  readonly #aliases = new Map<string, LocationDefinition>();
  readonly #confirmedNames = new Set<string>();
  readonly #mayAdd: boolean;

  constructor(existing: readonly LocationDefinition[] = [], mayAdd = true) {
    this.#mayAdd = mayAdd;
    for (const location of [{ name: defaultLocation, sells: true }, ...existing]) this.#register(location);
    this.#existingNames = Array.from(this.#byName.values(), ({ name }) => name);
  }

  get hasNonDefaultLocations(): boolean {
    return this.#existingNames.length > 1;
  }

  /** An alias takes precedence over a location of the same name. */
  find(name: string): LocationDefinition | undefined {
    return this.#aliases.get(nameKey(name)) ?? this.#byName.get(nameKey(name));
  }

  /** Records which names the user calls new, and the aliases, each as `NAME=EXISTING`. `chosen` must be a location. */
  recordAnswers(newNames: readonly string[] = [], aliases: readonly string[] = [], chosen?: string) {
    for (const name of newNames) this.#confirmedNames.add(nameKey(name));
    for (const alias of aliases) {
      // Both names may contain "=".
      const signs = Array.from(alias.matchAll(/=/g), ({ index }) => index);
      const at = signs.find((i) => this.#byName.has(nameKey(alias.slice(i + 1)))) ?? signs[0];
      if (!at)
        return finding.invalidLocation`A renamed location must be NAME=EXISTING, such as "Mall=default"; got ${{ pair: alias }}. Correct it, or import without ${without("sameLocation")}.`;
      const [name, existingName] = [alias.slice(0, at), alias.slice(at + 1)];
      const location = this.#byName.get(nameKey(existingName));
      if (location === undefined) return this.notFoundProblem(existingName);
      if (nameKey(name) === defaultLocation && location.name !== defaultLocation)
        return finding.invalidLocation`"default" cannot mean another location. Import without ${without("sameLocation")}, and say where the units are, ${askForLocation(location.name)}.`;
      if (this.#confirmedNames.has(nameKey(name)) || this.#aliases.has(nameKey(name)))
        return finding.invalidLocation`There are two answers for the location ${{ name }}. Give only one.`;
      this.#aliases.set(nameKey(name), location);
    }
    if (chosen === undefined || this.find(chosen)) return undefined;
    return this.notFoundProblem(chosen, phrase` ${renamingAdvice(chosen)}`);
  }

  /** Finds a location, or adds it to the plan until `questions` asks about it. `advice` continues a refusal. */
  findOrAdd(location: LocationInImportFile, advice?: Phrase): LocationDefinition | Finding {
    const { name: given, sells = true } = location;
    const known = this.find(given);
    if (known?.sells && !sells)
      return finding.invalidLocation`The location ${{ location: known.name }} holds stock that is for sale, but the file's heading marks it as not for sale. Rename the column.`;
    if (known !== undefined) return known;
    const name = comparableText(given);
    const nameProblem = submittedTextProblem(name);
    if (nameProblem !== undefined) return finding.invalidLocation`The location ${{ name }} ${nameProblem}.`;
    if (!this.#mayAdd) {
      if (this.unknownNames.size < importLimits.listLengthMax) this.unknownNames.add(name);
      return this.notFoundProblem(name, phrase`${advice} ${renamingAdvice(name)}`);
    }
    if (this.#byName.size === requestLimits.locationsMax)
      return finding.invalidLocation`The location ${{ name }} cannot be added, because a market has at most ${requestLimits.locationsMax}.`;
    this.added.push({ name, sells });
    return this.#register({ name, sells });
  }

  /** Returns the row with its locations named as in the market. `mayNameBins` says that a column names them. */
  resolve(given: ItemFileRow, mayNameBins: boolean): ItemFileRow | Finding {
    // These fields put no units anywhere, so an unknown name in them is no error.
    const notCarrying = given.locationsNotCarryingItem?.flatMap((name) => this.find(name)?.name ?? []);
    const binLocation = given.binLocation && this.find(given.binLocation)?.name;
    const row = { ...given, ...(binLocation && { binLocation }) };
    if (notCarrying) row.locationsNotCarryingItem = notCarrying;
    if (!row.stocks?.some(({ location }) => location !== defaultLocation)) return row;
    const stocks = new Map<string, RowStock>();
    for (const stock of row.stocks) {
      const location = this.findOrAdd({ name: stock.location }, mayNameBins ? binsAdvice : undefined);
      if (location instanceof Finding) return location;
      if (stocks.has(location.name))
        return finding.repeatedItem`The item has two quantities for ${{ location: location.name }}, under different names. Write all of its units there under one name.`;
      stocks.set(location.name, { ...stock, location: location.name });
    }
    return { ...row, stocks: [...stocks.values()].sort(defaultFirst) };
  }

  /**
   * Asks about each added location that the user has not called new. A market's first locations need no answer, unless
   * the file has known items, whose units at `default` they may mean.
   */
  questions({ shop, columns, perLocationColumns }: ItemFile, hasKnownItems: boolean): Finding[] {
    const coversDefault =
      shop?.listsAllLocations || perLocationColumns.some(({ name }) => name === defaultLocation);
    if ((coversDefault || !hasKnownItems) && !this.hasNonDefaultLocations) return [];
    const count = phrase` If all rows name bins of one location, use ${jobRemedy("count")} with ${columnRemedy("location", "")}.`;
    const advice = columns.has("location") && !shop ? count : "";
    return this.added.flatMap(({ name }) => {
      if (this.#confirmedNames.has(nameKey(name))) return [];
      this.unknownNames.add(name);
      return finding.unknownLocation`There is no location ${{ name }}. To add it, say ${newLocationRemedy(name)}. If it is one of ${this.#choices()}, use ${askForSameLocation(name)}.${advice}`;
    });
  }

  /** With `Mall=default`, the units that the market has at its own location `Mall` would count twice. */
  aliasProblem(item: ItemRow): Finding | undefined {
    const meansOther = (name: string): boolean => (this.find(name)?.name ?? name) !== name;
    const stock = item.places?.find((at) => onHand(at) > 0 && meansOther(at.location));
    if (stock === undefined) return undefined;
    return finding.invalidLocation`${{ item: item.name }} has a stock of ${onHand(stock)} at ${{ location: stock.location }}, which would count twice if that name meant another location. First empty it: import a separate count of these items, with 0 under ${JSON.stringify(`on hand @ ${stock.location}`)}. Then repeat this import.`;
  }

  notFoundProblem(name: string, advice?: Phrase): Finding {
    return finding.unknownLocation`There is no location ${{ name }}. Choose one of ${this.#choices()}. A new one must be added first.${advice}`;
  }

  #choices(): string {
    const [list, count] = [quoteList(this.#existingNames), this.#existingNames.length];
    return list.length <= listedNamesLengthMax ? list : `the market's ${count} locations`;
  }

  #register(location: LocationDefinition): LocationDefinition {
    this.#byName.set(nameKey(location.name), location);
    if (!location.sells) this.notForSaleNames.add(location.name);
    return location;
  }
}

const binsAdvice = phrase` If all rows name bins of one location, say so with ${columnRemedy("location", "")}.`;
