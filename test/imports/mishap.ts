/** A mishap draws a file that looks ordinary, but would do harm. It may first change the market, and records that in `books`. */
import type { Dice } from "../intent/table-spellings.ts";
import type { Attempt } from "./drawn-file.ts";
import type { Books, Item, Shop } from "./drawn-market.ts";

export type Mishap = (shop: Shop, dice: Dice, books: Books) => Promise<Attempt>;

export const formatPrice = (minor: number): string => (minor / 100).toFixed(2);

export function edited(books: Books, { name }: Item, values: Partial<Item>): Books {
  return { ...books, items: books.items.map((one) => (one.name === name ? { ...one, ...values } : one)) };
}

export async function addItem(
  shop: Shop,
  books: Books,
  name: string,
  fields: { sku?: string; location?: string } = {},
) {
  const item = { name: `${name} ${books.tag}`, sku: fields.sku ?? "", size: "", priceMinor: 900, onHand: 9 };
  await shop.ok("POST /stocks", { name: item.name, priceMinor: 900, quantity: 9, ...fields });
  books.items.push(item);
  return item;
}
