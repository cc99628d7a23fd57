/** Draws counts during which units move: before an item is counted, after that, and between the preview and the import. */
import type { Dice } from "../intent/table-spellings.ts";
import { attemptWith } from "./drawn-file.ts";
import { type Books, download, type Item, type Shop } from "./drawn-market.ts";
import { plainly, truthsOf } from "./drawn-rows.ts";
import type { Mishap } from "./mishap.ts";

/** Moves some of the item's units, often so that as many are on hand as before. */
async function move(shop: Shop, dice: Dice, { tag }: Books, item: Item): Promise<void> {
  const units = dice.between(1, 2);
  const steps = {
    async ship() {
      const { number } = await shop.ok("POST /orders", { name: item.name, quantity: units });
      await shop.ok(`POST /orders/${number}/fulfillments`, {});
    },
    writeOff: () => shop.ok(`PATCH /stocks/${item.name}`, { delta: -units }),
    async receive() {
      const delivery = `delivery=D${tag}-${dice.between(0, 1e9)}&answer=delivery=new`;
      await shop.ok(`POST /stocks/import?${delivery}`, `sku,quantity\n${item.sku},${units}`);
    },
    find: () => shop.ok(`PATCH /stocks/${item.name}`, { delta: units }),
  };
  const [leaves, arrives] = dice.pick([
    [true, true],
    [true, true],
    [true, false],
    [false, true],
  ]);
  if (leaves) await dice.pick([steps.ship, steps.writeOff])();
  if (arrives) await dice.pick([steps.receive, steps.find])();
  item.onHand += units * (Number(arrives) - Number(leaves));
}

const countAmidMovements =
  (movesAfterPreview: boolean): Mishap =>
  async (shop, dice, books) => {
    const [headings = [], ...blankRows] = await download(shop, "/stocks?format=csv&countSheet=true");
    const [table, answers, counts] = [[headings], new Map<number, string>(), new Map<Item, number>()];
    for (const [i, item] of books.items.entries()) {
      const [before, after] = [dice.chance(0.5), i > 0 && dice.chance(0.4)];
      if (before) await move(shop, dice, books, item);
      // An order alone moves nothing on the shelf.
      if (dice.chance(0.3)) await shop.ok("POST /orders", { name: item.name, quantity: 1 });
      // Three or four units were stolen, so the count differs from the books after any one movement.
      const count = item.onHand - dice.between(3, 4);
      if (after) await move(shop, dice, books, item);
      else counts.set(item, count);
      const row = blankRows.find((cells) => cells.includes(item.sku)) ?? [];
      const line = table.push(row.with(headings.indexOf("counted"), `${count}`));
      if (before || after) answers.set(line, after ? "skip" : "counted");
    }
    const items = books.items.map((item) => ({ ...item, onHand: counts.get(item) ?? item.onHand }));
    const attempt = plainly(
      attemptWith(dice, "count", table, { ...books, items }, truthsOf("moved", answers)),
      table,
    );
    const meanwhile = () => move(shop, dice, books, dice.pick([...counts.keys()]));
    return movesAfterPreview ? { ...attempt, meant: books, meanwhile } : attempt;
  };

export const countsAmidMovements: Readonly<Record<string, Mishap>> = {
  "units move before and after their items are counted": countAmidMovements(false),
  "units move during a count, and again after its preview": countAmidMovements(true),
};
