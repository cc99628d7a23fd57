/** Renders a page of items as a reply's body. */

import type { Renderer } from "../../../market/changes/renderer.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { ItemReadResult } from "../reads/item-read.ts";

/**
 * Renders a page of items as JSON. If `more` is set, the JSON includes a `next` cursor that points after the last row.
 */
export function renderItemPage(
  renderer: Renderer,
  { rows, more }: Omit<ItemReadResult, "position">,
  cursorOf: (last: ItemRow) => string = ({ id }) => encodeItemCursor(id),
): string {
  const last = more ? rows.at(-1) : undefined;
  const next = last === undefined ? "" : `,"next":"${cursorOf(last)}"`;
  return `{"data":[${rows.map((row) => renderer.item(row)).join(",")}]${next}}`;
}

/** The cursor for the page that follows the item with this id. Opaque to clients. */
export function encodeItemCursor(afterId: number): string {
  return Buffer.from(`i${afterId}`).toString("base64url");
}
