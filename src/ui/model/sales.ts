/**
 * Finds the items that buyers must queue for. The console has to work this out itself: it sends the operator's token,
 * so its orders would bypass the queue instead of being refused.
 */

export interface ListedSale {
  readonly name: string;
  readonly status: "scheduled" | "open" | "paused" | "ended";
  readonly items: readonly string[];
  readonly products: readonly string[];
}

export interface SaleItem {
  readonly name: string;
  readonly product?: string | undefined;
  readonly uses?: readonly { readonly name: string }[] | undefined;
}

/**
 * Maps each item's name to the sale that includes the item, ignoring sales that have ended. An item can be included
 * directly, as a variant of an included product, or as a bundle that contains an included item.
 */
export function salesByItem(
  items: readonly SaleItem[],
  sales: readonly ListedSale[],
): ReadonlyMap<string, ListedSale> {
  const running = sales.filter(({ status }) => status !== "ended");
  const byProduct = new Map(running.flatMap((sale) => sale.products.map((name) => [name, sale] as const)));
  const byItem = new Map(running.flatMap((sale) => sale.items.map((name) => [name, sale] as const)));
  for (const { name, product } of items) {
    const sale = product === undefined ? undefined : byProduct.get(product);
    if (sale !== undefined) byItem.set(name, sale);
  }
  for (const { name, uses = [] } of items) {
    const sale = uses.map((used) => byItem.get(used.name)).find((found) => found !== undefined);
    if (sale !== undefined && !byItem.has(name)) byItem.set(name, sale);
  }
  return byItem;
}

/**
 * Returns the items that can be ordered without taking units that other buyers are queuing for. An order can take such
 * units directly, or through a bundle's components. `awaited` contains the names of the items that have a waiting list.
 */
export function itemsWithoutQueue<Item extends SaleItem>(
  items: readonly Item[],
  sales: readonly ListedSale[],
  awaited: ReadonlySet<string>,
): Item[] {
  const inSales = salesByItem(items, sales);
  const stocksOf = ({ name, uses = [] }: SaleItem): string[] => [name, ...uses.map((used) => used.name)];
  const taken = new Set(items.filter(({ name }) => inSales.has(name) || awaited.has(name)).flatMap(stocksOf));
  return items.filter((item) => !stocksOf(item).some((name) => taken.has(name)));
}
