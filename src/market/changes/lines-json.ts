/**
 * Writes an order's lines as a JSON list. Building these texts is one of the largest costs of an order, in the store and
 * in the front-end. Most lines equal a line of an earlier order, so their texts are cached.
 */
import { isPlainLine, type OrderLine } from "../tables/order-line.ts";

interface CachedLine extends OrderLine {
  readonly text: string;
}

/** The cache is direct-mapped: each line has one possible slot. With short names a full cache takes 2 MB. */
const cacheSlotCount = 8_192;
/** The distance between the slots of one item's quantities. It is odd, so that all slots are used. */
const quantityStride = 1_031;

/** `piecesOf` gives the JSON of one line in pieces, and must depend only on the line. */
export function linesJson(
  piecesOf: (line: OrderLine) => readonly string[],
): (lines: readonly OrderLine[]) => string {
  const cache = new Array<CachedLine | undefined>(cacheSlotCount).fill(undefined);
  const textOf = (line: OrderLine): string => {
    if (!isPlainLine(line)) return piecesOf(line).join("");
    const { id, name, quantity, priceMinor } = line;
    const slot = (id + Math.imul(quantity, quantityStride)) & (cacheSlotCount - 1);
    const cached = cache[slot];
    if (
      cached?.id === id &&
      cached.quantity === quantity &&
      cached.priceMinor === priceMinor &&
      cached.name === name
    )
      return cached.text;
    // A concatenated string would stay a tree of its pieces, which V8 walks at every use.
    const text = piecesOf(line).join("");
    cache[slot] = { id, name, quantity, priceMinor, text };
    return text;
  };
  return (lines) => `[${lines.length === 1 ? textOf(lines[0] as OrderLine) : lines.map(textOf).join(",")}]`;
}
