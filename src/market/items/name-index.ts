/**
 * Finds items by name, ignoring the case of A–Z: a hash table with linear probing in one typed array. With a million
 * items a `Map` takes several times as long to fill, and needs a folded copy of each name that has a capital.
 */
import { foldName } from "../values/names.ts";

interface Named {
  readonly id: number;
  readonly name: string;
}

/** Hashes a name, ignoring the case of A–Z as `foldName` does. */
function hashFoldedName(name: string): number {
  let hash = 1;
  for (let i = 0; i < name.length; i++) {
    const code = name.charCodeAt(i);
    hash = Math.imul(hash ^ (code >= 0x41 && code <= 0x5a ? code + 0x20 : code), 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  return hash;
}

const initialSlotCount = 16;

export class NameIndex<I extends Named> {
  readonly #items: readonly I[];
  /** Two numbers for each slot: an item's id, or 0, and the hash of its name. At most half of the slots are used. */
  #slots = new Int32Array(2 * initialSlotCount);
  #size = 0;
  readonly #probesMax: number;
  /**
   * The items that found no slot within `probesMax` probes, keyed by case-folded name. This keeps look-ups fast even if
   * names were chosen to collide.
   */
  readonly #overflow = new Map<string, readonly I[]>();

  /** In `items`, the item with id `i` must be at index `i - 1`. */
  constructor(items: readonly I[], probesMax = 128) {
    this.#probesMax = probesMax;
    this.#items = items;
  }

  get(name: string): I | undefined {
    const slots = this.#slots;
    const hash = hashFoldedName(name);
    let at = this.#firstSlotOffset(hash);
    for (let left = this.#probesMax; left > 0 && slots[at] !== 0; left--, at = this.#nextSlotOffset(at)) {
      if (slots[at + 1] !== hash) continue;
      const item = this.#items[(slots[at] as number) - 1] as I;
      if (item.name === name || foldName(item.name) === foldName(name)) return item;
    }
    return this.#overflow.size === 0 ? undefined : this.#overflow.get(foldName(name))?.[0];
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /**
   * Adds an item to the index. It must already be in `items`. Two items may briefly have the same name, and `get` then
   * returns either one.
   */
  add({ id, name }: I): void {
    if (4 * ++this.#size > this.#slots.length) this.#grow();
    this.#insertId(id, hashFoldedName(name));
  }

  /** Removes an item, which must still have the name with which it was added. */
  delete({ id, name }: I): void {
    const slots = this.#slots;
    let at = this.#findSlotWithId(id, hashFoldedName(name));
    this.#size--;
    if (at === undefined) {
      const folded = foldName(name);
      const others = this.#overflow.get(folded)?.filter((each) => each.id !== id) ?? [];
      if (others.length > 0) this.#overflow.set(folded, others);
      else this.#overflow.delete(folded);
      return;
    }
    slots[at] = 0;
    // A lookup stops at an empty slot, so the entries after the deleted one are reinserted.
    for (at = this.#nextSlotOffset(at); slots[at] !== 0; at = this.#nextSlotOffset(at)) {
      const moved = slots[at] as number;
      slots[at] = 0;
      this.#insertId(moved, slots[at + 1] as number);
    }
  }

  /** Empties the index, and sizes it for `expected` items. */
  clear(expected = 0): void {
    let slots = initialSlotCount;
    while (slots < 2 * expected) slots *= 2;
    this.#slots = new Int32Array(2 * slots);
    this.#overflow.clear();
    this.#size = 0;
  }

  #firstSlotOffset(hash: number): number {
    return (hash << 1) & (this.#slots.length - 1);
  }

  #nextSlotOffset(at: number): number {
    return (at + 2) & (this.#slots.length - 1);
  }

  /** Returns the first slot in this hash's probe sequence that contains `id`. */
  #findSlotWithId(id: number, hash: number): number | undefined {
    let at = this.#firstSlotOffset(hash);
    for (let left = this.#probesMax; left > 0; left--, at = this.#nextSlotOffset(at))
      if (this.#slots[at] === id) return at;
    return undefined;
  }

  #insertId(id: number, hash: number): void {
    const at = this.#findSlotWithId(0, hash);
    if (at === undefined) {
      const item = this.#items[id - 1] as I;
      const folded = foldName(item.name);
      this.#overflow.set(folded, [...(this.#overflow.get(folded) ?? []), item]);
      return;
    }
    this.#slots[at] = id;
    this.#slots[at + 1] = hash;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2)
      if (old[at] !== 0) this.#insertId(old[at] as number, old[at + 1] as number);
  }
}
