/** Reads every object of an archive, and finds those that are damaged. */
import { damageOfCopy } from "./full-copy.ts";
import { readSegments } from "./read-segments.ts";
import type { ArchivedMarket } from "./replay.ts";

/** One sentence for each damaged object. Throws `ArchiveFailure` if the storage fails. */
export async function damageIn({ objects, inventory }: ArchivedMarket): Promise<readonly string[]> {
  const found: string[] = [];
  for (const copy of inventory.copies) {
    const damage = await damageOfCopy(objects, copy);
    if (damage !== undefined) found.push(`${copy.folder}: ${damage}`);
  }
  for await (const read of readSegments(objects, inventory.segments))
    if ("damage" in read) found.push(read.damage);
  return found;
}
