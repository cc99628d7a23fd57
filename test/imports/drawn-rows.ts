/** Draws files in which some rows are plain, and others leave a doubt that only their author can settle. */
import type { Dice } from "../intent/table-spellings.ts";
import { attemptWith } from "./drawn-file.ts";
import type { Books, Item, Order } from "./drawn-market.ts";
import { addItem, edited, formatPrice, type Mishap } from "./mishap.ts";

/** One answer if it is true of all doubtful rows, and else one for each line. */
export function truthsOf(question: string, answerByLine: ReadonlyMap<number, string>): string[] {
  const [first, second] = new Set(answerByLine.values());
  if (second === undefined) return first ? [`answer=${question}=${first}`] : [];
  return [
    `answer=${question}=each`,
    ...Array.from(answerByLine, ([line, one]) => `answer=${question}-${line}=${one}`),
  ];
}

const newItems = (dice: Dice, { tag }: Books): Item[] =>
  ["Jar", "Lid", "Tray"].map((name, i) => ({
    name: `${name} ${tag}`,
    sku: `J${tag}-${i}`,
    size: "",
    priceMinor: dice.between(900, 4_000),
    onHand: dice.between(1, 9),
  }));
const itemHeadings = ["name", "sku", "price", "quantity"];
const cellsOf = ({ name, sku, priceMinor, onHand }: Item) => [
  name,
  sku,
  formatPrice(priceMinor),
  `${onHand}`,
];

/** A sku beside another name is a reused code, or the supplier's name for that item. */
const otherNames =
  (job: "edit" | "receive" | "count"): Mishap =>
  async (_shop, dice, books) => {
    let meant = books;
    const answers = new Map<number, string>();
    const rows = books.items.map((item, i) => {
      // A delivery in which every row is left out would be refused.
      const answer = i === 0 ? undefined : dice.pick([undefined, "same", "skip"].slice(i === 1 ? 1 : 0));
      const value = dice.between(500, 800);
      const values =
        job === "edit" ? { priceMinor: value } : { onHand: value + (job === "count" ? 0 : item.onHand) };
      if (answer) answers.set(i + 2, answer);
      if (answer !== "skip") meant = edited(meant, item, values);
      return [item.sku, answer ? `Cola ${i} l` : item.name, job === "edit" ? formatPrice(value) : `${value}`];
    });
    const table = [["sku", "name", job === "edit" ? "price" : "quantity"], ...rows];
    return plainly(attemptWith(dice, job, table, meant, truthsOf("name", answers)), table);
  };

/** Answers name lines, so such a file has no title and no empty rows. */
export const plainly = <T>(attempt: T, table: readonly string[][]): T => ({
  ...attempt,
  bytes: Buffer.from(table.map((row) => row.join()).join("\n")),
});

function shipped(books: Books, order: Order, parcel: string): Books {
  const item = books.items.find(({ sku }) => sku === order.sku) as Item;
  const orders = books.orders.map((one) =>
    one.number === order.number ? { ...one, parcels: [parcel] } : one,
  );
  return { ...edited(books, item, { onHand: item.onHand - order.quantity }), orders };
}

export const doubtfulRows: Readonly<Record<string, Mishap>> = {
  "an edit has skus beside other names": otherNames("edit"),
  "a delivery has skus beside other names": otherNames("receive"),
  "a count has skus beside other names": otherNames("count"),
  "a column keeps some new items from strangers": async (_shop, dice, books) => {
    const [heading, usual, secret] = dice.pick([
      ["Is hidden", "no", "yes"],
      ["Product hidden", "0", "1"],
      ["Members only", "no", "yes"],
      ["Status", "active", "embargo"],
      ["Launch date", "", "next spring"],
    ] as const);
    const added = newItems(dice, books).map(
      (item, i): Item => (i === 1 || dice.chance(0.3) ? { ...item, hidden: true } : item),
    );
    const rows = added.map((item) => [...cellsOf(item), item.hidden ? secret : usual]);
    const meant = { ...books, items: [...books.items, ...added] };
    return attemptWith(dice, "edit", [[...itemHeadings, heading], ...rows], meant, [
      "answer=restriction=hide",
      "similar=new",
    ]);
  },
  "one of three new items has no price": async (_shop, dice, books) => {
    const added = newItems(dice, books);
    const unpriced = dice.pick(added);
    const rows = added.map((item) => (item === unpriced ? cellsOf(item).with(2, "") : cellsOf(item)));
    const meant = { ...books, items: [...books.items, ...added.filter((item) => item !== unpriced)] };
    return attemptWith(dice, "edit", [itemHeadings, ...rows], meant, ["answer=no-price=skip", "similar=new"]);
  },
  "a count has no headings, and its columns are named by their first cells": async (shop, dice, books) => {
    const item = await addItem(shop, books, "Hook", { sku: `NH-${books.tag}` });
    const onHand = dice.between(12, 40);
    const table = [[item.sku, `${onHand}`]];
    const truths = [`column=sku=${dice.pick(["1", item.sku])}`, "column=quantity=2", "answer=headings=none"];
    return plainly(attemptWith(dice, "count", table, edited(books, item, { onHand }), truths), table);
  },
  "a count has numeric skus under an unknown heading": async (shop, dice, books) => {
    const item = await addItem(shop, books, "Ring", { sku: `7${books.tag}4` });
    const onHand = dice.between(12, 40);
    const table = [
      ["cod", "name", "quantity", "alloy"],
      [item.sku, item.name, `${onHand}`, "18KTR"],
    ];
    return attemptWith(dice, "count", table, edited(books, item, { onHand }), ["column=sku=cod"]);
  },
};

export const doubtfulParcels: Readonly<Record<string, Mishap>> = {
  "a parcel has a status that nobody knows": async (_shop, dice, books) => {
    const [first, second] = books.orders as [Order, Order];
    const [status, answer] = dice.pick([
      ["On hold", "skip"],
      ["Awaiting stock", "skip"],
      ["Handed over", "ship"],
    ] as const);
    const table = [
      ["order", "tracking", "Status"],
      [`${first.number}`, "T1", "shipped"],
      [`${second.number}`, "T2", status],
    ];
    const meant =
      answer === "ship" ? shipped(shipped(books, first, "T1"), second, "T2") : shipped(books, first, "T1");
    return attemptWith(dice, "track", table, meant, [`answer=status=${answer}`]);
  },
  "a label is voided and replaced": async (_shop, dice, books) => {
    const order = dice.pick(books.orders);
    const heading = dice.pick(["Void Indicator", "Voided", "Iptal", "Anulado"]);
    const rows = [
      ["OLD1", ""],
      ["OLD1", "Y"],
      ["NEW1", ""],
    ].map((cells) => [`${order.number}`, ...cells]);
    const truths = [`column=status=${heading}`, "answer=status=skip"];
    return attemptWith(
      dice,
      "track",
      [["order", "tracking", heading], ...rows],
      shipped(books, order, "NEW1"),
      truths,
    );
  },
  "a parcel's row names one of its order's two items": async (shop, dice, books) => {
    const [named, other] = dice.shuffle(books.items) as [Item, Item];
    const { number } = await shop.ok("POST /orders", {
      lines: dice.shuffle([named, other]).map(({ name }) => ({ name, quantity: 2 })),
    });
    const order = { number, sku: named.sku, quantity: 2, parcels: [] };
    books.orders.push(order);
    const answer = dice.pick(["named", "whole"]);
    const partly = shipped(books, order, "T1");
    const meant = answer === "named" ? partly : edited(partly, other, { onHand: other.onHand - 2 });
    const table = [
      ["order", dice.pick(["sku", "Item", "Ware"]), "tracking"],
      [`${number}`, dice.pick([named.sku, named.name]), "T1"],
    ];
    return attemptWith(dice, "track", table, meant, [`answer=items=${answer}`]);
  },
};
