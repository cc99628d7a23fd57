/** The figures that say how many units of an item have changed hands. */
import { formatInteger } from "../shared/format.ts";
import type { Api, Item } from "../shared/market-data.ts";

/**
 * Returns each figure's title and reader. Where customers also sell, `unitsSold` is a balance, which is shown on its side.
 * The total of each side does not follow from it and `volume`, because only the balance drops when an order is cancelled.
 */
export function soldFigures({
  sides,
}: Api["Caller"]): readonly (readonly [string, (item: Item) => string])[] {
  if (!sides?.includes("sell")) return [["Sold", ({ unitsSold = 0 }) => formatInteger(unitsSold)]];
  return [
    ["Traded", ({ volume = 0 }) => formatInteger(volume)],
    ["Net bought", ({ unitsSold = 0 }) => formatInteger(Math.max(0, unitsSold))],
    ["Net sold back", ({ unitsSold = 0 }) => formatInteger(Math.max(0, -unitsSold))],
  ];
}
