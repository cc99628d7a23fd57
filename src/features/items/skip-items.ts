/**
 * Uses up the ids of the items that a point-in-time restore has dropped, so that those ids never name other goods. Ids
 * are array indexes and cannot have gaps, so each skipped id gets a retired item without stock.
 */
import { integer } from "../../lib/codec.ts";
import { affectsAllItems, command, loadsNothing } from "../../market/core/command.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";
import { itemAdded } from "./changes.ts";
import { addItem } from "./rules.ts";

export const skipItems = command({
  kind: "skip-items",
  code: 126,
  since: integritySince,
  from: "leader",
  /** Items added afterwards get ids above `through`. */
  body: { through: integer(1, requestLimits.itemsMax, "an item's id") },
  loads: loadsNothing,
  affects(request, writeSet) {
    affectsAllItems(request, writeSet);
    writeSet.forecast.additions++;
  },
  work: workPerTurn,
  replies: [],
  refusals: [],
  changes: [itemAdded],
  decide(transaction, { through }) {
    const { items, itemsByName } = transaction.market;
    for (let id = items.length + 1; id <= through; id++) {
      let name = `Dropped item ${id}`;
      for (let copy = 2; itemsByName.has(name); copy++) name = `Dropped item ${id} (${copy})`;
      addItem(transaction, { name, priceMinor: 0, quantity: 0, terms: { retired: true } });
    }
  },
  describe: ({ through }) => `retire the unused ids of items up to ${through}`,
});
