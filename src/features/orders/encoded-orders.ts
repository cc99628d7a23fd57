/**
 * Keeps the orders of one batch request in encoded form, encoding each as soon as it is parsed. Parsed orders take
 * forty times as much memory, and the last orders of a large batch wait a while before they are submitted.
 */

import { assert } from "../../lib/assert.ts";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { record } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { type Actor, writeActor } from "../../market/changes/actor.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { type RequestId, requestId } from "../../market/values/request-id.ts";
import { orderWork } from "../../market/values/work.ts";
import { type OrderRequest, orderBody, placeCommandCode } from "./order-request.ts";

/** A buffer that all instances of `EncodedOrders` reuse for encoding. */
const scratchWriter = new ByteWriter(4_096);

/** Encodes an order without its request id. In a `place` command, the id comes after these bytes. */
const orderBodyCodec = record("an order", orderBody);

/** Decodes the bytes that `EncodedOrders.bodies` returns. */
export function decodeOrderRequests(bytes: Uint8Array): readonly OrderRequest[] {
  const orders: OrderRequest[] = [];
  for (const reader = new ByteReader(bytes); reader.remaining > 0;) {
    if (reader.u8() !== placeCommandCode)
      throw new DecodeError("expected an order, but found another kind of command");
    orders.push(orderBodyCodec.read(reader));
  }
  return orders;
}

export class EncodedOrders {
  readonly #bodies = new ByteWriter(4_096);
  /** The offset at which each encoded order ends in `#bodies`. */
  readonly #bodyEndOffsets: number[] = [];
  readonly #costPerOrder: number[] = [];
  readonly #orderHashes = new ByteWriter(256);
  /** The estimated processor time for applying all orders, in units of about a microsecond (market/values/work.ts). */
  work = 0;

  get count(): number {
    return this.#bodyEndOffsets.length;
  }

  /** Appends an order, and returns the estimated processor time for applying it. */
  add(order: OrderRequest): number {
    scratchWriter.reset();
    scratchWriter.u8(placeCommandCode);
    orderBodyCodec.write(scratchWriter, order);
    hash.write(this.#orderHashes, scratchWriter.hash());
    this.#bodies.appendRange(scratchWriter, 0, scratchWriter.length);
    this.#bodyEndOffsets.push(this.#bodies.length);
    const work = orderWork(order);
    this.#costPerOrder.push(work);
    this.work += work;
    return work;
  }

  /** Returns a hash of the whole request, which covers the number of orders, their contents and their sequence. */
  contentHash(): Hash128 {
    const whole = new ByteWriter(this.#orderHashes.length + 8);
    whole.varint(this.count);
    whole.raw(this.#orderHashes.peek());
    return whole.hash();
  }

  workOf(place: number): number {
    return this.#costPerOrder[place] ?? 0;
  }

  addWork(place: number, work: number): void {
    this.#costPerOrder[place] = this.workOf(place) + work;
    this.work += work;
  }

  /**
   * Returns the next part of the batch as the range [`from`, `to`). It takes orders until their estimated cost reaches
   * `partWork`, or none are left.
   */
  partFrom(from: number, partWork: number): { readonly to: number; readonly work: number } {
    let to = from;
    let work = 0;
    while (to < this.count && work < partWork) work += this.workOf(to++);
    return { to, work };
  }

  /** Returns the encoded orders in the range [`from`, `to`), without request ids. */
  bodies(from: number, to: number): Uint8Array {
    return this.#bodies.peek().subarray(this.#bodyEndOffsets[from - 1] ?? 0, this.#bodyEndOffsets[to - 1]);
  }

  /** Encodes the `place` command for the order at index `place`, with the request id `id`. */
  command(place: number, id: RequestId, by?: Actor): Uint8Array {
    const end = this.#bodyEndOffsets[place];
    assert(end !== undefined, () => `order ${place} of ${this.count}`);
    scratchWriter.reset();
    writeActor(scratchWriter, by);
    scratchWriter.appendRange(this.#bodies, this.#bodyEndOffsets[place - 1] ?? 0, end);
    requestId.write(scratchWriter, id);
    return scratchWriter.copy();
  }
}
