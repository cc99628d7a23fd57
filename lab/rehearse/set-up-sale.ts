/**
 * Prepares the copied market for a rehearsal: chooses the items, removes the real customers' holds and waiting-list
 * entries, and creates the sale.
 */

import type { BazaarClient } from "../../src/client/client.ts";
import type { Item, Refused, Sale } from "../../src/client/types.ts";
import { type CommandFailure, usageFailure } from "../../src/lib/command-line/command-failure.ts";
import { fetchItem } from "./operator.ts";
import { defaultAdmissionSeconds, type RehearsalOptions, secondsBeforeOpening } from "./options.ts";

export interface SalePlan {
  /** The settings with which the sale is created, as fields of `POST /sales`. */
  readonly terms: Pick<Sale, "items" | "products" | "admissionSeconds" | "unitsPerBuyer" | "pacing">;
  /** The names of all items that buyers can choose. */
  readonly names: readonly string[];
}

const maxPageSize = 1_000;
const clearedSaleDates = { availableFrom: null, availableUntil: null } as const;

const setupFailure = (what: string, { message, plainMessage }: Refused): CommandFailure =>
  usageFailure(`The rehearsal cannot ${what}: ${plainMessage ?? message}`);

function throwIfRefused(what: string, result: { readonly kind: "changed" | "released" } | Refused): void {
  if (result.kind === "refused") throw setupFailure(what, result);
}

async function chooseSaleSettings(
  client: BazaarClient,
  sales: readonly Sale[],
  options: RehearsalOptions,
): Promise<SalePlan["terms"]> {
  const { items, products } = options;
  const admissionSeconds = options.admissionSeconds ?? defaultAdmissionSeconds(options.buyers);
  if (items.length + products.length > 0) return { items, products, admissionSeconds };
  const candidates = sales.filter(({ name, status }) =>
    options.sale === undefined ? status !== "ended" : name === options.sale,
  );
  const sale = candidates.at(-1);
  const names = [...new Set(sales.map(({ name }) => name))].join(", ") || "none";
  if (options.sale === undefined ? candidates.length > 1 : sale === undefined) {
    const what = options.sale === undefined ? "several sales" : `no sale ${JSON.stringify(options.sale)}`;
    throw usageFailure(
      `The market has ${what}.`,
      `Choose a sale with --sale NAME, or choose items with --item NAME. The market's sales: ${names}.`,
    );
  }
  if (sale !== undefined) {
    return {
      items: sale.items,
      products: sale.products,
      admissionSeconds: options.admissionSeconds ?? sale.admissionSeconds,
      ...(sale.unitsPerBuyer && { unitsPerBuyer: sale.unitsPerBuyer }),
      ...(sale.pacing && { pacing: sale.pacing }),
    };
  }
  for await (const { name, quantity } of client.eachItem())
    if (quantity > 0) return { items: [name], products, admissionSeconds };
  throw usageFailure(
    "The market has no item in stock.",
    "Choose one with --item NAME, and its stock with --units N.",
  );
}

/**
 * Removes the real customers' waiting-list entries and holds from the copy, and ends its sales; otherwise they would
 * take or return units at unpredictable times. The waiting lists go first, or the released units would be offered to
 * them.
 */
async function removeRealCustomerActivity(client: BazaarClient, sales: readonly Sale[]): Promise<void> {
  for (;;) {
    const { entries } = await client.waitingList({ limit: maxPageSize });
    if (entries.length === 0) break;
    await Promise.all(entries.map(({ id }) => client.leaveWaitingList(id)));
  }
  for (;;) {
    const { holds } = await client.holds({ limit: maxPageSize });
    if (holds.length === 0) break;
    throwIfRefused("release the holds", await client.releaseHolds({ ids: holds.map(({ id }) => id) }));
  }
  for (const { name, status } of sales)
    if (status !== "ended") throwIfRefused(`end the sale ${name}`, await client.endSale(name));
}

/**
 * Adjusts an item's stock to `units`, at the locations from which it can be sold. For a bundle, only its own stock is
 * changed.
 */
async function setStock(client: BazaarClient, item: Item, units: number): Promise<void> {
  const { id, name, locations = [], quantity, ownQuantity = quantity } = item;
  const selling = new Set((await client.locations()).filter(({ sells }) => sells).map((each) => each.name));
  const places = locations.filter((each) => selling.has(each.name));
  let missing = units - ownQuantity;
  for (const place of places.length > 0 ? places : [{ name: "default", quantity: ownQuantity }]) {
    const delta = Math.max(missing, -place.quantity);
    if (delta !== 0)
      throwIfRefused(
        `give ${name} ${units} units`,
        await client.changeItem(id, { delta, location: place.name }),
      );
    missing -= delta;
  }
}

/**
 * Chooses the items for the rehearsed sale, makes them available to buy, and sets their stock. Throws `CommandFailure`
 * if the options do not fit the market.
 */
export async function prepareGoods(client: BazaarClient, options: RehearsalOptions): Promise<SalePlan> {
  const sales = await client.sales();
  const terms = await chooseSaleSettings(client, sales, options);
  await removeRealCustomerActivity(client, sales);
  const listed = await Promise.all(terms.items.map((name) => fetchItem(client, name)));
  const products = new Set([...terms.products, ...listed.flatMap(({ product }) => product ?? [])]);
  for (const product of products)
    throwIfRefused(
      `sell ${product}`,
      await client.changeProduct(product, { ...clearedSaleDates, retired: false }),
    );
  for (const product of terms.products) listed.push(...(await client.allItems({ product })));
  const items = [...new Map(listed.map((item) => [item.id, item])).values()];
  // Keep a retired bundle component retired: it serves as a shared quota, and must be sold only through its bundles.
  const used = new Set(items.flatMap(({ uses = [] }) => uses.map(({ id }) => id)));
  const offered = items.filter(({ id, retired }) => !(retired && used.has(id)));
  for (const { id, name } of offered)
    throwIfRefused(`sell ${name}`, await client.changeItem(id, { ...clearedSaleDates, retired: false }));
  for (const id of used) {
    const { name, product, coversBundles } = await fetchItem(client, id);
    if (!coversBundles) continue;
    throwIfRefused(`sell ${name}`, await client.changeItem(id, clearedSaleDates));
    if (product !== undefined)
      throwIfRefused(`sell ${product}`, await client.changeProduct(product, clearedSaleDates));
  }
  const stocked = items.filter(({ uses, ownQuantity }) => uses === undefined || ownQuantity !== undefined);
  if (options.units !== undefined && stocked.length === 0)
    throw usageFailure(
      "--units needs an item with stock of its own.",
      "The chosen items are all bundles. Add their components with --item NAME.",
    );
  if (options.units !== undefined) for (const item of stocked) await setStock(client, item, options.units);
  else if (offered.every(({ quantity }) => quantity === 0))
    throw usageFailure(
      "The items of the sale are not in stock.",
      "Pass --units N to give each item N units for the rehearsal. Your real stock does not change.",
    );
  return { terms, names: offered.map(({ name }) => name) };
}

export async function createSale(
  client: BazaarClient,
  { terms }: SalePlan,
  { buyers, unitsPerBuyer = terms.unitsPerBuyer }: RehearsalOptions,
): Promise<Sale> {
  const { items, products, admissionSeconds, pacing } = terms;
  const opensAt = new Date(Date.now() + 1_000 * secondsBeforeOpening(buyers)).toISOString();
  const goods = { ...(items.length > 0 && { items }), ...(products.length > 0 && { products }) };
  const result = await client.addSale({
    name: "rehearsal",
    ...goods,
    opensAt,
    admissionSeconds,
    ...(unitsPerBuyer && { unitsPerBuyer }),
    ...(pacing && { pacing }),
  });
  if (result.kind === "refused") throw setupFailure("create its sale", result);
  return result.sale;
}
