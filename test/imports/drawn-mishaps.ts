/** Lists all mishaps. */
import { buildWorkbook, sheetXml } from "../../src/imports/read/xlsx/workbook.test-support.ts";
import { Author } from "./author.ts";
import { overHttp } from "./callers.ts";
import { attemptWith, drawFile } from "./drawn-file.ts";
import { download, type Item, type Order } from "./drawn-market.ts";
import { countsAmidMovements } from "./drawn-movements.ts";
import { doubtfulParcels, doubtfulRows } from "./drawn-rows.ts";
import { addItem, edited, formatPrice, type Mishap } from "./mishap.ts";

/** A colleague changes an item between the preview and the import, which must then change nothing. */
const withColleague =
  (job: "edit" | "count"): Mishap =>
  async (shop, dice, books) => {
    const [item, amount] = [books.items[0] as Item, dice.between(2_000, 2_900)];
    const meanwhile = async (): Promise<void> => {
      await shop.ok(
        `PATCH /stocks/${item.name}`,
        job === "edit" ? { priceMinor: 2 * amount } : { delta: 50 },
      );
      Object.assign(item, job === "edit" ? { priceMinor: 2 * amount } : { onHand: item.onHand + 50 });
    };
    return { ...drawFile(dice, job, books, new Set()), meant: books, meanwhile };
  };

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
  "an unknown column says that a row means another item of the same name": async (shop, dice, books) => {
    const { name } = await addItem(shop, books, "Mint tea");
    const table = [
      ["name", dice.pick(["Flavour", "Sorte", "Blend"]), "price"],
      [name, "cocoa", formatPrice(dice.between(100, 800))],
    ];
    return { ...attemptWith(dice, "edit", table, books), isWrong: true };
  },
  "a file corrects the name of an item that has no sku": async (shop, dice, books) => {
    await addItem(shop, books, "Steel kettel");
    const table = [
      ["name", "price", "quantity"],
      [`${dice.pick(["Steel kettle", "Water boiler"])} ${books.tag}`, "9", "9"],
    ];
    return { ...attemptWith(dice, "edit", table, books), isWrong: true };
  },
  "a file gives skus to items that had none, and corrects one's name": async (shop, dice, books) => {
    const { name } = await addItem(shop, books, "Tin");
    await addItem(shop, books, "Copper kettel");
    const rows = [
      [name, `TIN${books.tag}`, "9", "9"],
      [`${dice.pick(["Copper kettle", "Copper boiler"])} ${books.tag}`, `CK${books.tag}`, "9", "9"],
    ];
    const table = [["name", "sku", "price", "quantity"], ...dice.shuffle(rows)];
    return { ...attemptWith(dice, "edit", table, books), isWrong: true };
  },
  "two items with their own skus have the same name and size": async (_shop, dice, books) => {
    const added = ["Blouse S", "Blouse S", "Coat S", "Coat M"].map((words, i) => {
      const [product, size = ""] = words.split(" ");
      const values = { priceMinor: dice.between(900, 4_000), onHand: dice.between(1, 9) };
      return {
        product: `${product} ${books.tag}`,
        item: { name: "", sku: `N${books.tag}-${i}`, size, ...values },
      };
    });
    const rows = added.map(({ product, item }) => [
      product,
      item.sku,
      item.size,
      formatPrice(item.priceMinor),
      `${item.onHand}`,
    ]);
    const meant = { ...books, items: [...books.items, ...added.map(({ item }) => item)] };
    return attemptWith(dice, "edit", [["name", "sku", "size", "price", "quantity"], ...rows], meant);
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
  "three unknown columns are named by their numbers": async (_shop, dice, books) => {
    const [item, onHand] = [dice.pick(books.items), dice.between(30, 40)];
    const table = [
      ["Raf", "Kod", "Adet x"],
      ["top", item.sku, `${onHand}`],
    ];
    const truths = ["column=sku=2", "column=quantity=3"];
    return attemptWith(dice, "count", table, edited(books, item, { onHand }), truths);
  },
  "a cell's format shows a sku, and another item has the bare number": async (shop, dice, books) => {
    const number = `${books.tag}${dice.between(0, 9)}`;
    await addItem(shop, books, "Plate", { sku: number });
    const item = await addItem(shop, books, "Bowl", { sku: `A-${number}` });
    const Prices = sheetXml([
      ["sku", "price"],
      [['s="6"', number], "7"],
    ]);
    const attempt = attemptWith(dice, "edit", [], edited(books, item, { priceMinor: 700 }));
    return { ...attempt, bytes: buildWorkbook({ Prices }), shown: Prices };
  },
  "a column `product` groups new items, as the manual shows": async (_shop, dice, books) => {
    const product = `Air ${books.tag}`;
    const added = ["41", "42"].map((size) => {
      const values = { priceMinor: dice.between(900, 4_000), onHand: dice.between(1, 9) };
      return { name: `Runner ${books.tag} ${size}`, sku: `R${books.tag}-${size}`, size, product, ...values };
    });
    const rows = added.map(({ name, sku, size, priceMinor, onHand }) => [
      name,
      sku,
      formatPrice(priceMinor),
      product,
      `size=${size}`,
      `${onHand}`,
    ]);
    const headings = ["name", "sku", "price", "product", "options", "quantity"];
    return attemptWith(dice, "edit", [headings, ...rows], { ...books, items: [...books.items, ...added] });
  },
  "a colleague changes a price after the preview": withColleague("edit"),
  "a colleague adds units after the preview of a count": withColleague("count"),
  "a delivery note is received again under another name": async (shop, dice, books) => {
    const first = drawFile(dice, "receive", books, new Set());
    await new Author(overHttp(shop), first).send(false);
    Object.assign(books, first.meant);
    return { ...first, delivery: first.delivery.replace(" ", "-"), isWrong: true };
  },
  "a parcel leaves between a count and its import": async (shop, dice, books) => {
    const order = books.orders[0] as Order;
    const item = books.items.find(({ sku }) => sku === order.sku) as Item;
    const [headings = [], ...rows] = await download(shop, "/stocks?format=csv&countSheet=true");
    const row = rows.find((cells) => cells.includes(item.sku)) ?? [];
    row[headings.indexOf("counted")] = `${item.onHand}`;
    await shop.ok(`POST /orders/${order.number}/fulfillments`, { tracking: "DHL 1" });
    order.parcels = ["DHL 1"];
    item.onHand -= order.quantity;
    return attemptWith(dice, "count", [headings, row], books, ["answer=moved=skip"]);
  },
  ...doubtfulRows,
  ...doubtfulParcels,
  ...countsAmidMovements,
  // These come last, because they leave the market with several locations.
  "a delivery note that went to a second location is received again": async (shop, dice, books) => {
    await shop.ok("POST /locations", { name: "south" });
    const first = drawFile(dice, "receive", books, new Set());
    await new Author(overHttp(shop), first).send(false, "location=south");
    Object.assign(books, first.meant);
    return { ...first, truths: ["location=south"] };
  },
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
