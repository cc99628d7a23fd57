/**
 * Reads the archived log after a given index. The entries are not applied, so reading can continue past gaps and
 * damaged segments.
 */
import type { Batch } from "../../../market/core/apply.ts";
import { decodeLogEntry } from "../../store/entry-input.ts";
import { lastArchivedIndex } from "../maintenance/inventory.ts";
import { readSegments } from "../maintenance/read-segments.ts";
import type { ArchivedMarket } from "./replay.ts";

/**
 * Yields each archived log entry that contains commands. Where a range of entries cannot be read, it yields their count
 * instead.
 */
export async function* readEntriesAfter(
  { objects, inventory }: ArchivedMarket,
  after: number,
): AsyncGenerator<(Batch & { readonly index: number }) | { readonly missing: number }> {
  const later = inventory.segments.filter(({ last }) => last > after).sort((a, b) => a.first - b.first);
  let through = after;
  for await (const read of readSegments(objects, later)) {
    if ("damage" in read) continue;
    for (const { index, payload } of read.contents.entries.filter((entry) => entry.index > through)) {
      if (index > through + 1) yield { missing: index - through - 1 };
      through = index;
      if (payload.length > 0) yield { index, ...decodeLogEntry(payload, index) };
    }
  }
  if (through < lastArchivedIndex(inventory)) yield { missing: lastArchivedIndex(inventory) - through };
}
