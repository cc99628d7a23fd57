/**
 * Retries reads, to distinguish a permanently unreadable object (as on a bad sector) from a transient error and from a
 * storage outage.
 */
import { getIfPresent, listKeys, type MarketObjects } from "./objects.ts";

const readAttempts = 3;

/**
 * Calls `read` up to three times, and returns its first truthy result, or `undefined` if there is none. Throws if the
 * whole storage is failing. If `read` throws while the rest of the storage works, the error is passed to `onFailure`,
 * which may rethrow it.
 */
export async function readWithRetries<Result>(
  objects: MarketObjects,
  read: () => Promise<Result>,
  onFailure?: (error: unknown) => void,
): Promise<Result | undefined> {
  for (let attempt = 0; attempt < readAttempts; attempt++) {
    try {
      const result = await read();
      if (result) return result;
    } catch (error) {
      // Check that the rest of the storage works. Besides listing, read a key that does not exist, because a storage
      // may refuse all reads while listing still works.
      await getIfPresent(objects, "probe");
      await listKeys(objects, "copies/");
      onFailure?.(error);
    }
  }
  return undefined;
}
