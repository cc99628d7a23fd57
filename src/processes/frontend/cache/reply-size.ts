/**
 * Estimates of the heap that cached replies take, in bytes. The figures were measured with Node 24 on 64 bits. They are
 * high rather than low, and reply-size.test.ts compares them with the heap.
 */
import type { ItemRow } from "../../../market/tables/rows.ts";

const sizes = {
  slot: 320,
  /** Bytes for a URL: its string, and its entries in the slot and in the index. */
  url: 120,
  /** Bytes for the headers of the prepared reply. */
  content: 760,
  /** Bytes for a row: its object, and the fields that every item has in the reply. */
  row: 340,
  /** Bytes for a character: up to two in the row, and three in the reply. */
  character: 5,
  /** Bytes for one entry in the index of an item's dependents. */
  dependency: 240,
} as const;

/** Estimates the memory of a slot with these URLs, without its content. */
export function slotBytes(urls: readonly string[]): number {
  let bytes = sizes.slot;
  for (const url of urls) bytes += sizes.url + url.length;
  return bytes;
}

/** Estimates the memory of the rows and of the reply that is made of them. */
export function contentBytes(rows: readonly ItemRow[], dependencies: number): number {
  let characters = 0;
  for (const { name, title = "", topic = "", sku = "", terms, links, places } of rows) {
    characters += name.length + title.length + topic.length + sku.length;
    if ((terms ?? links ?? places) !== undefined) characters += JSON.stringify([terms, links, places]).length;
  }
  return (
    sizes.content + rows.length * sizes.row + characters * sizes.character + dependencies * sizes.dependency
  );
}
