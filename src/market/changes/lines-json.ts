/**
 * Writes an order's lines as a JSON list. Building this JSON is one of the largest CPU costs of an order, in the store
 * and in the front-end. Most lines equal a line of an earlier order, so each line's JSON is cached.
 */
import { isPlainLine, type OrderLine } from "../tables/order-line.ts";

interface CachedLine extends Omit<OrderLine, "sku"> {
  readonly sku: OrderLine["sku"];
  readonly text: string;
}

/**
 * The number of slots in the cache, which is direct-mapped: each line has one possible slot. With short item names a
 * full cache takes 2 MB.
 */
const cacheSlotCount = 8_192;
/**
 * The factor by which a line's quantity is multiplied to compute its cache slot. The factor is odd, so that all slots
 * are used.
 */
const quantityStride = 1_031;

/**
 * Creates a function that serializes order lines as a JSON array, and caches each line's JSON. The callback `piecesOf`
 * returns strings that concatenate to one line's JSON. Its result must depend only on the line.
 */
export function createLinesSerializer(
  piecesOf: (line: OrderLine) => readonly string[],
): (lines: readonly OrderLine[]) => string {
  const cache = new Array<CachedLine | undefined>(cacheSlotCount).fill(undefined);
  const textOf = (line: OrderLine): string => {
    if (!isPlainLine(line)) return piecesOf(line).join("");
    const { id, name, quantity, priceMinor, sku } = line;
    const slot = (id + Math.imul(quantity, quantityStride)) & (cacheSlotCount - 1);
    const cached = cache[slot];
    if (
      cached?.id === id &&
      cached.quantity === quantity &&
      cached.priceMinor === priceMinor &&
      cached.name === name &&
      cached.sku === sku
    )
      return cached.text;
    // `join` makes a flat string. With `+`, V8 would keep a tree of the pieces and walk it at every use.
    const text = piecesOf(line).join("");
    cache[slot] = { id, name, quantity, priceMinor, sku, text };
    return text;
  };
  return (lines) => `[${lines.length === 1 ? textOf(lines[0] as OrderLine) : lines.map(textOf).join(",")}]`;
}
