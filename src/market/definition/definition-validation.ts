/**
 * Validates the values in a market definition, beyond checking their types. For a market file, each problem is reported
 * with its path.
 *
 * The same checks run on the definition in the log, where a problem means that the entry is damaged. Existing logs must
 * stay valid, so these checks must never become stricter, nor depend on the version of Node. Stricter checks for new
 * markets belong in `validateNewDefinition`.
 */

import { quoteCommand } from "../../lib/command-to-type.ts";
import { hasRepeatedName } from "../items/item-links.ts";
import { referenceText } from "../items/item-reference.ts";
import { defaultLocation } from "../items/item-stock.ts";
import { foldName, newNameProblem, newTextProblem, skuProblem, textProblem } from "../values/names.ts";
import { requestLimits } from "../values/request-limits.ts";
import { isCurrency } from "./currency.ts";
import type { ItemDefinition, MarketDefinition } from "./definition.ts";
import { itemsPerBootstrapCommand } from "./definition-head.ts";

/** A problem and its path, such as `items[3].priceMinor`. */
export interface DefinitionProblem {
  readonly path: string;
  readonly problem: string;
}

/** Validation stops after this many problems, since a wrong file may have millions. */
export const problemsMax = 1_000;

export function tooManyItemsMessage(count: number): string {
  return `has ${count} items, but a new market may have at most ${requestLimits.itemsMax}; leave some out`;
}

/** Resource names that would collide with the API's own URLs. */
const reservedResources: ReadonlySet<string> = new Set([
  "orders",
  "leader",
  "cluster",
  "livez",
  "readyz",
  "metrics",
  "api",
  "openapi.json",
]);

/**
 * Resource names that collide with API routes added in later releases. A new market cannot use them. If an older market
 * uses one, that path still serves its items.
 */
const resourcesReservedForNewMarkets: ReadonlySet<string> = new Set([
  "changes",
  "holds",
  "webhooks",
  "customers",
  "docs",
]);

const reservedNameProblem = "is reserved by the API; choose another name";
const resourceCharactersMax = 32;
const restockTicksMax = 30 * 24 * 60 * 60;
/**
 * Maximum number of initial items of a market with a restock rule. A restock may change every item in one command. With
 * ten times as many items, replicas are busy for so long that they miss heartbeats and keep electing new leaders.
 */
export const restockedItemsMax = 100_000;

/**
 * Limits the size of the initial items in one bootstrap command, so that it fits into a log entry. It counts the
 * characters of their locations, components and options, and allows about 25 locations per item.
 */
const stockCharactersMax = 600_000;

function countStockCharacters(items: readonly ItemDefinition[]): number {
  const texts = items.flatMap(({ stocks = [], uses = [], product }) => [
    ...stocks.map(({ location }) => location),
    ...uses.map(({ item }) => referenceText(item)),
    ...(product?.options ?? []).map(({ name, value }) => name + value),
  ]);
  return texts.reduce((sum, text) => sum + text.length + 12, 0);
}

/** Collects the problems found. */
class ProblemList {
  readonly found: DefinitionProblem[] = [];

  add(path: string, problem: string | undefined): void {
    if (problem !== undefined) this.found.push({ path, problem });
  }

  checkRange(path: string, value: number, low: number, high: number): void {
    if (!Number.isSafeInteger(value) || value < low || value > high) {
      this.add(path, `must be an integer from ${low} to ${high}`);
    }
  }
}

function resourceProblem(resource: string): string | undefined {
  if (reservedResources.has(resource)) return reservedNameProblem;
  if (!/^[a-z]+$/.test(resource) || resource.length > resourceCharactersMax) {
    return `must be a word of 1 to ${resourceCharactersMax} letters a to z`;
  }
  return undefined;
}

/** Appends the requirements for a valid text to a problem's message. */
function withTextRequirements(problem: string | undefined): string | undefined {
  return problem && `${problem}; it must be a text of 1 to ${requestLimits.nameCodePoints} characters`;
}

function checkItem(problems: ProblemList, path: string, item: ItemDefinition): void {
  const { name, title, topic } = item;
  problems.add(`${path}.name`, withTextRequirements(textProblem(name)));
  if (title !== undefined) problems.add(`${path}.title`, withTextRequirements(textProblem(title)));
  if (topic !== undefined) problems.add(`${path}.topic`, withTextRequirements(textProblem(topic)));
  if (item.sku !== undefined) problems.add(`${path}.sku`, skuProblem(item.sku));
  problems.checkRange(`${path}.priceMinor`, item.priceMinor, 0, requestLimits.priceMinorMax);
  problems.checkRange(`${path}.quantity`, item.quantity, 0, requestLimits.stockMax);
  if (item.hasNoStock && (!item.uses?.length || item.quantity > 0 || item.stocks !== undefined))
    problems.add(
      `${path}.uses`,
      "must list at least one component, because the item has no stock of its own; such an item also cannot have a quantity or locations",
    );
  const locations = item.stocks?.map(({ location }) => location);
  if (locations !== undefined && hasRepeatedName([defaultLocation, ...locations]))
    problems.add(`${path}.locations`, "lists a location twice; merge the two entries");
}

function checkItems(problems: ProblemList, definition: MarketDefinition): void {
  if (definition.items.length > requestLimits.itemsMax) {
    problems.add("items", tooManyItemsMessage(definition.items.length));
    return;
  }
  const firstPaths = new Map<string, string>();
  const skus = new Map<string, string>();
  const most = definition.maxQuantity ?? requestLimits.stockMax;
  for (const [i, item] of definition.items.entries()) {
    if (problems.found.length >= problemsMax) return;
    const path = `items[${i}]`;
    checkItem(problems, path, item);
    if (item.quantity > most)
      problems.add(
        `${path}.quantity`,
        `is more than maxQuantity, ${most}; lower the quantity or raise maxQuantity`,
      );
    const folded = foldName(item.name);
    const first = firstPaths.get(folded);
    if (first === undefined) firstPaths.set(folded, path);
    else
      problems.add(`${path}.name`, `repeats the name of ${first} (A–Z and a–z count as equal); rename one`);
    if (item.sku === undefined) continue;
    const owner = skus.get(item.sku);
    if (owner === undefined) skus.set(item.sku, path);
    else problems.add(`${path}.sku`, `repeats the sku of ${owner}; give each item its own sku`);
  }
}

function checkLimits(problems: ProblemList, definition: MarketDefinition): void {
  const { restock, maxQuantity, maxPerOrder, itemCount, items } = definition;
  if (itemCount !== undefined)
    problems.checkRange("itemCount", itemCount, items.length + 1, requestLimits.itemsMax);
  if (maxQuantity !== undefined) problems.checkRange("maxQuantity", maxQuantity, 1, requestLimits.stockMax);
  if (maxPerOrder !== undefined) {
    const most = requestLimits.quantityMax * requestLimits.linesPerOrder;
    problems.checkRange("maxPerOrder", maxPerOrder, 1, most);
  }
  const units = definition.itemDefaults?.saleUnitsPerBuyer;
  if (units !== undefined)
    problems.checkRange("itemDefaults.saleUnitsPerBuyer", units, 1, requestLimits.quantityMax);
  if (restock === undefined) return;
  problems.checkRange("restock.every", restock.everyTicks, 1, restockTicksMax);
  problems.checkRange("restock.to", restock.to, 1, maxQuantity ?? requestLimits.stockMax);
  problems.checkRange("restock.when", restock.when, 0, requestLimits.stockMax);
  if (restock.when >= restock.to)
    problems.add("restock.when", "must be less than restock.to, or nothing is ever restocked");
}

/** Returns all problems of a market's definition, or an empty list if it is valid. */
export function validateDefinition(definition: MarketDefinition): readonly DefinitionProblem[] {
  const problems = new ProblemList();
  problems.add("name", withTextRequirements(textProblem(definition.name)));
  problems.add("resource", resourceProblem(definition.resource));
  if (!/^[A-Z]{3}$/.test(definition.currency))
    problems.add("currency", "must be three letters A to Z, such as USD");
  if (definition.sides.length === 0) problems.add("sides", 'is empty; name "buy", "sell" or both');
  if (new Set(definition.sides).size !== definition.sides.length)
    problems.add("sides", 'lists "buy" or "sell" twice; list each only once');
  checkItems(problems, definition);
  checkLimits(problems, definition);
  if (hasRepeatedName([defaultLocation, ...(definition.locations ?? []).map(({ name }) => name)]))
    problems.add(
      "locations",
      `repeats a name, or lists the built-in location "${defaultLocation}"; remove that entry`,
    );
  return problems.found;
}

/** Returns the additional problems that make a definition invalid for a new market, but not for an existing one. */
export function validateNewDefinition(definition: MarketDefinition): readonly DefinitionProblem[] {
  const { name, resource, currency, items, restock } = definition;
  const problems = new ProblemList();
  if (resourcesReservedForNewMarkets.has(resource)) problems.add("resource", reservedNameProblem);
  if (restock !== undefined && items.length > restockedItemsMax)
    problems.add(
      "restock",
      `is allowed only for markets with at most ${restockedItemsMax} initial items, but this one has ${items.length}; leave it out`,
    );
  if (/^[A-Z]{3}$/.test(currency) && !isCurrency(currency))
    problems.add("currency", "is not a current ISO 4217 code, such as USD, EUR or JPY");
  problems.add("name", newTextProblem(name));
  for (let first = 0; first < items.length; first += itemsPerBootstrapCommand)
    if (countStockCharacters(items.slice(first, first + itemsPerBootstrapCommand)) > stockCharactersMax)
      problems.add(
        `items[${first}]`,
        `starts a batch of up to ${itemsPerBootstrapCommand} items whose "locations", "uses" and "options" fields are too large in total; remove these items from the file, and add them later with ${quoteCommand("import")}`,
      );
  for (const [i, item] of items.entries()) {
    if (problems.found.length >= problemsMax) break;
    problems.add(`items[${i}].name`, newNameProblem(item.name));
    if (item.title !== undefined) problems.add(`items[${i}].title`, newTextProblem(item.title));
    if (item.topic !== undefined) problems.add(`items[${i}].topic`, newTextProblem(item.topic));
  }
  return problems.found;
}

/** All problems of a single item; empty if it is valid. */
export function validateItem(item: ItemDefinition): readonly DefinitionProblem[] {
  const problems = new ProblemList();
  checkItem(problems, "item", item);
  return problems.found;
}
