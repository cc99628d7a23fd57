/**
 * Renders a list of orders as the JSON body of a reply. The longest list takes on the order of ten milliseconds to
 * render, so this runs in a separate thread.
 */

import { ByteReader } from "../../../lib/bytes.ts";
import type { Position } from "../../../lib/units.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { orderStateRow } from "../../../market/tables/rows.ts";

/** A page of orders as a replica returned it, with the rows still encoded. At most `limit` of them are shown. */
export interface OrderPage {
  readonly rows: Uint8Array;
  /** Orders are shown as they were at this position. */
  readonly position: Position;
  readonly more: boolean;
  /**
   * If the replica stopped before its search was complete: the order number at which the next page resumes the search.
   */
  readonly next?: number | undefined;
  readonly limit: number;
  /**
   * If set, only orders whose customer is exactly this string are shown. The filter is needed because the replica's
   * search also returns orders with other spellings of the customer.
   */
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
