/**
 * Draws situations in which a file that looks ordinary would do harm. A mishap may first change the market, and records
 * that in `books`.
 */
import type { Dice } from "../intent/table-spellings.ts";
import { type Attempt, attemptWith } from "./drawn-file.ts";
import type { Books, Item, Shop } from "./drawn-market.ts";

type Mishap = (shop: Shop, dice: Dice, books: Books) => Promise<Attempt>;

const formatPrice = (minor: number): string => (minor / 100).toFixed(2);

function edited(books: Books, { name }: Item, values: Partial<Item>): Books {
  return { ...books, items: books.items.map((one) => (one.name === name ? { ...one, ...values } : one)) };
}

async function addItem(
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

export const mishaps: Readonly<Record<string, Mishap>> = {
  "a supplier's invoice is imported as an edit": async (_shop, dice, books) => {
    const rows = books.items.map(({ sku }) => {
      const [units, cost] = [dice.between(2, 9), dice.between(100, 800)];
      return [sku, `${units}`, formatPrice(cost), formatPrice(units * cost)];
    });
    const headings = ["SKU", "Qty", "Unit Price", dice.pick(["Line Total", "Extended Price"])];
    return { ...attemptWith(dice, "edit", [headings, ...rows], books), isWrong: true };
  },
  "a list of other numbers is imported as a count": async (_shop, dice, books) => {
    const rows = books.items.map(({ sku }) => [sku, `${dice.between(300, 400)}`, "in stock"]);
    const headings = ["sku", dice.pick(["fiyat", "MRP", "Reorder level"]), "note"];
    return { ...attemptWith(dice, "count", [headings, ...rows], books), isWrong: true };
  },
  "a file is saved in a regional code page": async (_shop, dice, books) => {
    const [words, saved, encoding] = dice.pick([
      ["Čaj černý", "\xc8aj \xe8ern\xfd", "windows-1250"],
      ["Çay bardağı", "\xc7ay barda\xf0\xfd", "windows-1254"],
      ["Crème", "Cr\xe8me", "windows-1252"],
    ] as const);
    const item = {
      name: `${words} ${books.tag}`,
      sku: `T${books.tag}`,
      size: "",
      priceMinor: 300,
      onHand: 4,
    };
    const shown = `name;sku;price;quantity\r\n${saved} ${books.tag};${item.sku};3;4`;
    const meant = { ...books, items: [...books.items, item] };
    return {
      ...attemptWith(dice, "edit", [], meant, [`encoding=${encoding}`]),
      bytes: Buffer.from(shown, "latin1"),
      shown,
    };
  },
  // This one comes last, because it leaves the market with a second location.
  "a count names no location for an item that lies only at north": async (shop, dice, books) => {
    await shop.ok("POST /locations", { name: "north" });
    const item = await addItem(shop, books, "Vase", { sku: `V${books.tag}`, location: "north" });
    const onHand = dice.between(10, 20);
    const table = [
      ["sku", "counted"],
      [item.sku, `${onHand}`],
    ];
    return attemptWith(dice, "count", table, edited(books, item, { onHand }), ["location=north"]);
  },
};
