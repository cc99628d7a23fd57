/** For `restore --check`: reads every object of an archived history, and finds those that are damaged. */
import { readSegments } from "../../storage/archive/maintenance/read-segments.ts";
import { findCopyDamage, listCopies } from "../../storage/archive/objects/full-copy.ts";
import { ObjectPruned } from "../../storage/archive/objects/pruned.ts";
import type { ArchivedMarket } from "../../storage/archive/reading/replay.ts";

/**
 * Returns a one-sentence description of each damaged log segment and full copy in the archive. The map's key is the
 * segment's object name, or the full copy's folder. Objects that are deleted during the check are skipped. Throws
 * `ArchiveFailure` if the storage fails.
 */
export async function findArchiveDamage(archive: ArchivedMarket): Promise<ReadonlyMap<string, string>> {
  const { objects, inventory } = archive;
  const found = new Map<string, string>();
  for (const copy of inventory.copies) {
    const damage = await findCopyDamage(objects, copy).catch(ignoreObjectPrunedError);
    if (damage !== undefined) found.set(copy.folder, `${copy.folder}: ${damage}`);
  }
  for (let next = 0; ;) {
    try {
      for await (const read of readSegments(objects, inventory.segments.slice(next))) {
        if ("damage" in read) found.set(read.segment.key, read.damage);
        next++;
      }
      return found;
    } catch (error) {
      ignoreObjectPrunedError(error);
      // The market has pruned the log up to its oldest full copy meanwhile, so go on after that.
      const [oldest] = (await listCopies(objects)).copies;
      const lastPruned = inventory.segments.findLastIndex(({ last }) => last <= (oldest?.index ?? 0));
      next = Math.max(next, lastPruned) + 1;
    }
  }
}

function ignoreObjectPrunedError(error: unknown): undefined {
  if (!(error instanceof ObjectPruned)) throw error;
}
