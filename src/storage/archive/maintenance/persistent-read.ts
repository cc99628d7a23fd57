/**
 * Retries reads, to distinguish a permanently unreadable object (as on a bad sector) from a transient error and from a
 * storage outage.
 */
import { getIfPresent, keysOf, type MarketObjects } from "../objects/objects.ts";

const attempts = 3;

/**
 * The first truthy result of `read`, or `undefined` if every attempt fails. Throws if the whole storage fails.
 * `onFailure` is called with each error that `read` throws while the rest of the storage works, and may rethrow it.
 */
export async function persistentRead<Result>(
  objects: MarketObjects,
  read: () => Promise<Result>,
  onFailure?: (error: unknown) => void,
): Promise<Result | undefined> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    try {
      const result = await read();
      if (result) return result;
    } catch (error) {
      // Probe with a key that does not exist, because a storage may refuse all reads while listing still works.
      await getIfPresent(objects, "probe");
      await keysOf(objects, "copies/");
      onFailure?.(error);
    }
  }
  return undefined;
}
