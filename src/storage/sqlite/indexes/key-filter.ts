/**
 * Detects that an idempotency key is new without reading the database. Almost every key is new, and a query to the
 * reader thread costs more than processing the order.
 *
 * This is a Bloom filter that keeps all bits of a key in one 64-bit block (Putze et al., 2007). Keys are hashes
 * already, so their words choose the block and the bits. When the filter is full, another of four times the size is
 * added (Almeida et al., 2007). A key takes 4 bytes, and about one new key in a thousand is a false positive. The
 * largest filter holds 17 million keys. Beyond that, memory stays at 85 MiB, and false positives become more frequent.
 */
import type { Hash128 } from "../../../lib/hash128.ts";

/**
 * The sizes of the first and the largest filter, in 32-bit words. They are powers of two, and a filter holds one key
 * per word.
 */
const filterSizesInWords = { first: 2 ** 18, most: 2 ** 24 } as const;

/**
 * Returns a bit mask with up to three bits set. Their positions are three 5-bit fields of the hash word. The fields
 * need not be extracted, because `<<` uses only the lowest five bits of its right operand.
 */
const bloomMask = (word: number): number => (1 << word) | (1 << (word >>> 5)) | (1 << (word >>> 10));

export class KeyBloomFilter {
  readonly #filters: Int32Array[] = [];
  /** How many more keys fit into the newest Bloom filter. */
  #remainingCapacity = 0;

  /** False only if the key was never added. */
  mayHave(key: Hash128): boolean {
    const [low, high] = [bloomMask(key[1]), bloomMask(key[2])];
    for (const filter of this.#filters) {
      const at = key[0] & (filter.length - 2);
      if (((filter[at] as number) & low) === low && ((filter[at + 1] as number) & high) === high) return true;
    }
    return false;
  }

  add(key: Hash128): void {
    if (this.mayHave(key)) return;
    let filter = this.#filters.at(-1);
    if (filter === undefined || (this.#remainingCapacity === 0 && filter.length < filterSizesInWords.most)) {
      filter = new Int32Array(filter === undefined ? filterSizesInWords.first : 4 * filter.length);
      this.#filters.push(filter);
      this.#remainingCapacity = filter.length;
    }
    this.#remainingCapacity--;
    const at = key[0] & (filter.length - 2);
    filter[at] = (filter[at] as number) | bloomMask(key[1]);
    filter[at + 1] = (filter[at + 1] as number) | bloomMask(key[2]);
  }
}
