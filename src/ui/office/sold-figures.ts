/** The figures that say how many units of an item have changed hands. */
import { formatInteger } from "../shared/format.ts";
import type { Api, Item } from "../shared/market-data.ts";

/** An item that was traded before the market counted each side has only its balance, which is marked as "net". */
function formatSides({ volume = 0, sellVolume, unitsSold = 0 }: Item): Record<"bought" | "sold", string> {
  const net = (units: number): string => `${formatInteger(Math.max(0, units))} net`;
  if (sellVolume === undefined && volume > 0) return { bought: net(unitsSold), sold: net(-unitsSold) };
  const sold = sellVolume ?? 0;
  return { bought: formatInteger(volume - sold), sold: formatInteger(sold) };
}

/** Returns each figure's title and reader. Where customers also sell, the two sides are shown apart. */
export function soldFigures({
  sides,
}: Api["Caller"]): readonly (readonly [string, (item: Item) => string])[] {
  if (!sides?.includes("sell")) return [["Sold", ({ unitsSold = 0 }) => formatInteger(unitsSold)]];
  return [
    ["Traded", ({ volume = 0 }) => formatInteger(volume)],
    ["Bought", (item) => formatSides(item).bought],
    ["Sold back", (item) => formatSides(item).sold],
  ];
}
