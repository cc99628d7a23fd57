/** Which items are in a sale. The console has the operator's token, so its orders would pass the sale's queue. */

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

/** Maps item names to their current sale. It includes the items that a sale covers, and the items that use them. */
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
 * The items that can be ordered without taking units that buyers queue for, even through a shared stock. `awaited`
 * lists the items with a waiting list.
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
