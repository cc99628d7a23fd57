/**
 * A queue of rows that are kept encoded, outside the JavaScript heap. It is for tables that grow to hundreds of
 * thousands of rows during a load peak. As objects they would take several times the memory, and the garbage collector would
 * have to move and mark them all.
 *
 * Rows are appended to one buffer, and each gets the next *slot* of an array of integers. A slot has the row's range in
 * the buffer, and its nodes in a chained hash table. Removing a row only marks its slot. When the slots or the buffer
 * run out, the remaining rows move to new ones, so adding and removing take constant amortized time.
 */

import { ByteWriter } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";
import { fnv1a } from "../../lib/fnv.ts";
import { customerKey } from "../values/customer-key.ts";
import type { RowStorage } from "./table.ts";

/**
 * A slot consists of `start` and `end`, and of three nodes: for the row's position, its customer and its id. A node is
 * a hash, or 0 if the row lacks the value, followed by the offset of the next node in its bucket, or 0.
 */
const slotLength = 8;
const [positionNode, customerNode, idNode] = [2, 4, 6];
/** The `end` of a removed row. */
const removed = 0;

const spareBytes = 4_096;

/** Frees an array's memory now. The next full garbage collection may be minutes away. */
const free = ({ buffer }: Int32Array | Uint8Array): void => void (buffer as ArrayBuffer).transfer(0);

const hashOfNumber = (value: number | undefined): number => (value === undefined ? 0 : value | 0 || 1);

let customerSeed = 0;

/**
 * Seeds the hash of names in all queues that are created afterwards, so that buyers cannot choose names that fall into
 * one bucket. The seed may differ between processes, as that of a `Map` does: no decision depends on it.
 */
export function seedCustomerHashes(seed: number): void {
  customerSeed = seed | 0;
}

export class PackedRows<Row extends { readonly position: number; readonly customer?: string }>
  implements RowStorage<Row>
{
  readonly #codec: Codec<Row>;
  readonly #idOf: (row: Row) => number | undefined;
  readonly #seed = customerSeed;
  #bytes = new ByteWriter(0);
  /** The length of `#bytes` at which it is compacted. */
  #bytesMax = 0;
  /** The total length of the rows that are neither removed nor replaced. */
  #liveBytes = 0;
  #slots = new Int32Array(0);
  #buckets = new Int32Array(1);
  /** All rows have their slots between these offsets. */
  #firstSlot = 0;
  #nextSlot = 0;
  #size = 0;
  /** No row has a higher position. Most look-ups that would find nothing are for a new row. */
  #positionMax = 0;
  /** The row that was decoded last. A command reads the same row several times. */
  #decoded: { readonly slot: number; readonly row: Row } | undefined;

  /** `idOf` returns 32 bits of a row's id, for `withId`. Without it, the id is the customer's exact spelling. */
  constructor(codec: Codec<Row>, idOf?: (row: Row) => number) {
    this.#codec = codec;
    this.#idOf =
      idOf ?? (({ customer }) => (customer === undefined ? undefined : this.idOfSpelling(customer)));
  }

  get size(): number {
    return this.#size;
  }

  get oldest(): Row | undefined {
    if (this.#size === 0) return undefined;
    while (this.#slots[this.#firstSlot + 1] === removed) this.#firstSlot += slotLength;
    return this.#rowAt(this.#firstSlot);
  }

  get(position: number): Row | undefined {
    const slot = this.#slotOf(position);
    return slot === undefined ? undefined : this.#rowAt(slot);
  }

  /** All spellings of a name have the same hash. */
  hashOfCustomer(customer: string | undefined): number {
    return customer === undefined ? 0 : hashOfNumber(fnv1a(customerKey(customer), this.#seed));
  }

  /** The inverted seed keeps this hash out of the bucket that all spellings of the name share. */
  idOfSpelling(customer: string): number {
    return fnv1a(customer, ~this.#seed);
  }

  /** Returns the rows whose id may have these bits. */
  withId(id: number): Row[] {
    return this.#slotsWith(idNode, hashOfNumber(id)).map((slot) => this.#rowAt(slot));
  }

  candidatesFor(customer: string): Row[] {
    return this.#slotsWith(customerNode, this.hashOfCustomer(customer)).map((slot) => this.#rowAt(slot));
  }

  /** Yields the rows, oldest first. No row may change meanwhile. */
  *values(): Generator<Row, void> {
    for (let slot = this.#firstSlot; slot < this.#nextSlot; slot += slotLength)
      if (this.#slots[slot + 1] !== removed) yield this.#rowAt(slot);
  }

  /**
   * A new row becomes the newest. A replaced row keeps its place, as in a `Map`. Giving it another customer or id takes
   * time in proportion to the whole table.
   */
  set(position: number, row: Row): void {
    if (this.#nextSlot === this.#slots.length || this.#bytes.length > this.#bytesMax) this.#compact();
    const slot = this.#slotOf(position) ?? this.#nextSlot;
    const slots = this.#slots;
    this.#positionMax = Math.max(this.#positionMax, position);
    this.#liveBytes -= this.#lengthAt(slot);
    slots[slot] = this.#bytes.length;
    this.#codec.write(this.#bytes, row);
    slots[slot + 1] = this.#bytes.length;
    this.#liveBytes += this.#lengthAt(slot);
    this.#decoded = undefined;
    const [customer, id] = [this.hashOfCustomer(row.customer), hashOfNumber(this.#idOf(row))];
    // A node whose hash becomes 0, as an erased customer's does, can stay in its bucket.
    const changesBucket =
      (customer !== 0 && customer !== slots[slot + customerNode]) ||
      (id !== 0 && id !== slots[slot + idNode]);
    slots[slot + positionNode] = hashOfNumber(position);
    slots[slot + customerNode] = customer;
    slots[slot + idNode] = id;
    if (slot === this.#nextSlot) this.#linkNextSlot();
    else if (changesBucket) this.#compact();
  }

  delete(position: number): void {
    const slot = this.#slotOf(position);
    if (slot === undefined) return;
    this.#liveBytes -= this.#lengthAt(slot);
    this.#slots[slot + 1] = removed;
    this.#decoded = undefined;
    this.#size--;
    // Give the memory back when a load peak is over.
    if (this.#bytes.length > spareBytes + 4 * this.#liveBytes) this.#compact();
  }

  #lengthAt(slot: number): number {
    return (this.#slots[slot + 1] as number) - (this.#slots[slot] as number);
  }

  #rowAt(slot: number): Row {
    if (this.#decoded?.slot !== slot)
      this.#decoded = { slot, row: this.#codec.read(this.#bytes.readerAt(this.#slots[slot] as number)) };
    return this.#decoded.row;
  }

  #slotOf(position: number): number | undefined {
    if (position > this.#positionMax) return undefined;
    if (this.#decoded?.row.position === position) return this.#decoded.slot;
    const slots = this.#slotsWith(positionNode, hashOfNumber(position));
    return slots.find((slot) => this.#rowAt(slot).position === position);
  }

  #bucketOf(hash: number): number {
    return (hash & 0x7fff_ffff) % this.#buckets.length;
  }

  /** Also unlinks the removed rows that it passes, so that a busy customer's bucket stays short. */
  #slotsWith(kind: number, hash: number): number[] {
    const slots = this.#slots;
    const found: number[] = [];
    let links = this.#buckets;
    for (let link = this.#bucketOf(hash); links[link] !== 0;) {
      const node = links[link] as number;
      const slot = node - (node % slotLength);
      if (slots[slot + 1] === removed) links[link] = slots[node + 1] as number;
      else {
        if (node === slot + kind && slots[node] === hash) found.push(slot);
        links = slots;
        link = node + 1;
      }
    }
    return found;
  }

  #linkNextSlot(): void {
    for (let node = this.#nextSlot + positionNode; node < this.#nextSlot + slotLength; node += 2) {
      if (this.#slots[node] === 0) continue;
      const bucket = this.#bucketOf(this.#slots[node] as number);
      this.#slots[node + 1] = this.#buckets[bucket] as number;
      this.#buckets[bucket] = node;
    }
    this.#nextSlot += slotLength;
    this.#size++;
  }

  /** Moves the rows to new slots and a new buffer, which have room for half as many again. */
  #compact(): void {
    const [bytes, slots, first, next] = [this.#bytes, this.#slots, this.#firstSlot, this.#nextSlot];
    const capacity = 16 + Math.ceil(1.5 * this.#size);
    this.#bytesMax = spareBytes + Math.ceil(1.5 * this.#liveBytes);
    this.#bytes = new ByteWriter(this.#bytesMax + spareBytes);
    free(this.#buckets);
    this.#slots = new Int32Array(capacity * slotLength);
    this.#buckets = new Int32Array(2 * capacity + 1);
    [this.#firstSlot, this.#nextSlot, this.#size, this.#decoded] = [0, 0, 0, undefined];
    for (let slot = first; slot < next; slot += slotLength) {
      if (slots[slot + 1] === removed) continue;
      for (let node = positionNode; node < slotLength; node += 2)
        this.#slots[this.#nextSlot + node] = slots[slot + node] as number;
      this.#slots[this.#nextSlot] = this.#bytes.length;
      this.#bytes.appendRange(bytes, slots[slot] as number, slots[slot + 1] as number);
      this.#slots[this.#nextSlot + 1] = this.#bytes.length;
      this.#linkNextSlot();
    }
    free(slots);
    free(bytes.peek());
  }
}
