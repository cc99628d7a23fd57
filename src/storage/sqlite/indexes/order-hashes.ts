/** The hashes under which the order index (sorted-runs.ts) finds an order. */

import { fnv1a } from "../../../lib/fnv.ts";
import { finalMix } from "../../../lib/hash128.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";

/**
 * Seeds of the hashes, so that equal values of different kinds have different hashes. They are part of the file
 * format.
 */
const hashSeeds = { item: 0x9e3779b9, customer: 0x811c9dc5, reference: 0x5bd1e995 } as const;

export const hashOfItem = (id: number): number =>
  finalMix(hashSeeds.item ^ id ^ Math.imul(Math.floor(id / 2 ** 32), 0x01000193)) >>> 0;

export const hashOfText = (kind: "customer" | "reference", text: string): number =>
  finalMix(fnv1a(text, hashSeeds[kind])) >>> 0;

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
