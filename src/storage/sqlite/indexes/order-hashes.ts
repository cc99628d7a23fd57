/** The hashes under which the order index (sorted-runs.ts) finds an order. */

import { fnv1a } from "../../../lib/fnv.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";

/**
 * Seeds of the hashes, so that equal values of different kinds have different hashes. They are part of the file
 * format.
 */
const hashSeeds = { item: 0x9e3779b9, customer: 0x811c9dc5, reference: 0x5bd1e995 } as const;

export const hashOfItem = (id: number): number =>
  finalizeHash(hashSeeds.item ^ id ^ Math.imul(Math.floor(id / 2 ** 32), 0x01000193));

export const hashOfText = (kind: "customer" | "reference", text: string): number =>
  finalizeHash(fnv1a(text, hashSeeds[kind]));

/** The finalizer of MurmurHash3, which makes every bit of the result depend on all input bits. */
function finalizeHash(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}

/**
 * Calls `add` with each hash under which the order is indexed: those of its items, its customer and its references. The
 * same hash may be passed twice.
 */
export function forEachIndexHash(
  { lines, customer, reference, details }: OrderRow,
  add: (hash: number) => void,
): void {
  for (const line of lines) add(hashOfItem(line.id));
  if (customer !== undefined) add(hashOfText("customer", customer));
  if (reference !== undefined) add(hashOfText("reference", reference));
  if (details?.holdReference !== undefined) add(hashOfText("reference", details.holdReference));
}
