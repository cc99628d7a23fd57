/**
 * Renders a list of orders as a reply's body. For the longest list this takes some ten milliseconds, so it is
 * done in a separate thread.
 */

import { ByteReader } from "../../../lib/bytes.ts";
import type { Position } from "../../../lib/units.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { orderStateRow } from "../../../market/tables/rows.ts";

/** What a replica answered, and how many of its orders are shown. */
export interface OrderPage {
  readonly rows: Uint8Array;
  /** Orders are shown as they were at this position. */
  readonly position: Position;
  readonly more: boolean;
  /** Where to continue if the replica stopped before the search was complete. */
  readonly next?: number | undefined;
  readonly limit: number;
  /** Only orders of exactly this customer are shown. A search also finds other spellings. */
  readonly owner?: string | undefined;
}

/** Throws `DecodeError` if the rows cannot be decoded. */
export function renderOrderPage(
  renderer: Renderer,
  { rows, position, more, next, limit, owner }: OrderPage,
): string {
  const reader = new ByteReader(rows);
  let left = reader.varint();
  const texts: string[] = [];
  let last = 0;
  for (let read = 0; left > 0 && read < limit; left--, read++) {
    const state = orderStateRow.read(reader);
    if (owner === undefined || state.order.customer === owner)
      texts.push(
        renderer
          .for(owner === undefined ? "staff" : "public")
          .order({ order: state.order, ...changesAsOf(state, position) }),
      );
    last = state.order.number;
  }
  if (left === 0) reader.end();
  const from = left > 0 || (more && next === undefined) ? last : next;
  return `{"data":[${texts.join(",")}]${from === undefined ? "" : `,"next":"${from}"`}}`;
}
