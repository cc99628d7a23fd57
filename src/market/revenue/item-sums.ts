/**
 * Sums net sales by item. The sums are sent and stored as *pieces*: byte strings whose entries each have an item's id,
 * units and revenue.
 */
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { addExact, type ExactSum, exactSum } from "./exact-sum.ts";

export interface ItemRevenue {
  readonly id: number;
  readonly units: ExactSum;
  readonly revenueMinor: ExactSum;
}

/**
 * Encodes one item's units and revenue, and appends them to `piece`, a buffer of such records. The same item may appear
 * more than once. This encoding is stored in databases, so it must never change.
 */
export function writeItemRevenue(
  piece: ByteWriter,
  id: number,
  units: ExactSum,
  revenueMinor: ExactSum,
): void {
  piece.varint(id);
  exactSum.write(piece, units);
  exactSum.write(piece, revenueMinor);
}

/** This bound is far above any item's id. It keeps damaged data from causing a huge allocation. */
const itemIdLimit = 2 ** 24;

/**
 * Adds up units and revenue per item, from their binary encoding. It uses an array indexed by item id, which is several
 * times faster than a `Map` of 100,000 items.
 */
export class RevenueByItem {
  /** Two elements for each item id: the units and the revenue. */
  #sums = new Float64Array(0);
  /** Holds the excess when a sum would exceed the safe integer range, keyed by that sum's index in `#sums`. */
  readonly #overflowAmounts = new Map<number, ExactSum>();
  /** The ids of the items that have sums. An id may appear twice if its sums returned to 0 in between. */
  #ids: number[] = [];

  /**
   * Decodes the per-item records in `piece` (see `writeItemRevenue`), and adds them to the sums. Throws `DecodeError` if
   * the bytes are damaged.
   */
  add(piece: Uint8Array): void {
    for (const reader = new ByteReader(piece); reader.remaining > 0;) {
      const id = reader.varint();
      if (2 * id >= this.#sums.length) this.#grow(id);
      if (this.#sums[2 * id] === 0) this.#ids.push(id);
      this.#addToSum(2 * id, exactSum.read(reader));
      this.#addToSum(2 * id + 1, exactSum.read(reader));
    }
  }

  /** Calls `visit` for each item with non-zero units or revenue, and resets all sums. */
  drain(visit: (id: number, units: ExactSum, revenueMinor: ExactSum) => void): void {
    for (const id of this.#ids) {
      const units = this.#readAndResetSum(2 * id);
      const revenueMinor = this.#readAndResetSum(2 * id + 1);
      if (units !== 0 || revenueMinor !== 0) visit(id, units, revenueMinor);
    }
    this.#ids = [];
  }

  /**
   * Adds the encoded sums in `pieces` to the current sums. Returns the totals in the same encoding, and resets the
   * sums.
   */
  merge(pieces: readonly Uint8Array[]): Uint8Array {
    for (const piece of pieces) this.add(piece);
    const merged = new ByteWriter(8 * this.#ids.length + 8);
    this.drain((id, units, revenueMinor) => writeItemRevenue(merged, id, units, revenueMinor));
    return merged.finish();
  }

  #grow(id: number): void {
    if (id >= itemIdLimit) throw new DecodeError(`the item id ${id} in the revenue sums is out of range`);
    const larger = new Float64Array(4 * (id + 1));
    larger.set(this.#sums);
    this.#sums = larger;
  }

  #addToSum(place: number, more: ExactSum): void {
    const sum = addExact(this.#sums[place] as number, more);
    if (typeof sum === "number") this.#sums[place] = sum;
    else this.#overflowAmounts.set(place, addExact(this.#overflowAmounts.get(place) ?? 0, more));
  }

  #readAndResetSum(place: number): ExactSum {
    const sum = this.#sums[place] as number;
    this.#sums[place] = 0;
    if (this.#overflowAmounts.size === 0) return sum;
    const excess = this.#overflowAmounts.get(place) ?? 0;
    this.#overflowAmounts.delete(place);
    return addExact(sum, excess);
  }
}
