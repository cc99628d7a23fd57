/**
 * Estimates how many bytes of heap the cached replies take. The figures were measured with 64-bit Node 24, and err on
 * the high side. reply-size.test.ts compares them with actual heap use.
 */
import type { ItemRow } from "../../../market/tables/rows.ts";

const heapBytesPer = {
  slot: 320,
  /** Bytes per cached URL: its string, and its entries in the cache slot and in the URL index. */
  url: 120,
  /** Bytes per cached reply, for its pre-rendered HTTP headers. */
  content: 760,
  /** Bytes per item row: the row object, and the JSON fields that every item has in the reply. */
  row: 340,
  /** Bytes per character of an item's texts: up to two in the row (UTF-16), and three in the reply (UTF-8). */
  character: 5,
  /** Bytes for each item that a cached reply depends on, which needs an entry in the invalidation index. */
  dependency: 240,
} as const;

/** Estimates the bytes that a cache slot and its URLs take, excluding the cached rows and reply. */
export function slotBytes(urls: readonly string[]): number {
  let bytes = heapBytesPer.slot;
  for (const url of urls) bytes += heapBytesPer.url + url.length;
  return bytes;
}

/** Estimates the memory of cached item rows and of the HTTP reply rendered from them, in bytes. */
export function contentBytes(rows: readonly ItemRow[], dependencies: number): number {
  let characters = 0;
  for (const { name, title = "", topic = "", sku = "", terms, links, places } of rows) {
    characters += name.length + title.length + topic.length + sku.length;
    if ((terms ?? links ?? places) !== undefined) characters += JSON.stringify([terms, links, places]).length;
  }
  return (
    heapBytesPer.content +
    rows.length * heapBytesPer.row +
    characters * heapBytesPer.character +
    dependencies * heapBytesPer.dependency
  );
}
